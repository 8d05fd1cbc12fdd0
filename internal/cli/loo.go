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
			return cluster.fetched(cmd.Context(), args, func(at place) error {
				if keep || out != "" {
					return c.keepLikelihood(cmd.Context(), at, out)
				}
				e, err := c.estimate(cmd.Context(), "loo", at, site)
				if err != nil {
					return err
				}
				if asJSON {
					return jsonLine(c.Out, e)
				}
				return summary.Estimate(c.Out, e, at.run)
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
					e, err := c.estimate(cmd.Context(), "compare "+others, at, site)
					estimates = append(estimates, e)
					return err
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

// estimate estimates how well the model of a run predicts its observations.
func (c *command) estimate(ctx context.Context, command string, at place, site string) (e *loo.Estimate, err error) {
	err = c.withLikelihood(ctx, command, at, func(ctx context.Context, s *loo.Source, d results.Draws) (err error) {
		e, err = s.Estimate(ctx, d, site)
		return err
	})
	if unnamed := new(loo.SiteError); errors.As(err, &unnamed) {
		return nil, usage("%w (--site NAME)", err)
	}
	return e, err
}

// keepLikelihood is drey loo --keep, which writes the directory out, or else one within the run's.
func (c *command) keepLikelihood(ctx context.Context, at place, out string) error {
	if err := c.free(out); err != nil {
		return err
	}
	if out == "" && at.run != at.dir {
		return usage("loo: --keep: %s is a run of a cluster: pass --out DIR to say where to save its log likelihood", at.run)
	}
	path := cmp.Or(out, filepath.Join(at.dir, store.LogLikelihood))
	return c.withLikelihood(ctx, "loo", at, func(ctx context.Context, s *loo.Source, d results.Draws) error {
		kept, err := s.Draws(ctx, d, path)
		if err != nil {
			return err
		}
		run := kept.Run()
		err = say(c.Out, fmt.Sprintf("%s × %s of the log likelihood of %s, in %s (%s export reads it)\n",
			summary.Count(run.Settings.Chains, "chain"), summary.Count(run.Settings.Draws, "draw"), join(s.Sites()), path, c.call()))
		return errors.Join(err, kept.Close())
	})
}

// withLikelihood calls f with the draws of a run and the log likelihood of its model. command is what was called, but for the run.
func (c *command) withLikelihood(ctx context.Context, command string, at place, f func(context.Context, *loo.Source, results.Draws) error) error {
	return c.withRun(command, at, func(r *fitted.Run) error {
		return r.WithLikelihood(ctx, func(ctx context.Context, s *loo.Source) error { return f(ctx, s, r.Draws) })
	})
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
