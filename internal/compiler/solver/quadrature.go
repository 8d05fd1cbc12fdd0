package solver

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Nodes is the number of points of one grid. The integrand receives them together.
const Nodes = 641

// Ranges of the variable t, in which the nodes are equally spaced.
const (
	// FullRange comes to 10⁻²⁹⁸ of the interval from a finite bound, as Boost's tanh_sinh about does.
	FullRange = 6.08
	// SmoothRange comes to 10⁻¹⁰¹, where the derivative of a pole is still finite. Terms beyond it are not differentiated.
	SmoothRange = 5
	// innerRange comes to 10⁻⁸. Beyond it x may round to the bound, so non-finite terms count as 0.
	innerRange = 2.5
)

// Like Boost's tanh_sinh, refinement gives up on a noisy integrand: one whose relative error is below resolved, but has
// repeatedly failed to fall.
const (
	resolved  = 1e-3
	maxStalls = 4
)

// Integrand receives x, with a last axis of length Nodes, and the signed distance to the nearer bound (low - x or high - x)
// at full precision. That distance is NaN if a bound is infinite.
type Integrand func(x, toEnd tensor.Value) tensor.Value

// Quadrature is the double exponential quadrature of Takahasi & Mori (1974), which tolerates singularities at the bounds.
// Its error estimate is the change since the spacing of the nodes was last halved.
type Quadrature struct {
	RelTol, AbsTol float64 // the error may be RelTol times the integral of |f|, or AbsTol
	Range          float64 // FullRange or SmoothRange
	Halvings       int     // of the first grid's spacing, at most; with 0 the program has no loop
}

// refinement is the state of the quadrature. Its arrays have an element for each integral.
type refinement struct {
	Grids, Complete tensor.Value // i32[], the grids evaluated so far, and at the last halving
	Sum, SumAbs     tensor.Value // over all those grids
	Previous        tensor.Value // the estimate at the last halving
	Estimate, Error tensor.Value // the best so far
	Size            tensor.Value // the integral of |f|
	Stalls          tensor.Value // i32, halvings that did not reduce a small error
}

// Integral returns the integral of f from low to high, or NaN if it misses the tolerances. The bounds belong to a trace,
// broadcast to the shape of the result, and may be -∞ and +∞ respectively.
func (q Quadrature) Integral(f Integrand, low, high tensor.Value) tensor.Value {
	grid := func(shift any) tensor.Value { return q.terms(f, low, high, shift) }
	terms := grid(0.0)
	even := tensor.Iota(tensor.I32, 0, Nodes).Rem(2).Eq(0)
	sum, coarse := terms.Sum(-1), tensor.Select(even, terms, 0.0).Sum(-1).Mul(2.0)
	size := terms.Abs().Sum(-1).StopGradient()
	one := tensor.In(sum, int32(1))
	s := refinement{
		Grids: one, Complete: one, Sum: sum, SumAbs: size, Previous: sum.StopGradient(),
		Estimate: sum, Error: sum.Sub(coarse).Abs().StopGradient(), Size: size, Stalls: tensor.Zeros(tensor.I32, sum.Shape()...),
	}
	if q.Halvings > 0 {
		s = q.refine(s, grid)
		// No spacing helps where the terms have not decayed at the ends of the range, as in a divergent integral.
		s.Error = s.Error.Max(terms.Take(0, -1).Abs()).Max(terms.Take(Nodes-1, -1).Abs())
	}
	return tensor.Select(s.Error.Le(q.tolerance(s, tensor.In(sum, false))), s.Estimate, math.NaN())
}

// tolerance returns the error that each integral may have.
func (q Quadrature) tolerance(s refinement, tightened tensor.Value) tensor.Value {
	const smallestNormal = 0x1p-1022 // smaller numbers have no relative accuracy
	return s.Size.Mul(Relative(tightened, q.RelTol)).Max(Absolute(tightened, max(q.AbsTol, smallestNormal)))
}

// refine halves the spacing until all integrals have converged or failed. A halving adds as many shifted copies of the grid
// as there are, one in each iteration, so that memory stays constant. An integral does not depend on the others.
func (q Quadrature) refine(first refinement, grid func(shift any) tensor.Value) refinement {
	tightened := Tightened(first.Sum)
	open := func(s refinement) tensor.Value {
		return s.Error.Gt(q.tolerance(s, tightened)).And(s.Stalls.Lt(maxStalls))
	}
	more := func(s refinement) tensor.Value { return s.Grids.Lt(1 << q.Halvings).And(open(s).Reshape(-1).Any()) }
	return tensor.While(first, more, func(s refinement) refinement {
		terms := grid(s.Grids.Sub(s.Complete).Float().Add(0.5).Div(s.Complete.Float()))
		next := refinement{
			Grids:  s.Grids.Add(1),
			Sum:    s.Sum.Add(terms.Sum(-1)),
			SumAbs: s.SumAbs.Add(terms.Abs().Sum(-1).StopGradient()),
		}
		halved := next.Grids.Eq(s.Complete.Mul(2))
		estimate := next.Sum.Div(next.Grids.Float())
		change := estimate.Sub(s.Previous).Abs().StopGradient()
		updates := open(s).And(halved)
		stalls := updates.And(change.Ge(s.Error)).And(change.Lt(s.Size.Mul(resolved)))
		improves := updates.And(stalls.Not())
		next.Complete = tensor.Select(halved, next.Grids, s.Complete)
		next.Previous = tensor.Select(halved, estimate.StopGradient(), s.Previous)
		next.Estimate = tensor.Select(improves, estimate, s.Estimate)
		next.Error = tensor.Select(improves, change, s.Error)
		next.Size = tensor.Select(improves, next.SumAbs.Div(next.Grids.Float()), s.Size)
		next.Stalls = s.Stalls.Add(stalls.Convert(tensor.I32))
		return next
	})
}

// terms returns the weighted values of f on the grid, which is shifted by a fraction of its spacing.
func (q Quadrature) terms(f Integrand, low, high tensor.Value, shift any) tensor.Value {
	spacing := 2 * q.Range / (Nodes - 1)
	t := tensor.In(low, tensor.Iota(tensor.I32, 0, Nodes)).Float().Add(shift).Mul(spacing).Sub(q.Range)
	x, weight, toEnd := substitute(t, spacing, low.ExpandDims(low.Rank()), high.ExpandDims(high.Rank()))
	terms := f(x, toEnd).Mul(weight)
	ignorable := t.Abs().Gt(innerRange).Or(weight.Eq(0.0))
	terms = tensor.Select(ignorable.And(terms.IsFinite().Not()), 0.0, terms)
	if q.Range > SmoothRange {
		terms = tensor.Select(t.Abs().Gt(float64(SmoothRange)), terms.StopGradient(), terms)
	}
	return terms
}

// substitute maps t to the interval: by tanh-sinh if both bounds are finite, exp-sinh if one is, and else sinh-sinh.
func substitute(t tensor.Value, spacing float64, low, high tensor.Value) (x, weight, toEnd tensor.Value) {
	hasLow, hasHigh := low.Ne(math.Inf(-1)), high.Ne(math.Inf(1))
	low, high = tensor.Select(hasLow, low, 0.0), tensor.Select(hasHigh, high, 0.0)
	u, slope := sinh(t).Mul(math.Pi/2), cosh(t).Mul(math.Pi/2*spacing)

	x = tensor.Select(hasLow, low.Add(u.Exp()), tensor.Select(hasHigh, high.Sub(u.Exp()), sinh(u)))
	weight = tensor.Select(hasLow.Or(hasHigh), u.Exp(), cosh(u)).Mul(slope)

	finite, width := hasLow.And(hasHigh), high.Sub(low)
	near := u.Abs().Mul(-2.0).Sigmoid()
	toEnd = width.Mul(tensor.Select(t.Lt(0.0), near.Neg(), near))
	x = tensor.Select(finite, tensor.Select(t.Lt(0.0), low, high).Sub(toEnd), x)
	weight = tensor.Select(finite, width.Mul(near.Mul(tensor.Sub(1.0, near)).Mul(slope).Mul(2.0)), weight)
	return x, weight, tensor.Select(finite, toEnd, math.NaN())
}

func sinh(x tensor.Value) tensor.Value { return x.Exp().Sub(x.Neg().Exp()).Mul(0.5) }
func cosh(x tensor.Value) tensor.Value { return x.Exp().Add(x.Neg().Exp()).Mul(0.5) }
