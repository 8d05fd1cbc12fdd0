package worker

// This file keeps peers in a taskpool.Pool: that of a lockstep warmup, or that of a run's replicas.

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// recruiter adds workers of the same replay class to a pool while this worker has a lease of the run.
type recruiter struct {
	w     *worker
	run   *run
	grant *transport.Grant
	pool  *taskpool.Pool
	what  string // names the work in logs
	lanes int    // the tasks that a slot runs at once
	// wanted is how many slots of peers a round can use. They may be any workers'. 0 means the worker's group, as for rows.
	wanted int

	lost     chan struct{} // capacity 1; signals that a peer has failed
	employed sync.WaitGroup

	mu      sync.Mutex                      // guards the fields below
	slots   map[transport.PartyID]int       // of the peers that are in the pool, or are opening the run
	skipped map[transport.PartyID]time.Time // peers to skip, and until when
}

// recruit runs until ctx ends.
func (x *recruiter) recruit(ctx context.Context) {
	x.lost = make(chan struct{}, 1)
	x.slots = map[transport.PartyID]int{}
	x.skipped = map[transport.PartyID]time.Time{}
	defer x.employed.Wait()
	for x.enlist(ctx); concurrent.Await(ctx, x.lost, pollInterval); {
		x.enlist(ctx)
	}
}

// isFull reports whether the pool needs no further peer. The caller holds mu.
func (x *recruiter) isFull() bool {
	total := 0
	for _, slots := range x.slots {
		total += slots
	}
	return x.wanted > 0 && total >= x.wanted
}

// enlist employs peers while slots are missing.
func (x *recruiter) enlist(ctx context.Context) {
	x.mu.Lock()
	full := x.isFull()
	x.mu.Unlock()
	if full || !x.w.holdsLease(x.run.id) {
		return
	}
	reply, err := x.w.askSharers(ctx, &transport.Sharers{Run: x.run.id, All: x.wanted > 0})
	if err != nil { // there may be no leader now
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, p := range reply.Workers {
		isUsable := weightOf(reply, i) > 0 && !time.Now().Before(x.skipped[p.Worker])
		if x.isFull() || p.Worker == x.w.cfg.Name || x.slots[p.Worker] > 0 || !isUsable {
			continue
		}
		slots := max(1, int(p.Slots))
		x.slots[p.Worker] = slots
		x.employed.Go(func() { x.leave(ctx, p.Worker, x.employ(ctx, p.Worker, slots)) })
	}
}

// employ keeps a peer in the pool until it fails, or is no longer needed. It returns the cause of a failure.
func (x *recruiter) employ(ctx context.Context, name transport.PartyID, slots int) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	p := peer{w: x.w, run: x.run, grant: x.grant, name: name}
	if err := p.open(ctx); err != nil {
		return err
	}
	e := &taskpool.Executor{Run: taskpool.TasksOn(p, fmt.Sprint(x.w.command())), Capacity: slots * x.lanes, Lost: fail}
	x.pool.Add(e)
	defer x.pool.Remove(e)
	x.w.cfg.Log.Info("peer joined "+x.what, "run", x.run.id, "other", name)
	for x.w.holdsLease(x.run.id) {
		if err := concurrent.Sleep(ctx, pollInterval); err != nil {
			return err
		}
		if _, err := p.hold(ctx, nil); err != nil {
			return err
		}
	}
	return nil
}

// leave records that a peer is no longer in the pool.
func (x *recruiter) leave(ctx context.Context, name transport.PartyID, cause error) {
	x.w.reportOverdue(ctx, x.run.id, name, cause)
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.slots, name)
	if ctx.Err() != nil || cause == nil {
		return
	}
	x.w.cfg.Log.Info("peer excluded from "+x.what, "run", x.run.id, "other", name, "reason", cause)
	pause := peerBackoff
	if transport.KindOf(cause) == transport.Unavailable { // it may be reconnecting
		pause = pollInterval
	}
	x.skipped[name] = time.Now().Add(pause)
	concurrent.Signal(x.lost)
}
