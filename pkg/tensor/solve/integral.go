package solve

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	spacing = 1.0 / 64 // of the nodes
	reach   = 5        // range of the nodes: to 10⁻¹⁰¹ from an endpoint, where a pole's derivative is still finite
	far     = 2.5      // beyond it a node is within 10⁻⁸ of a finite endpoint, and non-finite terms count as 0

	// Nodes is the number of points at which Integral evaluates the integrand.
	Nodes = 2*reach/spacing + 1
)

// Integral returns the integral of f from low to high, by the double exponential quadrature of Takahasi & Mori (1974),
// which tolerates endpoint singularities. An absent bound is infinite; bounds that are present have the shape of the
// result. f receives x, with a last axis of length Nodes, and the signed distance to the nearer endpoint (low - x or
// high - x) at full precision. That distance is NaN if a bound is infinite. trace is any Value of the program.
//
// The result is NaN if the estimate from every second node differs from it by more than tolerance times the integral of
// |f|.
func Integral(trace tensor.Value, f func(x, toEnd tensor.Value) tensor.Value, low, high tensor.Value, tolerance float64) tensor.Value {
	i := tensor.In(trace, tensor.Iota(tensor.I32, 0, int(Nodes)))
	t := i.Float().Mul(spacing).Sub(float64(reach))
	u, slope := sinh(t).Mul(math.Pi/2), cosh(t).Mul(math.Pi/2*spacing)
	x, weight, toEnd := sinh(u), cosh(u).Mul(slope), tensor.Lift(math.NaN())
	switch {
	case low.IsValid() && high.IsValid():
		low, high = low.ExpandDims(low.Rank()), high.ExpandDims(high.Rank())
		near := u.Abs().Mul(-2.0).Sigmoid()
		weight = high.Sub(low).Mul(near.Mul(tensor.Sub(1.0, near)).Mul(slope).Mul(2.0))
		toEnd = high.Sub(low).Mul(tensor.Select(t.Lt(0.0), near.Neg(), near))
		x = tensor.Select(t.Lt(0.0), low, high).Sub(toEnd)
	case low.IsValid():
		x, weight = low.ExpandDims(low.Rank()).Add(u.Exp()), u.Exp().Mul(slope)
	case high.IsValid():
		x, weight = high.ExpandDims(high.Rank()).Sub(u.Exp()), u.Exp().Mul(slope)
	}
	terms := f(x, tensor.In(x, toEnd).BroadcastTo(x.Shape()...)).Mul(weight)
	terms = tensor.Select(t.Abs().Gt(far).And(terms.IsFinite().Not()), 0.0, terms)
	sum, coarse := terms.Sum(-1), tensor.Select(i.Rem(2).Eq(0), terms, 0.0).Sum(-1).Mul(2.0)
	return tensor.Select(sum.Sub(coarse).Abs().Le(terms.Abs().Sum(-1).Mul(tolerance)), sum, math.NaN())
}

func sinh(x tensor.Value) tensor.Value { return x.Exp().Sub(x.Neg().Exp()).Mul(0.5) }
func cosh(x tensor.Value) tensor.Value { return x.Exp().Add(x.Neg().Exp()).Mul(0.5) }
