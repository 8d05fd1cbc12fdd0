package datafile

// This file has the names of the subpackages that callers need, so that they import only this package.

import (
	"io"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/columnar"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
)

type (
	// Column is one named array of a data file.
	Column = column.Column
	// Columns holds the columns of one file or table.
	Columns = column.Columns
)

// The decimal marks.
const (
	Comma = column.Comma
	Point = column.Point
)

// ErrWhole reports that data are not a table that can be read in parts.
var ErrWhole = column.ErrWhole

// Encode writes a run's copy of its data, from which Read returns the same columns.
func Encode(w io.Writer, cols Columns) error { return columnar.Encode(w, cols) }

// Fits reports whether data of size bytes fit in the given memory; 0 means the free memory.
func Fits(size, memory int64) bool { return limit.Fits(size, memory) }

// Room returns the largest data size that fits in the given memory; 0 means the free memory.
func Room(memory int64) int64 { return limit.Room(memory) }
