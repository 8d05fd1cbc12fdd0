package bundle

// This file stores an Expansion in a bundle's columns, and traces the terms that read them.

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// skippedRows names the column that holds, for each exact row, the number of other rows before it. Surrogate.Estimate
// takes it without DataPrefix, so that a release that would subsample the exact rows too can't run the program.
const skippedRows = reducedPrefix + "skipped"

// sparseCost is the time of an entry of a sparse triangle, two gathers and two scatters, in elements of a dense product.
const sparseCost = 8

// taylor locates an Expansion among a bundle's columns.
type taylor struct {
	first  int  // of the centre, the gradient, the value and the Hessian
	sparse bool // the Hessian is three columns: see addHessian

	exact     *tensor.Func // reduce.Cut.Each for the exact rows; nil if there are none
	arguments []int        // the columns that it takes
}

// check returns an error unless the expansion, which may come from a file, has the dimensions of a cut.
func (x *Expansion) check(c *reduce.Cut) error {
	p := c.Values.Out[0].Shape[0]
	if len(x.Centre) != p || len(x.Gradient) != p || (x.Hessian != nil && len(x.Hessian) != p*p) {
		return fmt.Errorf("an expansion in %d numbers, where %d reach the rows", len(x.Centre), p)
	}
	isOutside := func(at int64) bool { return at < 0 || at >= int64(p)*int64(p) }
	if len(x.Positions) != len(x.Entries) || slices.ContainsFunc(x.Positions, isOutside) {
		return errors.New("the expansion's Hessian is damaged")
	}
	if len(x.ExactRows) == 0 {
		return nil
	}
	fits := isInMemory(c) || slices.EqualFunc(x.ExactData, c.Columns, func(data []byte, a *tensor.Array) bool {
		return len(data) == len(x.ExactRows)*a.DType.Size()*tensor.NumElements(a.Shape[1:])
	})
	if !fits || !slices.IsSorted(x.ExactRows) || x.ExactRows[0] < 0 || slices.Max(x.ExactRows) >= c.Rows {
		return errors.New("the expansion's exact rows are not rows of these data")
	}
	return nil
}

func isInMemory(c *reduce.Cut) bool {
	return !slices.ContainsFunc(c.Columns, func(a *tensor.Array) bool { return len(a.Bits) == 0 })
}

// exactColumn returns the exact rows of one of a cut's columns. In memory it ignores ExactData, since a stored run may have
// had other columns: a spline's basis, or steps towards it, instead of its covariate.
func (x *Expansion) exactColumn(c *reduce.Cut, column int) *tensor.Array {
	a := c.Columns[column]
	shape := append([]int{len(x.ExactRows)}, a.Shape[1:]...)
	if !isInMemory(c) {
		return dataset.Column{DType: a.DType, Shape: shape, Bytes: x.ExactData[column]}.Array()
	}
	out := tensor.NewArray(a.DType, shape)
	width := len(a.Bits) / c.Rows
	for i, row := range x.ExactRows {
		copy(out.Bits[i*width:], a.Bits[row*width:][:width])
	}
	return out
}

// addTaylor adds the columns that hold s.At.
func (r *Reduced) addTaylor(c *reduce.Cut, s *Surrogate) (t *taylor, err error) {
	x, float := s.At, c.Values.Float
	t = &taylor{first: len(r.Columns)}
	r.addColumn(vectorOf(float, x.Centre))
	r.addColumn(vectorOf(float, x.Gradient))
	r.addColumn(tensor.ArrayOf(float, []int{}, []float64{x.Value}))
	t.sparse = r.addHessian(float, x)
	if len(x.ExactRows) == 0 {
		return t, nil
	}
	for _, name := range s.Shared {
		t.arguments = append(t.arguments, r.columnAt(name))
	}
	for i := range c.Columns {
		t.arguments = append(t.arguments, len(r.Columns))
		r.addColumn(x.exactColumn(c, i))
	}
	before := make([]float64, len(x.ExactRows))
	for i, row := range x.ExactRows {
		before[i] = float64(row - i)
	}
	r.addNamedColumn(skippedRows, vectorOf(tensor.I32, before))
	t.exact, err = c.Each(len(x.ExactRows))
	return t, err
}

func vectorOf(d tensor.DType, x []float64) *tensor.Array { return tensor.ArrayOf(d, []int{len(x)}, x) }

// addHessian adds the Hessian in the form with the faster product: a matrix, or the entries, rows and columns of the
// triangle T for which it is T + Tᵀ.
func (r *Reduced) addHessian(float tensor.DType, x *Expansion) (sparse bool) {
	p := len(x.Centre)
	if len(x.Entries) == 0 || p*p <= sparseCost*len(x.Entries) {
		matrix := make([]float64, p*p)
		copy(matrix, x.Hessian)
		for k, at := range x.Positions {
			i, j := int(at)/p, int(at)%p
			matrix[i*p+j], matrix[j*p+i] = x.Entries[k], x.Entries[k]
		}
		r.addColumn(tensor.ArrayOf(float, []int{p, p}, matrix))
		return false
	}
	entries := slices.Clone(x.Entries)
	rows, columns := make([]float64, len(entries)), make([]float64, len(entries))
	for k, at := range x.Positions {
		rows[k], columns[k] = float64(at/int64(p)), float64(at%int64(p))
		if rows[k] == columns[k] {
			entries[k] /= 2
		}
	}
	r.addColumn(vectorOf(float, entries))
	r.addColumn(vectorOf(tensor.I32, rows))
	r.addColumn(vectorOf(tensor.I32, columns))
	return true
}

func (t *taylor) coefficients(columns []tensor.Value) (centre, gradient, value tensor.Value) {
	return columns[t.first], columns[t.first+1], columns[t.first+2]
}

// hessianTimes returns the product of the Hessian with d, f[P].
func (t *taylor) hessianTimes(columns []tensor.Value, d tensor.Value) tensor.Value {
	hessian := columns[t.first+3:]
	if !t.sparse {
		return hessian[0].Dot(d)
	}
	entries, i, j := hessian[0], hessian[1], hessian[2]
	lower := tensor.ZerosLike(d).ScatterAdd(0, i, entries.Mul(d.At(j)))
	return lower.ScatterAdd(0, j, entries.Mul(d.At(i)))
}

// addExactRows returns sum plus the log likelihood of the exact rows at the values.
func (t *taylor) addExactRows(columns []tensor.Value, values, sum tensor.Value) tensor.Value {
	if t.exact == nil {
		return sum
	}
	args := []tensor.Value{values, tensor.In(values, int32(t.exact.Out[0].Shape[0]))}
	for _, i := range t.arguments {
		args = append(args, columns[i])
	}
	return sum.Add(t.exact.ApplyWith(nil, args...)[0].Sum())
}

// TableRows converts indices i32[m] among the rows that are not evaluated exactly to indices among all rows.
func (Target) TableRows(e Env, index tensor.Value) tensor.Value {
	before, ok := e.Data[skippedRows]
	if !ok {
		return index
	}
	// A binary search counts the exact rows that precede each index.
	n := before.Dim(0)
	count := tensor.In(before, tensor.Zeros(tensor.I32, index.Shape()...))
	for step := 1 << (bits.Len(uint(n)) - 1); step > 0; step /= 2 {
		more := count.Add(step).Min(n)
		count = tensor.Select(before.At(more.Sub(1)).Le(index), more, count)
	}
	return count.Add(index)
}
