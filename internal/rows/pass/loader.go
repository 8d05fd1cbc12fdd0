package pass

// This file reads shards into the form that sessions take, which is the same for all orders and lanes.

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// loadedShard is a shard's columns at the program's height: the derived ones, and then the table's.
type loadedShard struct {
	index   int
	rows    int
	columns [][]byte
	release func()
}

// loader loads the shards of a table. It is safe for concurrent use.
type loader struct {
	table   shards.Table
	columns []int          // indices into the table's columns, in the program's order
	params  []tensor.Param // of those

	deriver *deriver                   // nil without derived columns
	derived []atomic.Pointer[[][]byte] // by shard, while the room lasts
	free    atomic.Int64               // the bytes that are left for those
}

// derivedRoom is the bytes of the derived columns that are kept for a table in memory. A resource bound.
const derivedRoom = 128 << 20

// newLoader checks a table against a program. derive is the first result of splitDerived.
func newLoader(p *Program, table shards.Table, derive *tensor.Func) (_ *loader, err error) {
	l := &loader{table: table, params: p.Density.In[paramData+len(p.Shared):]}
	all := table.Columns()
	for i, name := range p.Columns {
		at := slices.IndexFunc(all, func(c dataset.Column) bool { return c.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("there is no column %q", name)
		}
		c, param := all[at], l.params[i]
		if c.DType != param.DType || !slices.Equal(c.Shape[1:], param.Shape[1:]) {
			return nil, fmt.Errorf("column %q is %s, the program wants rows as those of %s", name, tensor.FormatShape(c.DType, c.Shape), tensor.FormatShape(param.DType, param.Shape))
		}
		l.columns = append(l.columns, at)
	}
	if rows := min(shards.Rows(table), shards.Size); rows > p.Height() {
		return nil, fmt.Errorf("shards of %d rows for a program of at most %d", rows, p.Height())
	}
	if derive == nil {
		return l, nil
	}
	l.derived = make([]atomic.Pointer[[][]byte], shards.Count(table))
	l.free.Store(derivedRoom)
	if cache := shards.CacheOf(table); cache != nil {
		l.free.Store(cache.Room())
	}
	l.deriver, err = newDeriver(p, derive)
	return l, err
}

// read is load without padding and derived columns.
func (l *loader) read(ctx context.Context, shard int) (*loadedShard, error) {
	x, err := l.table.Read(ctx, shard)
	if err != nil {
		return nil, err
	}
	out := &loadedShard{index: shard, rows: x.Rows, release: x.Release}
	for _, at := range l.columns {
		out.columns = append(out.columns, x.Columns[at].Bytes)
	}
	return out, nil
}

// load returns a shard, which the caller must release.
func (l *loader) load(ctx context.Context, shard int) (*loadedShard, error) {
	out, err := l.read(ctx, shard)
	if err != nil {
		return nil, err
	}
	release := out.release
	for i, column := range out.columns {
		out.columns[i] = padded(column, engine.SizeOf(l.params[i]))
	}
	if l.deriver == nil {
		return out, nil
	}
	if kept := l.derived[shard].Load(); kept != nil {
		out.columns = slices.Concat(*kept, out.columns)
		return out, nil
	}
	derived, err := l.deriver.derive(out.columns)
	if err != nil {
		release()
		return nil, err
	}
	out.columns = slices.Concat(*derived, out.columns)
	size := l.deriver.bytes()
	if l.free.Add(-size) < 0 || !l.derived[shard].CompareAndSwap(nil, derived) { // passes are cyclic, so the first to be read stay
		l.free.Add(size)
		out.release = func() {
			release()
			l.deriver.recycle(derived)
		}
	}
	return out, nil
}

// keep frees the derived columns of all shards that are not marked.
func (l *loader) keep(marked []bool) {
	for i := range l.derived {
		if !marked[i] && l.derived[i].Swap(nil) != nil {
			l.free.Add(l.deriver.bytes())
		}
	}
}

// padded extends a column to the given size by repeating its rows. Zeros could be outside the domain of a function.
func padded(column []byte, size int) []byte {
	if len(column) >= size {
		return column
	}
	out := make([]byte, size)
	for at := 0; len(column) > 0 && at < size; {
		at += copy(out[at:], column)
	}
	return out
}

// leafRoom is the most bytes of shards, beyond the first, that a thread holds while it sums a leaf. A resource bound.
const leafRoom = 8 << 20

// leafShards loads the shards of one leaf for one thread. Each group of positions goes through all of them, so it holds
// those that fit in leafRoom.
type leafShards struct {
	*loader
	isReused bool // by more than one group
	held     []*loadedShard
	bytes    int
}

// loadInto makes a session hold a shard.
func (l *leafShards) loadInto(ctx context.Context, s *session, shard int) error {
	if s.shard == shard {
		return nil
	}
	if i := slices.IndexFunc(l.held, func(x *loadedShard) bool { return x.index == shard }); i >= 0 {
		return s.load(l.held[i])
	}
	x, err := l.load(ctx, shard)
	if err != nil {
		return err
	}
	if !l.isReused || l.bytes > leafRoom {
		defer x.release()
		return s.load(x)
	}
	l.held = append(l.held, x)
	for _, c := range x.columns {
		l.bytes += len(c)
	}
	return s.load(x)
}

func (l *leafShards) release() {
	for _, x := range l.held {
		x.release()
	}
}
