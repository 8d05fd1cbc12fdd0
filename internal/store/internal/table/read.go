package table

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/drey-sampler/drey/internal/format/parquet"
)

// Table is an open table. It is not safe for concurrent use.
type Table struct {
	f    *os.File
	file *parquet.File
	cols []Column
}

// Open opens a table that has these columns.
func Open(path string, cols []Column) (t *Table, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	t = &Table{f: f, cols: cols}
	if err := t.load(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s is damaged, or not a table of this run: %w", path, err), f.Close())
	}
	return t, nil
}

func (t *Table) load() error {
	info, err := t.f.Stat()
	if err != nil {
		return err
	}
	if t.file, err = parquet.Open(t.f, info.Size()); err != nil {
		return err
	}
	if n := len(t.file.Leaves); n != len(t.cols) {
		return fmt.Errorf("it has %d columns, want %d", n, len(t.cols))
	}
	for i := range t.cols {
		want, err := t.cols[i].stored()
		if err != nil {
			return err
		}
		if got := &t.file.Leaves[i]; !want.Is(got) {
			return fmt.Errorf("column %d is %s of %s, want %s", i, got.Path[len(got.Path)-1], got.Type, want.Name)
		}
	}
	return nil
}

// Groups returns the row count of each row group.
func (t *Table) Groups() []int {
	out := make([]int, len(t.file.Groups))
	for g := range out {
		out[g] = int(t.file.Groups[g].Rows)
	}
	return out
}

// Read returns a column's values in a row group with the given row count.
func (t *Table) Read(group, col, rows int) ([]byte, error) { return t.readInto(nil, group, col, rows) }

// CopyGroup writes the values of a row group with the given row count to w, column after column.
func (t *Table) CopyGroup(ctx context.Context, w io.Writer, group, rows int) (err error) {
	var values []byte
	for col := range t.cols {
		if err := ctx.Err(); err != nil {
			return err
		}
		if values, err = t.readInto(values, group, col, rows); err != nil {
			return err
		}
		if _, err := w.Write(values); err != nil {
			return err
		}
	}
	return nil
}

// readInto is like Read but reuses the memory of buffer.
func (t *Table) readInto(buffer []byte, group, col, rows int) ([]byte, error) {
	out, err := t.read(buffer[:0], group, col, rows)
	if err != nil {
		return nil, fmt.Errorf("%s is damaged: row group %d, column %s: %w", t.f.Name(), group, t.cols[col].Name, err)
	}
	return out, nil
}

func (t *Table) read(out []byte, group, col, rows int) ([]byte, error) {
	if group >= len(t.file.Groups) {
		return nil, fmt.Errorf("it has %d row groups", len(t.file.Groups))
	}
	if n := t.file.Groups[group].Rows; n != int64(rows) {
		return nil, fmt.Errorf("the group has %d rows, want %d", n, rows)
	}
	size := rows * t.cols[col].Type.Size()
	err := t.file.Read(group, col, func(p *parquet.Page) error {
		out = append(slices.Grow(out, max(0, size-len(out))), p.Fixed...)
		return nil
	})
	if err == nil && len(out) != size {
		err = fmt.Errorf("it has %d bytes of values, want %d", len(out), size)
	}
	return out, err
}

// Close closes the file.
func (t *Table) Close() error { return t.f.Close() }
