package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// eachFlag is the name of the flag that fits a model to each of many files.
const eachFlag = "each"

// notWithEach are flags of a run that has a directory, or shares its rows.
var notWithEach = []string{deadlineFlag, "page", "stop-rhat", "stop-ess", maxTimeFlag, "save-warmup", "batch", "share-rows", "spread-replicas", "reference", "transport", "json"}

// eachFiles returns the files that --data names, once the flags are seen to go with --each.
func eachFiles(flags *runFlags, onCluster bool) ([]string, error) {
	for _, name := range notWithEach {
		if flags.flags.Changed(name) && (name != "batch" || !onCluster) { // some workers take only narrow packs
			return nil, usage("run: --%s cannot be used with --each, which keeps summaries, not draws", name)
		}
	}
	if flags.data.path == "" {
		return nil, usage("run: --each needs files, in quotes: --data 'shops/*.csv'")
	}
	files, err := filepath.Glob(flags.data.path)
	if err != nil || len(files) == 0 {
		return nil, usage("run: --data %s: no file matches", flags.data.path)
	}
	if flags.config.Draws == 0 {
		return nil, usage("run: --draws 0: --each would have nothing to summarise")
	}
	return files, nil
}

// eachTable returns the file that the table is written to, whose directory it makes.
func eachTable(cfg plan.Config, model string) (string, error) {
	to := cfg.Dir
	if to == "" {
		to = defaultDir(model, *cfg.Seed) + ".csv"
	}
	if !strings.EqualFold(filepath.Ext(to), ".csv") {
		return "", usage("run: --out %s: with --each the name must end in .csv", to)
	}
	if _, err := os.Stat(to); err == nil && !cfg.Overwrite {
		return "", usage("--out %s already exists: replace it with --overwrite, or choose another", to)
	}
	return to, asUsage(os.MkdirAll(filepath.Dir(to), 0o755))
}

// sampleEach is drey run --each. A file that can't be fitted keeps no other from it.
func (c *command) sampleEach(ctx context.Context, m *Model, flags *runFlags, cluster *clusterFlags) (err error) {
	files, err := eachFiles(flags, cluster.url != "")
	if err != nil {
		return err
	}
	bind := func(file string) (plan.Model, error) {
		in := flags.inputs()
		in.data.path = file
		return c.bind(m, in)
	}
	cfg, err := c.configOfEach(m, flags, func() (plan.Model, error) { return bind(files[0]) })
	if err != nil {
		return err
	}
	to, err := eachTable(cfg, m.Name)
	if err != nil {
		return err
	}
	fitter, err := local.NewFitter(cfg)
	if err != nil {
		return usage("run: --each: %w", err)
	}
	defer func() { err = errors.Join(err, fitter.Close()) }()
	all := summary.Each{Model: m.Name, Seed: *cfg.Seed, Fits: make([]summary.Fit, len(files)), Place: to}
	counted := c.counter(flags.output, len(files))
	fitAll := func(one fitting, atOnce int) error {
		return chain.ParallelOn(atOnce, len(files), func(_, i int) error {
			if ctx.Err() == nil {
				all.Fits[i] = fit(ctx, one, files[i], bind)
				counted()
			}
			return nil
		})
	}
	defer roomToAllocate()()
	if cluster.url == "" {
		err = fitAll(fitter.Fit, cfg.Threads())
	} else {
		err = c.eachThere(ctx, cluster, fitter.Config(), widthOfEach(cfg.Batch, len(files)), fitAll)
	}
	if err != nil {
		return err
	}
	all.Took = time.Since(c.began)
	return c.reportEach(ctx, &all)
}

// fitting returns the draws of the model that bind returns.
type fitting func(ctx context.Context, bind func() (plan.Model, error)) (results.Draws, error)

// roomToAllocate has garbage collected seldom until the function that it returns is called. A fit leaves megabytes of it and keeps next to nothing, so
// that the collector would run for each. Nothing is written to the room, which thus takes no memory itself.
func roomToAllocate() func() {
	room := make([]byte, 64<<20)
	return func() { runtime.KeepAlive(room) }
}

// configOfEach returns the configuration of all fits; first returns the model of the first file.
func (c *command) configOfEach(m *Model, flags *runFlags, first func() (plan.Model, error)) (cfg plan.Config, err error) {
	cfg = flags.of(m)
	if cfg.Seed == nil {
		if cfg.Seed, err = plan.DrawSeed(); err != nil {
			return cfg, err
		}
	}
	if flags.like == "" {
		return cfg, nil
	}
	bound, err := first()
	if err != nil {
		return cfg, err
	}
	return flags.liking(cfg, bound)
}

// fit returns what came of one file; nothing if it was interrupted.
func fit(ctx context.Context, one fitting, file string, bind func(string) (plan.Model, error)) summary.Fit {
	out := summary.Fit{File: file}
	out.Err = chain.Guard(func() error {
		d, err := one(ctx, func() (plan.Model, error) { return bind(file) })
		if err != nil {
			return err
		}
		if out.Summary, err = results.Brief(d, defaultProb); err == nil { // the description is a part of the draws, which are to be freed
			run := *out.Summary.Run
			out.Summary.Run, out.Summary.Alone = &run, true
		}
		return errors.Join(err, d.Close())
	})
	if out.Err != nil && ctx.Err() != nil {
		return summary.Fit{}
	}
	return out
}

// counter returns a function to call for each file that is done, which says now and then how many are.
func (c *command) counter(o outputFlags, files int) func() {
	const every = 5 * time.Second
	var mu sync.Mutex // guards what follows
	done, last := 0, time.Now()
	return func() {
		mu.Lock()
		defer mu.Unlock()
		if done++; !o.quiet && time.Since(last) >= every {
			last = time.Now()
			_, _ = fmt.Fprintf(c.Err, "%d of %d files\n", done, files)
		}
	}
}

// reportEach writes the table, and says what is in it. The error says why it lacks files.
func (c *command) reportEach(ctx context.Context, all *summary.Each) error {
	if err := export.WriteFile(all.Place, func(w io.Writer) error { return all.WriteCSV(w) }); err != nil {
		return err
	}
	if err := all.Table(c.Out); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%w: %s has the files that were done", errInterrupted, all.Place)
	}
	if n := all.Failed(); n > 0 {
		return fmt.Errorf("%d of %s could not be fitted: see the problem column of %s", n, summary.Count(len(all.Fits), "file"), all.Place)
	}
	return nil
}
