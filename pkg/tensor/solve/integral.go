package solve

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Nodes is the number of points at which Integral evaluates the integrand.
const Nodes = 1.0 * solver.Nodes

// Integral returns the integral of f from low to high, by the double exponential quadrature of Takahasi & Mori (1974),
// which tolerates endpoint singularities. An absent bound is infinite; bounds that are present have the shape of the
// result. f receives x, with a last axis of length Nodes, and the signed distance to the nearer endpoint (low - x or
// high - x) at full precision. That distance is NaN if a bound is infinite. trace is any Value of the program.
//
// The result is NaN if the estimate from every second node differs from it by more than tolerance times the integral of
// |f|.
func Integral(trace tensor.Value, f func(x, toEnd tensor.Value) tensor.Value, low, high tensor.Value, tolerance float64) tensor.Value {
	if !low.IsValid() {
		low = tensor.Lift(math.Inf(-1))
	}
	if !high.IsValid() {
		high = tensor.Lift(math.Inf(1))
	}
	q := solver.Quadrature{RelTol: tolerance, Range: solver.SmoothRange}
	return q.Integral(f, tensor.In(trace, low.Float()), tensor.In(trace, high.Float()))
}
