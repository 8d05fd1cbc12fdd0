package worker

// This file connects the worker's runs to package peers.

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/worker/peers"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

// passThreads returns the threads for passes and replicas, as pass.Local takes them.
func (w *worker) passThreads() int {
	if w.cfg.Lanes {
		return 0 // a slot is the whole device
	}
	return w.cfg.Slots
}

// share starts sharing the rows of a job, or of a run whose job has been loaded.
func (w *worker) share(r *run, g *transport.Grant) (_ *peers.Sharing, err error) {
	rows := peers.Rows{
		Table:    r.rows,
		Threads:  w.passThreads(),
		Progress: &r.progress,
		Watchdog: r.watchdog,
		Before:   w.cfg.BeforeShards,
		Failed:   func(err error) { w.handOver(context.Background(), r, g, err) },
		Loaded:   func() { w.troubles.clear(r.id) },
	}
	if !r.isJob() {
		b, streamed := r.job.Bundle.Surrogate, r.job.Config.Rows
		rows.Sums, err = r.job.Config.Residence.NewPass(r.watchdog.Engine(r.engine.engine), b, r.job.Columns, streamed, rows.Threads)
		if err != nil {
			return nil, err
		}
		rows.IsStreamed = streamed != nil
		rows.Width = 1
		if b.Whole != nil {
			rows.Width += b.Values.Out[0].Shape[0]
		}
	}
	rows.OpenTime = time.Since(r.began)
	return w.peers.Share(g, rows), nil
}

// host implements peers.Host.
type host struct{ *worker }

func (h host) Draining() bool { return h.draining() }

func (h host) Doubt(ctx context.Context, g *transport.Grant) *trouble.Error {
	return h.recallTrouble(ctx, g)
}

func (h host) Open(ctx context.Context, g *transport.Grant, probe bool) (*peers.Offer, error) {
	offer, err := h.open(ctx, g, probe)
	h.noteDeviceLoss(g.Lease.Run, err)
	if shortage, ok := errors.AsType[transport.Shortage](err); ok { // it concerns this run, and not its source
		h.troubles.record(string(g.Lease.Run), g.Lease, &trouble.Error{Kind: trouble.Memory, Cause: "it lacks the memory", Err: shortage})
	} else {
		h.noteTrouble(ctx, g, err)
	}
	return offer, err
}

// open opens a run, and chooses the function that it offers to peers.
func (h host) open(ctx context.Context, g *transport.Grant, probe bool) (*peers.Offer, error) {
	r, err := h.runs.openForPeer(ctx, g)
	if err != nil {
		return nil, err
	}
	tasks := &taskpool.TaskServer{}
	serve := tasks.Serve
	switch {
	case r.sharing != nil:
		serve = r.sharing.Serve
		if !probe {
			break
		}
		if err = r.sharing.Probe(ctx); err == nil {
			h.troubles.probed(r.id)
		}
	case r.replicas != nil:
		tasks.Run = r.replicas.runHere
	case !r.isJob() && r.isLockstep():
		_, err = r.rounds.compile(r.program)
		tasks.Run = func(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
			return h.runPeerTasks(ctx, r, shared, tasks)
		}
	default:
		err = errors.New("the run has no work to share")
	}
	closeRun := func() error { return h.runs.close(r) }
	if err != nil {
		return nil, errors.Join(err, closeRun())
	}
	answer := func(ctx context.Context, input []byte) (output []byte, isBroken bool, err error) {
		release := sync.OnceFunc(r.watchdog.Hold())
		defer release()
		defer context.AfterFunc(ctx, release)()
		output, err = serve(ctx, input)
		h.noteDeviceLoss(r.id, err)
		isBroken = watchdog.ErrorIn(err) != nil || h.troubleOf(err) != nil
		if isBroken {
			h.runs.discard(r)
		}
		return output, isBroken, err
	}
	return &peers.Offer{Answer: answer, Close: closeRun, Rows: r.sharing, MovesReplicas: r.replicas != nil}, nil
}
