package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogGammaPQ returns the logarithms of the regularised incomplete gamma functions, P(a, x) = ∫₀ˣ t^(a-1) e^-t dt/Γ(a)
// and Q = 1 - P, for a in [1e-10, 1e15] and all x. Both tails retain their relative precision, as do the derivatives
// with respect to a and x.
func LogGammaPQ(a, x tensor.Value) (logp, logq tensor.Value) {
	in := x.Gt(0.0).And(x.Lt(math.Inf(1)))
	y := tensor.Select(in, x, 1.0)
	near := y.Lt(1.0)
	lower := near.Or(y.Le(a)) // which of the two is computed
	tail := logGammaMass(a, y).Add(gammaTail(a, y, lower).Log())
	rest := Log1mExp(tail.Neg())
	logp, logq = tensor.Select(lower, tail, rest), tensor.Select(lower, rest, tail)
	if anyBelow(a, 1) {
		near = near.And(a.Lt(1.0))
		q := nearGammaQ(tensor.Select(near, a, 0.5), tensor.Select(near, y, 0.5))
		near = near.And(q.Lt(0.5))
		logp = tensor.Select(near, q.Neg().Log1p(), logp)
		logq = tensor.Select(near, q.Log(), logq)
	}
	none, all := edges(x)
	return tensor.Select(in, logp, none), tensor.Select(in, logq, all)
}

// logGammaMass returns log(x^a e^-x/Γ(a)), computed from the difference x - a.
func logGammaMass(a, x tensor.Value) tensor.Value {
	d := x.Sub(a)
	u := d.Div(a)
	similar := u.Abs().Lt(0.5)
	ratio := tensor.Select(similar, tensor.Select(similar, u, 0.0).Log1p(), x.Log().Sub(a.Log()))
	return a.Mul(ratio).Sub(d).Add(a.Log().Mul(0.5)).Sub(logGammaRest(a))
}

// gammaTail returns ∫ t^(a-1) e^-t dt/(x^a e^-x), over t < x where lower is true and over t > x elsewhere. lower
// requires x ≤ a or x < 1, so that the integrand decreases away from x. With t = x·e^s the log integrand is h = as -
// x(e^s-1).
func gammaTail(a, x, lower tensor.Value) tensor.Value {
	up := tensor.Select(lower, -1.0, 1.0)
	c := tensor.Select(lower, a.Add(float64(shift)), a)
	k := Integral(gammaLength(c.StopGradient(), x.StopGradient(), lower), func(s tensor.Value) tensor.Value {
		s = s.Mul(up)
		return c.Mul(s).Sub(x.Mul(s.Expm1()))
	})
	j := k
	for i := shift - 1; i >= 0; i-- { // γ(a, x) = (x^a e^-x + γ(a+1, x))/a
		j = x.Mul(j).Add(1.0).Div(a.Add(float64(i)))
	}
	return tensor.Select(lower, j, k)
}

// gammaLength returns the approximate s at which h = -fallen. It starts from the quadratic approximation at 0 and takes
// Newton steps, which end above the root because -h is convex.
func gammaLength(c, x, lower tensor.Value) tensor.Value {
	slope := x.Sub(c).Abs()
	s := tensor.Lift(2 * fallen).Div(slope.Add(slope.Square().Add(x.Mul(2 * fallen)).Sqrt()))
	s = tensor.Select(lower, s, s.Min(c.Mul(s).Add(fallen).Div(x).Log1p()))
	up := tensor.Select(lower, -1.0, 1.0)
	for range 2 {
		grown := s.Mul(up).Expm1().Mul(x)
		miss := grown.Sub(c.Mul(s).Mul(up)).Sub(fallen)
		s = s.Sub(miss.Div(grown.Add(x).Sub(c).Mul(up)))
	}
	return s
}

// nearTerms is the number of terms that a series in x^k/k! needs for x < 1.
const nearTerms = 18

// nearGammaQ returns Q(a, x) for a and x below 1, where Q can be as small as a. It adds the remaining terms of the
// series for P to 1 - x^a/Γ(1+a) (Gautschi 1979, "A computational procedure for incomplete gamma functions", section
// 4).
func nearGammaQ(a, x tensor.Value) tensor.Value {
	l := a.Mul(x.Log()).Sub(logGammaRise(tensor.Lift(1.0), a, tensor.Lift(1.0)))
	term, sum := tensor.Lift(-1.0), tensor.Lift(0.0)
	for k := 1; k <= nearTerms; k++ {
		term = term.Mul(x).Mul(-1 / float64(k))
		sum = sum.Add(term.Div(a.Add(float64(k))))
	}
	return l.Exp().Mul(a).Mul(sum).Add(oneLessExp(l))
}
