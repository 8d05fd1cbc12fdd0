package marginal

import (
	"context"
	"iter"
	"math"
	"sync"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/freemem"
)

// This file spreads the loops of a fit over threads by speculative execution. Tasks run ahead, but count against the
// budget only at the join and in their order, so that the map and every refusal are the same for any number of threads.

const (
	// In a loop that may break, each free thread runs up to lookAhead tasks between two joins.
	lookAhead = 4
	// A thread has up to four sessions, and all may take a quarter of the free memory.
	freePerSession = 16
	// Positions go to a device's lanes at random, so it takes several threads for each to keep most of them busy.
	threadsPerLane = 2
)

// AddThreads lets loops use up to so many threads, if their sessions fit in memory.
// A thread that waits for a device takes no core, so there are then enough to fill its lanes.
func (d *Density) AddThreads(threads int) {
	if d.device != nil {
		threads = max(threads, threadsPerLane*d.device.Lanes)
	}
	if threads > 1 {
		affordable := freemem.Bytes() / max(1, freePerSession*d.Full.Bytes())
		threads = int(min(int64(threads-1), affordable)) + 1
	}
	d.Pool = concurrent.NewPool(threads)
}

// A threaded is a part of a fit that evaluates a density.
type threaded[P any] interface {
	Evaluator() *Density
	// On returns a shallow copy that evaluates a task's density, and has no random numbers.
	On(*Density) P
}

// Evaluator returns d, so that Parallel can take any type that embeds it.
func (d *Density) Evaluator() *Density { return d }

// On returns a task's density, so that Parallel can take a Density itself.
func (*Density) On(task *Density) *Density { return task }

// On returns a shallow copy that evaluates a task's density, and has no random numbers.
func (p Problem) On(d *Density) *Problem {
	p.Density, p.Random = d, vec.Random{}
	return &p
}

// Parallel yields task(p, i) for each i below n, in order. A task may evaluate the density of its argument, compile programs
// and run loops on it. It must change nothing else, since it may run twice, and must not depend on Left or return its
// argument. The loop's body must break once it has changed anything that later tasks read.
func Parallel[P threaded[P], T any](p P, n int, task func(P, int) T) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		width := func() int {
			if idle := p.Evaluator().Pool.Idle(); idle > 0 {
				return lookAhead * (1 + idle)
			}
			return 1
		}
		inOrder(p, n, math.MaxInt, width, task, yield)
	}
}

// Collect returns all results of Parallel. It has only one join.
func Collect[P threaded[P], T any](p P, n int, task func(P, int) T) []T {
	return CollectUntil(p, n, math.MaxInt, task)
}

// CollectUntil is Collect, but leaves out the last tasks once the others have taken so many gradients.
func CollectUntil[P threaded[P], T any](p P, n, gradients int, task func(P, int) T) (results []T) {
	inOrder(p, n, gradients, func() int { return n }, task, func(_ int, result T) bool {
		results = append(results, result)
		return true
	})
	return results
}

// Both runs two different tasks as Collect does.
func Both[P threaded[P], A, B any](p P, first func(P) A, second func(P) B) (a A, b B) {
	Collect(p, 2, func(p P, i int) (none struct{}) {
		if i == 0 { // of a task that runs twice, the later result counts
			a = first(p)
		} else {
			b = second(p)
		}
		return none
	})
	return a, b
}

// inOrder yields the results of tasks until they have taken total gradients. width says how many may run ahead.
func inOrder[P threaded[P], T any](p P, n, total int, width func() int, task func(P, int) T, yield func(int, T) bool) {
	d := p.Evaluator()
	began, site := d.Count, d.Pool.Site(task)
	var ahead []speculation[T]
	for i := 0; i < n && d.Count-began < total; i++ {
		if len(ahead) == 0 && site.WorthSharing(n-i) && d.Err == nil {
			ahead = speculate(p, i, min(n-i, width()), min(d.Left(), total-(d.Count-began)), task)
		}
		var result T
		if len(ahead) > 0 && d.Err == nil && ahead[0].holdsWith(d.Left()) {
			result, d.Err = ahead[0].result, ahead[0].err
			d.Count += ahead[0].gradients
			ahead = ahead[1:]
		} else { // it must fail at the same gradient as with one thread
			site.Time(func() { result = task(p, i) })
			ahead = nil
		}
		if !yield(i, result) {
			return
		}
	}
}

// speculation is the outcome of a task that ran before its budget was known.
type speculation[T any] struct {
	result    T
	left      int // the gradients that it was allowed
	gradients int
	err       error
	done      bool
}

// holdsWith reports whether the task would have had the same outcome with so many gradients left.
func (s *speculation[T]) holdsWith(left int) bool {
	return left == s.left || s.gradients < min(left, s.left)
}

// speculate runs n tasks from first on, if they are several. Once the earliest have failed or taken enough gradients, it
// cancels the others and leaves them out.
func speculate[P threaded[P], T any](p P, first, n, enough int, task func(P, int) T) []speculation[T] {
	if n < 2 {
		return nil
	}
	d := p.Evaluator()
	d.release()
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	var mu sync.Mutex // guards the variables below
	out := make([]speculation[T], n)
	settled, spent := 0, 0 // the tasks before the first unfinished one, and their gradients
	d.Pool.ForAt(d.Pool.Site(task), n, func(i int) {
		if ctx.Err() != nil {
			return
		}
		t := *d
		t.ctx = ctx
		mu.Lock()
		t.Count += spent
		mu.Unlock()
		began, left := t.Count, t.Left()
		result := task(p.On(&t), first+i)
		t.release()

		mu.Lock()
		defer mu.Unlock()
		out[i] = speculation[T]{result: result, left: left, gradients: t.Count - began, err: t.Err, done: true}
		for ; settled < n && out[settled].done && ctx.Err() == nil; settled++ {
			spent += out[settled].gradients
			if spent >= enough || out[settled].err != nil {
				cancel()
			}
		}
	})
	return out[:settled]
}
