package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/cli"
	"github.com/drey-sampler/drey/internal/cli/languages"
)

// TestCommands: drey still has every command and flag of the released versions, hidden ones included, and each flag
// still takes the same values.
func TestCommands(t *testing.T) {
	drey := cli.Drey(cli.Daemons{}, nil)
	drey.Languages = languages.All()
	checkSnapshot(t, "commands.txt", commandFeatures(drey.Commands()), func(feature string) string { return feature })
}

func commandFeatures(cmd *cobra.Command) []string {
	path := cmd.CommandPath()
	features := []string{"command " + path}
	for _, alias := range cmd.Aliases {
		features = append(features, fmt.Sprintf("command %s %s", cmd.Parent().CommandPath(), alias))
	}
	add := func(f *pflag.Flag) {
		// The type of a flag with a fixed set of values lists them. Each is a feature, so that the set can grow.
		for _, value := range strings.FieldsFunc(f.Value.Type(), func(r rune) bool { return r == '|' || r == ',' }) {
			features = append(features, fmt.Sprintf("flag %s --%s %s", path, f.Name, strings.TrimSpace(value)))
		}
		if f.NoOptDefVal != "" && f.Value.Type() != "bool" {
			features = append(features, fmt.Sprintf("flag %s --%s without a value", path, f.Name))
		}
		if f.Shorthand != "" {
			features = append(features, fmt.Sprintf("flag %s -%s is --%s", path, f.Shorthand, f.Name))
		}
	}
	cmd.LocalFlags().VisitAll(add)
	cmd.InheritedFlags().VisitAll(add)
	for _, sub := range cmd.Commands() {
		features = append(features, commandFeatures(sub)...)
	}
	return features
}
