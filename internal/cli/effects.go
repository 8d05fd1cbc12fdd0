package cli

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/view/runplot"
)

// effectFlags are the flags of drey effects.
type effectFlags struct {
	effects.Options
	at      []string
	compare effects.Comparison
	estimateFlags
}

func (c *command) effects() *cobra.Command {
	f, cluster := effectFlags{}, c.cluster()
	cmd := &cobra.Command{
		Use: "effects [DIR] --of COLUMN [flags]", Short: "Compute marginal effects, means and contrasts of a formula", Args: optional("DIR"),
		Long: "Compute the average marginal effect of a formula's predictor: the expected response, averaged over the run's rows, " +
			"with that column set to the same value in all of them.\n" +
			"In a multilevel model this is the population-level effect: group-level effects are set to 0, as with re_formula = NA in brms.",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := errors.Join(f.check(), f.parseAt()); err != nil {
				return err
			}
			if f.Prob = f.prob; f.compare != (effects.Comparison{}) {
				return c.estimates(cmd, cluster, args, f.estimateFlags, func(run *fitted.Run) (*estimate.Table, error) {
					return effects.Compare(cmd.Context(), run, f.Options, f.compare)
				})
			}
			toTable := export.IsTablePath(f.file.to)
			f.Curve = !toTable && (f.file.to != "" || !f.json && lineLength(c.Out) > 0)
			return cluster.withOpenRun(cmd, args, func(run *fitted.Run) error {
				r, err := effects.Compute(cmd.Context(), run, f.Options)
				if err == nil {
					err = c.printEffects(r, f.json)
				}
				switch {
				case err == nil && toTable:
					return export.SaveTable(f.file.to, r)
				case err == nil && f.Curve:
					return c.writePlot(runplot.Effects(r), f.file)
				}
				return err
			})
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&f.Of, "of", "", "the `column` to vary")
	flags.StringSliceVar(&f.Values, "values", nil, "its `values` (default: all levels, or round numbers over its range)")
	flags.StringVar(&f.By, "by", "", "a `column` to condition on: each of its levels, or its quartiles")
	flags.StringArrayVar(&f.at, "at", nil, "hold another column at one value, as in '`week=3`'; repeatable")
	flags.BoolVar(&f.FittedGroups, "fitted-groups", false, "condition on the fitted groups: each row keeps its group-level effects")
	flags.BoolVar(&f.MarginalMeans, "marginal-means", false, "as in emmeans: weight the levels of other factors equally, with covariates at their means")
	flags.Var(&choiceFlag{&f.compare.Contrast, effects.ContrastKinds()}, "contrast", "compare the values; interaction gives differences of differences")
	flags.Var(&choiceFlag{&f.compare.Measure, effects.Measures()}, "measure", "how a contrast compares two values (default: difference)")
	flags.BoolVar(&f.compare.Slope, "slope", false, "the derivative with respect to the column; --contrast compares it between the values of --by")
	addScale(flags, &f.Scale)
	addTimes(flags, &f.Times)
	f.estimateFlags.add(flags)
	cluster.add(flags)
	return cmd
}

func (f *effectFlags) parseAt() error {
	f.At = map[string]string{}
	for _, text := range f.at {
		name, value, ok := strings.Cut(text, "=")
		if !ok {
			return usage("--at %s: want COLUMN=VALUE", text)
		}
		f.At[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return nil
}

func (c *command) printEffects(r *effects.Result, asJSON bool) error {
	if asJSON {
		return jsonLine(c.Out, r)
	}
	if _, err := io.WriteString(c.Out, r.Tables()); err != nil {
		return err
	}
	return say(c.Out, strings.Join(r.AllNotes(), "\n")+"\n")
}
