package mapreduce

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// Peer is another machine that has the data, or can get them. Some is Holder.Some from there, and Run is Runner.Run.
type Peer interface {
	Some(ctx context.Context, order Order, positions [][]float64, list []int) ([][]Sum, error)
	Errands
}

// Part is the shards that a peer sums, or the numbers of the errands that it runs.
type Part struct {
	Peer   Peer
	Shards []int
}

// team is who does which pieces of a work that is done again and again. It waits for all of them: what a peer does not answer in time is done here.
type team struct {
	count int // of the pieces
	lost  func(Peer, error)

	made atomic.Int64 // passes
	took atomic.Int64 // ns of the last one

	mu    sync.Mutex // guards the field below
	parts []Part
}

// Count returns the number of shards, or of errands in a round.
func (t *team) Count() int { return t.count }

// Made returns how many passes there have been, and how long the last one took.
func (t *team) Made() (passes int64, last time.Duration) {
	return t.made.Load(), time.Duration(t.took.Load())
}

// Use has peers do parts, no two the same piece.
func (t *team) Use(parts []Part) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.parts = parts
	return nil
}

// patience is how long peers are waited for after this machine has done its own part, besides several times as long as that took.
const patience = 2 * time.Second

// answer is what a peer has said: keep takes it in.
type answer struct {
	part int
	keep func()
	err  error
}

// do does all pieces once: there asks a peer for its part, here does some on this machine.
func (t *team) do(ctx context.Context, there func(context.Context, Part) (keep func(), err error), here func(list []int) error) error {
	begin := time.Now()
	defer func() {
		t.made.Add(1)
		t.took.Store(int64(time.Since(begin)))
	}()
	t.mu.Lock()
	parts := t.parts
	t.mu.Unlock()
	if len(parts) == 0 {
		return here(others(t.count, nil))
	}
	asked, end := context.WithCancel(ctx)
	answers := make(chan answer, len(parts))
	var wg sync.WaitGroup
	defer wg.Wait()
	defer end() // who is late need not answer any more
	for i, p := range parts {
		wg.Go(func() {
			keep, err := there(asked, p)
			answers <- answer{i, keep, err}
		})
	}
	runtime.Gosched() // the questions are sent first: with one thread they would wait until it has done its own part
	if err := here(others(t.count, parts)); err != nil {
		return err
	}
	for _, i := range t.gather(parts, answers, patience+4*time.Since(begin)) {
		if err := here(parts[i].Shards); err != nil {
			return err
		}
	}
	return nil
}

// errLate is why a peer is asked no more that has not answered.
var errLate = errors.New("no answer in time")

// gather keeps the answers of peers. It returns the parts that have none after a while, whose peers are lost.
func (t *team) gather(parts []Part, answers <-chan answer, wait time.Duration) (missing []int) {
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
			a.keep()
		case <-late.C:
			for i := range parts {
				if !heard[i] {
					missing = append(missing, i)
					t.drop(parts[i].Peer, errLate)
				}
			}
			return missing
		}
	}
	return missing
}

// drop has a peer asked no more.
func (t *team) drop(peer Peer, err error) {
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
