package cli

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/report"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// document returns the command drey report.
func (c *command) document() *cobra.Command {
	o, to, cluster := report.Options{Prob: defaultProb}, "", c.cluster()
	cmd := &cobra.Command{
		Use: "report [DIR] [flags]", Short: "Write a self-contained HTML or PDF report of a run", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := errors.Join(probability(o.Prob), report.CheckPath(cmp.Or(to, ".html"))); err != nil {
				return err
			}
			o.Sites = joinBracketed(o.Sites)
			return cluster.withOpenRun(cmd, args, func(run *fitted.Run) error { return c.writeReport(cmd.Context(), run, to, o) })
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&to, "to", "", "`file` to write, .html or .pdf (default: the run's name with .html; .pdf needs Chrome, Chromium or Edge)")
	flags.StringVar(&o.Title, "title", "", "`text` of the heading (default: the model's name)")
	flags.StringSliceVar(&o.Sites, "sites", nil, "`sites` or elements to report (default: all)")
	flags.Float64Var(&o.Prob, "prob", o.Prob, "probability of the credible intervals")
	cluster.add(flags)
	return cmd
}

func (c *command) writeReport(ctx context.Context, run *fitted.Run, to string, o report.Options) error {
	if to == "" {
		if to = filepath.Base(filepath.Clean(run.Name)) + ".html"; run.Name == "." {
			to = run.Info.Model + ".html"
		}
	}
	run.EnsureChecks(ctx)
	evidence.Ensure(run)
	o.Rerun, o.Explain = c.rerunCommand(*run.Info, run.Draws.Len(store.Sampling), run.Dir), func() summary.Data { return summary.StoredData(run.Inputs) }
	if err := report.Save(ctx, run, to, o); err != nil {
		return err
	}
	return say(c.Out, to+": open it in a browser, or send it by email\n")
}
