package columnar

// This file reads an Arrow file one record batch at a time.

import (
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/format/arrow"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

// Open returns an Arrow file as a sequence of record batches.
func (o ArrowOptions) Open(path string, r io.ReaderAt, size int64) (column.File, error) {
	room := func(size int64) error { return limit.CheckSize(path, size) }
	f, err := arrow.OpenFile(r, size, room)
	if err != nil {
		return column.File{}, arrowError(path, "not an Arrow file", err)
	}
	if f.IsUnmarked && !o.AllowUnmarked {
		rows := 0
		for _, n := range f.Rows {
			rows += n
		}
		return column.File{}, UnmarkedError(path, rows)
	}
	if _, copied := f.Schema.Meta.Get(copyKey); copied { // a run's copy: a single row
		return column.File{}, column.ErrWhole
	}
	out := column.File{Path: path, Heads: newArrowTable(f.Schema).cols, Rows: f.Rows}
	out.Heads.ErrorsIn(path)
	out.Read = func(part int, names []string) (column.Columns, error) {
		b, err := f.Batch(part)
		if err != nil {
			return nil, arrowError(path, "damaged Arrow file", err)
		}
		t := newArrowTable(f.Schema)
		t.reserve = room
		t.keep(names)
		for _, n := range f.Rows[:part] {
			t.before += n
		}
		t.add(b)
		cols, err := t.columns()
		cols.ErrorsIn(path)
		return cols, err
	}
	return out, nil
}

// keep drops all columns but the named ones. If names is nil it drops none.
func (t *arrowTable) keep(names []string) {
	if names == nil {
		return
	}
	all := *t
	t.fields, t.cols, t.dims = nil, nil, nil
	for i, c := range all.cols {
		if slices.Contains(names, c.Name) {
			t.fields, t.cols, t.dims = append(t.fields, all.fields[i]), append(t.cols, c), append(t.dims, all.dims[i])
		}
	}
}
