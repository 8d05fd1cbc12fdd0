package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/execute/engines/probe"
	"github.com/drey-sampler/drey/internal/view/devicebench"
)

func (c *command) doctor() *cobra.Command {
	var asJSON, bench bool
	var platform string
	cmd := &cobra.Command{
		Use: "doctor [flags]", Short: "Show which compute backends work here, and what the others need", Args: arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if platform != "" {
				return json.NewEncoder(c.Out).Encode(probe.Platform(platform))
			}
			return c.diagnose(cmd.Context(), asJSON, bench)
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	cmd.Flags().BoolVar(&bench, "bench", false, "also sample two models on each GPU or TPU engine, and compare their draws and speed with wasm's")
	// probe.All runs this command with the flag for each plugin.
	cmd.Flags().StringVar(&platform, "platform", "", "print the JSON of one platform")
	_ = cmd.Flags().MarkHidden("platform")
	return cmd
}

func (c *command) diagnose(ctx context.Context, asJSON, bench bool) (err error) {
	reports := probe.All(ctx)
	var results []devicebench.Result
	if bench {
		if results, err = devicebench.Run(ctx, reports, func(model, engine string) { fmt.Fprintf(c.Err, "Sampling %s on %s\n", model, engine) }); err != nil {
			return err
		}
	}
	if asJSON {
		return errors.Join(json.NewEncoder(c.Out).Encode(struct {
			Drey    string               `json:"drey"`
			Engines []probe.Report       `json:"engines"`
			Bench   []devicebench.Result `json:"bench,omitempty"`
		}{versionLine(), reports, results}), devicebench.Err(results))
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n", versionLine())
	for _, r := range reports {
		fmt.Fprintf(&b, "%-10s %s\n", r.Name, strings.Join(engineLines(r), "\n           "))
	}
	text := b.String()
	if bench {
		text = "```\n" + text + "```\n\n" + devicebench.Markdown(results)
	}
	_, err = c.Out.Write([]byte(text))
	return errors.Join(err, devicebench.Err(results))
}

// engineLines describes an engine: what it is, or why it does not work, and what to do.
func engineLines(r probe.Report) []string {
	var out []string
	if r.Works {
		out = append(out, strings.Join(append([]string{"works"}, engineDetails(r)...), ": "))
	} else {
		out = append(out, "does not work: "+r.Problem)
	}
	if r.Wheel != "" {
		out = append(out, fmt.Sprintf("plugin %s, of %s", r.Plugin, r.Wheel))
	} else if r.Plugin != "" {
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
