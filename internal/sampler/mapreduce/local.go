package mapreduce

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Holder is a Pass over a table, whose shards the cores of this machine share.
type Holder struct {
	engine  engine.Engine
	program *Program
	table   shards.Table
	columns []int // of the table, in the program's order
	threads int

	mu        sync.Mutex // guards functions
	functions [Hessian + 1]*Function

	turn sync.Mutex   // of the pass that is under way; guards held
	held []*Session   // of Program.Often, by shard: each keeps its rows; nil: they are read in each pass
	room atomic.Int64 // for how many more there is memory
}

// Local returns the pass of a program over a table, of which it takes the columns that the program names. So many threads share the shards; 0 is
// one a core.
func Local(eng engine.Engine, p *Program, table shards.Table, threads int) (*Holder, error) {
	if threads < 1 {
		threads = runtime.GOMAXPROCS(0)
	}
	l := &Holder{engine: eng, program: p, table: table, threads: threads, held: make([]*Session, shards.Count(table))}
	l.room.Store(int64(shards.Room(table)))
	all := table.Columns()
	for i, name := range p.Columns {
		at := slices.IndexFunc(all, func(c dataset.Column) bool { return c.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("pass: there is no column %q", name)
		}
		c, param := all[at], p.Density.In[paramData+len(p.Shared)+i]
		if c.DType != param.DType || !slices.Equal(c.Shape[1:], param.Shape[1:]) {
			return nil, fmt.Errorf("pass: column %q is %s, the program wants rows as those of %s", name, tensor.FormatShape(c.DType, c.Shape), tensor.FormatShape(param.DType, param.Shape))
		}
		l.columns = append(l.columns, at)
	}
	if rows := min(shards.Rows(table), shards.Size); rows > p.Height() {
		return nil, fmt.Errorf("pass: shards of %d rows for a program of at most %d", rows, p.Height())
	}
	return l, nil
}

// function returns the function of an order, which is compiled when it is first asked for.
func (l *Holder) function(order Order) (*Function, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.functions[order] == nil {
		f, err := Compile(l.engine, l.program, order)
		if err != nil {
			return nil, err
		}
		l.functions[order] = f
	}
	return l.functions[order], nil
}

// hold has a session hold a shard.
func (l *Holder) hold(ctx context.Context, s *Session, shard int) error {
	x, err := l.table.Read(ctx, shard)
	if err != nil {
		return err
	}
	defer x.Release()
	parts := make([][]byte, len(l.columns))
	for i, at := range l.columns {
		parts[i] = x.Columns[at].Bytes
	}
	return s.Hold(x.Rows, parts)
}

// Count returns the number of shards.
func (l *Holder) Count() int { return len(l.held) }

// Sums implements Pass.
func (l *Holder) Sums(ctx context.Context, order Order, positions [][]float64) ([]Sum, error) {
	all := make([][]Sum, l.Count())
	list := make([]int, len(all))
	for i := range list {
		list[i] = i
	}
	if err := l.some(ctx, order, positions, list, all); err != nil {
		return nil, err
	}
	return l.total(order, all, len(positions)), nil
}

// Prepare has the shards of a list ready for passes.
func (l *Holder) Prepare(ctx context.Context, list []int) error {
	_, err := l.Some(ctx, l.program.Often, nil, list)
	return err
}

// Some returns what each shard of a list adds at each position.
func (l *Holder) Some(ctx context.Context, order Order, positions [][]float64, list []int) ([][]Sum, error) {
	for _, i := range list {
		if i < 0 || i >= l.Count() {
			return nil, fmt.Errorf("pass: shard %d of %d", i, l.Count())
		}
	}
	all := make([][]Sum, l.Count())
	if err := l.some(ctx, order, positions, list, all); err != nil {
		return nil, err
	}
	out := make([][]Sum, len(list))
	for i, shard := range list {
		out[i] = all[shard]
	}
	return out, nil
}

// some puts the sums of the shards of a list into all, by shard.
func (l *Holder) some(ctx context.Context, order Order, positions [][]float64, list []int, all [][]Sum) error {
	for _, at := range positions {
		if len(at) != l.program.Width() {
			return fmt.Errorf("pass: a position of %d numbers for a program of %d", len(at), l.program.Width())
		}
	}
	f, err := l.function(order)
	if err != nil {
		return err
	}
	l.turn.Lock() // each pass has all threads
	defer l.turn.Unlock()
	workers := make([]worker, min(l.threads, len(list)))
	var next atomic.Int64
	var wg sync.WaitGroup
	for i := range workers {
		w := &workers[i]
		wg.Go(func() {
			for k := int(next.Add(1)) - 1; k < len(list) && w.err == nil; k = int(next.Add(1)) - 1 {
				if w.err = context.Cause(ctx); w.err == nil {
					all[list[k]], w.err = l.shard(ctx, f, w, list[k], positions)
				}
			}
			w.err = errors.Join(w.err, w.close())
		})
	}
	wg.Wait()
	for i := range workers {
		if workers[i].err != nil {
			return workers[i].err
		}
	}
	return nil
}

// Held returns how many shards are in memory.
func (l *Holder) Held() (n int) {
	l.turn.Lock()
	defer l.turn.Unlock()
	for _, s := range l.held {
		if s != nil {
			n++
		}
	}
	return n
}

// Keep frees the memory of shards that are not in a list.
func (l *Holder) Keep(list []int) error {
	l.turn.Lock()
	defer l.turn.Unlock()
	keep := make([]bool, l.Count())
	for _, i := range list {
		keep[i] = true
	}
	var errs []error
	for i, s := range l.held {
		if s != nil && !keep[i] {
			errs = append(errs, s.Close())
			l.held[i] = nil
			l.room.Add(1)
		}
	}
	return errors.Join(errs...)
}

// worker is a goroutine of a pass.
type worker struct {
	session *Session // for orders of which few passes ask: their shards are not kept
	err     error
}

func (w *worker) close() error {
	if w.session == nil {
		return nil
	}
	return w.session.Close()
}

// shard returns the sums of a shard at each position. Between passes its session keeps the rows where most are of that order.
func (l *Holder) shard(ctx context.Context, f *Function, w *worker, shard int, positions [][]float64) ([]Sum, error) {
	s, keeps := &w.session, f.order == l.program.Often && (l.held[shard] != nil || l.take())
	if keeps {
		s = &l.held[shard]
	}
	fresh := *s == nil
	if fresh {
		var err error
		if *s, err = f.NewSession(); err != nil {
			return nil, err
		}
	}
	if fresh || !keeps {
		if err := l.hold(ctx, *s, shard); err != nil {
			return nil, err
		}
	}
	sums := make([]Sum, len(positions))
	for i, at := range positions {
		var err error
		if sums[i], err = (*s).Sum(at); err != nil {
			return nil, err
		}
	}
	return sums, nil
}

// take reports whether there is memory for another shard, which it then has.
func (l *Holder) take() bool {
	if l.room.Add(-1) >= 0 {
		return true
	}
	l.room.Add(1)
	return false
}

// total adds the sums of all shards at n positions, in the order of shards.
func (l *Holder) total(order Order, all [][]Sum, n int) []Sum {
	out, p := make([]Sum, n), l.program.Width()
	for i := range out {
		if order >= Gradient {
			out[i].Gradient = make([]float64, p)
		}
		if order == Hessian {
			out[i].Hessian = make([]float64, p*p)
		}
	}
	for _, sums := range all {
		for i := range sums {
			out[i].Add(&sums[i])
		}
	}
	return out
}

func (l *Holder) Close() error {
	l.turn.Lock()
	defer l.turn.Unlock()
	var errs []error
	for i, s := range l.held {
		if s != nil {
			errs = append(errs, s.Close())
			l.held[i] = nil
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, f := range l.functions {
		if f != nil {
			errs = append(errs, f.Close())
			l.functions[i] = nil
		}
	}
	return errors.Join(errs...)
}
