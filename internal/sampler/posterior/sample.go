package posterior

// This file chooses the rows of a subsample.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// Resource bounds on a subsample.
const (
	minRows      = 2000 // a mixture component of 1 % then has 20 rows
	rowsPerValue = 50   // for each value that the rows depend on, such as a group's effect
	minSaving    = 8    // rows in memory are subsampled only if a gradient reads this many times as many
)

// sampleSize returns the number of rows that a subsample of a cut should have.
func sampleSize(c *reduce.Cut) int { return max(minRows, rowsPerValue*c.Values.Out[0].Shape[0]) }

// chooseRows returns size of total row indices in ascending order: a stratified sample with one pseudo-random row from
// each of size equal intervals. Every row has the same expected count, so neither sorted nor periodic data bias it. A
// row that straddles two intervals may occur twice.
func chooseRows(total, size int) []int {
	rows := make([]int, size)
	for i := range rows {
		words := rng.Philox([4]uint32{uint32(i)}, [2]uint32{})
		offset := (uint64(words[0])<<32 | uint64(words[1])) % uint64(total)
		rows[i] = (i*total + int(offset)) / size
	}
	return rows
}

// sampledColumn returns the given rows of column i of a cut.
func sampledColumn(c *reduce.Cut, i int, rows []int) dataset.Column {
	all := c.Columns[i]
	width := tensor.NumElements(all.Shape[1:])
	some := tensor.NewArray(all.DType, append([]int{len(rows)}, all.Shape[1:]...))
	for k, row := range rows {
		copy(some.Bits[k*width:], all.Bits[row*width:][:width])
	}
	return dataset.ColumnOf(fmt.Sprint("subsample:", i), some)
}

// Sample collects a subsample of streamed rows during a pass that is made anyway, so it costs no reads.
type Sample struct {
	rows    []int
	columns []dataset.Column
}

// NewSample returns an unfilled sample of a table with total rows. c is the cut of one of its shards. The sample takes
// at most room bytes, or as much as a shard if that is more.
func NewSample(c *reduce.Cut, total int, room int64) *Sample {
	rowBytes := 0
	for _, a := range c.Columns {
		rowBytes += a.DType.Size() * tensor.NumElements(a.Shape[1:])
	}
	fits := max(shards.Size, int(room)/max(1, rowBytes))
	s := &Sample{rows: chooseRows(total, min(sampleSize(c), total, fits))}
	for i, a := range c.Columns {
		empty := tensor.NewArray(a.DType, append([]int{len(s.rows)}, a.Shape[1:]...))
		s.columns = append(s.columns, dataset.ColumnOf(fmt.Sprint("subsample:", i), empty))
	}
	return s
}

// Add copies the chosen rows of a shard, given the cut's columns for it. Different shards may be added concurrently.
func (s *Sample) Add(x *shards.Shard, columns []dataset.Column) error {
	alike := func(a, b dataset.Column) bool { return a.DType == b.DType && slices.Equal(a.Shape[1:], b.Shape[1:]) }
	if !slices.EqualFunc(columns, s.columns, alike) {
		return message.Errorf("the model reads other columns of the rows from %d on than of the first ones: use a larger --memory", x.First)
	}
	from, _ := slices.BinarySearch(s.rows, x.First)
	to, _ := slices.BinarySearch(s.rows, x.First+x.Rows)
	for i, c := range columns {
		width := len(s.columns[i].Bytes) / len(s.rows)
		for k := from; k < to; k++ {
			copy(s.columns[i].Bytes[k*width:], c.Bytes[(s.rows[k]-x.First)*width:][:width])
		}
	}
	return nil
}
