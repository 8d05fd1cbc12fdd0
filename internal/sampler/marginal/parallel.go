package marginal

import (
	"iter"

	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/vec"
)

// This file spreads the loops of a fit over threads by speculative execution. Iterations run ahead, but count against the
// budget only when their turn comes, so that the map and every refusal are the same for any number of threads.

const (
	// Few loops have more iterations than maxThreads.
	maxThreads = 16
	// Each thread runs up to lookAhead iterations between two barriers.
	lookAhead = 4
	// A thread has up to four sessions, and all may take a quarter of the free memory.
	freePerSession = 16
)

// AddThreads lets loops use up to so many threads. The first borrows d's own sessions.
func (d *Density) AddThreads(threads int) {
	if threads < 2 {
		return
	}
	affordable := freemem.Bytes() / max(1, freePerSession*d.Full.Bytes())
	for i := range min(int64(threads), maxThreads, 1+affordable) {
		t := &Density{ctx: d.ctx, Full: d.Full, detached: d.detached, position: make([]byte, len(d.position))}
		if i > 0 {
			t.forks = map[*compiled.Session]*compiled.Session{}
		}
		d.threads = append(d.threads, t)
	}
}

// own returns this thread's session of a program. It is valid unless d.Err is set.
func (d *Density) own(s *compiled.Session) *compiled.Session {
	if d.forks == nil || d.Err != nil {
		return s
	}
	if d.forks[s] == nil {
		d.forks[s], d.Err = s.Fork()
	}
	return d.forks[s]
}

// PutAll sets a parameter of a program in all threads.
func (d *Density) PutAll(s *compiled.Session, param int, data []byte) {
	if s = d.own(s); d.Err == nil {
		d.Err = s.Put(param, data)
	}
	for _, t := range d.threads {
		t.Err = d.Err
		t.PutAll(s, param, data)
		d.Err = t.Err
	}
}

// A threaded is a part of a fit that evaluates a density.
type threaded[P any] interface {
	Evaluator() *Density
	// On returns a shallow copy that evaluates another thread's density, and has no random numbers.
	On(*Density) P
}

// Evaluator returns d, so that Parallel can take any type that embeds it.
func (d *Density) Evaluator() *Density { return d }

// On returns a shallow copy that evaluates another thread's density, and has no random numbers.
func (p Problem) On(d *Density) *Problem {
	p.Density, p.Random = d, vec.Random{}
	return &p
}

// Parallel yields task(p, i) for each i below n, in order. A task may only evaluate the density of its argument: it must change
// nothing else. The loop's body must break once it has changed anything that later tasks read.
func Parallel[P threaded[P], T any](p P, n int, task func(P, int) T) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		d := p.Evaluator()
		var ahead []speculation[T]
		for i := range n {
			if len(ahead) == 0 && len(d.threads) > 1 && n-i > 1 && d.Err == nil {
				ahead = speculate(d, min(n-i, lookAhead*len(d.threads)), func(t *Density, k int) T { return task(p.On(t), i+k) })
			}
			var result T
			if len(ahead) > 0 && d.Err == nil && ahead[0].gradients < d.Left() {
				result, d.Count, d.Err, ahead = ahead[0].result, d.Count+ahead[0].gradients, ahead[0].err, ahead[1:]
			} else { // it must fail at the same gradient as with one thread
				result, ahead = task(p, i), nil
			}
			if !yield(i, result) {
				return
			}
		}
	}
}

// Collect returns all results of Parallel.
func Collect[P threaded[P], T any](p P, n int, task func(P, int) T) (results []T) {
	for _, result := range Parallel(p, n, task) {
		results = append(results, result)
	}
	return results
}

// speculation is the outcome of a task that had all of the remaining budget.
type speculation[T any] struct {
	result    T
	gradients int
	err       error
}

func speculate[T any](d *Density, n int, task func(*Density, int) T) []speculation[T] {
	out := make([]speculation[T], n)
	d.Err = concurrent.For(len(d.threads), n, func(thread, i int) error {
		t := d.threads[thread]
		t.Count, t.Limit, t.Budget, t.Err = d.Count, d.Limit, d.Budget, nil
		result := task(t, i)
		out[i] = speculation[T]{result, t.Count - d.Count, t.Err}
		return nil
	})
	return out
}
