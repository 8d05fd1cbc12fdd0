package density

// This file chooses the rows of a subsample.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/coreset"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Resource bounds on a subsample.
const (
	minRows      = 2000 // a mixture component of 1 % then has 20 rows
	rowsPerValue = 50   // for each value that the rows depend on, such as a group's effect
	minSaving    = 8    // rows in memory are subsampled only if a gradient reads this many times as many
)

// sampleSize returns the number of rows that a subsample of a cut should have.
func sampleSize(c *reduce.Cut) int { return max(minRows, rowsPerValue*valuesOf(c)) }

// valuesOf returns the number of values that the rows of a cut depend on.
func valuesOf(c *reduce.Cut) int { return c.Values.Out[0].Shape[0] }

// sample returns a subsample of the rows of m's cut, which are in memory, and whether it has all influential rows.
func (o Options) sample(m *bundle.Reduced, c *reduce.Cut) (_ *coreset.Coreset, complete bool, _ error) {
	rows := chooseRows(c.Rows, sampleSize(c))
	set := &coreset.Coreset{Rows: rows, Weights: slices.Repeat([]float64{float64(c.Rows) / float64(len(rows))}, len(rows))}
	var all []dataset.Column
	for i, a := range c.Columns {
		set.Columns = append(set.Columns, sampledColumn(c, i, rows))
		if param := c.ColumnParam(i); param > 0 {
			all = append(all, m.Columns[param-1])
		} else {
			all = append(all, dataset.ColumnOf(fmt.Sprint("computed:", i), a))
		}
	}
	table, err := shards.Of(all)
	if err != nil {
		return nil, false, err
	}
	values, err := PromoteFunc(c.Values, len(m.Columns))
	if err != nil {
		return nil, false, err
	}
	complete, err = o.addInfluential(set, c, table, values, m.Columns)
	return set, complete, err
}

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
