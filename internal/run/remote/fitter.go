package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// Bounds of the number of runs under way. There are two per slot, since a small run mostly waits for messages.
	minConcurrency, maxConcurrency = 4, 128
	// widePack is the number of chains in a pack if there are data sets for all slots: each pack costs a lease and
	// blocks.
	widePack = 8
	// cleanupTimeout bounds the removal of a run after an interrupt.
	cleanupTimeout = 2 * time.Second
)

// Fitter is a refit.Fitter that submits each data set as a run of its own, and removes the run once it is downloaded.
type Fitter struct {
	fleet  fleet // when the Fitter was created
	conn   *client.Client
	engine string // as requested
	width  int    // of packs
	slots  int    // of all workers
	terms  dispatch.ClusterOptions
	dir    string // holds the downloaded runs
	checks loo.PriorChecks

	mu     sync.Mutex // guards the fields below, and tracing
	series *prepared.Series
	runs   int
}

// NewFitter returns a Fitter for a number of data sets. cfg is the result of local.Fitter.Config, except that its
// Batch may be 0 to choose the width of packs. notice is called if the cluster has no workers.
func NewFitter(ctx context.Context, conn *client.Client, cfg plan.Config, dataSets int, maxWait time.Duration, notice func(string)) (*Fitter, error) {
	if err := conn.MaySubmit(ctx); err != nil {
		return nil, err
	}
	about, err := conn.About(ctx)
	if err != nil {
		return nil, err
	}
	workers := about.Workers
	if len(workers) == 0 {
		notice("the cluster has no worker: waiting for one to start")
	}
	if err := conn.Ready(ctx); err != nil {
		return nil, err
	}
	f := &Fitter{conn: conn, fleet: fleet{about, build.Drey()}, engine: cfg.Engine, width: cmp.Or(cfg.Batch, widePack), terms: dispatch.DefaultClusterOptions()}
	f.terms.MaxWait = maxWait
	if err := cmp.Or(f.fleet.checkReleases(), CheckMaxWait(f.terms, about)); err != nil {
		return nil, err
	}
	f.engine = cmp.Or(ChooseGroup(f.terms, cfg.Engine, about).Engine, cfg.Engine)
	for _, w := range workers {
		f.slots += int(w.Slots)
	}
	cfg.Batch = max(1, cfg.Batch)
	needsXLA := engines.Named(f.engine).Vectorises()
	if dataSets < f.slots || needsXLA || slices.ContainsFunc(workers, onXLA) { // on XLA a wider pack would change the draws
		f.width = cfg.Batch
	}
	f.series, f.terms.By, f.checks.Tracing = prepared.NewSeries(dispatch.OnCluster(cfg, f.terms)), Submitter(), &f.mu
	if f.dir, err = os.MkdirTemp("", "drey-each-"); err != nil {
		return nil, err
	}
	return f, nil
}

// Concurrency implements refit.Fitter.
func (f *Fitter) Concurrency() int { return min(max(2*f.slots, minConcurrency), maxConcurrency) }

// Close removes the downloaded runs. No Fit may be under way.
func (f *Fitter) Close() error { return errors.Join(f.checks.Close(), os.RemoveAll(f.dir)) }

// Fit implements refit.Fitter.
func (f *Fitter) Fit(ctx context.Context, bind func() (modeldata.Model, error)) (results.Draws, error) {
	p, dir, err := f.plan(bind)
	if err != nil {
		return nil, err
	}
	j, manifest, err := dispatch.ForMember(p, f.engine, f.width, f.terms)
	if err == nil {
		err = f.fleet.check(j, manifest)
	}
	if err != nil {
		return nil, err
	}
	id, err := submitJob(ctx, f.conn, j, manifest, p.Model.Name, 0)
	if err != nil {
		return nil, err
	}
	defer remove(ctx, f.conn, id)
	if err := f.download(ctx, id, dir); err != nil {
		return nil, err
	}
	d, err := results.Open(dir)
	if err != nil {
		return nil, err
	}
	fitted.SeriesChecker(p.Config, &f.checks).Check(ctx, p.Sampler, d)
	return temporaryDraws{d, dir}, nil
}

// plan returns the plan of a data set, and a directory to download its run into.
func (f *Fitter) plan(bind func() (modeldata.Model, error)) (prepared.Member, string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m, err := bind()
	if err != nil {
		return prepared.Member{}, "", err
	}
	f.runs++
	p, err := f.series.Plan(m)
	return p, filepath.Join(f.dir, strconv.Itoa(f.runs)), err
}

// download waits for a run to end, and downloads it.
func (f *Fitter) download(ctx context.Context, id transport.RunID, dir string) error {
	status, err := f.conn.Watch(ctx, id, func(*transport.RunStatus) {})
	switch {
	case err != nil:
		return err
	case status.State == transport.Failed, waitedTooLong(status):
		return errors.New(status.Error)
	case status.State == transport.Stopped:
		return fmt.Errorf("its run %s was stopped on the cluster", id)
	}
	return f.conn.Pull(ctx, id, nil, dir)
}

// remove removes a run from the cluster, also after an interrupt. If that fails, drey rm or the cluster's --keep will.
func remove(ctx context.Context, conn *client.Client, id transport.RunID) {
	if conn.Remove(ctx, id, true) == nil || ctx.Err() == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	_ = conn.Remove(ctx, id, true)
}

// temporaryDraws are draws whose directory is removed when they are closed.
type temporaryDraws struct {
	results.Draws
	dir string
}

func (d temporaryDraws) Close() error { return errors.Join(d.Draws.Close(), os.RemoveAll(d.dir)) }
