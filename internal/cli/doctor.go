package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/sampler/engines/probe"
)

func (c *command) doctor() *cobra.Command {
	var asJSON bool
	var platform string
	cmd := &cobra.Command{
		Use: "doctor [flags]", Short: "Show which compute backends work here, and what the others need", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if platform != "" {
				return json.NewEncoder(c.Out).Encode(probe.Platform(platform))
			}
			return c.diagnose(cmd.Context(), asJSON)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	// probe.All runs this command with the flag for each plugin.
	cmd.Flags().StringVar(&platform, "platform", "", "print the JSON of one platform")
	_ = cmd.Flags().MarkHidden("platform")
	return cmd
}

func (c *command) diagnose(ctx context.Context, asJSON bool) error {
	reports := probe.All(ctx)
	if asJSON {
		return json.NewEncoder(c.Out).Encode(struct {
			Drey    string         `json:"drey"`
			Engines []probe.Report `json:"engines"`
		}{versionLine(), reports})
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n", versionLine())
	for _, r := range reports {
		fmt.Fprintf(&b, "%-10s %s\n", r.Name, strings.Join(engineLines(r), "\n           "))
	}
	_, err := c.Out.Write([]byte(b.String()))
	return err
}

// engineLines describes an engine: what it is, or why it does not work, and what to do.
func engineLines(r probe.Report) []string {
	var out []string
	if r.Works {
		out = append(out, strings.Join(append([]string{"works"}, engineDetails(r)...), ": "))
	} else {
		out = append(out, "does not work: "+r.Problem)
	}
	if r.Plugin != "" {
		out = append(out, "plugin "+r.Plugin)
	}
	if r.Advice != "" {
		out = append(out, r.Advice)
	}
	return out
}

func engineDetails(r probe.Report) []string {
	about := r.Version
	var kinds []string
	for _, d := range r.Devices {
		if !slices.Contains(kinds, d) {
			kinds = append(kinds, d)
		}
	}
	for i, kind := range kinds {
		n := 0
		for _, d := range r.Devices {
			if d == kind {
				n++
			}
		}
		if n > 1 {
			kinds[i] = fmt.Sprintf("%d × %s", n, kind)
		}
	}
	if len(kinds) > 0 {
		about += ", on " + strings.Join(kinds, ", ")
	}
	if about == "" {
		return nil
	}
	return []string{about}
}
