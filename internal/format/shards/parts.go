package shards

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"sync"

	"github.com/drey-sampler/drey/pkg/dataset"
)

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
	served  int // rows that have been read from it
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
			t.consume(number, 0, 0) // so that the next read tries again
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
		t.consume(number, take, columns[0].Shape[0])
	}
	return s, nil
}

// consume counts rows that were read from a part, and drops the part after the last of them.
func (t *partTable) consume(part, rows, of int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p := t.held[part]; p != nil {
		p.served += rows
		if p.served >= of {
			delete(t.held, part)
		}
	}
}

// Unencoded returns a table for the passes that precede a model, and so read the files' own columns: see Shard.Files.
func Unencoded(files dataset.Parts) Table {
	t := &unencoded{files: files, parts: map[int][]int{}}
	sizes := files.Rows()
	for _, n := range sizes {
		t.rows += n
	}
	t.rows = max(t.rows, 1) // empty parts need a shard too
	first := 0
	for part, n := range sizes {
		shard := min(first, t.rows-1) / Size
		t.parts[shard] = append(t.parts[shard], part)
		first += n
	}
	return t
}

type unencoded struct {
	files dataset.Parts
	rows  int
	parts map[int][]int // by shard
}

func (t *unencoded) Columns() []dataset.Column { return []dataset.Column{{Shape: []int{t.rows, 0}}} }

func (t *unencoded) Read(ctx context.Context, i int) (*Shard, error) {
	first, rows, err := span(ctx, t, i)
	if err != nil {
		return nil, err
	}
	return &Shard{First: first, Rows: rows, Files: t.files, Parts: t.parts[i]}, nil
}
