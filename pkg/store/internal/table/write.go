// Package table writes and reads Parquet files of columns of numbers, none of them nullable, a column of a row group at a time.
// Every bit of a value comes back, those of a NaN too.
package table

import (
	"fmt"
	"io"

	"github.com/drey-sampler/drey/internal/format/parquet"
)

// Type is the type of a column's values.
type Type int

// The types. Values are passed as their little-endian bytes: an Int8 in four of them, as Parquet stores it, a Bool in one, 0 or 1.
const (
	Float64 Type = iota
	Float32
	Int64
	Int32
	Int8
	Uint64
	Uint32
	Bool
)

// Size returns the bytes of a value.
func (t Type) Size() int {
	switch t {
	case Float64, Int64, Uint64:
		return 8
	case Bool:
		return 1
	}
	return 4
}

// Column is a column of a table.
type Column struct {
	Name string
	Type Type
	// Key says that rows are looked up by it: readers of the file are told its least and greatest value in each row group.
	Key bool
}

// stored returns how the file has the column.
func (c *Column) stored() (parquet.Column, error) {
	types := []parquet.Column{
		Float64: {Type: parquet.Double}, Float32: {Type: parquet.Float}, Int64: {Type: parquet.Int64}, Int32: {Type: parquet.Int32},
		Int8: {Type: parquet.Int32, Bits: 8}, Uint64: {Type: parquet.Int64, Bits: 64}, Uint32: {Type: parquet.Int32, Bits: 32}, Bool: {Type: parquet.Boolean},
	}
	if c.Type < 0 || int(c.Type) >= len(types) {
		return parquet.Column{}, fmt.Errorf("no Parquet column has type %d", c.Type)
	}
	out := types[c.Type]
	out.Name, out.Key = c.Name, c.Key
	return out, nil
}

// Writer writes a table.
type Writer = parquet.Writer

// NewWriter begins a table in w, which it does not close. about is what the file's metadata say under the key "drey", unless it is empty.
func NewWriter(w io.Writer, cols []Column, about string) (*Writer, error) {
	stored := make([]parquet.Column, len(cols))
	for i := range cols {
		var err error
		if stored[i], err = cols[i].stored(); err != nil {
			return nil, err
		}
	}
	return parquet.NewWriter(w, stored, about)
}
