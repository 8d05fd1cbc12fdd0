// Package table writes and reads Parquet files of non-nullable numeric columns, one column chunk at a time. Values
// round-trip bit for bit, including NaNs.
package table

import (
	"fmt"
	"io"

	"github.com/drey-sampler/drey/internal/format/parquet"
)

// Type is the type of a column's values.
type Type int

// Column types. Values are passed as little-endian bytes: four for an Int8, as Parquet stores it, and one (0 or 1) for
// a Bool.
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

// Size returns the size of a value in bytes.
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
	// Key marks a lookup column, whose minimum and maximum are stored for each row group.
	Key bool
}

// stored returns the column's Parquet description.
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

// NewWriter starts a table in w, which it does not close. A non-empty about is stored under the metadata key "drey".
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
