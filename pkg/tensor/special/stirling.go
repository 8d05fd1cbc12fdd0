package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const halfLog2Pi = 0.91893853320467274178 // log(2π)/2

// StirlingFrom is the smallest argument for which Stirling's series is used. From there on its truncation error is
// below 2e-17.
const StirlingFrom = 10

// stirling holds the coefficients B_2k/(2k(2k-1)) of Abramowitz & Stegun 6.1.40, highest order first.
var stirling = []float64{
	43867.0 / 244188, -3617.0 / 122400, 1.0 / 156, -691.0 / 360360, 1.0 / 1188, -1.0 / 1680, 1.0 / 1260, -1.0 / 360, 1.0 / 12,
}

// StirlingError returns δ(x) = log Γ(x) - (x-½)log x + x - log(2π)/2 for x ≥ StirlingFrom by its asymptotic series.
func StirlingError(x tensor.Value) tensor.Value {
	r := x.Reciprocal()
	t := r.Square()
	s := t.Mul(stirling[0]).Add(stirling[1])
	for _, c := range stirling[2:] {
		s = s.Mul(t).Add(c)
	}
	return s.Mul(r)
}

// logGammaRest returns log Γ(a) - (a-½)log a + a for a > 0: about log(2π)/2 for large a, and -log(a)/2 for small.
func logGammaRest(a tensor.Value) tensor.Value {
	large := a.Ge(StirlingFrom)
	big, small := tensor.Select(large, a, StirlingFrom), tensor.Select(large, 1.0, a)
	near := small.Lgamma().Sub(small.Sub(0.5).Mul(small.Log())).Add(small)
	return tensor.Select(large, StirlingError(big).Add(halfLog2Pi), near)
}

// logGammaRise returns log Γ(x+d) - log Γ(x) + d log y for x > 0 and 0 ≤ d ≤ 1. It is accurate to a few ulps even for
// tiny d, because every term has a factor d. The result is about d log xy, which is small if x is large and y is its
// reciprocal.
func logGammaRise(x, d, y tensor.Value) tensor.Value {
	const shift = StirlingFrom
	product := tensor.Lift(0.0) // Π (1 + d/(x+k)) - 1
	for k := range shift {
		r := d.Div(x.Add(float64(k)))
		product = product.Add(r).Add(product.Mul(r))
	}
	x = x.Add(float64(shift))
	sum := x.Add(d)
	// δ(x+d) - δ(x) by the divided difference of its polynomial.
	r0, r1 := x.Reciprocal(), sum.Reciprocal()
	t0, t1 := r0.Square(), r1.Square()
	value, slope := tensor.Lift(stirling[0]), tensor.Lift(0.0)
	for _, c := range stirling[1:] {
		slope = slope.Mul(t1).Add(value)
		value = value.Mul(t0).Add(c)
	}
	delta := r0.Mul(r1).Mul(d).Neg().Mul(value.Add(r1.Mul(r0.Add(r1)).Mul(slope)))
	rise := x.Sub(0.5).Mul(d.Div(x).Log1p()).Add(d.Mul(sum.Mul(y).Log().Sub(1.0))).Add(delta)
	return rise.Sub(product.Log1p())
}

// Log1mExp returns log(1 - exp(-a)) for a > 0, with Mächler's (2012) switch at log 2; its derivative is finite wherever a is not 0.
func Log1mExp(a tensor.Value) tensor.Value {
	small := a.Le(math.Ln2)
	near := tensor.Select(small, a, 1.0).Neg().Expm1().Neg().Log()
	far := tensor.Select(small, 1.0, a).Neg().Exp().Neg().Log1p()
	return tensor.Select(small, near, far)
}

// oneLessExp returns 1 - exp(l). Its derivative keeps full precision even where the result is nearly 1.
func oneLessExp(l tensor.Value) tensor.Value {
	small := l.Lt(-1.0)
	return tensor.Select(small, l.Exp().Neg().Add(1.0), tensor.Select(small, 0.0, l).Expm1().Neg())
}
