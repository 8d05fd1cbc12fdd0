package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

func (c *command) loo() *cobra.Command {
	site, asJSON, keep, out, cluster := "", false, false, "", c.cluster()
	cmd := &cobra.Command{
		Use: "loo [DIR] [flags]", Short: "Estimate predictive accuracy by cross-validation: PSIS-LOO, WAIC", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return cluster.opened(cmd, args, func(r *fitted.Run) error {
				if keep || out != "" {
					return c.saveLikelihood(cmd.Context(), r, out)
				}
				e, err := r.LOO(cmd.Context(), site)
				if err != nil {
					return suggestSite(err)
				}
				if asJSON {
					return jsonLine(c.Out, e)
				}
				return summary.Estimate(c.Out, e, r.Name)
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringVar(&site, "site", "", "observed `site` to predict (default: the only one)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	cmd.Flags().BoolVar(&keep, "keep", false, "instead save the pointwise log likelihood in DIR/"+store.LogLikelihood+", for export")
	cmd.Flags().StringVar(&out, "out", "", "save the pointwise log likelihood in this `directory`")
	cluster.add(cmd.Flags())
	return cmd
}

func (c *command) compare() *cobra.Command {
	var sites []string
	asJSON, cluster := false, c.cluster()
	cmd := &cobra.Command{
		Use: "compare DIR DIR... [flags]", Short: "Compare models of the same data by cross-validation", Args: severalRuns,
		RunE: func(cmd *cobra.Command, args []string) error {
			if n := len(sites); n > 1 && n != len(args) {
				return usage("compare: --site names %d sites for %d runs: name one for all, or one for each", n, len(args))
			}
			var estimates []*loo.Estimate
			for i := range args {
				site := ""
				if len(sites) > 0 {
					site = sites[min(i, len(sites)-1)]
				}
				others := strings.Join(slices.Delete(slices.Clone(args), i, i+1), " ")
				err := cluster.fetched(cmd.Context(), args[i:i+1], func(at place) error {
					return c.withRun("compare "+others, at, func(r *fitted.Run) error {
						e, err := r.LOO(cmd.Context(), site)
						estimates = append(estimates, e)
						return suggestSite(err)
					})
				})
				if err != nil {
					return err
				}
			}
			compared, err := loo.Compare(args, estimates)
			if err != nil {
				return asUsage(err)
			}
			if asJSON {
				return jsonLine(c.Out, loo.Table(args, estimates, compared))
			}
			return summary.Comparison(c.Out, args, estimates, compared)
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringSliceVar(&sites, "site", nil, "observed `sites` to predict: one for all runs, or one per run (default: the only one)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	cluster.add(cmd.Flags())
	return cmd
}

// severalRuns checks the arguments of compare, and gives each the one form that it has in the results.
func severalRuns(cmd *cobra.Command, args []string) error {
	if len(args) < 2 {
		return usage("compare: at least two run directories are needed: usage: %s", cmd.UseLine())
	}
	for i := range args {
		if args[i] = filepath.Clean(args[i]); slices.Contains(args[:i], args[i]) {
			return usage("compare: %s is named twice", args[i])
		}
	}
	return nil
}

// suggestSite names the flag that resolves an error about the observed site.
func suggestSite(err error) error {
	if unnamed := new(loo.SiteError); errors.As(err, &unnamed) {
		return usage("%w (--site NAME)", err)
	}
	return err
}

// saveLikelihood implements drey loo --keep. It writes to out, or else to a directory within the run's.
func (c *command) saveLikelihood(ctx context.Context, r *fitted.Run, out string) error {
	if err := c.free(out); err != nil {
		return err
	}
	if out == "" && r.Name != r.Dir {
		return usage("loo: --keep: %s is a run of a cluster: pass --out DIR to say where to save its log likelihood", r.Name)
	}
	path := cmp.Or(out, filepath.Join(r.Dir, store.LogLikelihood))
	saved, sites, err := r.SaveLikelihood(ctx, path)
	if err != nil {
		return err
	}
	return say(c.Out, fmt.Sprintf("%s × %s of the log likelihood of %s, in %s (%s export reads it)\n",
		summary.Count(saved.Settings.Chains, "chain"), summary.Count(saved.Settings.Draws, "draw"), join(sites), path, c.call()))
}

func sampled(run *store.Run, at place) error {
	return (&fitted.Inputs{Info: run, Dir: at.dir, Name: at.run}).RequireSampled()
}

func (c *command) drawn(d results.Draws, at place) error {
	r := c.host("").Wrap(d, plan.Model{})
	r.Dir, r.Name = at.dir, at.run
	return r.RequireDraws()
}

func (c *command) dataOf(at place, run *store.Run, _ *string) ([]loo.Observation, datafile.Columns, error) {
	t, err := (&fitted.Inputs{Host: c.host("export"), Info: run, Dir: at.dir, Name: at.run}).Table()
	if err != nil {
		return nil, nil, err
	}
	return t.Observed, t.Columns, nil
}
