package laplace

import (
	"iter"

	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/internal/freemem"
	"github.com/drey-sampler/drey/internal/sampler/compiled"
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

// addThreads lets loops use up to so many threads. The first borrows d's own sessions.
func (d *density) addThreads(threads int) {
	if threads < 2 {
		return
	}
	affordable := freemem.Bytes() / max(1, freePerSession*d.full.Bytes())
	for i := range min(int64(threads), maxThreads, 1+affordable) {
		t := &density{ctx: d.ctx, full: d.full, detached: d.detached, position: make([]byte, len(d.position))}
		if i > 0 {
			t.forks = map[*compiled.Session]*compiled.Session{}
		}
		d.threads = append(d.threads, t)
	}
}

// own returns this thread's session of a program. It is valid unless d.err is set.
func (d *density) own(s *compiled.Session) *compiled.Session {
	if d.forks == nil || d.err != nil {
		return s
	}
	if d.forks[s] == nil {
		d.forks[s], d.err = s.Fork()
	}
	return d.forks[s]
}

// putAll sets a parameter of a program in all threads.
func (d *density) putAll(s *compiled.Session, param int, data []byte) {
	if s = d.own(s); d.err == nil {
		d.err = s.Put(param, data)
	}
	for _, t := range d.threads {
		t.err = d.err
		t.putAll(s, param, data)
		d.err = t.err
	}
}

// A threaded is a part of a fit that evaluates a density.
type threaded[P any] interface {
	evaluator() *density
	// on returns a shallow copy that evaluates another thread's density, and has no random numbers.
	on(*density) P
}

func (d *density) evaluator() *density { return d }

func (p problem) on(d *density) *problem {
	if p.density, p.random = d, (random{}); p.standard != nil {
		p.standard = new(*p.standard)
		p.standard.model = p.standard.model.on(d)
	}
	return &p
}

func (c census) on(d *density) *census {
	c.problem = c.problem.on(d)
	return &c
}

func (b blockModel) on(d *density) *blockModel {
	b.density, b.random = d, random{}
	return &b
}

func (c blockPilot) on(d *density) *blockPilot {
	c.blockModel = c.blockModel.on(d)
	return &c
}

// parallel yields task(p, i) for each i below n, in order. A task may only evaluate the density of its argument: it must change
// nothing else. The loop's body must break once it has changed anything that later tasks read.
func parallel[P threaded[P], T any](p P, n int, task func(P, int) T) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		d := p.evaluator()
		var ahead []speculation[T]
		for i := range n {
			if len(ahead) == 0 && len(d.threads) > 1 && n-i > 1 && d.err == nil {
				ahead = speculate(d, min(n-i, lookAhead*len(d.threads)), func(t *density, k int) T { return task(p.on(t), i+k) })
			}
			var result T
			if len(ahead) > 0 && d.err == nil && ahead[0].gradients < d.left() {
				result, d.count, d.err, ahead = ahead[0].result, d.count+ahead[0].gradients, ahead[0].err, ahead[1:]
			} else { // it must fail at the same gradient as with one thread
				result, ahead = task(p, i), nil
			}
			if !yield(i, result) {
				return
			}
		}
	}
}

// collect returns all results of parallel.
func collect[P threaded[P], T any](p P, n int, task func(P, int) T) (results []T) {
	for _, result := range parallel(p, n, task) {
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

func speculate[T any](d *density, n int, task func(*density, int) T) []speculation[T] {
	out := make([]speculation[T], n)
	d.err = concurrent.For(len(d.threads), n, func(thread, i int) error {
		t := d.threads[thread]
		t.count, t.limit, t.budget, t.err = d.count, d.limit, d.budget, nil
		result := task(t, i)
		out[i] = speculation[T]{result, t.count - d.count, t.err}
		return nil
	})
	return out
}
