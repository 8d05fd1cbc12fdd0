package peers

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

// Recruiter adds workers of the same replay class to a pool while this worker has a lease of the run.
type Recruiter struct {
	Worker *Worker
	Grant  *transport.Grant // of the run
	Pool   *taskpool.Pool
	What   string // names the work in logs
	Lanes  int    // the tasks that a slot runs at once
	// Wanted is how many slots of peers a round can use. They may be any workers'. 0 means the worker's group, as for rows.
	Wanted int

	lost     chan struct{} // capacity 1; signals that a peer has failed
	employed sync.WaitGroup

	mu      sync.Mutex                      // guards the fields below
	slots   map[transport.PartyID]int       // of the peers that are in the pool, or are opening the run
	skipped map[transport.PartyID]time.Time // peers to skip, and until when
}

// Recruit runs until ctx ends.
func (x *Recruiter) Recruit(ctx context.Context) {
	x.lost = make(chan struct{}, 1)
	x.slots = map[transport.PartyID]int{}
	x.skipped = map[transport.PartyID]time.Time{}
	defer x.employed.Wait()
	for x.enlist(ctx); concurrent.Await(ctx, x.lost, pollInterval); {
		x.enlist(ctx)
	}
}

// isFull reports whether the pool needs no further peer. The caller holds mu.
func (x *Recruiter) isFull() bool {
	total := 0
	for _, slots := range x.slots {
		total += slots
	}
	return x.Wanted > 0 && total >= x.Wanted
}

// enlist employs peers while slots are missing.
func (x *Recruiter) enlist(ctx context.Context) {
	x.mu.Lock()
	full := x.isFull()
	x.mu.Unlock()
	if full || !x.Worker.HoldsLease(x.Grant.Lease.Run) {
		return
	}
	reply, err := x.Worker.askSharers(ctx, &transport.Sharers{Run: x.Grant.Lease.Run, All: x.Wanted > 0})
	if err != nil { // there may be no leader now
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, p := range reply.Workers {
		isUsable := weightOf(reply, i) > 0 && !time.Now().Before(x.skipped[p.Worker])
		if x.isFull() || p.Worker == x.Worker.Name || x.slots[p.Worker] > 0 || !isUsable {
			continue
		}
		slots := max(1, int(p.Slots))
		x.slots[p.Worker] = slots
		x.employed.Go(func() { x.leave(ctx, p.Worker, x.employ(ctx, p.Worker, slots)) })
	}
}

// employ keeps a peer in the pool until it fails, or is no longer needed. It returns the cause of a failure.
func (x *Recruiter) employ(ctx context.Context, name transport.PartyID, slots int) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	p := peer{w: x.Worker, grant: x.Grant, name: name}
	if err := p.open(ctx); err != nil {
		return err
	}
	e := &taskpool.Executor{Run: taskpool.TasksOn(p, fmt.Sprint(x.Worker.Command())), Capacity: slots * x.Lanes, Lost: fail}
	x.Pool.Add(e)
	defer x.Pool.Remove(e)
	x.Worker.Log.Info("peer joined "+x.What, "run", x.Grant.Lease.Run, "other", name)
	for x.Worker.HoldsLease(x.Grant.Lease.Run) {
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
func (x *Recruiter) leave(ctx context.Context, name transport.PartyID, cause error) {
	x.Worker.reportOverdue(ctx, x.Grant.Lease.Run, name, cause)
	x.mu.Lock()
	defer x.mu.Unlock()
	delete(x.slots, name)
	if ctx.Err() != nil || cause == nil {
		return
	}
	x.Worker.Log.Info("peer excluded from "+x.What, "run", x.Grant.Lease.Run, "other", name, "reason", cause)
	pause := peerBackoff
	if transport.KindOf(cause) == transport.Unavailable { // it may be reconnecting
		pause = pollInterval
	}
	x.skipped[name] = time.Now().Add(pause)
	concurrent.Signal(x.lost)
}
