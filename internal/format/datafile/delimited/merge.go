package delimited

import (
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// Merging parsed chunks into the columns of a table, in order.

// compatible reports whether a chunk that started from type before is still valid now. In an unusable column only the
// missing values matter.
func compatible(before, now textKind) bool { return before == now || now == textUnusable }

// addEmpty adds the pending empty rows as missing values.
func (t *TextTable) addEmpty() {
	for _, line := range t.empty {
		t.lines.add(t.rows, line)
		for k, kind := range t.kinds {
			t.addGap(k, gap{count: 1, line: line})
			switch kind {
			case textInt, textFloat:
				t.addCells(k, textFloat, &cells{f64: []float64{math.NaN()}})
			case textWords:
				t.addCells(k, textWords, &cells{words: []string{""}})
			}
		}
		t.rows++
	}
	t.empty = t.empty[:0]
}

// addGap records missing values of column k. g.row is relative to t.rows.
func (t *TextTable) addGap(k int, g gap) {
	if g.count == 0 || t.kinds[k] == textUnread {
		return
	}
	if t.gaps[k].count == 0 {
		t.gaps[k] = gap{row: t.above + t.rows + g.row + 1, line: g.line, cell: g.cell}
	}
	t.gaps[k].count += g.count
}

// join appends a chunk that was parsed with the table's current types.
func (t *TextTable) join(p *chunk) error {
	if p.err != nil {
		return p.err
	}
	for _, run := range p.lines {
		t.lines.add(t.rows+run.row, run.line)
	}
	if p.width > 0 {
		row := t.rows + p.rows
		return column.AtLine(t.Path, t.lines.line(row), "row %d has %d cells, the header names %d columns", t.above+row+1,
			p.width, len(t.names))
	}
	t.joined += int64(p.size)
	if err := t.makeRoom(t.rows + p.rows); err != nil {
		return err
	}
	for k := range p.cols {
		if t.kinds[k] == textUnusable {
			t.addGap(k, p.gaps[k])
			continue
		}
		if f := p.errs[k]; f.err != nil && t.cols[k].Err == nil { // see settleOverflows
			t.cols[k].Err = column.AtLine(t.Path, f.line, "row %d, column %s: %v", t.above+t.rows+f.row+1, t.names[k], f.err)
		}
		t.addGap(k, p.gaps[k])
		t.addCells(k, p.kinds[k], &p.cols[k])
	}
	t.rows += p.rows
	t.empty = append(t.empty, p.empty...)
	t.unnamed = t.unnamed || p.unnamed
	return nil
}

// addCells appends cells to column k, which thereby gets the given type.
func (t *TextTable) addCells(k int, kind textKind, from *cells) {
	c := &t.cols[k]
	switch kind {
	case textInt:
		c.I64 = appendWithCap(c.I64, from.i64, t.capacity)
	case textFloat:
		if t.kinds[k] == textInt {
			c.F64 = column.AppendFloats(make([]float64, 0, t.capacity), c.I64)
			c.I64 = nil
		}
		c.F64 = appendWithCap(c.F64, from.f64, t.capacity)
	case textWords:
		c.Strings = appendWithCap(c.Strings, from.words, t.capacity)
	case textLate, textUnusable:
		c.I64, c.F64, c.Strings = nil, nil, nil
	}
	t.kinds[k] = kind
}

// appendWithCap appends to a column, reallocating it with capacity room if it is full.
func appendWithCap[T any](to, from []T, room int) []T {
	if len(to)+len(from) > cap(to) {
		to = append(make([]T, 0, room), to...)
	}
	return append(to, from...)
}

// makeRoom raises the columns' capacity to at least rows, extrapolating from the bytes per row so far to the whole
// text. Early estimates are capped, since the rows of a first chunk may be much shorter.
func (t *TextTable) makeRoom(rows int) error {
	if rows <= t.capacity {
		return nil
	}
	likely := 0.0
	if t.joined > 0 {
		likely = 1.02 * float64(rows) * float64(t.size) / float64(t.joined)
	}
	if t.joined < 4<<20 {
		likely = min(likely, 64*float64(rows))
	}
	t.capacity = max(rows+rows/4, int(likely))
	if !t.large {
		return nil
	}
	size := int64(0)
	for _, kind := range t.kinds {
		switch kind {
		case textInt, textFloat:
			size += 8 * int64(t.capacity)
		case textWords, textLate:
			size += 16 * int64(t.capacity)
		}
	}
	return limit.CheckSize(t.Path, size)
}

// scanLate reads the text of the columns whose first cells looked like numbers.
func (t *TextTable) scanLate() error {
	late := *t
	late.kinds, late.cols, late.gaps = slices.Clone(t.kinds), make(column.Columns, len(t.cols)), make([]gap, len(t.gaps))
	for k, kind := range t.kinds {
		if late.kinds[k] = textUnread; kind == textLate {
			late.kinds[k] = textWords
		}
	}
	if err := late.scan(); err != nil {
		return err
	}
	for k, kind := range t.kinds {
		if kind == textLate {
			t.cols[k].Strings, t.kinds[k] = late.cols[k].Strings, textWords
		}
	}
	return nil
}

// SingleChunk adapts a sequential source of rows to a ChunkSource.
func SingleChunk(next NextRow) (NextRow, ChunkSource) {
	done := false
	return next, func(int, *[]byte) func() rowReader {
		if done {
			return nil
		}
		done = true
		return func() rowReader { return rowReader{next: next} }
	}
}

// lineRuns maps rows to lines, run-length encoded. A run starts where a row is not on the line after its predecessor.
type lineRuns []struct{ row, line int }

func (r *lineRuns) add(row, line int) {
	if n := len(*r); n == 0 || line-row != (*r)[n-1].line-(*r)[n-1].row {
		*r = append(*r, struct{ row, line int }{row, line})
	}
}

func (r lineRuns) line(row int) int {
	run := r[sort.Search(len(r), func(i int) bool { return r[i].row > row })-1]
	return run.line + row - run.row
}
