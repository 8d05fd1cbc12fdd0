package cli

import (
	"cmp"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/calibrate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

func (c *command) calibrate() *cobra.Command {
	flags, cluster, plots, look, generator := &runFlags{command: "calibrate"}, c.cluster(), []string(nil), "light", ""
	o, own := calibrate.Options{}, pflag.NewFlagSet("", pflag.ContinueOnError) // own has the flags that also apply to a run
	cmd := &cobra.Command{
		Use: c.useLine("calibrate"), Short: "Check a model by simulation-based calibration (SBC)", Args: optional("MODEL"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if c.BuiltIn && len(args) == 0 {
				return arguments("MODEL")(cmd, args)
			} else if err := cmp.Or(flags.resolve(), runplot.CheckPaths(plots)); err != nil {
				return err
			}
			o.Prob = flags.output.intervals
			m, cfg, err := c.modelOrRun(cmd, append(args, c.Models[0].Name)[0], flags, own)
			if c.formula = (formulaFlags{}); err == nil && generator != "" {
				o.Generator = new(modeldata.Model)
				*o.Generator, _, err = c.modelOrRun(cmd, generator, flags, cmd.Flags())
			}
			if err != nil {
				return err
			}
			ctx, end := c.busyContext(cmd.Context(), "fitting simulated data")
			r, err := calibrate.Run(ctx, c.pool(cluster), cfg, m, o)
			if end(); plots == nil && !flags.output.json && lineLength(c.Out) > 0 {
				plots = []string{""} // the terminal
			}
			for i := 0; err == nil && i < len(plots); i++ {
				err = c.writePlot(runplot.Calibration(r), plotFile{to: plots[i], theme: look})
			}
			if err != nil {
				return err
			} else if flags.output.json {
				return jsonLine(c.Out, r)
			}
			return summary.Calibration(c.Out, r)
		},
	}
	own.SortFlags = false
	own.IntVar(&o.Simulations, "simulations", calibrate.DefaultSimulations, "number of data sets to simulate and fit")
	own.StringVar(&generator, "generator", "", "another `model` or a run that simulates the parameters and the data")
	own.StringSliceVar(&o.Sites, "sites", nil, "`sites` to rank (default: all parameters)")
	own.Float64Var(&flags.output.intervals, "prob", defaultProb, "probability of the intervals whose coverage is reported")
	own.BoolVar(&flags.output.json, "json", false, "print one JSON object")
	own.StringArrayVar(&plots, "to", nil, "`file` for the plot, .svg or .png; may be repeated")
	own.Var(&choiceFlag{&look, []string{"light", "dark"}}, "look", "colour theme")
	own.StringVar(&cluster.url, "cluster", "", "fit on a cluster: its name or nats:// `URL`")
	cluster.addCerts(own)
	cmd.Flags().AddFlagSet(own)
	flags.addModel(cmd.Flags(), c.Program)
	return cmd
}

// modelOrRun returns a model with the settings of the flags, or the model and the settings of a run. With a run, flags
// other than the allowed ones, --seed and a generator's --data are errors.
func (c *command) modelOrRun(cmd *cobra.Command, word string, flags *runFlags, allowed *pflag.FlagSet) (m modeldata.Model, cfg plan.Config, err error) {
	if !takesRun(nil, word) {
		found, err := c.find(word)
		if err != nil {
			return m, cfg, err
		}
		if m, err = c.bindModel(found, flags.inputs(), flags.output); err == nil {
			cfg, err = c.eachConfig(cmd.Context(), found, flags, func() (modeldata.Model, error) { return m, nil })
		}
		return m, cfg, err
	}
	flags.flags.Visit(func(f *pflag.Flag) {
		if allowed.Lookup(f.Name) == nil && f.Name != "seed" && (f.Name != "data" || !flags.flags.Changed("generator")) {
			err = usage("calibrate: --%s: the run %s has its own data and settings; name the model instead", f.Name, word)
		}
	})
	if err == nil {
		err = c.cluster().withOpenRun(cmd, []string{word}, func(r *fitted.Run) (err error) {
			m, cfg, err = refit.Inputs(r)
			return err
		})
	}
	cfg.Seed = cmp.Or(flags.config.Seed, cfg.Seed)
	return m, cfg, err
}
