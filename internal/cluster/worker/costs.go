package worker

// This file reports what a worker has spent on each run: its use of devices, and the time of the run's checks.

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// runEngine is the worker's engine, with counts of its own for one run. Runs that share a cachedProgram share its runEngine:
// while they overlap, each count goes to the one that reports next.
type runEngine struct {
	engine engine.Engine

	mu       sync.Mutex // held during a report; guards the field below
	reported store.DeviceUsage
}

func newRunEngine(e engine.Engine) *runEngine {
	if metered, ok := e.(engine.Metered); ok {
		e = metered.Fork()
	}
	return &runEngine{engine: e}
}

// reportUsage sends a run's use of devices since its last report. e is nil for a job.
func (w *worker) reportUsage(ctx context.Context, run transport.RunID, e *runEngine) {
	if e == nil {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now, before := engines.Usage(e.engine), e.reported
	if now == before {
		return
	}
	m := &transport.Costs{
		Run:             run,
		Calls:           uint64(now.Calls - before.Calls),
		BytesToDevice:   uint64(now.BytesToDevice - before.BytesToDevice),
		BytesFromDevice: uint64(now.BytesFromDevice - before.BytesFromDevice),
		BusyNanos:       uint64((now.BusySeconds - before.BusySeconds) * store.Float(time.Second)),
	}
	if w.sendCosts(ctx, m) { // otherwise the next report includes it
		e.reported = now
	}
}

// sendCosts reports whether the message was sent. A local run reads its engine's counts itself.
func (w *worker) sendCosts(ctx context.Context, m *transport.Costs) bool {
	m.Worker = w.cfg.Name
	return !w.cfg.Own && !w.refusesCosts.Load() && transport.Send(ctx, w.transport, m) == nil
}

// engines returns the engines of the runs that may have something to report. An unused run with a cached program is left out,
// since the counts are those of its successors.
func (rs *runs) engines() map[*runEngine]transport.RunID {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	out := map[*runEngine]transport.RunID{}
	for _, r := range rs.list {
		select {
		case <-r.ready:
			if r.users > 0 || r.releaseProgram == nil {
				out[r.engine] = r.id
			}
		default:
		}
	}
	return out
}
