package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/store"
)

// predictFlags are the choices of predict.
type predictFlags struct {
	prior     bool
	data      dataFile // of other rows, none for the run's own
	ahead     int      // steps after the run's rows, in the place of a file
	newGroups bool
	likely    bool   // the most probable values of discrete variables
	to        string // file of a table of predictions, "" for none
	out       string // directory of the draws, "" for the one inside the run's that is for them
	seed      uint64 // of the prior of a model, as draws is
	draws     int
	flags     *pflag.FlagSet
	complete  predict.Complete // the rows of data that were predicted
}

func (c *command) predict() *cobra.Command {
	f, cluster := predictFlags{}, c.cluster()
	cmd := &cobra.Command{
		Use: "predict [DIR] [flags]", Short: "Predict observations, of new data too",
		Long: "Predict observations from the draws of a run, the latest or that in DIR: its own again, or with --data those of other rows.\n" +
			"Before any run, " + c.priorUse() + " draws all sites from the prior and prints their summary.",
		Args: func(cmd *cobra.Command, args []string) error {
			if f.prior && len(args) == 0 && !c.BuiltIn {
				return nil
			}
			return optional("DIR")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ofModel := f.prior && cluster.url == "" && (len(args) == 0 && !c.BuiltIn || len(args) > 0 && !isDirectory(args[0]))
			if err := f.check(c, ofModel); err != nil {
				return err
			}
			if ofModel {
				return c.predictPrior(cmd.Context(), args, f)
			}
			if f.prior && len(args) == 0 && cluster.address() == "" {
				if _, err := latest(); err != nil {
					return usage("%w, or a model: %s predict . --prior takes the one that is here", err, c.call())
				}
			}
			return cluster.fetched(cmd.Context(), args, func(at place) error { return c.predictRun(cmd.Context(), at, f) })
		},
	}
	f.data.add(cmd.Flags(), "`file` of other rows to predict")
	cmd.Flags().IntVar(&f.ahead, "ahead", 0, "`steps` to predict after the run's last rows: days, if it has a row for each day")
	cmd.Flags().BoolVar(&f.newGroups, "new-groups", false, "draw groups that the run hadn't from the model")
	cmd.Flags().StringVar(&f.to, "to", "", "CSV `file` for the rows of the data with their predictions")
	cmd.Flags().StringVar(&f.out, "out", "", "`directory` for the draws (default: one inside the run's, or in runs/)")
	cmd.Flags().BoolVar(&f.prior, "prior", false, "draw all sites from the prior instead, of a run's model or of a model")
	f.flags = cmd.Flags()
	f.flags.Uint64Var(&f.seed, "seed", 0, "of the prior of a model (default: one is drawn)")
	f.flags.IntVar(&f.draws, "draws", c.Config.Draws, "draws a chain from the prior of a model")
	cmd.Flags().BoolVar(&f.likely, "most-likely", false, "give discrete variables their most probable values, not draws")
	cluster.add(cmd.Flags())
	return cmd
}

// priorUse is how a model is predicted without a run.
func (c *command) priorUse() string {
	if c.BuiltIn {
		return "predict MODEL --prior"
	}
	return "predict --prior"
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// predictPrior draws from the prior of a model, which needs no run, and prints the summary.
func (c *command) predictPrior(ctx context.Context, args []string, f predictFlags) (err error) {
	m := &c.Models[0]
	if len(args) > 0 {
		if m, err = c.find(args[0]); err != nil {
			return err
		}
	}
	bound, err := c.bound(m, inputs{data: f.data, precision: c.Precision}, outputFlags{})
	if err != nil {
		return err
	}
	for _, note := range bound.Notes {
		c.note(note)
	}
	if !f.flags.Changed("seed") {
		seed, err := plan.DrawSeed()
		if err != nil {
			return err
		}
		f.seed = *seed
	}
	if f.out == "" {
		f.out = defaultDir(m.Name+"-prior", f.seed)
	}
	bound.Notice = c.note
	ctx, end := c.busyWith(ctx, "drawing from the prior")
	draws, err := predict.PriorIn(ctx, f.out, bound, c.Config.Chains, f.draws, f.seed)
	end()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, draws.Close()) }()
	if f.to != "" {
		if err := c.writePredictions(ctx, here(f.out), f, draws, bound); err != nil {
			return err
		}
	}
	if err := c.report(draws, f.out, reporting{prob: defaultProb, more: 2}); err != nil {
		return err
	}
	return say(c.Out, fmt.Sprintf("%s plot %s draws them; %[1]s summary and %[1]s export take that name, too\n", c.call(), f.out))
}

// predictive makes predictive draws of a run, and returns its model too.
func (c *command) predictive(ctx context.Context, at place, f *predictFlags) (draws results.Draws, m plan.Model, err error) {
	if run, err := store.ReadRun(at.dir); err == nil && fitted.OutOfCore(run) && f.data.path == "" {
		return nil, m, usage("predict: %s is a run of more rows than fit in memory: name those to predict with --data FILE", at.run)
	}
	ctx, end := c.busyWith(ctx, "drawing predictions")
	defer end()
	if err := c.predictable(at, f.prior); err != nil {
		return nil, m, err
	}
	if m, err = c.reopen("predict", at); err != nil {
		return nil, m, err
	}
	m.Notice = c.note
	if f.likely {
		draws, err = predict.MostLikely(ctx, at.dir, f.out, m)
		return draws, m, err
	}
	if f.data.path == "" {
		draws, err = predict.Run(ctx, at.dir, f.out, m, f.prior)
		return draws, m, err
	}
	rows, err := c.rowsToPredict(m, *f)
	if err != nil {
		return nil, m, err
	}
	f.complete = rows.Complete
	draws, err = predict.Rows(ctx, at.dir, f.out, m, rows)
	return draws, m, err
}

// rowsToPredict reads the file of other rows.
func (c *command) rowsToPredict(m plan.Model, f predictFlags) (predict.NewRows, error) {
	rows := predict.NewRows{Model: plan.Model{Program: m.Program, DataSource: filepath.Base(f.data.path)}, Draw: f.newGroups}
	data, err := f.data.read()
	if err != nil {
		return rows, usage("--data: %w", err)
	}
	if m.Terms != nil { // a formula
		if data, rows.Complete, err = predict.CompleteCases(m.Model, data); err != nil {
			return rows, usage("--data %s: %w", f.data.path, err)
		}
	}
	if rows.Model.Model, err = m.WithRows(data, f.newGroups); err != nil {
		return rows, asUsage(err)
	}
	if some := rows.Complete; some.Rows != nil {
		c.note(fmt.Sprintf("No prediction for %d of %d rows, which have no value in %s.",
			some.Of-len(some.Rows), some.Of, strings.Join(some.Lacking, " or ")))
	}
	for _, note := range rows.Notes {
		c.note(note)
	}
	return rows, nil
}

// predictable refuses what has no draws to predict from.
func (c *command) predictable(at place, prior bool) (err error) {
	d, err := results.Open(at.dir)
	if err != nil {
		return asUsage(err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	if err := sampled(d.Run(), at); err != nil || prior {
		return err
	}
	return c.drawn(d, at)
}

// check reports flags that don't go together. ofModel says that the prior of a model is wanted, not that of a run's.
func (f *predictFlags) check(c *command, ofModel bool) error {
	switch {
	case ofModel && (f.newGroups || f.likely):
		return usage("--new-groups and --most-likely are for predictions from a run")
	case !ofModel && (f.flags.Changed("seed") || f.flags.Changed("draws")):
		return usage("--seed and --draws are for the prior of a model: predictions from a run have as many draws as it has, and its seed")
	case ofModel && f.draws < 1:
		return usage("--draws %d: want at least 1", f.draws)
	case f.flags.Changed("ahead") && (f.ahead < 1 || f.prior || f.likely || f.data.path != ""):
		return usage("--ahead %d: want at least one step, and neither --data nor --prior or --most-likely with it", f.ahead)
	case f.prior && f.data.path != "" && !ofModel:
		return usage("--prior predicts the rows of the run: leave --data out")
	case f.likely && (f.prior || f.data.path != ""):
		return usage("--most-likely is for the rows of a run, given its draws: leave --prior and --data out")
	case f.newGroups && f.data.path == "":
		return usage("--new-groups is for new data: give them with --data FILE")
	case f.to != "" && !strings.EqualFold(filepath.Ext(f.to), ".csv"):
		return usage("--to %s: a name that ends in .csv is wanted (%s export writes other tables)", f.to, c.call())
	}
	return c.free(f.out)
}

func (c *command) predictRun(ctx context.Context, at place, f predictFlags) (err error) {
	if _, err := os.Stat(at.dir); err != nil {
		return usage("predict: %s: no such directory (is it a run of a cluster? --cluster URL says of which)", at.dir)
	}
	gone := at.run != at.dir && f.out == "" // the draws, with the run that was fetched
	if gone && f.to == "" {
		return usage("predict: %s is a run of a cluster: --out DIR says where to keep the draws, --to FILE.csv writes a table of them", at.run)
	}
	if f.ahead > 0 {
		path, remove, err := c.continued(at, f.ahead)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, remove()) }()
		f.data.path = path
	}
	draws, m, err := c.predictive(ctx, at, &f)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, draws.Close()) }()
	kind, where := "posterior", store.PosteriorPredictive
	switch {
	case f.prior:
		kind, where = "prior", store.PriorPredictive
	case f.data.path != "":
		where = store.Predictions
	}
	run := draws.Run()
	var names []string
	for _, s := range run.Schema.Sites {
		if m.Terms == nil || f.prior || s.Kind == store.Predictive { // a formula's deterministic sites are its coefficients
			names = append(names, s.Name)
		}
	}
	if f.to != "" {
		if err := c.writePredictions(ctx, at, f, draws, m); err != nil {
			return err
		}
	}
	in := fmt.Sprintf("in %s (%s summary and %[2]s export read it)", cmp.Or(f.out, at.dir+"/"+where), c.call())
	if gone {
		in = "summarised in " + f.to
	}
	return say(c.Out, fmt.Sprintf("%s × %s of %s, %s\n",
		summary.Count(run.Settings.Chains, "chain"), summary.Count(run.Settings.Draws, kind+" predictive draw"), join(names), in))
}

// free reports a directory for draws that were made from a run where it has a run already.
func (c *command) free(out string) error {
	if out != "" && store.Exists(out) {
		return usage("--out %s already holds a run: remove it (%s rm %s), or choose another --out", out, c.call(), out)
	}
	return nil
}
