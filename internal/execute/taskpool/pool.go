package taskpool

import (
	"context"
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Tasks returns a result for each task, whose bits depend only on shared and on that task.
type Tasks func(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error)

// Executor runs batches of a Pool's tasks, one for each round at a time.
type Executor struct {
	Run      Tasks
	Capacity int // the tasks that it runs at once, at least 1
	// Lost, if not nil, is called when Run fails or is overdue. The executor then leaves the pool, and others run its tasks. If it
	// is nil, the round fails.
	Lost func(error)

	delay atomic.Int64 // in ns: how far its batches have lately exceeded their allowances
}

// An executor's batch may take task.LateFactor times as long as the others of its round, plus the time of its messages. The excess adds
// up over rounds, so that short ones are judged too, and may reach maxDelay. Both are chosen to be well beyond noise.
const (
	messageTime = 10 * time.Millisecond
	maxDelay    = 2 * time.Second
)

// Pool runs rounds of any number of tasks. It assigns nothing in advance: an idle executor takes the next tasks, even if it
// has joined within the round.
type Pool struct {
	cores  int           // that one task can use
	joined chan struct{} // capacity 1

	mu        sync.Mutex  // guards the field below
	executors []*Executor // earlier ones are preferred
}

// New returns a pool of some executors, of which at least one must have no Lost. Each task can use the given number
// of cores, where an executor has one for each task of its capacity.
func New(cores int, executors ...*Executor) *Pool {
	return &Pool{cores: cores, joined: make(chan struct{}, 1), executors: executors}
}

// Add adds an executor. It may be called during Run, as may Remove.
func (p *Pool) Add(x *Executor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.executors = append(p.executors, x)
	concurrent.Signal(p.joined)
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
	began   time.Time
	cancel  context.CancelCauseFunc
	results [][]float64
	err     error
}

// Run runs a round. Rounds may be concurrent if all executors allow that.
func (p *Pool) Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	out := make([][]float64, len(tasks))
	waiting := make([]int, len(tasks))
	for i := range waiting {
		waiting[i] = i
	}
	busy := map[*Executor]*batch{}
	done := make(chan *batch)
	defer func() {
		for _, b := range busy {
			b.cancel(nil)
		}
		for range len(busy) {
			<-done
		}
	}()
	var allowance time.Duration // from the batches that are done; 0 before the first
	for len(waiting) > 0 || len(busy) > 0 {
		for x, n := range p.deal(p.idle(busy), len(waiting)) {
			if n > 0 {
				own, cancel := context.WithCancelCause(ctx)
				b := &batch{by: x, indices: waiting[:n:n], began: time.Now(), cancel: cancel}
				busy[x], waiting = b, waiting[n:]
				go func() { done <- b.run(own, shared, tasks) }()
			}
		}
		b := p.await(done, busy, allowance)
		if b == nil {
			continue
		}
		delete(busy, b.by)
		switch {
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case b.err == nil:
			for k, i := range b.indices {
				out[i] = b.results[k]
			}
			allowance = b.account(allowance)
		case b.by.Lost == nil:
			return nil, b.err
		default:
			p.Remove(b.by)
			b.by.Lost(b.err)
			waiting = slices.Sorted(slices.Values(slices.Concat(waiting, b.indices))) // so that tasks keep their lanes
		}
	}
	return out, nil
}

// await returns the next batch that ends, or nil if an executor joins first. Meanwhile it cancels those that become overdue,
// unless the round waits for an executor that can't be lost anyway.
func (p *Pool) await(done <-chan *batch, busy map[*Executor]*batch, allowance time.Duration) *batch {
	judges := allowance > 0
	for x := range busy {
		judges = judges && x.Lost != nil
	}
	for x, b := range busy {
		if judges {
			left := allowance + maxDelay - time.Duration(x.delay.Load()) - time.Since(b.began)
			defer time.AfterFunc(left, func() { b.cancel(task.ErrOverdue) }).Stop()
		}
	}
	select {
	case <-p.joined:
		return nil
	case b := <-done:
		return b
	}
}

// account updates the delay of a batch's executor, and returns the allowance for the batches that are still running.
func (b *batch) account(allowance time.Duration) time.Duration {
	took := time.Since(b.began)
	excess := -took // the first of its round makes up for earlier delays
	if allowance > 0 {
		excess = took - allowance
	}
	b.by.delay.Store(max(0, b.by.delay.Load()+int64(excess)))
	return max(allowance, task.LateFactor*took+messageTime)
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

func (p *Pool) idle(busy map[*Executor]*batch) []*Executor {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.executors), func(x *Executor) bool { return busy[x] != nil })
}

func (b *batch) run(ctx context.Context, shared []float64, tasks [][]float64) *batch {
	defer b.cancel(nil)
	var own [][]float64
	for _, i := range b.indices {
		own = append(own, tasks[i])
	}
	b.err = concurrent.Guard(func() (err error) {
		b.results, err = b.by.Run(ctx, shared, own)
		return err
	})
	if b.err != nil && ctx.Err() != nil {
		b.err = context.Cause(ctx)
	}
	return b
}
