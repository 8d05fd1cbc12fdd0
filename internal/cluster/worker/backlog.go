package worker

import (
	"slices"
	"sync"
)

// backlog is a FIFO semaphore that bounds a run's blocks that are in progress or uncommitted, since each holds its
// draws and chain states in memory. Serving packs in order keeps any one from running far ahead, so diagnostics across
// chains, which wait for the slowest pack, are available early.
type backlog struct {
	mu    sync.Mutex // guards the fields below
	free  int
	queue []*lease // waiting leases, each at most once; the first ones are entitled to the free permits
}

// take tries to acquire a permit for a block of l, whose mu the caller holds. If it returns false, l stays queued until
// it gets a permit or leaves, and is woken when its turn comes.
func (b *backlog) take(l *lease) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	at := slices.Index(b.queue, l)
	if at < 0 {
		at, b.queue = len(b.queue), append(b.queue, l)
	}
	if at >= b.free {
		return false
	}
	b.free, b.queue = b.free-1, slices.Delete(b.queue, at, at+1)
	return true
}

// leave removes a lease from the queue. The caller must not hold any lease's mu.
func (b *backlog) leave(l *lease) {
	b.change(func() { b.queue = slices.DeleteFunc(b.queue, func(x *lease) bool { return x == l }) })
}

// release returns n permits. The caller must not hold any lease's mu.
func (b *backlog) release(n int) { b.change(func() { b.free += n }) }

// change calls f with mu held, then wakes the leases whose turn has come.
func (b *backlog) change(f func()) {
	b.mu.Lock()
	f()
	told := slices.Clone(b.queue[:min(b.free, len(b.queue))])
	b.mu.Unlock()
	for _, l := range told {
		l.wake()
	}
}
