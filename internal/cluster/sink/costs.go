package sink

// This file records in run.json what workers have spent on a run. Their reports are not in the coordinators' log, so only the
// leader's copy of a run has them.

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// costs are additions to store.Run.Seconds and store.Run.Device.
type costs struct {
	seconds store.Seconds
	device  store.DeviceUsage
}

// pendingCosts holds the reports that are not yet recorded.
type pendingCosts struct {
	writing sync.Mutex // held while some are written

	mu   sync.Mutex                // guards the field below
	runs map[transport.RunID]costs // a run stays listed while its costs are written
}

// AddCosts notes a worker's report, which is written with the run's next ledger or before its next download. It does not wait for
// the disk.
func (s *Sink) AddCosts(m *transport.Costs) {
	seconds := func(nanos uint64) store.Float { return store.Float(time.Duration(nanos).Seconds()) }
	s.costs.add(m.Run, costs{
		seconds: store.Seconds{Checks: seconds(m.CheckNanos)},
		device: store.DeviceUsage{
			Calls:           int64(m.Calls),
			BytesToDevice:   int64(m.BytesToDevice),
			BytesFromDevice: int64(m.BytesFromDevice),
			BusySeconds:     seconds(m.BusyNanos),
		},
	})
}

func (p *pendingCosts) add(run transport.RunID, c costs) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs == nil {
		p.runs = map[transport.RunID]costs{}
	}
	sum := p.runs[run]
	p.runs[run] = costs{sum.seconds.Add(c.seconds), sum.device.Add(c.device)}
}

// record passes a run's pending costs to write, if it has any. It returns only when all that were added before are written, also
// by other goroutines, so that no download misses them.
func (p *pendingCosts) record(run transport.RunID, write func(costs)) {
	p.mu.Lock()
	_, pending := p.runs[run]
	p.mu.Unlock()
	if !pending {
		return
	}
	p.writing.Lock()
	defer p.writing.Unlock()
	p.mu.Lock()
	c := p.runs[run]
	p.runs[run] = costs{}
	p.mu.Unlock()
	if c != (costs{}) {
		write(c)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs[run] == (costs{}) {
		delete(p.runs, run)
	}
}

// recordCosts writes the pending costs of a run whose directory exists. A failure loses them, and is only logged: the draws
// don't depend on them.
func (s *Sink) recordCosts(ctx context.Context, run transport.RunID) {
	s.costs.record(run, func(c costs) {
		change := func(r *store.Run) {
			r.Seconds = r.Seconds.Add(c.seconds)
			r.Device = r.Device.Add(c.device)
		}
		save := func(dir string) error { return store.AddCosts(dir, c.seconds, c.device) }
		if err := s.amend(ctx, run, change, save); err != nil {
			s.cfg.Log.Warn("failed to record a run's costs", "run", string(run), "reason", err.Error())
		}
	})
}

// withChains returns a run's timings with those that the coordinator measures taken from an ending. The others come from the
// planner and from workers.
func withChains(s store.Seconds, e Ending) store.Seconds {
	s.Compile = e.Seconds.Compile
	s.Warmup = e.Seconds.Warmup
	s.Sampling = e.Seconds.Sampling
	s.Total = e.Seconds.Total
	return s
}
