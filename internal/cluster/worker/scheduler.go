package worker

import (
	"context"
	"slices"
	"sync"
	"time"
)

// scheduler assigns a worker's slots to runs by weighted fair queuing. Each run gets slot time in proportion to its
// weight, however many packs it has and however long their blocks take.
type scheduler struct {
	mu      sync.Mutex // guards the fields below, and the fields of runs and slots that say so
	free    []*slot    // empty while anyone is waiting
	waiting []*waiter  // in order of arrival
	latest  float64    // virtual clock: the highest vruntime that the furthest-behind run has had

	taken int           // slots in use
	used  time.Duration // total slot time used, as of since
	since time.Time
}

// waiter is a pack waiting for a slot.
type waiter struct {
	run *run
	got chan *slot // capacity 1
}

// Scheduling constants.
const (
	quantum          = time.Second           // how far runs may get ahead of each other, so that slots rarely switch runs
	minQuantum       = 50 * time.Millisecond // minimum time on a slot before preemption
	switchCostFactor = 20                    // the same minimum, as a multiple of the time to switch a slot to another run
	// maxCredit is how far behind a run may fall and still catch up. It lets a new run, or one whose blocks take
	// milliseconds, go first.
	maxCredit = 5 * time.Second
)

// acquire waits for a slot for one of r's packs.
func (t *scheduler) acquire(ctx context.Context, r *run) (*slot, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	t.mu.Lock()
	r.vruntime = max(r.vruntime, t.latest-maxCredit.Seconds()/r.weight)
	if len(t.free) > 0 {
		at := max(0, slices.IndexFunc(t.free, func(x *slot) bool { return x.run == r }))
		x := t.free[at]
		t.free = slices.Delete(t.free, at, at+1)
		t.latest = max(t.latest, r.vruntime)
		t.begin(x, r)
		t.mu.Unlock()
		return x, nil
	}
	next := &waiter{r, make(chan *slot, 1)}
	t.waiting = append(t.waiting, next)
	t.mu.Unlock()
	select {
	case x := <-next.got:
		return x, nil
	case <-ctx.Done():
	}
	t.mu.Lock()
	at := slices.Index(t.waiting, next)
	if at >= 0 {
		t.waiting = slices.Delete(t.waiting, at, at+1)
	}
	t.mu.Unlock()
	if at < 0 { // a slot arrived at the same time
		t.release(<-next.got, r)
	}
	return nil, context.Cause(ctx)
}

// release charges r for its time on a slot and passes the slot to the next waiter.
func (t *scheduler) release(x *slot, r *run) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count(-1)
	r.slots--
	r.vruntime += time.Since(x.since).Seconds() / r.weight
	if len(t.waiting) == 0 {
		t.free = append(t.free, x)
		return
	}
	next := t.next(x)
	t.waiting = slices.DeleteFunc(t.waiting, func(w *waiter) bool { return w == next })
	t.begin(x, next.run)
	next.got <- x
}

// next picks the waiter for a slot: the run with the least weighted time, or the one whose sessions the slot already
// holds unless it is too far ahead. The caller holds mu.
func (t *scheduler) next(x *slot) *waiter {
	out := t.waiting[0]
	var same *waiter
	for _, w := range t.waiting {
		if w.run.virtualTime() < out.run.virtualTime() {
			out = w
		}
		if same == nil && w.run == x.run {
			same = w
		}
	}
	t.latest = max(t.latest, out.run.vruntime)
	if same != nil && same.run.virtualTime() <= out.run.virtualTime()+quantum.Seconds()/same.run.weight {
		return same
	}
	return out
}

// begin records that a run has a slot. The caller holds mu.
func (t *scheduler) begin(x *slot, r *run) {
	t.count(+1)
	r.slots++
	x.since = time.Now()
}

// shouldPreempt reports whether r should yield its slot to another run, even within a block, so that a block that takes
// minutes does not hold up others.
func (t *scheduler) shouldPreempt(x *slot, r *run) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	had := time.Since(x.since)
	if len(t.waiting) == 0 || had < max(minQuantum, switchCostFactor*x.openTime) {
		return false
	}
	due := r.virtualTime() + (had-2*quantum).Seconds()/r.weight
	return slices.ContainsFunc(t.waiting, func(w *waiter) bool { return w.run != r && w.run.virtualTime() < due })
}

// virtualTime returns the run's weighted slot time, including a quantum for each slot that it holds. The caller holds
// scheduler.mu.
func (r *run) virtualTime() float64 { return r.vruntime + float64(r.slots)*quantum.Seconds()/r.weight }

// count adjusts the number of slots in use. The caller holds mu.
func (t *scheduler) count(more int) {
	now := time.Now()
	t.used += time.Duration(t.taken) * now.Sub(t.since)
	t.taken, t.since = t.taken+more, now
}

// time returns the total slot time used, including blocks in progress, which may take minutes.
func (t *scheduler) time() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count(0)
	return t.used
}

// idle returns the number of slots that are not in use.
func (t *scheduler) idle() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.free)
}
