package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/forecast"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// predictFlags are the flags of drey predict.
type predictFlags struct {
	predict.Options
	kind     effects.Prediction
	prob     float64
	hpdi     bool
	data     dataFile // of new rows; none for the run's own
	keepFrom string
	ahead    int
	to       string
	seed     uint64 // seed and draws are for the prior of a model
	draws    int
	flags    *pflag.FlagSet
}

func (c *command) predict() *cobra.Command {
	f, cluster, priorUse := predictFlags{}, c.cluster(), "predict --prior"
	if c.BuiltIn {
		priorUse = "predict MODEL --prior"
	}
	cmd := &cobra.Command{
		Use: "predict [DIR] [flags]", Short: "Make posterior or prior predictive draws, for new data too",
		Long: "Make posterior predictive draws from the latest run, or the one in DIR: for its own rows, or with --data for new ones.\n" +
			"Without a run, " + priorUse + " draws all sites from the prior and prints their summary.",
		Args: func(cmd *cobra.Command, args []string) error {
			if f.Prior && len(args) == 0 && !c.BuiltIn {
				return nil
			}
			if f.Prior && len(args) > 1 && strings.Contains(args[len(args)-1], "~") {
				return usage("predict: --prior takes no value: append priors to the formula, as in 'y ~ x; prior b ~ normal(0, 1)'")
			}
			return optional("DIR")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ofModel := f.Prior && cluster.url == "" && (len(args) == 0 && !c.BuiltIn || len(args) > 0 && !isDirectory(args[0]) && !objectstore.IsURL(args[0]))
			f.data.how.Context = c.reading
			if err := f.check(c, ofModel); err != nil {
				return err
			}
			var err error
			if f.Dir, err = c.archived.Create(cmd.Context(), f.Dir, false); err != nil {
				return err
			}
			if ofModel {
				return c.predictPrior(cmd.Context(), args, f)
			}
			if f.Prior && len(args) == 0 && cluster.address() == "" {
				if _, err := latestRun(); err != nil {
					return usage("%w, or a model: %s predict . --prior takes the one in this directory", err, c.call())
				}
			}
			return cluster.withDirectory(cmd.Context(), args, func(at runLocation) error {
				if _, err := os.Stat(at.dir); err != nil {
					return usage("predict: %s: no such directory (for a run on a cluster, add --cluster URL)", at.dir)
				}
				return c.withRun("predict", at, func(run *fitted.Run) error { return c.predictRun(cmd.Context(), run, f) })
			})
		},
	}
	f.add(cmd.Flags(), c.Config.Draws)
	cluster.add(cmd.Flags())
	return cmd
}

func (f *predictFlags) add(flags *pflag.FlagSet, draws int) {
	f.flags = flags
	f.data.add(flags, "`file` of new rows to predict")
	flags.IntVar(&f.ahead, "ahead", 0, "forecast this many time `steps` after the run's last rows: days, for daily data")
	flags.BoolVar(&f.NewGroups, "new-groups", false, "allow unseen groups, and draw their effects from the model")
	flags.BoolVar(&f.kind.Expected, "expected", false, "predict a formula's expected response instead of a new observation")
	addScale(flags, &f.kind.Scale)
	addTimes(flags, &f.kind.Times)
	flags.BoolVar(&f.kind.Population, "population", false, "set a formula's group-level effects to 0, as with re_formula = NA in brms")
	addProb(flags, &f.prob)
	addHPDI(flags, &f.hpdi)
	flags.StringVar(&f.to, "to", "", "CSV or Parquet `file` for the rows of the data with their predictions")
	flags.StringSliceVar(&f.Keep, "keep", nil, "`columns` of the fitted table, such as keys, to add to the run's own rows in --to")
	flags.StringVar(&f.keepFrom, "keep-from", "", "`file` with the fitted table for --keep (default: the files that the run has read)")
	flags.StringVar(&f.Dir, "out", "", "`directory` for the draws (default: one inside the run's, or in runs/)")
	flags.BoolVar(&f.Prior, "prior", false, "draw all sites from the prior instead; takes a run or a model")
	flags.Uint64Var(&f.seed, "seed", 0, "seed for the prior of a model (default: random)")
	flags.IntVar(&f.draws, "draws", draws, "draws per chain from the prior of a model")
	flags.BoolVar(&f.Generated, "generated", false, "draw random generated quantities into --out, without replicating the observations")
	flags.BoolVar(&f.MostLikely, "most-likely", false, "give discrete variables their most probable values instead of drawing them")
}

// check rejects flags that do not go together. ofModel says that the prior of a model is wanted, without a run.
func (f *predictFlags) check(c *command, ofModel bool) error {
	otherRows := f.data.path != "" || f.ahead > 0
	otherKind := f.Prior || f.MostLikely || f.kind.IsExpected() || f.kind.Population
	switch {
	case f.Generated && (f.Dir == "" || f.to != "" || otherRows || otherKind):
		return usage("--generated needs --out DIR, and goes with no other kind of prediction, nor with --data or --to")
	case ofModel && (f.NewGroups || f.MostLikely || f.kind.IsExpected() || f.kind.Population):
		return usage("--expected, --scale, --population, --new-groups and --most-likely are for predictions from a run")
	case !ofModel && (f.flags.Changed("seed") || f.flags.Changed("draws")):
		return usage("--seed and --draws are for the prior of a model: predictions from a run use its seed and number of draws")
	case ofModel && f.draws < 1:
		return usage("--draws %d: want at least 1", f.draws)
	case f.flags.Changed("ahead") && (f.ahead < 1 || f.Prior || f.MostLikely || f.data.path != ""):
		return usage("--ahead %d: want at least one step, and none of --data, --prior and --most-likely", f.ahead)
	case f.Prior && f.data.path != "" && !ofModel:
		return usage("--prior predicts the run's own rows: leave out --data")
	case f.MostLikely && (f.Prior || f.data.path != ""):
		return usage("--most-likely is for the posterior of the run's own rows: leave out --prior and --data")
	case f.NewGroups && f.data.path == "":
		return usage("--new-groups is for new data: give them with --data FILE")
	case f.hpdi && f.to == "" && !ofModel:
		return usage("--hpdi is for the table of predictions: name its file with --to")
	case f.flags.Changed("keep") && len(f.Keep) == 0:
		return usage("--keep: want the names of columns, such as --keep id,region")
	case f.Keep != nil && f.to == "":
		return usage("--keep is for the table of predictions: name its file with --to")
	case (ofModel || otherRows) && (f.Keep != nil || f.keepFrom != ""):
		return usage("--keep is for a run's own rows: predictions for new rows have all their columns")
	case f.to != "" && !predict.IsTableFile(f.to):
		return usage("--to %s: the name must end in .csv or .parquet (%s export writes other formats)", f.to, c.call())
	}
	return cmp.Or(probability(f.prob), c.free(f.Dir))
}

// free fails if the directory for derived draws already holds a run.
func (c *command) free(out string) error {
	if out != "" && store.Exists(out) {
		return usage("--out %s already holds a run: remove it (%s rm %s), or choose another --out", out, c.call(), out)
	}
	return nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// newData returns the rows of --data, or nil.
func (f *predictFlags) newData() *predict.NewData { return f.data.rows("--data") }

// fittedTable returns the table for --keep, or nil.
func (f *predictFlags) fittedTable(run *fitted.Run) (_ *predict.NewData, err error) {
	if f.Keep == nil && f.keepFrom == "" {
		return nil, nil
	}
	if f.keepFrom == "" {
		return source.FittedTable(f.data.how.Context, run.Inputs)
	}
	var given dataFile
	if given.how, given.path, err = f.data.how.Receive(f.keepFrom); err != nil {
		return nil, usage("--keep-from: %w", err)
	}
	return given.rows("--keep-from"), nil
}

// rows returns the table of a file that a flag names, or nil if it names none.
func (d dataFile) rows(flag string) *predict.NewData {
	if d.path == "" {
		return nil
	}
	open := sync.OnceValues(func() (*datafile.Table, error) { return d.how.Open(d.path) })
	return &predict.NewData{Name: d.path, Open: open, Read: func() (datafile.Columns, error) {
		columns, err := d.how.Read(d.path)
		if err != nil {
			return nil, usage(flag+": %w", err)
		}
		return columns, nil
	}}
}

func (c *command) predictRun(ctx context.Context, run *fitted.Run, f predictFlags) (err error) {
	// The draws go into the fetched copy of a cluster's run. An archived run gets them unless only a table is wanted.
	temporary := run.Name != run.Dir && f.Dir == "" && (f.to != "" || !objectstore.IsURL(run.Name))
	if temporary && f.to == "" {
		return usage("predict: %s is a run on a cluster: keep the draws with --out DIR, or write a table with --to FILE.csv", run.Name)
	}
	if err := f.data.receive(); err != nil {
		return err
	}
	if f.Data = f.newData(); f.ahead > 0 {
		f.Data = forecast.Future(run.Inputs, f.ahead)
	} else if f.Data != nil && f.kind.Times == nil { // times are compared with the observed ones
		predict.UseOutline(run)
	}
	if f.KeepFrom, err = f.fittedTable(run); err != nil {
		return err
	}
	f.MayStream = f.to != "" && f.Dir == ""
	f.PreferStored = !temporary && strings.EqualFold(filepath.Ext(f.to), ".csv")
	p, err := effects.Predict(ctx, run, f.Options, f.kind)
	if errors.Is(err, predict.ErrNoGenerated) {
		return say(c.Out, err.Error()+"\n")
	}
	if err != nil {
		return err
	}
	if p.Draws == nil {
		rows, err := c.writePredictions(ctx, p, run.Name, f)
		if err != nil {
			return err
		}
		return say(c.Out, fmt.Sprintf("predictions for %s, summarised in %s; the draws of a large table are not stored\n", summary.Count(rows, "row"), f.to))
	}
	defer func() { err = errors.Join(err, p.Draws.Close()) }()
	if f.to != "" {
		if _, err := c.writePredictions(ctx, p, run.Name, f); err != nil {
			return err
		}
	}
	kind, where := "posterior predictive draw", "summarised in "+f.to
	if f.Prior {
		kind = "prior predictive draw"
	} else if f.kind.IsExpected() {
		kind = "posterior draw"
	}
	if !temporary {
		place, err := c.saveRun(ctx, cmp.Or(f.Dir, run.Dir+"/"+p.Role), outputFlags{})
		if err != nil {
			return err
		}
		where = fmt.Sprintf("in %s (%s summary and %[2]s export read it)", place, c.call())
	}
	s := &p.Draws.Run().Settings
	return say(c.Out, fmt.Sprintf("%s × %s of %s, %s\n",
		summary.Count(s.Chains, "chain"), summary.Count(s.Draws, kind), phrase.List(p.Sites()), where))
}

// writePredictions writes the table of predictions from the named run, and returns its number of rows.
func (c *command) writePredictions(ctx context.Context, p *predict.Predictions, run string, f predictFlags) (rows int, err error) {
	ctx, end := c.busyContext(ctx, "summarising predictions")
	defer end()
	err = export.WriteFile(f.to, func(w io.Writer) (err error) {
		rows, err = p.WriteTable(ctx, w, f.to, predict.Interval{Prob: f.prob, HPDI: f.hpdi})
		return err
	})
	if errors.Is(err, predict.ErrNoRowSites) {
		return 0, usage("--to: %w: %s export %s writes the draws", err, c.call(), run)
	}
	return rows, err
}

// predictPrior draws from the prior of a model, which needs no run, and prints the summary.
func (c *command) predictPrior(ctx context.Context, args []string, f predictFlags) (err error) {
	m := &c.Models[0]
	if len(args) > 0 {
		if m, err = c.find(args[0]); err != nil {
			return err
		}
	}
	if err := f.data.receive(); err != nil { // the table of --to reads them again
		return err
	}
	bound, err := c.bindModel(m, modelFlags{data: f.data, precision: c.Precision, onlyPrior: true}, outputFlags{})
	if err != nil {
		return err
	}
	for _, note := range bound.Notes {
		c.note(note)
	}
	seed := &f.seed
	if !f.flags.Changed("seed") {
		if seed, err = prepared.DrawSeed(); err != nil {
			return err
		}
	}
	dir := f.Dir
	if dir == "" {
		dir = c.defaultDir(m.Name+"-prior", *seed)
	}
	bound.Notice = c.note
	ctx, end := c.busyContext(ctx, "drawing from the prior")
	draws, err := predict.PriorIn(ctx, dir, bound, c.Config.Chains, f.draws, *seed)
	end()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, draws.Close()) }()
	if dir, err = c.saveRun(ctx, dir, outputFlags{}); err != nil {
		return err
	}
	if f.to != "" {
		p, err := predict.Existing(c.host("predict").Wrap(draws, bound), f.newData())
		if err == nil {
			_, err = c.writePredictions(ctx, p, dir, f)
		}
		if err != nil {
			return err
		}
	}
	if err := c.report(draws, dir, summaryOptions{prob: f.prob, showHPDI: f.hpdi, more: 2}); err != nil {
		return err
	}
	return say(c.Out, fmt.Sprintf("%s plot %s plots them; %[1]s summary and %[1]s export take that directory too\n", c.call(), dir))
}
