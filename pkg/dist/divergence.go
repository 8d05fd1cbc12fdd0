package dist

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// KLDivergence returns the Kullback–Leibler divergence E log p(X)/q(X) for X ~ p, with the batch shapes broadcast. If
// no closed form is known for the pair, it sums over a finite support or integrates over the quantile function of p. It
// fails if p has neither.
func KLDivergence(p, q Distribution) tensor.Value {
	both, ok := tensor.BroadcastShapes(p.Batch(), q.Batch())
	if !ok {
		tensor.Fail("KLDivergence", "batch shapes %v of %s and %v of %s do not broadcast", p.Batch(), familyName(p), q.Batch(), familyName(q))
	}
	if len(p.Event()) != len(q.Event()) {
		tensor.Fail("KLDivergence", "%s has the event shape %v, %s has %v", familyName(p), p.Event(), familyName(q), q.Event())
	}
	for _, known := range []func(p, q Distribution) (tensor.Value, bool){wrappedDivergence, normalDivergence, gammaDivergence} {
		if v, ok := known(p, q); ok {
			return broadcastWith(v, both)
		}
	}
	v, ok := expectation(p, func(x tensor.Value) tensor.Value { return p.LogProb(x).Sub(q.LogProb(x)) })
	if !ok {
		tensor.Fail("KLDivergence", "that of %s from %s is not known", familyName(p), familyName(q))
	}
	return broadcastWith(v, both)
}

// HasDivergence reports whether KLDivergence has a closed form for two continuous distributions, so that it needs no
// sum or integral.
func HasDivergence(p, q Distribution) bool {
	if len(p.Event()) != len(q.Event()) {
		return false
	}
	if e, ok := p.(ExpandedDist); ok {
		return HasDivergence(e.Base, q)
	}
	switch q := q.(type) {
	case ExpandedDist:
		return HasDivergence(p, q.Base)
	case IndependentDist:
		p, ok := p.(IndependentDist)
		return ok && p.axes == q.axes && HasDivergence(p.Base, q.Base)
	}
	_, normal := normalDivergence(p, q)
	_, gamma := gammaDivergence(p, q)
	return normal || gamma
}

// wrappedDivergence handles distributions that wrap others, and point masses.
func wrappedDivergence(p, q Distribution) (tensor.Value, bool) {
	if e, ok := q.(ExpandedDist); ok {
		return KLDivergence(p, e.Base), true
	}
	switch p := p.(type) {
	case ExpandedDist:
		return KLDivergence(p.Base, q), true
	case DeltaDist:
		return p.LogDensity.Sub(q.LogProb(p.V)), true
	case MaskedDist:
		if r, ok := q.(MaskedDist); ok {
			return tensor.Select(p.mask.And(r.mask), KLDivergence(p.Base, r.Base), 0.0), true
		}
	case IndependentDist:
		if r, ok := q.(IndependentDist); ok {
			n := min(p.axes, r.axes)
			return sumOver(KLDivergence(ToEvent(p.Base, p.axes-n), ToEvent(r.Base, r.axes-n)), n), true
		}
		if r, ok := q.(CirculantNormalDist); ok {
			if base, ok := p.Base.(NormalDist); ok && p.axes == 1 {
				return circulantDivergence(base, r), true
			}
		}
	}
	return tensor.Value{}, false
}

// circulantDivergence returns the divergence from q of independent normal variables along the last batch axis of p.
func circulantDivergence(p NormalDist, q CirculantNormalDist) tensor.Value {
	n := q.event[0]
	variance := p.Variance()
	moved := rotate(p.Mean().Sub(q.Loc), hartley(n)).Square()
	spread := variance.Sum(-1).Mul(q.spectrum.Reciprocal().Mean(-1))
	logs := q.spectrum.Log().Sum(-1).Sub(variance.Log().Sum(-1))
	return moved.Div(q.spectrum).Sum(-1).Add(spread).Add(logs).Sub(float64(n)).Mul(0.5)
}

// normalDivergence handles two normal distributions.
func normalDivergence(p, q Distribution) (tensor.Value, bool) {
	switch p := p.(type) {
	case NormalDist:
		if q, ok := q.(NormalDist); ok {
			log := p.Scale.Div(q.Scale).Log()
			away := p.Loc.Sub(q.Loc).Div(q.Scale).Square()
			return log.Mul(2.0).Expm1().Add(away).Mul(0.5).Sub(log), true
		}
	case MultivariateNormalDist:
		if q, ok := q.(MultivariateNormalDist); ok {
			n := p.event[0]
			if n != q.event[0] {
				tensor.Fail("KLDivergence", "normal distributions of %d and %d dimensions", n, q.event[0])
			}
			l := q.factor // whitens by Lᵀ for a precision factor, by L⁻¹ for a covariance factor
			var ratio, away tensor.Value
			if q.precision {
				ratio, away = l.SwapAxes(-1, -2).MatMul(p.root()), applyFactor(l, p.Loc.Sub(q.Loc), true)
			} else {
				ratio, away = solveMatrix(l, p.root()), solveFactor(l, p.Loc.Sub(q.Loc), false)
			}
			return squares(ratio).Add(away.Square().Sum(-1).Mul(0.5)).Add(q.logRoot().Sub(p.logRoot())).Sub(float64(n) / 2), true
		}
	}
	return tensor.Value{}, false
}

// logRoot returns half the log determinant of the covariance.
func (d MultivariateNormalDist) logRoot() tensor.Value {
	log := d.factor.Diagonal().Log().Sum(-1)
	if d.precision {
		return log.Neg()
	}
	return log
}

// gammaDivergence handles the gamma distribution and its relatives: exponential, beta, Dirichlet and Weibull.
func gammaDivergence(p, q Distribution) (tensor.Value, bool) {
	switch p := p.(type) {
	case interface{ gamma() GammaDist }:
		if q, ok := q.(interface{ gamma() GammaDist }); ok {
			return betweenGammas(p.gamma(), q.gamma()), true
		}
	case interface{ dirichlet() tensor.Value }:
		if q, ok := q.(interface{ dirichlet() tensor.Value }); ok {
			return betweenDirichlets(p.dirichlet(), q.dirichlet()), true
		}
	case WeibullDist:
		if q, ok := q.(interface{ gamma() GammaDist }); ok {
			return fromWeibull(p, q.gamma()), true
		}
	}
	return tensor.Value{}, false
}

func (d GammaDist) gamma() GammaDist { return d }

func (d ExponentialDist) gamma() GammaDist {
	return GammaDist{d.shape, tensor.Lift(1.0), d.Rate}
}

func (d DirichletDist) dirichlet() tensor.Value { return d.Concentration }
func (d BetaDist) dirichlet() tensor.Value {
	return tensor.Stack(-1, d.Concentration1.BroadcastTo(d.batch...), d.Concentration0.BroadcastTo(d.batch...))
}

// betweenGammas returns log Γ(b)/Γ(a) + (a-b)ψ(a) - b·log r + a(r-1), where r is the ratio of the rates. The terms of
// order a·log a are cancelled analytically.
func betweenGammas(p, q GammaDist) tensor.Value {
	a, b := p.Concentration, q.Concentration
	grown := a.Div(b).Mul(q.Rate).Div(p.Rate) // the ratio of the means
	shapes := lgammaRest(b).Sub(lgammaRest(a)).Add(b.Sub(a).Mul(lessDigamma(a)))
	return shapes.Add(b.Mul(grown.Sub(1.0).Sub(grown.Log())))
}

// betweenDirichlets writes a Dirichlet vector as normalised gamma variables, and returns the divergence of those
// variables minus the divergence of their sums.
func betweenDirichlets(a, b tensor.Value) tensor.Value {
	one := tensor.Lift(1.0)
	gammas := betweenGammas(GammaDist{Concentration: a, Rate: one}, GammaDist{Concentration: b, Rate: one})
	sums := betweenGammas(GammaDist{Concentration: a.Sum(-1), Rate: one}, GammaDist{Concentration: b.Sum(-1), Rate: one})
	return gammas.Sum(-1).Sub(sums)
}

// fromWeibull returns the divergence of a Weibull from a gamma distribution, following Bauckhage (2014), "Computing the
// Kullback-Leibler divergence between two generalized gamma distributions".
func fromWeibull(p WeibullDist, q GammaDist) tensor.Value {
	k, a := p.Concentration, q.Concentration
	scaled := p.Scale.Mul(q.Rate)
	logs := a.Mul(tensor.Lift(eulerGamma).Div(k).Sub(scaled.Log()))
	return k.Log().Add(a.Lgamma()).Add(logs).Add(scaled.Mul(k.Reciprocal().Add(1.0).Lgamma().Exp())).Sub(eulerGamma + 1)
}
