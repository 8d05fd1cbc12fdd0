package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// search is the state of Newton's method for a quantile.
//
// If a density is log-concave in u, so is its CDF, and Newton's method on the log CDF converges from any start: it
// overshoots at most once and is monotone afterwards. The last step is taken outside the loop, from a point treated as
// constant, and supplies the derivatives: x(a, p) = x̂ - (F(a, x̂) - p)/F'(x̂).

// search is the state of Newton's method.
type search struct {
	Round tensor.Value // I32[]
	U     tensor.Value
	Step  tensor.Value
}

const (
	searchLimit = 80  // iterations; about 5 are typical, and 20 if a parameter is 1e-8
	farthest    = 690 // bound on |log x| that keeps x a normal float
	farthest32  = 80
)

// limits returns the bound on |log x| that keeps x a normal float, and the step tolerance. Convergence is quadratic, so
// one more step after that gives full precision.
func limits(v tensor.Value) (far, near float64) {
	if tensor.FloatType(v) == tensor.F32 {
		return farthest32, 1e-3
	}
	return farthest, 1e-7
}

// solve iterates u += step(u) until the step is nearly zero, and returns u.
func solve(u tensor.Value, step func(u tensor.Value) tensor.Value) tensor.Value {
	if tensor.FloatType(u) == tensor.Invalid {
		return eval.Constant(func(trace tensor.Value) tensor.Value { return solve(tensor.In(trace, u), step) })
	}
	far, near := limits(u)
	u = u.Clamp(-far, far)
	init := search{Round: tensor.In(u, 0), U: u, Step: u.Mul(0.0).Add(1.0)}
	out := tensor.While(init,
		func(s search) tensor.Value {
			return s.Step.Abs().Gt(near).Any().And(s.Round.Lt(searchLimit))
		},
		func(s search) search {
			u := s.U.Add(step(s.U)).Clamp(-far, far)
			return search{Round: s.Round.Add(1), U: u, Step: u.Sub(s.U)}
		})
	return out.U.StopGradient()
}

// inside returns logp and logq, replaced by log ½ where either probability is zero or NaN. in is false at those
// elements.
func inside(logp, logq tensor.Value) (p, q, in tensor.Value) {
	in = logp.Gt(math.Inf(-1)).And(logq.Gt(math.Inf(-1)))
	return tensor.Select(in, logp, -math.Ln2), tensor.Select(in, logq, -math.Ln2), in
}

// roughNormal returns z > 0 with 1-Φ(z) = exp(logp) ≤ ½ to 5e-4 (Abramowitz & Stegun 26.2.23).
func roughNormal(logp tensor.Value) tensor.Value {
	t := logp.Mul(-2.0).Sqrt()
	num := t.Mul(0.010328).Add(0.802853).Mul(t).Add(2.515517)
	den := t.Mul(0.001308).Add(0.189269).Mul(t).Add(1.432788).Mul(t).Add(1.0)
	return t.Sub(num.Div(den))
}

// closing returns the final step towards the point where the log tail probability log F equals target, from a nearby
// point that is treated as constant. mass is the log density there and slope its derivative; sign is -1 if F is
// decreasing. The Newton step (target - log F)·F/f gives the exact first derivatives of the quantile with respect to
// the parameters. The quadratic term of Chebyshev's method corrects the second derivatives.
func closing(target, log, mass, slope, sign tensor.Value) tensor.Value {
	miss, ratio := target.Sub(log), log.Sub(mass).Exp()
	bend := sign.Sub(slope.Mul(ratio)).Mul(ratio).Mul(0.5).StopGradient()
	return miss.Mul(ratio).Mul(sign).Add(miss.Square().Mul(bend))
}

// GammaQuantile returns x with log P(a, x) = logp and log Q(a, x) = logq, using the smaller of the two. It returns 0 if
// logq is 0 and logp is -Inf, and +Inf in the opposite case.
func GammaQuantile(a, logp, logq tensor.Value) tensor.Value {
	p, q, in := inside(logp, logq)
	lower := p.Lt(q)
	target := tensor.Select(lower, p, q)
	step := func(a, x, target tensor.Value) tensor.Value {
		logP, logQ := LogGammaPQ(a, x)
		log := tensor.Select(lower, logP, logQ)
		return target.Sub(log).Mul(log.Sub(logGammaMass(a, x)).Exp()).Mul(tensor.Select(lower, 1.0, -1.0))
	}
	// Start from the bound P < x^a/Γ(a+1), which is tight for small x, or else from Wilson & Hilferty (1931), "The
	// distribution of chi-square".
	least := p.Add(a.Log()).Add(a.Lgamma()).Div(a).StopGradient()
	z := tensor.Select(lower, -1.0, 1.0).Mul(roughNormal(target))
	root := z.Div(a.Sqrt().Mul(3.0)).Sub(a.Mul(9.0).Reciprocal()).Add(1.0)
	start := root.Max(1e-3).Log().Mul(3.0).Add(a.Log()).Max(least).StopGradient()
	fixed, known := a.StopGradient(), target.StopGradient()
	u := solve(start, func(u tensor.Value) tensor.Value {
		d := step(fixed, u.Exp(), known)
		return tensor.Select(lower, d, d.Max(-0.9).Log1p()) // the upper tail is nearly exponential in x, not in log x
	})
	start = u.Exp() // can underflow in f32 if the search ran in f64, as it does for constants
	x := tensor.Select(start.Gt(0.0), start, 1.0)
	logP, logQ := LogGammaPQ(a, x)
	d := closing(target, tensor.Select(lower, logP, logQ), logGammaMass(a, x), a.Sub(x), tensor.Select(lower, 1.0, -1.0))
	x = tensor.Select(start.Gt(0.0), x.Mul(d.Mul(0.5).Add(1.0).Mul(d).Add(1.0)), start) // times exp d
	far, _ := limits(x)
	x = tensor.Select(least.Lt(-far), least.Exp(), x)
	return tensor.Select(in, x, tensor.Select(logp.Lt(logq), 0.0, tensor.Select(logq.Lt(logp), math.Inf(1), math.NaN())))
}

// BetaQuantile returns x and 1-x with log I_x(a, b) = logp and log(1 - I_x(a, b)) = logq, using the smaller of the two.
func BetaQuantile(a, b, logp, logq tensor.Value) (x, rest tensor.Value) {
	p, q, in := inside(logp, logq)
	flip := q.Lt(p) // if so, solve for 1-x, again in the smaller tail
	a, b, p = tensor.Select(flip, b, a), tensor.Select(flip, a, b), tensor.Select(flip, q, p)
	step := func(a, b, x, y, p tensor.Value) tensor.Value {
		log, _ := LogBetaPQ(a, b, x, y)
		return p.Sub(log).Mul(log.Sub(LogBetaMass(a, b, x, y)).Exp())
	}
	a0, b0, p0 := a.StopGradient(), b.StopGradient(), p.StopGradient()
	u := solve(betaStart(a0, b0, p0), func(u tensor.Value) tensor.Value {
		return step(a0, b0, u.Sigmoid(), u.Neg().Sigmoid(), p0)
	})
	end := tensor.Select(logp.Lt(logq), 0.0, tensor.Select(logq.Lt(logp), 1.0, math.NaN()))
	left, right := u.Sigmoid(), u.Neg().Sigmoid() // can underflow in f32 if the search ran in f64
	inner := left.Gt(0.0).And(right.Gt(0.0))
	in = in.And(inner)
	x, rest = tensor.Select(inner, left, 0.5), tensor.Select(inner, right, 0.5)
	log, _ := LogBetaPQ(a, b, x, rest)
	d := closing(p, log, LogBetaMass(a, b, x, rest), a.Mul(rest).Sub(b.Mul(x)), tensor.Lift(1.0))
	d = d.Add(d.Square().Mul(rest.Sub(x)).Mul(0.5)) // d is a step in logit x; correct for the curvature of x
	x, rest = x.Mul(rest.Mul(d).Add(1.0)), rest.Mul(x.Mul(d).Neg().Add(1.0))
	x, rest = tensor.Select(flip, rest, x), tensor.Select(flip, x, rest)
	return tensor.Select(in, x, end), tensor.Select(in, rest, end.Neg().Add(1.0))
}

// betaStart approximates logit x for I_x(a, b) = exp(logp) ≤ ½. It uses Abramowitz & Stegun 26.5.22 if both parameters
// are at least 1, and otherwise I_x ≈ x^a/(a B(a, b)), which is accurate for small x.
func betaStart(a, b, logp tensor.Value) tensor.Value {
	r, s := a.Max(1.0).Mul(2.0).Sub(1.0).Reciprocal(), b.Max(1.0).Mul(2.0).Sub(1.0).Reciprocal()
	z := roughNormal(logp)
	h := tensor.Lift(2.0).Div(r.Add(s))
	l := z.Square().Sub(3.0).Div(6.0)
	w := z.Mul(h.Add(l).Sqrt()).Div(h).Sub(s.Sub(r).Mul(l.Add(5.0 / 6).Sub(tensor.Lift(2.0 / 3).Div(h))))
	normal := a.Log().Sub(b.Log()).Sub(w.Mul(2.0))
	power := logp.Add(a.Log()).Add(a.Lgamma()).Add(b.Lgamma()).Sub(a.Add(b).Lgamma()).Div(a).Min(-1e-15)
	return tensor.Select(a.Ge(1.0).And(b.Ge(1.0)), normal, power.Sub(power.Expm1().Neg().Log()))
}
