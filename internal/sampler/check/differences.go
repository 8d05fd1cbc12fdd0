package check

// This file compares the gradient with central finite differences.

import (
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// compileDensity sets whole, density and values. The differences take hundreds of evaluations, so those have no gradient, and
// functions of the data, such as spline bases, are computed once. The caller closes both.
func (k *checker) compileDensity() error {
	f, columns := k.bundle.LogDensity, slices.Clone(k.model.Columns)
	for _, p := range f.In[1+len(columns):] { // the indices of subsamples
		columns = append(columns, dataset.ColumnOf(p.Name, tensor.NewArray(p.DType, p.Shape)))
	}
	f, hoisted, err := reduce.HoistData(f, func(param int) *tensor.Array { return columns[param-1].Shared() })
	if err != nil {
		return err
	}
	for _, a := range hoisted {
		columns = append(columns, dataset.ColumnOf("hoisted", a))
	}
	if hoisted != nil {
		f = simplify.Exact(f)
	}
	k.whole = boundFunc{f: f, columns: columns}
	if k.density, err = compiled.NewEvaluator(k.engine, f, columns...); err != nil {
		return err
	}
	value, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(nil, args...)[:1] })
	if err != nil {
		return err
	}
	k.values, err = compiled.NewEvaluator(k.engine, simplify.Exact(value), columns...)
	return err
}

// valueAt evaluates the density without its gradient.
func (k *checker) valueAt(position []float64) (float64, error) {
	if k.ctx.Err() != nil {
		return 0, context.Cause(k.ctx)
	}
	out, err := k.values.At(position)
	if err != nil {
		return 0, err
	}
	return out[0].Float64s()[0], nil
}

// compare checks the derivatives with respect to n elements of the position, starting at offset.
func (k *checker) compare(c *Site, offset, n int) error {
	c.Compared = min(n, checkElements)
	for i := range c.Compared {
		deviation, allowed, err := k.deviation(offset + i*n/c.Compared)
		if err != nil {
			return err
		}
		c.Error = math.Max(c.Error, deviation)
		if !(deviation <= allowed) {
			c.Solved = deviation <= solverError && meter.IsAdaptive(k.bundle.LogDensity.Body)
			c.OK = c.OK && c.Solved
		}
	}
	return nil
}

// deviation compares one derivative with central differences at up to four step sizes. It returns the smallest deviation,
// relative to max(1, |derivative|), and the deviation that rounding allows. A step of the cube root of the unit
// roundoff balances rounding and truncation error for derivatives of order 1; smaller steps help where curvature is
// high, and a larger one where a sum of many rows has more rounding error.
func (k *checker) deviation(i int) (least, allowed float64, err error) {
	epsilon, tolerance := 0x1p-52, 1e-4
	if k.narrow {
		epsilon, tolerance = 0x1p-23, 2e-2
	}
	g := k.gradient[i]
	scale := math.Max(1, math.Abs(g))
	x := append([]float64(nil), k.position...)
	least = math.Inf(1)
	for _, shrink := range []float64{1, 8, 64, 1.0 / 64} {
		h := math.Cbrt(epsilon) * math.Max(1, math.Abs(k.position[i])) / shrink
		x[i] = k.position[i] + h
		up, err := k.valueAt(x)
		if err != nil {
			return 0, 0, err
		}
		x[i] = k.position[i] - h
		down, err := k.valueAt(x)
		if err != nil {
			return 0, 0, err
		}
		rounding := 8 * epsilon * math.Max(math.Abs(up), math.Abs(down)) / h / scale
		if d := math.Abs((up-down)/(2*h)-g) / scale; d-rounding < least-allowed {
			least, allowed = d, rounding
		}
		if least <= tolerance {
			break
		}
	}
	return least, tolerance + allowed, nil
}
