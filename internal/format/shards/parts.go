package shards

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sort"
	"sync"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// Frugal makes the garbage collector run more often, for passes over large data. Call the result to restore it.
func Frugal() (end func()) {
	before := debug.SetGCPercent(20)
	return func() {
		debug.SetGCPercent(before)
		debug.FreeOSMemory()
	}
}

// maxParts is the number of parts in memory at a time. A shard may span two.
const maxParts = 2

// OfParts returns a table over columns that come in parts with the given numbers of rows. Shards are read on demand,
// and a sequential pass reads each part once.
func OfParts(columns []dataset.Column, rows []int, read func(part int) ([]dataset.Column, error)) (Table, error) {
	t := &partTable{read: read, held: map[int]*heldPart{}, columns: outlines(columns, -1)}
	for _, n := range rows {
		t.starts = append(t.starts, t.rows)
		t.rows += n
	}
	for _, c := range columns {
		if len(c.Shape) == 0 || c.Shape[0] != t.rows {
			return nil, fmt.Errorf("column %q has the shape %v, where the data have %d rows", c.Name, c.Shape, t.rows)
		}
	}
	return t, nil
}

type partTable struct {
	read    func(part int) ([]dataset.Column, error)
	columns []dataset.Column
	starts  []int // the first row of each part
	rows    int

	mu   sync.Mutex // guards the following fields
	held map[int]*heldPart
	uses int
}

// heldPart is a part that is in memory or being loaded.
type heldPart struct {
	once    sync.Once
	columns []dataset.Column
	err     error
	used    int // the time of its last use, for eviction
}

func (t *partTable) Columns() []dataset.Column { return slices.Clone(t.columns) }

// part returns the columns of a part.
func (t *partTable) part(i int) ([]dataset.Column, error) {
	t.mu.Lock()
	p := t.held[i]
	if p == nil {
		if len(t.held) >= maxParts {
			oldest := -1
			for k, other := range t.held {
				if oldest < 0 || other.used < t.held[oldest].used {
					oldest = k
				}
			}
			delete(t.held, oldest)
		}
		p = &heldPart{}
		t.held[i] = p
	}
	t.uses++
	p.used = t.uses
	t.mu.Unlock()
	p.once.Do(func() { p.columns, p.err = t.read(i) })
	return p.columns, p.err
}

func (t *partTable) Read(ctx context.Context, i int) (*Shard, error) {
	first, rows, err := span(ctx, t, i)
	if err != nil {
		return nil, err
	}
	s := &Shard{First: first, Rows: rows, Columns: outlines(t.columns, rows)}
	for have := 0; have < rows; {
		at := first + have
		// the last part that starts there: earlier ones are empty
		number := sort.Search(len(t.starts), func(k int) bool { return t.starts[k] > at }) - 1
		columns, err := t.part(number)
		if err != nil {
			return nil, err
		}
		from := at - t.starts[number]
		take := min(rows-have, columns[0].Shape[0]-from)
		for k, c := range columns {
			row := len(c.Bytes) / c.Shape[0]
			piece := c.Bytes[from*row : (from+take)*row : (from+take)*row]
			if s.Columns[k].Bytes == nil && take < rows {
				s.Columns[k].Bytes = make([]byte, 0, rows*row)
			}
			if s.Columns[k].Bytes == nil {
				s.Columns[k].Bytes = piece
			} else {
				s.Columns[k].Bytes = append(s.Columns[k].Bytes, piece...)
			}
		}
		have += take
	}
	return s, nil
}
