package shards

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Size is the number of rows in a shard; a table's last shard may have fewer. It is the same for all tables, so that
// sums in shard order have the same bits wherever the rows are. A shard of ten columns has 1.3 MB: small enough to
// spread a million rows evenly over cores and workers, and large enough that handing one over costs little.
const Size = 1 << 14

// Table holds the rows of a model's data in shards, in the form that programs take. It is safe for concurrent use.
type Table interface {
	// Columns returns the columns without elements: names, dtypes, and shapes whose first axis covers all rows.
	Columns() []dataset.Column
	// Read returns shard i, for i below Count. The caller must release it.
	Read(ctx context.Context, i int) (*Shard, error)
}

// Shard is a range of consecutive rows of a table.
type Shard struct {
	First int // the index of its first row in the table
	Rows  int
	// Columns holds the table's columns with the elements of these rows. They are read-only.
	Columns []dataset.Column
	// Files and Parts replace Columns in the result of Unencoded. Parts lists those that begin in this shard.
	Files dataset.Parts
	Parts []int

	digest  *Digest // if the table knows it
	release func()
}

// Release allows the shard's memory to be reused.
func (s *Shard) Release() {
	if s.release != nil {
		s.release()
		s.release = nil
	}
}

// Rows returns the number of rows of a table.
func Rows(t Table) int {
	columns := t.Columns()
	if len(columns) == 0 {
		return 0
	}
	return columns[0].Shape[0]
}

// Count returns the number of shards of a table.
func Count(t Table) int { return (Rows(t) + Size - 1) / Size }

// Digest is the SHA-256 of a shard's columns: their names, dtypes, shapes and elements.
type Digest [sha256.Size]byte

// Digest returns the digest of the shard's columns.
func (s *Shard) Digest() Digest {
	if s.digest != nil {
		return *s.digest
	}
	return DigestOf(s.Columns)
}

// DigestOf returns the digest of a shard.
func DigestOf(columns []dataset.Column) Digest {
	h := sha256.New()
	for _, c := range columns {
		fmt.Fprintf(h, "%q %s %d\n", c.Name, tensor.FormatShape(c.DType, c.Shape), len(c.Bytes))
		h.Write(c.Bytes)
	}
	return Digest(h.Sum(nil))
}

// Of returns a table of in-memory columns. Their first axes must all have the same length.
func Of(columns []dataset.Column) (Table, error) {
	for _, c := range columns {
		if len(c.Shape) == 0 || c.Shape[0] != columns[0].Shape[0] {
			return nil, fmt.Errorf("column %q of shape %v beside %q of shape %v: all columns of a table must have the same number of rows",
				c.Name, c.Shape, columns[0].Name, columns[0].Shape)
		}
		if want := c.DType.Size() * tensor.NumElements(c.Shape); len(c.Bytes) != want {
			return nil, fmt.Errorf("column %q has %d bytes, want %d", c.Name, len(c.Bytes), want)
		}
	}
	return inMemory(columns), nil
}

// inMemory is a table that is in memory.
type inMemory []dataset.Column

func (w inMemory) Columns() []dataset.Column { return outlines(w, -1) }

func (w inMemory) Read(ctx context.Context, i int) (*Shard, error) {
	first, rows, err := span(ctx, w, i)
	if err != nil {
		return nil, err
	}
	s := &Shard{First: first, Rows: rows, Columns: outlines(w, rows)}
	for k, c := range w {
		row := len(c.Bytes) / c.Shape[0]
		s.Columns[k].Bytes = c.Bytes[first*row : (first+rows)*row : (first+rows)*row]
	}
	return s, nil
}

// span returns the rows of shard i of a table, or why ctx has ended.
func span(ctx context.Context, t Table, i int) (first, rows int, err error) {
	if ctx.Err() != nil {
		return 0, 0, context.Cause(ctx)
	}
	if i < 0 || i >= Count(t) {
		return 0, 0, fmt.Errorf("shard %d of %d", i, Count(t))
	}
	return i * Size, min(Size, Rows(t)-i*Size), nil
}

// outlines returns the columns without elements and with the given number of rows; -1 keeps their own.
func outlines(columns []dataset.Column, rows int) []dataset.Column {
	out := slices.Clone(columns)
	for i := range out {
		out[i].Bytes = nil
		if rows >= 0 {
			out[i].Shape = slices.Clone(out[i].Shape)
			out[i].Shape[0] = rows
		}
	}
	return out
}
