package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// OwensT returns Owen's T function, T(h, a) = 1/(2π) ∫₀ᵃ exp(-h²(1+x²)/2)/(1+x²) dx, for all h and a. For |a| > 1 it is
// computed from T(ah, 1/a), following Owen (1956), "Tables for computing bivariate normal probabilities".
func OwensT(h, a tensor.Value) tensor.Value {
	up := a.Ge(0.0)
	a = tensor.Select(up, a, a.Neg())
	h = tensor.Select(h.Ge(0.0), h, h.Neg()) // not h.Abs(), which has no derivative at 0
	beyond := a.Gt(1.0)
	ah := a.Mul(h)
	b := tensor.Select(beyond, tensor.Select(beyond, a, 1.0).Reciprocal(), a)
	t := LogOwenSlope(tensor.Select(beyond, ah, h), b).Exp().Mul(b)
	above := func(x tensor.Value) tensor.Value { return x.Mul(math.Sqrt2 / 2).Erfc().Mul(0.5) }
	p, q := above(h), above(ah)
	t = tensor.Select(beyond, p.Add(q).Mul(0.5).Sub(p.Mul(q)).Sub(t), t)
	return tensor.Select(up, t, t.Neg())
}

// LogOwenSlope returns log(T(h, a)/a) for h ≥ 0 and a in [0, 1], 0 included.
func LogOwenSlope(h, a tensor.Value) tensor.Value {
	// Truncate at hx = 8.5, where the integrand has decayed by a factor of 1e-16.
	used := tensor.Lift(math.Sqrt(2 * fallen)).Div(h.Mul(a).Max(math.Sqrt(2 * fallen))).StopGradient()
	sum := Integral(used.Add(a.Mul(0.0)), func(y tensor.Value) tensor.Value {
		x := a.Mul(y).Square()
		return h.Square().Mul(x).Mul(-0.5).Sub(x.Log1p())
	})
	return sum.Log().Sub(h.Square().Mul(0.5)).Sub(math.Log(2 * math.Pi))
}

// LogOwenRest returns log(1-Φ(h) - 2T(h, a)) for h > 0 and a > 0 with ha ≥ ½. The two terms can nearly cancel, so it
// integrates the integrand of Owen's T from a to ∞ instead, in the variable log x.
func LogOwenRest(h, a tensor.Value) tensor.Value {
	rate := h.Mul(a).Square()
	length := tensor.Lift(2 * fallen).Div(rate).Log1p().Mul(0.5)
	sum := Integral(length, func(v tensor.Value) tensor.Value {
		grown := v.Mul(2.0).Expm1()
		x := grown.Add(1.0).Mul(a.Square())
		return v.Sub(x.Log1p()).Sub(rate.Mul(grown).Mul(0.5))
	})
	return sum.Log().Add(a.Log()).Sub(h.Square().Add(rate).Mul(0.5)).Sub(math.Log(math.Pi))
}
