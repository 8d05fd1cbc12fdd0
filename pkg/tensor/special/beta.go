package special

import "github.com/drey-sampler/drey/pkg/tensor"

// LogBetaPQ returns the logarithms of the regularised incomplete beta function I_x(a, b) = ∫₀ˣ t^(a-1) (1-t)^(b-1)
// dt/B(a, b) and of 1 - I_x(a, b), for a and b in [1e-10, 1e15]. The caller passes both x and rest = 1-x, so that
// either may be tiny. Both tails retain their relative precision, as do the derivatives with respect to a, b and x.
func LogBetaPQ(a, b, x, rest tensor.Value) (logp, logq tensor.Value) {
	in := x.Gt(0.0).And(rest.Gt(0.0))
	x0, y0 := tensor.Select(in, x, 0.5), tensor.Select(in, rest, 0.5)
	flip := isNear(a, y0).Or(isNear(b, x0).Not().And(b.Mul(x0).Gt(a.Mul(y0))))
	swap := func(v, w tensor.Value) (tensor.Value, tensor.Value) {
		return tensor.Select(flip, w, v), tensor.Select(flip, v, w)
	}
	c, d := swap(a, b)
	y, z := swap(x0, y0)
	tail := LogBetaMass(c, d, y, z).Add(betaTail(c, d, y, z).Log())
	other := Log1mExp(tail.Neg())
	if anyBelow(a, 1) || anyBelow(b, 1) {
		near := isNear(d, y).And(c.Lt(1.0))
		q := nearBetaQ(tensor.Select(near, c, 0.5), tensor.Select(near, d, 0.5), tensor.Select(near, y, 0.0625))
		near = near.And(q.Lt(0.5))
		tail = tensor.Select(near, q.Neg().Log1p(), tail)
		other = tensor.Select(near, q.Log(), other)
	}
	logp, logq = tensor.Select(flip, other, tail), tensor.Select(flip, tail, other)
	none, all := edges(tensor.Select(rest.Le(0.0), 1.0, x))
	return tensor.Select(in, logp, none), tensor.Select(in, logq, all)
}

// isNear reports whether x is so close to 0 that the density is t^(a-1) times a slowly varying factor.
func isNear(b, x tensor.Value) tensor.Value { return b.Add(float64(shift)).Mul(x).Lt(1.0) }

// LogBetaMass returns log(x^a y^b/B(a, b)) for y = 1-x, computed from the deviation of x from a/(a+b).
func LogBetaMass(a, b, x, y tensor.Value) tensor.Value {
	sum := a.Add(b)
	d := b.Mul(x).Sub(a.Mul(y))
	ratio := func(x, a, d tensor.Value) tensor.Value { // log of x(a+b)/a = 1 + d/a
		u := d.Div(a)
		similar := u.Abs().Lt(0.5)
		return tensor.Select(similar, tensor.Select(similar, u, 0.0).Log1p(), x.Log().Add(sum.Div(a).Log())).Mul(a)
	}
	constant := b.Div(sum).Mul(a).Log().Mul(0.5).Add(logGammaRest(sum).Sub(logGammaRest(a)).Sub(logGammaRest(b)))
	return ratio(x, a, d).Add(ratio(y, b, d.Neg())).Add(constant)
}

// betaTail returns ∫ t^(a-1) (1-t)^(b-1) dt/(x^a y^b) over t < x. With logit t = logit x - s, the log integrand is h =
// -as - (a+b)·log(1 + x(e^-s-1)) = bs - (a+b)·log(1 + y(e^s-1)). The first form is used if x ≤ y, the second otherwise.
func betaTail(a, b, x, y tensor.Value) tensor.Value {
	low := x.Le(0.5)
	up := tensor.Select(low, -1.0, 1.0)
	large := a.Add(float64(shift))
	sum := large.Add(b)
	c, z := tensor.Select(low, large, b), tensor.Select(low, x, y)
	h := func(s tensor.Value) tensor.Value {
		s = s.Mul(up)
		return c.Mul(s).Sub(sum.Mul(z.Mul(s.Expm1()).Log1p()))
	}
	length := betaLength(large.StopGradient(), b.StopGradient(), x.StopGradient(), y.StopGradient())
	j := Integral(length, h)
	for i := shift - 1; i >= 0; i-- { // DLMF 8.17.20
		k := a.Add(float64(i))
		j = k.Add(b).Mul(x).Mul(j).Add(1.0).Div(k)
	}
	return j
}

// betaLength returns the approximate s at which h = -fallen, like gammaLength.
func betaLength(a, b, x, y tensor.Value) tensor.Value {
	sum := a.Add(b)
	slope := a.Mul(y).Sub(b.Mul(x)).Max(0.0)
	s := tensor.Lift(2 * fallen).Div(slope.Add(slope.Square().Add(sum.Mul(x).Mul(y).Mul(2 * fallen)).Sqrt()))
	s = tensor.Select(x.Gt(0.5), s.Min(b.Mul(s).Add(fallen).Div(sum).Min(500.0).Expm1().Div(y).Log1p()), s)
	for range 3 {
		e := s.Neg().Exp().Mul(x)
		t := e.Add(y)
		miss := a.Mul(s).Add(sum.Mul(t.Log())).Sub(fallen)
		s = s.Sub(miss.Div(a.Sub(sum.Mul(e.Div(t)))))
	}
	return s
}

// nearBetaQ returns 1 - I_x(a, b) for a < 1 and an x that satisfies isNear, by the method of nearGammaQ.
func nearBetaQ(a, b, x tensor.Value) tensor.Value {
	l := logGammaRise(b, a, x).Sub(logGammaRise(tensor.Lift(1.0), a, tensor.Lift(1.0)))
	term, sum := tensor.Lift(1.0), tensor.Lift(0.0)
	for k := 1; k <= nearTerms; k++ {
		term = tensor.Lift(float64(k)).Sub(b).Mul(x).Mul(1 / float64(k)).Mul(term)
		sum = sum.Add(term.Div(a.Add(float64(k))))
	}
	return oneLessExp(l).Sub(l.Exp().Mul(a).Mul(sum))
}
