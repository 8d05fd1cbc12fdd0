package mapreduce

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/concurrent"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Holder is a Pass that divides the shards of a table among this machine's cores.
type Holder struct {
	engine  engine.Engine
	program *Program
	table   shards.Table
	columns []int // indices into the table's columns, in the program's order
	threads int

	mu        sync.Mutex // guards functions
	functions [Hessian + 1]*Function

	passMu   sync.Mutex   // serializes passes; guards held
	cached   []*Session   // by shard: a session of the usual order that caches its rows, or nil
	capacity atomic.Int64 // number of further shards that fit in memory
}

// Local returns a pass of p over the table columns that p names. It uses the given number of threads; 0 means one per
// core or device.
func Local(eng engine.Engine, p *Program, table shards.Table, threads int) (*Holder, error) {
	if threads < 1 {
		threads = max(runtime.GOMAXPROCS(0), engine.DevicesOf(eng).Count)
	}
	l := &Holder{engine: eng, program: p, table: table, threads: threads, cached: make([]*Session, shards.Count(table))}
	l.capacity.Store(room(eng, p, table))
	all := table.Columns()
	for i, name := range p.Columns {
		at := slices.IndexFunc(all, func(c dataset.Column) bool { return c.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("there is no column %q", name)
		}
		c, param := all[at], p.Density.In[paramData+len(p.Shared)+i]
		if c.DType != param.DType || !slices.Equal(c.Shape[1:], param.Shape[1:]) {
			return nil, fmt.Errorf("column %q is %s, the program wants rows as those of %s", name, tensor.FormatShape(c.DType, c.Shape), tensor.FormatShape(param.DType, param.Shape))
		}
		l.columns = append(l.columns, at)
	}
	if rows := min(shards.Rows(table), shards.Size); rows > p.Height() {
		return nil, fmt.Errorf("shards of %d rows for a program of at most %d", rows, p.Height())
	}
	return l, nil
}

// DeviceShare is the inverse of the fraction of each device's memory that shards may occupy. The rest is for the
// temporaries of a pass and for the chains.
const DeviceShare = 2

// room returns how many shards can stay loaded. On an accelerator they are spread over the memory of all its devices.
func room(eng engine.Engine, p *Program, table shards.Table) int64 {
	d := engine.DevicesOf(eng)
	if d.Memory == 0 {
		return int64(shards.Room(table))
	}
	bytes := int64(0)
	for _, param := range p.Density.In {
		bytes += int64(engine.SizeOf(param))
	}
	return int64(d.Count) * (d.Memory / DeviceShare / bytes)
}

// function returns the function for an order, compiling it on first use.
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

// load reads a shard into a session.
func (l *Holder) load(ctx context.Context, s *Session, shard int) error {
	x, err := l.table.Read(ctx, shard)
	if err != nil {
		return err
	}
	defer x.Release()
	parts := make([][]byte, len(l.columns))
	for i, at := range l.columns {
		parts[i] = x.Columns[at].Bytes
	}
	return s.Load(x.Rows, parts)
}

// Count returns the number of shards.
func (l *Holder) Count() int { return len(l.cached) }

// Sums implements Pass.
func (l *Holder) Sums(ctx context.Context, order Order, positions [][]float64) ([]Sum, error) {
	all := make([][]Sum, l.Count())
	list := make([]int, len(all))
	for i := range list {
		list[i] = i
	}
	if err := l.sumShards(ctx, order, positions, list, all); err != nil {
		return nil, err
	}
	return l.total(order, all, len(positions)), nil
}

// Prepare loads the listed shards ahead of the first pass.
func (l *Holder) Prepare(ctx context.Context, list []int) error {
	_, err := l.Some(ctx, l.program.Often, nil, list)
	return err
}

// Some returns the contribution of each listed shard at each position.
func (l *Holder) Some(ctx context.Context, order Order, positions [][]float64, list []int) ([][]Sum, error) {
	for _, i := range list {
		if i < 0 || i >= l.Count() {
			return nil, fmt.Errorf("shard %d of %d", i, l.Count())
		}
	}
	all := make([][]Sum, l.Count())
	if err := l.sumShards(ctx, order, positions, list, all); err != nil {
		return nil, err
	}
	out := make([][]Sum, len(list))
	for i, shard := range list {
		out[i] = all[shard]
	}
	return out, nil
}

// sumShards stores the sums of the listed shards in all, which is indexed by shard.
func (l *Holder) sumShards(ctx context.Context, order Order, positions [][]float64, list []int, all [][]Sum) error {
	for _, at := range positions {
		if len(at) != l.program.Width() {
			return fmt.Errorf("a position of %d numbers for a program of %d", len(at), l.program.Width())
		}
	}
	f, err := l.function(order)
	if err != nil {
		return err
	}
	l.passMu.Lock() // each pass uses all threads
	defer l.passMu.Unlock()
	scratch := make([]*Session, l.threads)
	err = concurrent.For(l.threads, len(list), func(thread, i int) (err error) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		all[list[i]], err = l.sumShard(ctx, f, &scratch[thread], list[i], positions)
		return err
	})
	for _, s := range scratch {
		if s != nil {
			err = errors.Join(err, s.Close())
		}
	}
	return err
}

// Held returns how many shards are in memory.
func (l *Holder) Held() (n int) {
	l.passMu.Lock()
	defer l.passMu.Unlock()
	for _, s := range l.cached {
		if s != nil {
			n++
		}
	}
	return n
}

// Keep evicts all shards that are not listed.
func (l *Holder) Keep(list []int) error {
	l.passMu.Lock()
	defer l.passMu.Unlock()
	keep := make([]bool, l.Count())
	for _, i := range list {
		keep[i] = true
	}
	var errs []error
	for i, s := range l.cached {
		if s != nil && !keep[i] {
			errs = append(errs, s.Close())
			l.cached[i] = nil
			l.capacity.Add(1)
		}
	}
	return errors.Join(errs...)
}

// sumShard returns the sums of a shard at each position. For the usual order it caches the shard in a session of its own
// while memory lasts. Otherwise it loads the shard into the thread's scratch session.
func (l *Holder) sumShard(ctx context.Context, f *Function, scratch **Session, shard int, positions [][]float64) ([]Sum, error) {
	s, keeps := scratch, f.order == l.program.Often && (l.cached[shard] != nil || l.reserve())
	if keeps {
		s = &l.cached[shard]
	}
	fresh := *s == nil
	if fresh {
		var err error
		if *s, err = f.NewSession(); err != nil {
			if keeps && errors.Is(err, engine.ErrOutOfMemory) { // something else has taken the room
				l.capacity.Store(0)
				return l.sumShard(ctx, f, scratch, shard, positions)
			}
			return nil, err
		}
	}
	if fresh || !keeps {
		if err := l.load(ctx, *s, shard); err != nil {
			if keeps { // a later pass must not take the session for loaded
				err = errors.Join(err, (*s).Close())
				*s = nil
				l.capacity.Add(1)
			}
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

// reserve reserves memory for one more shard and reports whether it succeeded.
func (l *Holder) reserve() bool {
	if l.capacity.Add(-1) >= 0 {
		return true
	}
	l.capacity.Add(1)
	return false
}

// total adds the sums of all shards at n positions, in shard order.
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

// Close implements Pass.
func (l *Holder) Close() error {
	l.passMu.Lock()
	defer l.passMu.Unlock()
	var errs []error
	for i, s := range l.cached {
		if s != nil {
			errs = append(errs, s.Close())
			l.cached[i] = nil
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
