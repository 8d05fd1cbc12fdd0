package pass

import (
	"context"
	"iter"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Executor runs batches of a Pool's tasks, one batch at a time.
type Executor struct {
	// Run returns a result for each task, whose bits depend only on shared and on that task.
	Run      func(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error)
	Capacity int // the most tasks in a batch, at least 1
	// Lost, if not nil, is called when Run fails. The executor then leaves the pool, and others run its tasks. If it is
	// nil, the round fails.
	Lost func(error)
}

// Pool runs rounds of any number of tasks. Unlike Rounds it assigns nothing in advance: an idle executor takes the next
// tasks, even if it has joined within the round. A Pool sets no time limits; an executor must fail if its machine does.
type Pool struct {
	cores  int           // that one task can use
	joined chan struct{} // capacity 1

	mu        sync.Mutex  // guards the field below
	executors []*Executor // earlier ones are preferred
}

// NewPool returns a pool of some executors, of which at least one must have no Lost. Each task can use the given number
// of cores, where an executor has one for each task of its capacity.
func NewPool(cores int, executors ...*Executor) *Pool {
	return &Pool{cores: cores, joined: make(chan struct{}, 1), executors: executors}
}

// Add adds an executor. It may be called during Run, as may Remove.
func (p *Pool) Add(x *Executor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.executors = append(p.executors, x)
	select {
	case p.joined <- struct{}{}:
	default:
	}
}

// Remove gives an executor no further tasks.
func (p *Pool) Remove(x *Executor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.executors = slices.DeleteFunc(p.executors, func(y *Executor) bool { return y == x })
}

// batch is the tasks that an executor has taken.
type batch struct {
	by      *Executor
	indices []int
	results [][]float64
	err     error
}

// Run runs a round. It must not be called concurrently.
func (p *Pool) Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	out, waiting := make([][]float64, len(tasks)), unassigned(len(tasks), nil)
	busy, done := map[*Executor]bool{}, make(chan *batch)
	defer func() {
		cancel()
		for range len(busy) {
			<-done
		}
	}()
	for len(waiting) > 0 || len(busy) > 0 {
		for x, n := range p.deal(p.idle(busy), len(waiting)) {
			if n > 0 {
				b := &batch{by: x, indices: waiting[:n:n]}
				busy[x], waiting = true, waiting[n:]
				go func() { done <- b.run(ctx, shared, tasks) }()
			}
		}
		select {
		case <-p.joined:
		case b := <-done:
			delete(busy, b.by)
			switch {
			case ctx.Err() != nil:
				return nil, context.Cause(ctx)
			case b.err == nil:
				for k, i := range b.indices {
					out[i] = b.results[k]
				}
			case b.by.Lost == nil:
				return nil, b.err
			default:
				p.Remove(b.by)
				b.by.Lost(b.err)
				waiting = slices.Sorted(slices.Values(slices.Concat(waiting, b.indices))) // so that tasks keep their lanes
			}
		}
	}
	return out, nil
}

// deal yields how many of some tasks each executor takes. If there are too few to fill them all, it fills each only so far
// that its tasks have the cores that they can use, or else to the same share of its capacity.
func (p *Pool) deal(executors []*Executor, tasks int) iter.Seq2[*Executor, int] {
	capacity := 0
	for _, x := range executors {
		capacity += x.Capacity
	}
	used := min(max(capacity, tasks), tasks*p.cores) // places that the tasks are spread over
	return func(yield func(*Executor, int) bool) {
		places, dealt := 0, 0
		for _, x := range executors {
			places += x.Capacity
			upTo := min(tasks, (places*tasks+used-1)/max(1, used))
			if !yield(x, upTo-dealt) {
				return
			}
			dealt = upTo
		}
	}
}

func (p *Pool) idle(busy map[*Executor]bool) []*Executor {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.executors), func(x *Executor) bool { return busy[x] })
}

func (b *batch) run(ctx context.Context, shared []float64, tasks [][]float64) *batch {
	var own [][]float64
	for _, i := range b.indices {
		own = append(own, tasks[i])
	}
	b.err = concurrent.Guard(func() (err error) {
		b.results, err = b.by.Run(ctx, shared, own)
		return err
	})
	return b
}
