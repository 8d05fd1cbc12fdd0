// Package team divides the passes over a table (package pass) among machines. Each owns a range of shards, and a member that
// fails or hangs is replaced by the others. The results have the bits that one machine would get.
package team

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Member is a machine of a Team.
type Member struct {
	Peer    task.Caller // nil for this machine
	Weight  int         // its relative share of the shards; 0 only for this machine, which then gets them if no peer is left
	Threads int         // determines the size of its assignments; 0 means 1
}

// Team is a pass.Distributor, and the server of its peers' passes.
type Team struct {
	shards.Table // this machine's copy
	// Wanted, unless it is nil, is polled during a pass, which fails once it returns false. Chains have no context to cancel.
	Wanted func() bool
	// Failed, unless it is nil, sees each error that this machine meets in a pass, before a caller can turn it into a result.
	Failed func(error)
	// Late, unless it is nil, is called while this machine's own part of a pass is as overdue as that of a peer that is dropped.
	Late func()
	// Before, unless it is nil, precedes this machine's work on some shards. Tests delay or fail that work there.
	Before func(ctx context.Context, shards int) error

	meter  loadMeter
	server server
	lost   func(task.Caller, error)

	assigned chan struct{} // closed by the first Use; before that this machine would read all shards

	passes   atomic.Int64
	lastPass atomic.Int64             // duration in ns
	latest   atomic.Pointer[question] // of the last pass over all rows, for Try

	mu      sync.Mutex // guards the fields below
	members []Member
	uses    int // calls of Use
}

// New returns a team whose passes wait for Use. threads is as for pass.Local. lost is called for a peer that is dropped.
func New(t shards.Table, threads int, lost func(task.Caller, error)) *Team {
	threads = cmp.Or(threads, runtime.GOMAXPROCS(0))
	return &Team{Table: t, server: server{table: t, threads: threads}, lost: lost, assigned: make(chan struct{})}
}

// Share returns a team for a holder's table, and divides the holder's passes among it. All members must have such a holder.
func Share(own *pass.Holder, lost func(task.Caller, error)) (t *Team) {
	own.Distribute(func(table shards.Table, threads int) pass.Distributor {
		t = New(table, threads, lost)
		t.server.common = own
		return t
	})
	return t
}

// Own implements pass.Distributor.
func (t *Team) Own() shards.Table { return t.Table }

// Count returns the number of shards.
func (t *Team) Count() int { return shards.Count(t.Table) }

// Use sets the members, of which one is this machine. All machines should list them in the same order. A pass that is under
// way divides its remaining shards among them.
func (t *Team) Use(members []Member) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.members == nil {
		close(t.assigned)
	}
	t.members = members
	t.uses++
}

// division returns the members and their shards, and a function that reports whether Use has replaced them since.
func (t *Team) division() (_ []Member, _ []pass.Range, isReplaced func() bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	uses := t.uses
	return t.members, t.Ranges(t.members), func() bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return t.uses != uses
	}
}

// Ranges returns the shards that each of some members would own.
func (t *Team) Ranges(members []Member) []pass.Range {
	var weights []int
	for _, m := range members {
		weights = append(weights, m.Weight)
	}
	if len(members) == 1 {
		weights[0] = 1
	}
	if own := t.server.common; own != nil {
		return divide(t.Count(), own.LeafShards(), weights)
	}
	return Divide(t.Count(), weights)
}

func (t *Team) drop(peer task.Caller, err error) {
	t.mu.Lock()
	t.members = slices.DeleteFunc(slices.Clone(t.members), func(m Member) bool { return m.Peer == peer })
	t.mu.Unlock()
	t.lost(peer, err)
}

// assignment is some of the shards that a member owns.
type assignment struct {
	peer   task.Caller // nil for this machine
	owned  pass.Range
	shards []int
}

// scatter calls do until it has succeeded once for each shard of an ascending list. Each member has one assignment at a time, of at
// most batch shards for each of its threads. A failed assignment must have no effect. Only this machine's errors are returned: an
// error in the data recurs here once the peers that met it have been dropped.
func (t *Team) scatter(ctx context.Context, list []int, batch int, do func(context.Context, assignment) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer fail(nil)
	if t.Wanted != nil {
		watcher.Go(func() { t.watch(ctx, fail) })
	}
	select {
	case <-t.assigned:
	case <-ctx.Done():
	}
	var earlier pace
	for len(list) > 0 && ctx.Err() == nil {
		var err error
		if list, err = t.attempt(ctx, list, batch, &earlier, do); err != nil {
			fail(err)
		}
	}
	return context.Cause(ctx)
}

// attempt gives each member its shards of a list, and updates earlier. It returns the shards of the peers that it has dropped, and
// those that were not begun when the division was replaced.
func (t *Team) attempt(ctx context.Context, list []int, batch int, earlier *pace, do func(context.Context, assignment) error) (left []int, err error) {
	members, ranges, isReplaced := t.division()
	var parts [][]int
	for _, r := range ranges {
		parts = append(parts, within(list, r))
	}
	work := func(ctx context.Context, i int) (err error) {
		m := members[i]
		for len(parts[i]) > 0 && err == nil {
			next := assignment{peer: m.Peer, owned: ranges[i], shards: parts[i][:min(len(parts[i]), batch*max(1, m.Threads))]}
			run := func() error { return concurrent.Guard(func() error { return do(ctx, next) }) }
			if m.Peer == nil {
				err = t.work(ctx, len(next.shards), run)
			} else {
				err = run()
			}
			if err == nil {
				parts[i] = parts[i][len(next.shards):]
			}
			if isReplaced() {
				break
			}
		}
		return err
	}
	self := slices.IndexFunc(members, func(m Member) bool { return m.Peer == nil })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	asked := make([]context.Context, len(members)) // nil unless it is a peer with a part
	working := map[int]*entrant{}
	for i, m := range members {
		if len(parts[i]) == 0 {
			continue
		}
		working[i] = &entrant{peer: m.Peer, shards: len(parts[i]), overdue: t.Late} // nobody else could finish the pass, so it goes on
		if m.Peer != nil {
			var giveUp context.CancelCauseFunc
			asked[i], giveUp = context.WithCancelCause(ctx)
			working[i].overdue = func() { giveUp(task.ErrOverdue) }
		}
	}
	race := t.newRace(ctx, working, *earlier)
	var peers sync.WaitGroup
	for i, m := range members {
		if asked[i] == nil {
			continue
		}
		peers.Go(func() {
			err := work(asked[i], i)
			race.finish(i, len(parts[i]), err == nil)
			switch {
			case err == nil:
			case asked[i].Err() == nil:
				t.drop(m.Peer, err)
			case context.Cause(asked[i]) == task.ErrOverdue:
				t.drop(m.Peer, task.ErrOverdue)
			}
		})
	}
	runtime.Gosched() // send the requests first: on a single thread they would otherwise wait for the local assignment
	if len(parts[self]) > 0 {
		if err = work(ctx, self); err != nil {
			cancel()
		}
		race.finish(self, len(parts[self]), err == nil)
	}
	peers.Wait()
	redivided := earlier.redivided || isReplaced()
	*earlier = race.stop()
	earlier.redivided = redivided
	return slices.Concat(parts...), err
}

// wantedPoll is the interval between calls of Team.Wanted.
const wantedPoll = time.Second

// watch fails a pass once it is no longer wanted.
func (t *Team) watch(ctx context.Context, fail context.CancelCauseFunc) {
	for concurrent.Sleep(ctx, wantedPoll) == nil {
		if !t.Wanted() {
			fail(context.Canceled)
		}
	}
}

// ask has a member serve a request. A peer is sent the function only if it doesn't have it yet.
func (t *Team) ask(ctx context.Context, peer task.Caller, q request) (*reply, error) {
	if peer == nil {
		return t.server.serve(ctx, &q)
	}
	for _, body := range [][]byte{nil, q.Function.Body} {
		q.Function.Body = body
		r := &reply{}
		if err := task.Ask(ctx, peer, &q, r); err != nil || !r.NeedsFunction {
			return r, err
		}
	}
	return nil, task.ErrMalformed
}
