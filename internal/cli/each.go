package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/export"
	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// eachFlag is the name of the flag that fits a model to each of many files.
const eachFlag = "each"

// notWithEach are the flags that need a run directory, or that share rows between workers.
var notWithEach = []string{keyFlag, pauseFlag, deadlineFlag, "page", "stop-rhat", "stop-ess", maxTimeFlag, "save-warmup", "batch", "stream-rows", "share-rows", "spread-replicas", "reference", "transport"}

// eachFiles validates the flags for --each, and returns the files that --data matches.
func eachFiles(flags *runFlags, onCluster bool) ([]string, error) {
	for _, name := range notWithEach {
		if flags.flags.Changed(name) && (name != "batch" || !onCluster) { // some workers accept only narrow packs
			return nil, usage("run: --%s cannot be used with --each, which keeps summaries, not draws", name)
		}
	}
	files, err := matchingFiles(flags)
	if err == nil && flags.config.Draws == 0 {
		return nil, usage("run: --draws 0: --each would have nothing to summarise")
	}
	return files, err
}

// matchingFiles returns the files that --data matches.
func matchingFiles(flags *runFlags) ([]string, error) {
	if flags.data.path == "" {
		return nil, usage("%s: --each needs files, in quotes: --data 'shops/*.csv'", flags.command)
	}
	files, err := datafile.Glob(flags.data.path)
	if err != nil {
		return nil, usage("%s: --data %w", flags.command, err)
	}
	if len(files) == 0 {
		return nil, usage("%s: --data %s: no file matches", flags.command, flags.data.path)
	}
	return files, nil
}

// eachTable returns the path of the output table, and creates its directory.
func (c *command) eachTable(ctx context.Context, cfg plan.Config, model string) (string, error) {
	to := cfg.Dir
	if to == "" {
		to = c.tempDirs.reserve(defaultStem(model, *cfg.Seed), ".csv", createEmpty)
	}
	if !strings.EqualFold(filepath.Ext(to), ".csv") {
		return "", usage("run: --out %s: with --each the name must end in .csv", to)
	}
	if cfg.Dir != "" && !cfg.Overwrite && export.Exists(ctx, to) {
		return "", usage("--out %s already exists: replace it with --overwrite, or choose another", to)
	}
	if objectstore.IsURL(to) {
		return to, objectstore.CheckWritable(ctx, to)
	}
	return to, asUsage(os.MkdirAll(filepath.Dir(to), 0o755))
}

// sampleEach implements drey run --each.
func (c *command) sampleEach(ctx context.Context, m *Model, flags *runFlags, cluster *clusterFlags, maxWait time.Duration) (err error) {
	files, err := eachFiles(flags, cluster.url != "")
	if err != nil {
		return err
	}
	bind := func(file string) (modeldata.Model, error) {
		in := flags.inputs()
		in.data.path = file
		in.data.how.Context = c.reading
		return c.bind(m, in)
	}
	cfg, err := c.eachConfig(ctx, m, flags, func() (modeldata.Model, error) { return bind(files[0]) })
	if err != nil {
		return err
	}
	to, err := c.eachTable(ctx, cfg, m.Name)
	if err != nil {
		return err
	}
	all := summary.Each{Model: m.Name, Seed: *cfg.Seed, Place: to, Vocabulary: c.vocabulary()}
	sets := refit.DataSets{Names: files, Bind: bind, Done: c.fileCounter(flags.output, len(files))}
	err = c.withFitter(ctx, cluster, cfg, len(files), maxWait, func(f refit.Fitter) (err error) {
		all.Fits, err = refit.Each(ctx, f, sets, flags.output.intervals)
		return err
	})
	if err != nil {
		return err
	}
	// A name that the user chose is reserved only now, or a killed job would leave an empty table in its successor's way.
	if cfg.Dir != "" && !cfg.Overwrite && !objectstore.IsURL(to) && errors.Is(createEmpty(to), os.ErrExist) {
		return usage("--out %s was written by another process meanwhile: give each its own --out", to)
	}
	all.Took = time.Since(c.began)
	if err := c.reportEach(ctx, &all, flags.output.json); err != nil || !flags.output.requireConvergence {
		return err
	}
	return checkConvergenceOfEach(&all)
}

// withFitter calls use with a fitter for a number of files: the cluster's if --cluster names one, or else this machine's.
func (c *command) withFitter(
	ctx context.Context, cluster *clusterFlags, cfg plan.Config, files int, maxWait time.Duration, use func(refit.Fitter) error,
) (err error) {
	own, err := local.NewFitter(cfg)
	if err != nil {
		return usage("run: --each: %w", err)
	}
	defer func() { err = errors.Join(err, own.Close()) }()
	if cluster.url == "" {
		return use(own)
	}
	resolved := own.Config()
	resolved.Batch = cfg.Batch
	return cluster.connect(ctx, func(conn *client.Client) error {
		f, err := remote.NewFitter(ctx, conn, resolved, files, maxWait, c.note)
		if err != nil {
			return clusterError(err)
		}
		return errors.Join(use(f), f.Close())
	})
}

// eachConfig returns the configuration that all fits share. first returns the model of the first file, for --like.
func (c *command) eachConfig(ctx context.Context, m *Model, flags *runFlags, first func() (modeldata.Model, error)) (cfg plan.Config, err error) {
	cfg = flags.configFor(m)
	if cfg.Seed == nil {
		if cfg.Seed, err = prepared.DrawSeed(); err != nil {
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
	return c.warmStart(ctx, flags, cfg, bound)
}

// fileCounter returns a function to call for each finished file, which periodically prints the count.
func (c *command) fileCounter(o outputFlags, files int) func() {
	const every = 5 * time.Second
	var mu sync.Mutex // guards what follows
	done, last := 0, time.Now()
	return func() {
		mu.Lock()
		defer mu.Unlock()
		if done++; !o.quiet && !o.json && time.Since(last) >= every {
			last = time.Now()
			_, _ = fmt.Fprintf(c.Err, "%d of %d files\n", done, files)
		}
	}
}

// reportEach writes the table and prints the overview. It returns an error if any file is missing from the table or
// failed.
func (c *command) reportEach(ctx context.Context, all *summary.Each, asJSON bool) error {
	saving := c.retrying(context.WithoutCancel(ctx))
	if err := export.WriteOrKeep(saving, all.Place, func(w io.Writer) error { return all.WriteCSV(w) }); err != nil {
		return err
	}
	c.reportProblems(all)
	write := all.Table
	if asJSON {
		write = all.WriteJSON
	}
	if err := write(c.Out); err != nil {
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
