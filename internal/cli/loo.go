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
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

func (c *command) loo() *cobra.Command {
	site, asJSON, keep, out, cluster := "", false, false, "", c.cluster()
	cmd := &cobra.Command{
		Use: "loo [DIR] [flags]", Short: "Estimate predictive accuracy by cross-validation: PSIS-LOO, WAIC", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return cluster.withOpenRun(cmd, args, func(r *fitted.Run) error {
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
		Use: "compare DIR DIR... [flags]", Short: "Compare models of the same data by cross-validation", Args: compareArgs,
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
				err := cluster.withDirectory(cmd.Context(), args[i:i+1], func(at runLocation) error {
					return c.withRun("compare "+others, at, func(r *fitted.Run) error {
						e, err := r.LOO(cmd.Context(), site)
						if err != nil {
							return suggestSite(err)
						}
						estimates = append(estimates, e)
						e.Failed, err = summary.FailedDiagnostics(r.Draws)
						return err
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
