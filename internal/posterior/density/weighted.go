package density

// This file traces the density of a coreset, and corrects it by passes.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/coreset"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// weighted is a model whose rows are replaced by a coreset and a linear correction.
type weighted struct {
	cut  *reduce.Cut // nil once the programs are traced
	pass *allRows

	values, rest, constrain *tensor.Func     // of the position alone
	columns                 []dataset.Column // the weights, the cut's shared data and the rows
	sum                     *tensor.Func     // (values f[P], columns…) → the weighted log likelihood
	bundle                  *bundle.Bundle   // which takes the result of columnsWith
	arranged                []dataset.Column // of the model without a correction
}

// takePrograms sets the programs that read no rows.
func (w *weighted) takePrograms(m *bundle.Reduced) (err error) {
	var hasValues, hasRest bool
	if w.values, hasValues, err = withoutRows(w.cut.Values, m.Columns, w.cut.Rows); err != nil {
		return err
	}
	if w.rest, hasRest, err = withoutRows(w.cut.Rest, m.Columns, w.cut.Rows); err != nil {
		return err
	}
	if !hasValues || !hasRest {
		return errReadsRows
	}
	w.constrain, _, err = withoutRows(m.Constrain, m.Columns, w.cut.Rows)
	return err
}

// weightedSum returns the log likelihood of a subsample, (values f[P], columns…) → f[], with those columns: the weights, the
// cut's shared data and the rows.
func weightedSum(c *reduce.Cut, set *coreset.Coreset) (*tensor.Func, []dataset.Column, error) {
	each, err := c.Each(len(set.Weights))
	if err != nil {
		return nil, nil, err
	}
	weights := dataset.ColumnOf("subsample:weights", vec.Vector(set.Weights))
	columns := slices.Concat([]dataset.Column{weights}, sharedColumns(c), set.Columns)
	in := slices.Concat([]tensor.Param{wideVector(each.In[0]), finiteParam(weights)}, each.In[2:])
	for i, column := range columns {
		in[1+i].Name = bundle.DataPrefix + column.Name
	}
	sum, err := retrace(each, in, func(args []tensor.Value) []tensor.Value {
		count := tensor.In(args[0], int32(len(set.Weights)))
		rows := applyPromoted(each, slices.Concat([]tensor.Value{args[0], count}, args[2:])...)[0]
		return []tensor.Value{rows.Mul(args[1]).Sum()}
	})
	return sum, columns, err
}

// traceSum sets columns and sum.
func (w *weighted) traceSum(set *coreset.Coreset) (err error) {
	if w.sum, w.columns, err = weightedSum(w.cut, set); err != nil {
		return err
	}
	// Derived columns, such as a spline basis, are computed once for all corrections.
	sum, derived, err := reduce.HoistData(simplify.Run(w.sum), func(param int) *tensor.Array { return w.columns[param-1].Shared() })
	if err != nil {
		return err
	}
	for i, a := range derived {
		c := dataset.ColumnOf(fmt.Sprint("subsample:derived:", i), a)
		w.columns = append(w.columns, c)
		sum.In[len(w.columns)].Name = bundle.DataPrefix + c.Name
	}
	w.sum = sum
	return nil
}

func finiteParam(c dataset.Column) tensor.Param {
	return tensor.Param{Name: bundle.DataPrefix + c.Name, DType: c.DType, Shape: c.Shape, Finite: true}
}

// trace sets the remaining fields.
func (w *weighted) trace(m *bundle.Reduced, set *coreset.Coreset) error {
	if err := w.traceSum(set); err != nil {
		return err
	}
	columns := w.columnsWith(0, make([]float64, valuesOf(w.cut)))
	params := slices.Concat([]tensor.Param{finiteParam(columns[0]), finiteParam(columns[1])}, w.sum.In[1:])
	b, err := variant(m.Bundle, columns, func(f *tensor.Func) (_ *tensor.Func, err error) {
		if f == m.Constrain {
			return withParams(w.constrain, params)
		}
		if f, err = PromoteFunc(f, len(m.Columns)); err != nil {
			return nil, err
		}
		if f, _, err = dropParams(f, len(f.In)-len(m.Columns)); err != nil {
			return nil, err
		}
		return withParams(f, params)
	})
	if err != nil {
		return err
	}
	w.bundle = b
	return setDensity(b, m.LogDensity, slices.Concat(w.rest.In, params), func(args []tensor.Value) tensor.Value {
		position, constant, slopes := args[0], args[1], args[2]
		values := w.values.ApplyWith(nil, position)
		rows := w.sum.ApplyWith(nil, slices.Concat(values, args[3:])...)[0]
		return w.rest.ApplyWith(nil, position)[0].Add(rows).Add(values[0].Mul(slopes).Sum()).Add(constant)
	})
}

// columnsWith returns the bundle's columns for a correction.
func (w *weighted) columnsWith(constant float64, slopes []float64) []dataset.Column {
	return append([]dataset.Column{
		dataset.ColumnOf("subsample:constant", tensor.ArrayOf(tensor.F64, nil, []float64{constant})),
		dataset.ColumnOf("subsample:slopes", vec.Vector(slopes)),
	}, w.columns...)
}

// with returns the model with a correction, prepared for many gradients.
func (w *weighted) with(constant float64, slopes []float64) (*bundle.Reduced, error) {
	run, err := w.bundle.Reduce(w.columnsWith(constant, slopes), false)
	if err != nil {
		return nil, err
	}
	if run, err = run.Arrange(); err != nil {
		return nil, err
	}
	shareBytes(run.Columns, w.arranged)
	shareBytes(run.Read, w.arranged)
	return run, nil
}

// shareBytes lets columns use the memory of equal ones. Every correction would otherwise keep its own copy of the sorted rows.
func shareBytes(columns, known []dataset.Column) {
	for i, c := range columns {
		for _, k := range known {
			if k.Name == c.Name && bytes.Equal(k.Bytes, c.Bytes) {
				columns[i].Bytes = k.Bytes
			}
		}
	}
}

// ErrNotFinite says that a correction was asked for where some rows have no finite density or gradient.
var ErrNotFinite = errors.New("the density of all rows is not finite where that of a subsample is")

// corrected implements Tall.Corrected.
func (w *weighted) corrected(positions [][]float64) (_ *bundle.Reduced, err error) {
	w.pass.mu.Lock()
	inputs, sums, err := w.pass.sums(pass.Gradient, positions)
	w.pass.mu.Unlock()
	if err != nil {
		return nil, err
	}
	f, err := bundle.WithGradient(w.sum, false)
	if err != nil {
		return nil, err
	}
	estimate, err := compiled.Open(engines.Host(), simplify.Run(f), w.columns)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, estimate.Close()) }()
	share := 1 / float64(len(sums))
	gap, slopes, centre := 0.0, make([]float64, len(inputs[0])), make([]float64, len(inputs[0]))
	for i, sum := range sums {
		out, err := estimate.Call(vec.Vector(inputs[i]))
		if err != nil {
			return nil, err
		}
		gap += float64(share * (sum.Value - out[0].Float64s()[0]))
		vec.AddScaled(slopes, share, vec.Plus(sum.Gradient, -1, out[1].Float64s()))
		vec.AddScaled(centre, share, inputs[i])
	}
	constant := gap - vec.Dot(slopes, centre)
	if !numeric.IsFinite(constant) {
		return nil, ErrNotFinite
	}
	return w.with(constant, slopes)
}
