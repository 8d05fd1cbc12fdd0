package solve

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/grad"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// Root returns a vector x with f(x) = 0, by Newton's method from start, halving steps until |f| decreases. The result
// is NaN if |f| is not within tolerance after the given number of steps. Derivatives follow from the implicit function
// theorem; the iterations are not differentiated.
func Root(f func(x tensor.Value) tensor.Value, start tensor.Value, tolerance float64, steps int) tensor.Value {
	length := func(x tensor.Value) tensor.Value { return x.Square().Sum().Sqrt() }
	step := func(slope, y tensor.Value) tensor.Value { return linalg.Solve(slope, y.ExpandDims(-1)).Squeeze(-1) }
	start = start.StopGradient()
	if y := f(start); !slices.Equal(y.Shape(), start.Shape()) {
		tensor.Fail("Root", "there are %d equations for %d unknowns", y.Size(), start.Size())
	}
	one := tensor.In(start, 1.0).Convert(start.DType())
	// The state is x, the fraction of a full Newton step to try, and the number of steps.
	last := tensor.WhileN([]tensor.Value{start, one, tensor.In(start, int32(0))}, func(c []tensor.Value) tensor.Value {
		return c[1].Gt(leastShare).And(c[2].Lt(steps))
	}, func(c []tensor.Value) []tensor.Value {
		x, share := c[0], c[1]
		y := f(x)
		next := x.Sub(step(Jacobian(f, x), y).Mul(share))
		better := length(f(next)).Lt(length(y))
		done := length(y).Le(tolerance).And(better.Not()) // only rounding error remains
		share = tensor.Select(better, share.Mul(2.0).Min(1.0), tensor.Select(done, 0.0, share.Mul(0.5)))
		return []tensor.Value{tensor.Select(better, next, x), share, c[2].Add(1)}
	})
	x := last[0].StopGradient()
	found, slope := length(f(x)).Le(tolerance), Jacobian(f, x).StopGradient()
	for range 2 { // each step makes one more order of derivative exact
		x = x.Sub(step(slope, f(x)))
	}
	return tensor.Select(found, x, math.NaN())
}

// leastShare is the step fraction below which the method has stalled.
const leastShare = 0x1p-40

// Jacobian returns the Jacobian of the vector function f at the vector x, with one row per element of f.
func Jacobian(f func(x tensor.Value) tensor.Value, x tensor.Value) tensor.Value {
	n := f(x).Size()
	_, rows := tensor.ScanN(nil, []tensor.Value{tensor.In(x, tensor.Eye(n)).Convert(x.DType())}, n, false, func(_, unit []tensor.Value) (_, _ []tensor.Value) {
		_, row := grad.Through(func(x tensor.Value) tensor.Value { return f(x).Mul(unit[0]).Sum() }, x)
		return nil, []tensor.Value{row}
	})
	return rows[0]
}
