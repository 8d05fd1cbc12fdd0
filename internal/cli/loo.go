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
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/summary"
)

func addFolds(f *pflag.FlagSet, v *refit.Validation) {
	f.IntVar(&v.Folds, "folds", 0, "number of folds for K-fold cross-validation (default: 10, or one per group or time point)")
	f.StringVar(&v.By, "by", "", "hold out whole groups of this `column`")
	f.StringVar(&v.Time, "time", "", "leave-future-out: predict each time in this `column` from the earlier ones; row means the row order")
	f.IntVar(&v.Initial, "initial", 0, "number of time points before the first prediction (default: half)")
	f.Uint64Var(&v.Seed, "seed", 0, "random seed of the folds")
	f.StringVar(&v.File, "data", "", "data `file` with the column for --by or --time, if the model does not read it")
}

func addSubsample(f *pflag.FlagSet, v *refit.Validation) {
	f.IntVar(&v.Subsample, "subsample", 0,
		fmt.Sprintf("estimate elpd_loo from this many random `rows` (default: all, or %d of a streamed table)", loo.DefaultSubsample))
}

// pool returns the fitters of the cluster that --cluster names, or else of this machine.
func (c *command) pool(cluster *clusterFlags) refit.Pool {
	return func(ctx context.Context, cfg plan.Config, fits int, use func(refit.Fitter) error) error {
		return c.withFitter(ctx, cluster, cfg, fits, 0, use)
	}
}

// locating returns the flags that find a run. A local run is used even with --cluster, which then only does the refits.
func (c *clusterFlags) locating(args []string) *clusterFlags {
	out := *c
	if len(args) > 0 && takesRun(nil, args[0]) {
		out.url = ""
	}
	return &out
}

// validate returns the command loo, or kfold if folds is set.
func (c *command) validate(folds bool) *cobra.Command {
	v, site, asJSON, keep, out, cluster := &refit.Validation{}, "", false, false, "", c.cluster()
	cmd := &cobra.Command{
		Use: "loo [DIR] [flags]", Short: "Estimate predictive accuracy by cross-validation: PSIS-LOO, WAIC", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return cluster.locating(args).withOpenRun(cmd, args, func(r *fitted.Run) error {
				if keep || out != "" {
					if v.Subsample != 0 {
						return usage("loo: --keep and --out save all rows: leave out --subsample")
					}
					return c.saveLikelihood(cmd.Context(), r, out)
				}
				e, err := v.Run(cmd.Context(), r, site, c.pool(cluster))
				if err != nil {
					return suggestSite(err)
				}
				if asJSON {
					return jsonLine(c.Out, e)
				}
				return summary.Estimate(c.Out, e, r.Name, summary.CommandLine)
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringVar(&site, "site", "", "observed `site` to predict (default: the only one)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	if v.KFold = folds; folds {
		cmd.Use, cmd.Short = "kfold [DIR] [flags]", "Cross-validate by refitting: K-fold, by group, leave-future-out"
		addFolds(cmd.Flags(), v)
	} else {
		cmd.Flags().BoolVar(&v.Refit, "refit", false, "refit without each observation whose Pareto k is too high")
		addSubsample(cmd.Flags(), v)
		cmd.Flags().BoolVar(&keep, "keep", false, "instead save the pointwise log likelihood in DIR/"+store.LogLikelihood+", for export")
		cmd.Flags().StringVar(&out, "out", "", "save the pointwise log likelihood in this `directory`")
	}
	cluster.add(cmd.Flags())
	return cmd
}

func (c *command) compare() *cobra.Command {
	var sites []string
	v, asJSON, cluster := &refit.Validation{}, false, c.cluster()
	cmd := &cobra.Command{
		Use: "compare DIR DIR... [flags]", Short: "Compare models of the same data by cross-validation", Args: compareArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if n := len(sites); n > 1 && n != len(args) {
				return usage("compare: --site names %d sites for %d runs: name one for all, or one for each", n, len(args))
			}
			estimates, err := v.RunAll(len(args), func(i int) (e *loo.Estimate, err error) {
				site := ""
				if len(sites) > 0 {
					site = sites[min(i, len(sites)-1)]
				}
				others := strings.Join(slices.Delete(slices.Clone(args), i, i+1), " ")
				err = cluster.locating(args[i:]).withDirectory(cmd.Context(), args[i:i+1], func(at runLocation) error {
					return c.withRun("compare "+others, at, func(r *fitted.Run) (err error) {
						if e, err = v.Run(cmd.Context(), r, site, c.pool(cluster)); err != nil {
							return suggestSite(err)
						}
						e.Failed, err = summary.FailedDiagnostics(r.Draws)
						return err
					})
				})
				return e, err
			})
			if err != nil {
				return err
			}
			compared, err := loo.Compare(args, estimates)
			if err != nil {
				return asUsage(err)
			}
			if asJSON {
				return jsonLine(c.Out, loo.Table(args, estimates, compared))
			}
			return summary.Comparison(c.Out, args, estimates, compared, summary.CommandLine)
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().StringSliceVar(&sites, "site", nil, "observed `sites` to predict: one for all runs, or one per run (default: the only one)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print one JSON object")
	cmd.Flags().BoolVar(&v.Refit, "refit", false, "compute elpd_loo by refits where Pareto k is too high")
	addSubsample(cmd.Flags(), v)
	addFolds(cmd.Flags(), v)
	cluster.add(cmd.Flags())
	return cmd
}

// compareArgs validates the arguments of compare, and cleans their paths, which name the runs in the results.
func compareArgs(cmd *cobra.Command, args []string) error {
	if len(args) < 2 {
		return usage("compare: at least two run directories are needed: usage: %s", cmd.UseLine())
	}
	for i := range args {
		if objectstore.IsURL(args[i]) {
			args[i] = strings.TrimSuffix(args[i], "/")
		} else {
			args[i] = filepath.Clean(args[i])
		}
		if slices.Contains(args[:i], args[i]) {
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
	if out == "" && r.Name != r.Dir && !objectstore.IsURL(r.Name) {
		return usage("loo: --keep: %s is a run of a cluster: pass --out DIR to say where to save its log likelihood", r.Name)
	}
	path, err := c.archived.Create(ctx, cmp.Or(out, filepath.Join(r.Dir, store.LogLikelihood)), false)
	if err != nil {
		return err
	}
	saved, sites, err := r.SaveLikelihood(ctx, path)
	if err != nil {
		return err
	}
	if path, err = c.saveRun(ctx, path, outputFlags{}); err != nil {
		return err
	}
	return say(c.Out, fmt.Sprintf("%s × %s of the log likelihood of %s, in %s (%s export reads it)\n",
		summary.Count(saved.Settings.Chains, "chain"), summary.Count(saved.Settings.Draws, "draw"), phrase.List(sites), path, c.call()))
}
