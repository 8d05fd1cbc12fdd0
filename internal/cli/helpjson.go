package cli

import (
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// help returns the help command. With --json it describes a command's flags for programs.
func (c *command) help(root *cobra.Command) *cobra.Command {
	asJSON := false
	out := &cobra.Command{
		Use: "help [COMMAND]", Hidden: true, RunE: func(_ *cobra.Command, args []string) error {
			if text, ok, err := c.helpTopic(root, args); ok && !asJSON {
				if err == nil {
					_, err = io.WriteString(c.Out, text)
				}
				return err
			}
			cmd, _, err := root.Find(args)
			switch {
			case err != nil:
				return asUsage(err)
			case asJSON:
				return writeDescription(c.Out, cmd)
			}
			return cmd.Help()
		},
	}
	out.Flags().BoolVar(&asJSON, "json", false, "print the flags of the command as one JSON object")
	return out
}

// description is the machine-readable description of a command.
type description struct {
	Command  string            `json:"command"`
	About    string            `json:"about"`
	Flags    []flagDescription `json:"flags"`
	Needless map[string]string `json:"needless"` // why drey lacks certain flags of other samplers
}

type flagDescription struct {
	Name     string   `json:"name"`
	Type     string   `json:"type"` // bool, int, uint, float, text, list, time, or word: one of Words
	Words    []string `json:"words,omitempty"`
	Default  string   `json:"default"`
	Help     string   `json:"help"`
	Synonyms []string `json:"synonyms,omitempty"` // its names in other samplers
}

// flagTypes maps pflag's type names to ours, for flags without a fixed set of values.
var flagTypes = map[string]string{
	"bool": "bool", "int": "int", "uint64": "uint", "float64": "float", "string": "text", "stringSlice": "list", "float64Slice": "list", "duration": "time",
}

// writeDescription writes the flags of a command as one JSON object.
func writeDescription(w io.Writer, cmd *cobra.Command) error {
	out := description{Command: cmd.Name(), About: cmd.Short, Flags: []flagDescription{}, Needless: map[string]string{}}
	if cmd.Flags().Lookup("chains") != nil {
		out.Needless = absentFlags
	}
	others := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(synonyms)) {
		others[synonyms[name]] = append(others[synonyms[name]], name)
	}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || f.Name == "help" {
			return
		}
		_, usage := pflag.UnquoteUsage(f)
		d := flagDescription{Name: f.Name, Type: flagTypes[f.Value.Type()], Default: f.DefValue, Help: usage, Synonyms: others[f.Name]}
		if d.Type == "" {
			d.Type, d.Words = "word", strings.Split(f.Value.Type(), "|")
		}
		out.Flags = append(out.Flags, d)
	})
	return jsonLine(w, out)
}
