package worker

import (
	"slices"
	"sync"
)

// backlog bounds how many blocks of a run's packs are being made, or made and not in the ledger: each has the memory of its draws and
// its chains' states. Packs get places in the order in which they asked. So none is many blocks ahead of another, and figures of all chains,
// which wait for the last one, come early.
type backlog struct {
	mu    sync.Mutex // guards the fields below
	free  int
	queue []*lease // that want a place, each once; the first ones have the right to those that are free
}

// take reserves a place for a block of a lease, whose mu is held. If it is false the lease is in the queue, until it gets one or leaves, and is
// poked when its turn has come.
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

// leave takes a lease out of the queue that wants no place any more. No lease's mu is held.
func (b *backlog) leave(l *lease) {
	b.change(func() { b.queue = slices.DeleteFunc(b.queue, func(x *lease) bool { return x == l }) })
}

// give frees places. No lease's mu is held.
func (b *backlog) give(n int) { b.change(func() { b.free += n }) }

// change calls f with mu held, and pokes those whose turn it is then.
func (b *backlog) change(f func()) {
	b.mu.Lock()
	f()
	told := slices.Clone(b.queue[:min(b.free, len(b.queue))])
	b.mu.Unlock()
	for _, l := range told {
		l.poke()
	}
}
