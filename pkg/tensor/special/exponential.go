package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const eulerGamma = 0.57721566490153286061

// LogE1 returns log(e^x E₁(x)) for x > 0, where E₁(x) is the exponential integral, ∫ e^-t/t dt from x to ∞. It uses the
// series DLMF 6.6.2 below 1, and quadrature of ∫ exp(-x(e^v-1)) dv elsewhere.
func LogE1(x tensor.Value) tensor.Value {
	near := x.Lt(1.0)
	s := tensor.Select(near, x, 0.5)
	power, sum := tensor.Lift(-1.0), tensor.Lift(0.0)
	for k := 1; k <= nearTerms; k++ {
		power = power.Mul(s).Mul(-1 / float64(k))
		sum = power.Mul(1 / float64(k)).Add(sum)
	}
	small := sum.Sub(s.Log().Add(eulerGamma)).Log().Add(s)
	y := tensor.Select(near, 1.0, x)
	large := Integral(tensor.Lift(fallen).Div(y).Log1p(), func(v tensor.Value) tensor.Value {
		return v.Expm1().Mul(y).Neg()
	})
	return tensor.Select(near, small, large.Log())
}

// LogMillsFall returns log(M(a) - M(a+d)) for a ≥ -1 and d > 0, where M(a) = (1-Φ(a))/φ(a) = ∫ exp(-as - s²/2) ds is
// Mills' ratio. It avoids cancellation in the difference of two nearly equal normal tail probabilities.
func LogMillsFall(a, d tensor.Value) tensor.Value {
	if shape, ok := tensor.BroadcastShapes(a.Shape(), d.Shape()); ok {
		a = a.BroadcastTo(shape...)
	}
	length := func(a tensor.Value) tensor.Value { // solves as + s²/2 = fallen
		up := a.Gt(0.0)
		root := a.Square().Add(2 * fallen).Sqrt()
		return tensor.Select(up, tensor.Lift(2*fallen).Div(a.Max(0.0).Add(root)), root.Sub(a))
	}
	mills := func(a tensor.Value) tensor.Value {
		return Integral(length(a), func(s tensor.Value) tensor.Value { return s.Mul(-0.5).Sub(a).Mul(s) })
	}
	apart := length(a).Mul(d).Gt(fallen)
	narrow, wide := tensor.Select(apart, 1.0, d), tensor.Select(apart, d, 100.0)
	both := Integral(length(a), func(s tensor.Value) tensor.Value {
		return s.Mul(-0.5).Sub(a).Mul(s).Add(Log1mExp(s.Mul(narrow)))
	})
	return tensor.Select(apart, mills(a).Sub(mills(a.Add(wide))), both).Log()
}

// LogSkellamPQ returns log P(X ≤ k) and log P(X > k) for an integer k ≥ 0, where X has the Skellam distribution: the
// difference of two Poisson variables with means r1, r2 > 0. The derivative of P(X > k) with respect to r1 is P(X = k),
// so each tail is an integral over r1 of a positive function.
func LogSkellamPQ(k, r1, r2 tensor.Value) (logp, logq tensor.Value) {
	k = k.StopGradient()
	upper := r1.Lt(k.Add(r2)) // P(X > k) is the smaller one
	side := tensor.Select(upper, -1.0, 1.0)
	logMass := func(s tensor.Value) tensor.Value {
		away := s.Sqrt().Sub(r2.Sqrt()).Square()
		return k.Mul(s.Log()).Add(LogBesselIe(k, s.Mul(r2).Sqrt().Mul(2.0))).Sub(away)
	}
	start := logMass(r1)
	length := skellamLength(k, r1.StopGradient(), r2.StopGradient(), upper)
	// Integrate in units of r1, so that an endpoint at 0 stays fixed as r1 varies.
	sum := Integral(length, func(share tensor.Value) tensor.Value {
		return logMass(share.Mul(side).Add(1.0).Mul(r1)).Sub(start)
	})
	tail := sum.Log().Add(start).Add(r1.Log())
	rest := Log1mExp(tail.Neg())
	return tensor.Select(upper, rest, tail), tensor.Select(upper, tail, rest)
}

// skellamLength returns the distance from r1, in units of r1, at which log P(X = k) has dropped by fallen. It searches
// below r1 where lower is true and above it elsewhere. The log probability is about -E(y²), with y² substituted for r1.
// E is convex in y with curvature at least 2, which gives Newton's method a starting point beyond the root.
func skellamLength(k, r1, r2, lower tensor.Value) tensor.Value {
	exponent := func(y tensor.Value) (e, slope tensor.Value) {
		s := y.Square()
		q := k.Square().Add(s.Mul(r2).Mul(4.0)).Sqrt()
		sum := k.Add(q)
		return s.Add(r2).Sub(q).Add(k.Mul(sum.Div(s).Log().Sub(math.Ln2))), y.Mul(2.0).Sub(sum.Div(y))
	}
	side := tensor.Select(lower, -1.0, 1.0)
	root := r1.Sqrt()
	least, slope := exponent(root)
	steep := slope.Mul(side).Max(0.0)
	far := tensor.Lift(2 * fallen).Div(steep.Square().Add(4 * fallen).Sqrt().Add(steep))
	y := far.Mul(side).Add(root)
	inner := y.Gt(0.0) // otherwise integrate all the way to 0
	y = tensor.Select(inner, y, root)
	for range 3 {
		e, slope := exponent(y)
		y = tensor.Select(inner, y.Sub(e.Sub(least).Sub(fallen).Div(slope)), y)
	}
	return tensor.Select(inner, y.Square().Div(r1).Sub(1.0).Abs(), 1.0)
}
