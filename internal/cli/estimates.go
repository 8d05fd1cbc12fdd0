package cli

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/hypothesis"
	"github.com/drey-sampler/drey/internal/view/runplot"
)

// estimateFlags say how a table of estimates is written.
type estimateFlags struct {
	prob float64
	json bool
	file plotFile
}

func (f *estimateFlags) add(flags *pflag.FlagSet) {
	addProb(flags, &f.prob)
	flags.BoolVar(&f.json, "json", false, "print one JSON object")
	f.file.add(flags)
	flags.Lookup("to").Usage = "`file` for the plot (.svg or .png) or the table (.csv, .xlsx or .json)"
}

func (f *estimateFlags) check() error {
	return errors.Join(probability(f.prob), runplot.CheckPlotOrTablePath(f.file.to))
}

func addProb(flags *pflag.FlagSet, prob *float64) {
	flags.Float64Var(prob, "prob", defaultProb, "probability of the credible intervals")
}

func addScale(flags *pflag.FlagSet, scale *string) {
	*scale = effects.ResponseScale
	flags.Var(&choiceFlag{scale, effects.Scales()}, "scale", "of the expected response: link is the linear predictor, geometric is for log(y), cumulative and score for ordinal outcomes")
}

func addTimes(flags *pflag.FlagSet, times *[]float64) {
	flags.Float64SliceVar(times, "times", nil, "give survival probabilities at these `times`, and the restricted mean up to the last")
}

// estimates prints the table that compute returns for the run in args.
func (c *command) estimates(cmd *cobra.Command, cluster *clusterFlags, args []string, f estimateFlags, compute func(*fitted.Run) (*estimate.Table, error)) error {
	if err := f.check(); err != nil {
		return err
	}
	return cluster.withOpenRun(cmd, args, func(run *fitted.Run) error {
		t, err := compute(run)
		if err == nil && f.json {
			err = jsonLine(c.Out, t)
		} else if err == nil {
			_, err = io.WriteString(c.Out, t.Text())
			err = errors.Join(err, say(c.Out, t.Footer()))
		}
		if err != nil || f.file.to == "" {
			return err
		} else if export.IsTablePath(f.file.to) {
			return export.SaveTable(f.file.to, t)
		}
		return c.writePlot(runplot.Estimates(t), f.file)
	})
}

func (c *command) hypothesis() *cobra.Command {
	f, cluster := estimateFlags{}, c.cluster()
	cmd := &cobra.Command{Use: "hypothesis [DIR] EXPRESSION... [flags]", Short: "Estimate expressions of parameters, such as 'a > b'", Args: cobra.ArbitraryArgs}
	cmd.Long = "Print the estimate and credible interval of each expression, and the posterior probability of each comparison.\n" +
		"Expressions have parameters as the summary names them, + - * / ^, functions such as exp and mean, < > =, and & | !."
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		dirs := 0 // a bare word before other arguments is a run, which may be on a cluster
		if len(args) > 0 && isDirectory(args[0]) || len(args) > 1 && !strings.ContainsAny(args[0], "<>=([*^ ") {
			dirs = 1
		}
		return c.estimates(cmd, cluster, args[:dirs], f, func(run *fitted.Run) (*estimate.Table, error) {
			return hypothesis.Evaluate(cmd.Context(), run, args[dirs:], f.prob)
		})
	}
	f.add(cmd.Flags())
	cluster.add(cmd.Flags())
	return cmd
}

func (c *command) r2() *cobra.Command {
	f, cluster := estimateFlags{}, c.cluster()
	cmd := &cobra.Command{Use: "r2 [DIR] [flags]", Short: "Compute a formula's Bayesian R² and intraclass correlations", Args: optional("DIR")}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return c.estimates(cmd, cluster, args, f, func(run *fitted.Run) (*estimate.Table, error) { return effects.R2(cmd.Context(), run, f.prob) })
	}
	f.add(cmd.Flags())
	cluster.add(cmd.Flags())
	return cmd
}
