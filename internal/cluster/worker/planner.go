package worker

// This file connects a job that plans or reviews a request (task.Planner) to the cluster. The worker has no right to submit
// anything itself, so all that such a job says goes to the coordinator within transport.Derive, under its lease.

import (
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// plannerLink implements task.Planner.Cluster.
type plannerLink struct {
	w       *worker
	lease   *lease
	report  atomic.Pointer[task.Report]
	changed chan struct{} // capacity 1
}

// startPlanner returns the planner for a lease, and a function that ends its reports.
func (w *worker) startPlanner(l *lease) (_ *task.Planner, end func()) {
	link := &plannerLink{w: w, lease: l, changed: make(chan struct{}, 1)}
	ctx, cancel := context.WithCancel(l.ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() { link.sendReports(ctx) })
	planner := &task.Planner{Run: task.RunOf(l.Run), Report: link.setReport, Cluster: link, Worker: w.cfg.Name}
	return planner, func() {
		cancel()
		reporter.Wait()
	}
}

func (p *plannerLink) setReport(r task.Report) {
	if len(r.Notes) > task.MaxNotes {
		r.Notes = nil
	}
	p.report.Store(&r)
	concurrent.Signal(p.changed)
}

// minReportInterval bounds the rate of a planner's reports. Clients poll for them no faster.
const minReportInterval = 50 * time.Millisecond

// sendReports sends the latest report whenever it changes, and repeats it for a new leader.
func (p *plannerLink) sendReports(ctx context.Context) {
	for concurrent.Await(ctx, p.changed, heartbeatInterval) {
		report := p.report.Load()
		if report == nil {
			continue
		}
		text, err := json.Marshal(report)
		if err != nil {
			p.w.logError(p.lease, err)
			continue
		}
		m := &transport.Derive{Command: p.w.command(), Lease: p.lease.LeaseRef, Report: text}
		_, _ = ask[*transport.Done](ctx, p.w, m) // the next report replaces a lost one
		concurrent.Await(ctx, nil, minReportInterval)
	}
}

// Request implements transport.Transport.
func (p *plannerLink) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	if p.w.halted.Load() { // an interrupted planner would withdraw the jobs that its successor needs
		return nil, transport.Errorf(transport.StaleEpoch, "derive", "the worker is shutting down")
	}
	outer, err := transport.Seal(&transport.Derive{Command: p.w.command(), Lease: p.lease.LeaseRef, Message: e.Payload})
	if err != nil {
		return nil, err
	}
	return p.w.transport.Request(ctx, outer)
}

var errOnlyAsks = transport.Errorf(transport.Refused, "derive", "a planner only sends requests")

// Publish implements transport.Transport.
func (p *plannerLink) Publish(context.Context, transport.Envelope) error { return errOnlyAsks }

// Subscribe implements transport.Transport.
func (p *plannerLink) Subscribe(context.Context, transport.Filter) (transport.Subscription, error) {
	return nil, errOnlyAsks
}

// Close implements transport.Transport. The connection is the worker's.
func (p *plannerLink) Close() error { return nil }

// Objects implements transport.Transport.
func (p *plannerLink) Objects(b transport.Bucket) transport.Objects {
	objects := p.w.transport.Objects(b)
	if b != transport.Inputs {
		return objects
	}
	return stagedInputs{Objects: objects, stage: p.w.transport.Objects(transport.Results)}
}

// stagedInputs is the bucket Inputs for a worker, which may not write to it. The coordinator moves a new object there when
// it accepts a manifest that names it.
type stagedInputs struct {
	transport.Objects
	stage transport.Objects
}

func (s stagedInputs) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	x := transport.Object{Digest: transport.DigestOf(data), Size: uint64(len(data))}
	if s.hasIntact(ctx, x) {
		return x.Digest, nil
	}
	return s.stage.Put(ctx, data)
}

// maxCompared is the size in bytes up to which a stored input is read, to see whether it is damaged. A resource bound.
const maxCompared = 64 << 20

func (s stagedInputs) hasIntact(ctx context.Context, x transport.Object) bool {
	if transport.Lacks(ctx, s.Objects, x) {
		return false
	}
	if x.Size > maxCompared {
		return true
	}
	_, err := s.Get(ctx, x.Digest, int64(x.Size))
	return err == nil
}
