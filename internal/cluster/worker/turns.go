package worker

import (
	"context"
	"slices"
	"sync"
	"time"
)

// turns says who has which slot of a worker. Its runs take turns, by time: each gets as much as its share says, whether its packs are many or few and
// their blocks short or long.
type turns struct {
	mu      sync.Mutex // guards the fields below, and those of runs and slots that say so
	free    []*slot    // none while somebody waits
	waiting []*turn    // in the order in which they came
	latest  float64    // the most that run.spent was of a run that had least

	taken int           // slots that are taken now
	used  time.Duration // time that slots were taken, as of since
	since time.Time
}

// turn is a pack that waits for a slot.
type turn struct {
	run *run
	got chan *slot // of one
}

// Times of turns.
const (
	turnTime  = time.Second           // that runs are ahead of each other, so that a slot seldom goes from one to another
	leastTurn = 50 * time.Millisecond // that a run has a slot, whoever waits
	openings  = 20                    // likewise, in times that it takes to give a slot to another run
	// credit is what a run may have had less than others and still get: one that comes anew, or whose blocks take milliseconds, waits for nobody.
	credit = 5 * time.Second
)

// take waits for a slot for a pack of a run.
func (t *turns) take(ctx context.Context, r *run) (*slot, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	t.mu.Lock()
	r.spent = max(r.spent, t.latest-credit.Seconds()/r.share)
	if len(t.free) > 0 {
		at := max(0, slices.IndexFunc(t.free, func(x *slot) bool { return x.run == r }))
		x := t.free[at]
		t.free = slices.Delete(t.free, at, at+1)
		t.latest = max(t.latest, r.spent)
		t.begin(x, r)
		t.mu.Unlock()
		return x, nil
	}
	next := &turn{r, make(chan *slot, 1)}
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
	if at < 0 { // it came at the same time
		t.leave(<-next.got, r)
	}
	return nil, context.Cause(ctx)
}

// leave gives a slot that a run had to whose turn it is.
func (t *turns) leave(x *slot, r *run) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count(-1)
	r.slots--
	r.spent += time.Since(x.since).Seconds() / r.share
	if len(t.waiting) == 0 {
		t.free = append(t.free, x)
		return
	}
	next := t.next(x)
	t.waiting = slices.DeleteFunc(t.waiting, func(w *turn) bool { return w == next })
	t.begin(x, next.run)
	next.got <- x
}

// next returns who gets a slot: the run that had least of its share, or the one whose sessions the slot has, unless it is too far ahead. mu is held.
func (t *turns) next(x *slot) *turn {
	out := t.waiting[0]
	var same *turn
	for _, w := range t.waiting {
		if w.run.due() < out.run.due() {
			out = w
		}
		if same == nil && w.run == x.run {
			same = w
		}
	}
	t.latest = max(t.latest, out.run.spent)
	if same != nil && same.run.due() <= out.run.due()+turnTime.Seconds()/same.run.share {
		return same
	}
	return out
}

// begin notes that a run has a slot. mu is held.
func (t *turns) begin(x *slot, r *run) {
	t.count(+1)
	r.slots++
	x.since = time.Now()
}

// over reports whether another run should have a slot that a run has, within a block too: one that takes minutes keeps nobody waiting.
func (t *turns) over(x *slot, r *run) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	had := time.Since(x.since)
	if len(t.waiting) == 0 || had < max(leastTurn, openings*x.opening) {
		return false
	}
	due := r.due() + (had-2*turnTime).Seconds()/r.share
	return slices.ContainsFunc(t.waiting, func(w *turn) bool { return w.run != r && w.run.due() < due })
}

// due is what the run has had of its share, with the turns that it has now. turns.mu is held.
func (r *run) due() float64 { return r.spent + float64(r.slots)*turnTime.Seconds()/r.share }

// count notes that so many more slots are taken. mu is held.
func (t *turns) count(more int) {
	now := time.Now()
	t.used += time.Duration(t.taken) * now.Sub(t.since)
	t.taken, t.since = t.taken+more, now
}

// time returns for how long slots were taken, all together: those that are within a block too, which may take minutes.
func (t *turns) time() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count(0)
	return t.used
}
