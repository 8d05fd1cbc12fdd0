package pass

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Peer is another machine's Runner.
type Peer = ParallelMap

// Part lists the indices of the tasks that a peer runs.
type Part struct {
	Peer   Peer
	Shards []int
}

// dispatcher divides a repeated computation between this machine and its peers. Tasks that a peer does not finish in time are
// recomputed locally.
type dispatcher struct {
	count int // number of tasks
	lost  func(Peer, error)

	passTimer

	mu    sync.Mutex // guards the field below
	parts []Part
}

// Count returns the number of tasks in a round.
func (t *dispatcher) Count() int { return t.count }

// passTimer counts and times passes.
type passTimer struct {
	passes   atomic.Int64
	lastPass atomic.Int64 // duration in ns
}

// time begins a pass.
func (t *passTimer) time() (end func()) {
	begin := time.Now()
	return func() {
		t.passes.Add(1)
		t.lastPass.Store(int64(time.Since(begin)))
	}
}

// Made returns the number of passes so far and the duration of the last one.
func (t *passTimer) Made() (passes int64, last time.Duration) {
	return t.passes.Load(), time.Duration(t.lastPass.Load())
}

// Use assigns disjoint sets of tasks to peers.
func (t *dispatcher) Use(parts []Part) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.parts = parts
	return nil
}

// baseTimeout is the fixed part of the timeout for peers. The timeout starts when the local tasks are done, and grows with
// the time that they took.
const baseTimeout = 2 * time.Second

// response is a peer's response. Calling commit stores its results.
type response struct {
	part   int
	commit func()
	err    error
}

// dispatch runs every task once. remote asks a peer to run its tasks, and local runs the listed tasks on this machine.
func (t *dispatcher) dispatch(ctx context.Context, remote func(context.Context, Part) (commit func(), err error), local func(list []int) error) error {
	begin := time.Now()
	defer t.time()()
	t.mu.Lock()
	parts := t.parts
	t.mu.Unlock()
	if len(parts) == 0 {
		return local(unassigned(t.count, nil))
	}
	asked, end := context.WithCancel(ctx)
	answers := make(chan response, len(parts))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer end() // cancel the requests that are still outstanding
	for i, p := range parts {
		wg.Go(func() {
			commit, err := remote(asked, p)
			answers <- response{i, commit, err}
		})
	}
	runtime.Gosched() // send the requests first: on a single thread they would otherwise wait for the local tasks
	if err := local(unassigned(t.count, parts)); err != nil {
		return err
	}
	for _, i := range t.gather(parts, answers, baseTimeout+4*time.Since(begin)) {
		if err := local(parts[i].Shards); err != nil {
			return err
		}
	}
	return nil
}

// errTimeout is the reason for dropping a peer that timed out.
var errTimeout = errors.New("no answer in time")

// gather commits the peers' responses. It drops peers that fail or time out, and returns the indices of their
// assignments.
func (t *dispatcher) gather(parts []Part, answers <-chan response, wait time.Duration) (missing []int) {
	late := time.NewTimer(wait)
	defer late.Stop()
	heard := make([]bool, len(parts))
	for range parts {
		select {
		case a := <-answers:
			heard[a.part] = true
			if a.err != nil {
				missing = append(missing, a.part)
				t.drop(parts[a.part].Peer, a.err)
				continue
			}
			a.commit()
		case <-late.C:
			for i := range parts {
				if !heard[i] {
					missing = append(missing, i)
					t.drop(parts[i].Peer, errTimeout)
				}
			}
			return missing
		}
	}
	return missing
}

// drop removes a peer's assignment and reports the peer as lost.
func (t *dispatcher) drop(peer Peer, err error) {
	t.mu.Lock()
	rest := make([]Part, 0, len(t.parts))
	for _, p := range t.parts {
		if p.Peer != peer {
			rest = append(rest, p)
		}
	}
	t.parts = rest
	t.mu.Unlock()
	t.lost(peer, err)
}

// unassigned returns the tasks below count that are not assigned to a peer.
func unassigned(count int, parts []Part) []int {
	taken := make([]bool, count)
	for _, p := range parts {
		for _, i := range p.Shards {
			taken[i] = true
		}
	}
	out := make([]int, 0, count)
	for i, t := range taken {
		if !t {
			out = append(out, i)
		}
	}
	return slices.Clip(out)
}
