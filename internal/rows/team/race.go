package team

// This file limits how long a pass of a Team waits for members that answer, but don't finish. Lasting imbalances are corrected
// between passes, so the limit is only for those that hang, or that are slow in a very long pass.

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
)

// The time that a member has beyond task.LateFactor times that of the others. Dropping it makes them load its shards.
const (
	grace = 15 * time.Second // half of what a bad worker may cost a command
	// longGrace is for parts that can't be compared, such as one that is being loaded with those that were loaded before.
	longGrace = 5 * time.Minute
)

// pace is how long some members took for their parts.
type pace struct {
	took    time.Duration
	shards  int
	members int
	loaded  bool // this machine is among them, and had to load most of its part
	// redivided says that the members have changed during the pass, so that some may have only a remnant of their range left.
	redivided bool
}

// allows returns the time for some further shards. It grows with their number, so that one quick member can't have the others
// dropped before it could have done their work itself.
func (p pace) allows(count int) time.Duration {
	ratio := max(1, float64(count)/float64(p.shards))
	return p.took + time.Duration((task.LateFactor-1)*ratio*float64(p.took))
}

// entrant is a member that is working on its part.
type entrant struct {
	peer    task.Caller // nil for this machine
	shards  int
	overdue func() // is called if it misses the deadline
}

// race times the members of one attempt at a pass.
type race struct {
	team    *Team
	ctx     context.Context // ends with the attempt
	began   time.Time
	fetched int  // by this machine, when the race began
	earlier pace // of the pass's earlier attempts

	mu       sync.Mutex       // guards the fields below
	working  map[int]*entrant // by member
	finished pace             // of those without an error
	timer    *time.Timer
	deadline time.Time // zero if there is none
}

// newRace starts a race. earlier is what stop has returned for the previous attempt.
func (t *Team) newRace(ctx context.Context, working map[int]*entrant, earlier pace) *race {
	r := &race{team: t, ctx: ctx, began: time.Now(), earlier: earlier, working: working}
	r.fetched, _ = t.fetches()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.setDeadline()
	return r
}

// finish records that a member has stopped working, with some of its shards left undone.
func (r *race) finish(member, undone int, succeeded bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.working[member]
	e.shards -= undone
	delete(r.working, member)
	if succeeded {
		r.finished.took = time.Since(r.began)
		r.finished.shards += e.shards
		r.finished.members++
	}
	if succeeded && e.peer == nil {
		fetched, _ := r.team.fetches()
		r.finished.loaded = 2*(fetched-r.fetched) > e.shards
	}
	r.setDeadline()
}

// pace returns what the working members are compared with. The caller holds mu.
func (r *race) pace() pace {
	if r.finished.members == 0 {
		return r.earlier
	}
	return r.finished
}

// isMinority reports whether at least half of the members have finished. The caller holds mu.
func (r *race) isMinority() bool { return r.finished.members >= len(r.working) }

// setDeadline sets the timer. The caller holds mu.
func (r *race) setDeadline() {
	left, isOwn := 0, false
	for _, e := range r.working {
		left += e.shards
		isOwn = isOwn || e.peer == nil
	}
	others := r.pace()
	areEqual := shards.CacheOf(r.team.Table) != nil // the parts of files are of any size
	canReport := r.team.Late != nil && areEqual && others.members > 0
	switch {
	case left == 0, isOwn && !canReport:
		r.deadline = time.Time{}
		return
	case others.members == 0: // this machine has no part, so all that have one may hang
		_, last := r.team.Made()
		r.deadline = r.began.Add(task.LateFactor*last + longGrace)
	case areEqual || (r.isMinority() && !r.earlier.redivided):
		r.deadline = r.began.Add(others.allows(left) + grace)
	default:
		r.deadline = r.began.Add(others.allows(left) + longGrace)
	}
	if r.timer == nil {
		r.timer = time.AfterFunc(time.Until(r.deadline), r.expire)
	} else {
		r.timer.Reset(time.Until(r.deadline))
	}
}

// late returns the members that have missed the deadline, and whether they are excused while they load shards.
func (r *race) late() (late []*entrant, mayLoad bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.deadline.IsZero() || time.Now().Before(r.deadline) {
		return nil, false
	}
	for _, e := range r.working {
		late = append(late, e)
	}
	isComparable := r.finished.loaded || time.Since(r.deadline) >= longGrace
	return late, !r.isMinority() || !isComparable
}

// expire gives up on the late members, except those that are making progress with loading their shards.
func (r *race) expire() {
	late, mayLoad := r.late()
	var all sync.WaitGroup
	for _, e := range late {
		all.Go(func() {
			if isExcused := mayLoad && r.team.isLoading(r.ctx, e.peer); !isExcused && r.ctx.Err() == nil {
				e.overdue()
			}
		})
	}
	all.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(late) > 0 && !r.deadline.IsZero() {
		r.timer.Reset(max(grace, time.Until(r.deadline)))
	}
}

// stop is called once all members have finished. It returns the pace for the next attempt.
func (r *race) stop() pace {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.timer != nil {
		r.timer.Stop()
	}
	return r.pace()
}

// fetches is shards.Cached.Fetches for this machine's copy of the table.
func (t *Team) fetches() (int, time.Time) {
	if cache := shards.CacheOf(t.Table); cache != nil {
		return cache.Fetches()
	}
	return 0, time.Time{}
}

// isLoading reports whether a member has fetched a shard within the last grace. peer is nil for this machine.
func (t *Team) isLoading(ctx context.Context, peer task.Caller) bool {
	if peer == nil {
		_, last := t.fetches()
		return time.Since(last) < grace
	}
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	r, err := t.ask(ctx, peer, request{Kind: askLoading})
	return err == nil && r.IsLoading
}
