package cli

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

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Bounds of the runs that --each has on a cluster at a time: two for each slot, since a small one waits for messages most of the time.
const fewestAtOnce, mostAtOnce = 4, 128

// remoteFitter fits data sets on a cluster, each as a run of its own that is removed once it is fetched. It is safe for concurrent use.
type remoteFitter struct {
	conn   *client.Client
	engine string // that was asked for
	width  int    // of packs
	terms  plan.Terms
	dir    string // for the runs that are fetched

	mu     sync.Mutex // guards what follows, and tracing
	series *plan.Series
	runs   int
}

// eachThere calls fitAll with what fits a data set on a cluster, and with how many it is to fit at a time. width returns that of packs, given the workers.
func (c *command) eachThere(ctx context.Context, cluster *clusterFlags, cfg plan.Config, width func([]transport.WorkerSummary) int, fitAll func(fitting, int) error) error {
	return cluster.with(ctx, func(conn *client.Client) (err error) {
		if err := conn.MayChange(); err != nil {
			return clusterError(err)
		}
		workers, err := conn.Workers(ctx)
		if err != nil {
			return err
		}
		if len(workers) == 0 {
			c.note("the cluster has no worker: waiting for one to start")
		}
		if err := conn.Ready(ctx); err != nil {
			return err
		}
		f := &remoteFitter{conn: conn, engine: cfg.Engine, width: width(workers), terms: plan.DefaultTerms()}
		f.series, f.terms.By = plan.NewSeries(cfg.OnCluster(f.terms)), submitter()
		if f.dir, err = os.MkdirTemp("", "drey-each-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.RemoveAll(f.dir)) }()
		return fitAll(f.fit, min(max(2*slotsOf(workers), fewestAtOnce), mostAtOnce))
	})
}

func slotsOf(workers []transport.WorkerSummary) (slots int) {
	for _, w := range workers {
		slots += int(w.Slots)
	}
	return slots
}

// widestOfEach are the chains of a pack where there are files for all slots: each pack costs a lease and blocks of its own.
const widestOfEach = 8

// widthOfEach returns what chooses the width of packs for so many files, unless --batch has. On XLA a wider one would have other draws than this machine's.
func widthOfEach(batch, files int) func([]transport.WorkerSummary) int {
	return func(workers []transport.WorkerSummary) int {
		if files < slotsOf(workers) || slices.ContainsFunc(workers, onXLA) {
			return max(batch, 1)
		}
		return cmp.Or(batch, widestOfEach)
	}
}

// fit is local.Fitter.Fit on the cluster.
func (f *remoteFitter) fit(ctx context.Context, bind func() (plan.Model, error)) (results.Draws, error) {
	id, dir, err := f.submit(ctx, bind)
	if err != nil {
		return nil, err
	}
	defer func() {
		if f.conn.Remove(ctx, id, true) == nil || ctx.Err() == nil {
			return
		}
		// It was interrupted, and nobody would fetch the run.
		last, end := context.WithTimeout(context.WithoutCancel(ctx), workersEvery)
		defer end()
		_ = f.conn.Remove(last, id, true) // else drey rm, or the cluster's --keep, does
	}()
	status, err := f.conn.Watch(ctx, id, func(*transport.RunStatus) {})
	switch {
	case err != nil:
		return nil, err
	case status.State == transport.Failed:
		return nil, errors.New(status.Error)
	case status.State == transport.Stopped:
		return nil, fmt.Errorf("its run %s was stopped at the cluster", id)
	}
	if err := f.conn.Pull(ctx, id, nil, dir); err != nil {
		return nil, err
	}
	d, err := results.Open(dir)
	return fetched{d, dir}, err
}

// submit begins the run of a data set, and returns where it is to be fetched to.
func (f *remoteFitter) submit(ctx context.Context, bind func() (plan.Model, error)) (transport.RunID, string, error) {
	p, dir, err := f.plan(bind)
	if err != nil {
		return "", "", err
	}
	j, manifest, err := p.Submission(f.engine, f.width, f.terms)
	if err != nil {
		return "", "", err
	}
	id, err := handIn(ctx, f.conn, j, manifest, p.Model.Name, 0)
	return id, dir, err
}

// plan returns the plan of a data set, and a directory of its own.
func (f *remoteFitter) plan(bind func() (plan.Model, error)) (plan.Member, string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m, err := bind()
	if err != nil {
		return plan.Member{}, "", err
	}
	f.runs++
	p, err := f.series.Plan(m)
	return p, filepath.Join(f.dir, strconv.Itoa(f.runs)), err
}

// fetched are draws whose directory goes with them.
type fetched struct {
	results.Draws
	dir string
}

func (d fetched) Close() error { return errors.Join(d.Draws.Close(), os.RemoveAll(d.dir)) }
