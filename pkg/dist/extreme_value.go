package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// GeneralizedExtremeValueDist is the limiting distribution of the maximum of many values. It is heavy-tailed for
// Concentration > 0, bounded above for Concentration < 0, and the Gumbel distribution at 0.
type GeneralizedExtremeValueDist struct {
	shape
	Loc, Scale, Concentration tensor.Value
}

// GeneralizedExtremeValue returns the generalised extreme value distribution with scale > 0 (the concentration is ξ, and -c in SciPy).
func GeneralizedExtremeValue(loc, scale, concentration any) GeneralizedExtremeValueDist {
	p := newParams("GeneralizedExtremeValue")
	d := GeneralizedExtremeValueDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale), Concentration: p.real("concentration", concentration)}
	d.shape = p.shape()
	return d
}

// tailSet is the set of x with 1 + concentration·(x - loc)/scale > 0 and, if from is set, x ≥ loc. It is the support
// when the sign of the concentration is not known at trace time. It has no bijector, so a latent site cannot use it.
type tailSet struct {
	loc, scale, concentration tensor.Value
	from                      bool
}

func (c tailSet) Check(x tensor.Value) tensor.Value {
	in := standardize(x, c.loc, c.scale).Mul(c.concentration).Gt(-1.0)
	if c.from {
		in = in.And(x.Ge(c.loc))
	}
	return in
}
func (c tailSet) EventDim() int  { return 0 }
func (c tailSet) Discrete() bool { return false }
func (c tailSet) String() string {
	return "whose end depends on the sign of a concentration that is not known beforehand"
}

// support returns the set as an interval if the sign of the concentration is known.
func (c tailSet) support() Constraint {
	end := c.loc.Sub(c.scale.Div(c.concentration))
	lower := bounded{}
	if c.from {
		lower.lo = c.loc
	}
	switch {
	case allStatic(c.concentration, func(v float64) bool { return v == 0 }) && !c.from:
		return Real
	case allStatic(c.concentration, func(v float64) bool { return v > 0 }) && !c.from:
		return bounded{lo: end, openLo: true}
	case allStatic(c.concentration, func(v float64) bool { return v >= 0 }):
		return lower
	case allStatic(c.concentration, func(v float64) bool { return v < 0 }):
		lower.hi, lower.openHi = end, true
		return lower
	}
	return c
}

func (d GeneralizedExtremeValueDist) set() tailSet {
	return tailSet{loc: d.Loc, scale: d.Scale, concentration: d.Concentration}
}
func (d GeneralizedExtremeValueDist) Support() Constraint                 { return d.set().support() }
func (d GeneralizedExtremeValueDist) ExpandTo(batch []int) Distribution   { d.batch = batch; return d }
func (d GeneralizedExtremeValueDist) LocScale() (loc, scale tensor.Value) { return d.Loc, d.Scale }
func (d GeneralizedExtremeValueDist) WithLocScale(loc, scale any) Distribution {
	return widened(GeneralizedExtremeValue(loc, scale, d.Concentration), d.batch)
}

// reduced returns whether x is in the support, the standard Gumbel variable t = log(1 + ξz)/ξ, and ξt.
func (c tailSet) reduced(x tensor.Value) (in, t, slope tensor.Value) {
	in = c.Check(x)
	z := tensor.Select(in, standardize(x, c.loc, c.scale), 0.0)
	t = z.Mul(logRatio(z.Mul(c.concentration)))
	return in, t, t.Mul(c.concentration)
}

func (d GeneralizedExtremeValueDist) LogProb(x tensor.Value) tensor.Value {
	in, t, slope := d.set().reduced(x)
	return d.full(within(in, t.Add(slope).Add(t.Neg().Exp()).Add(d.Scale.Log()).Neg()))
}

func (d GeneralizedExtremeValueDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.of(k.Uniform(d.whole(sample)...).Log().Neg().Log().Neg())
}

// of transforms a standard Gumbel variable t to this distribution.
func (d GeneralizedExtremeValueDist) of(t tensor.Value) tensor.Value {
	return t.Mul(expRatio(t.Mul(d.Concentration))).Mul(d.Scale).Add(d.Loc)
}

// momentsFrom is the smallest |concentration| at which the closed forms of the moments are free of cancellation.
const momentsFrom = 0.05

// Mean is Inf for concentration ≥ 1.
func (d GeneralizedExtremeValueDist) Mean() tensor.Value {
	mean, _ := integrate(d, d.batch)
	small := d.Concentration.Abs().Lt(momentsFrom)
	c := tensor.Select(small.Or(d.Concentration.Ge(1.0)), 0.5, d.Concentration)
	closed := c.Neg().Add(1.0).Lgamma().Expm1().Div(c).Mul(d.Scale).Add(d.Loc)
	return d.filled(tensor.Select(small, mean, tensor.Select(d.Concentration.Ge(1.0), math.Inf(1), closed)))
}

// Variance is Inf for concentration ≥ ½.
func (d GeneralizedExtremeValueDist) Variance() tensor.Value {
	_, variance := integrate(d, d.batch)
	small := d.Concentration.Abs().Lt(momentsFrom)
	c := tensor.Select(small.Or(d.Concentration.Ge(0.5)), 0.25, d.Concentration)
	g1, g2 := c.Neg().Add(1.0).Lgamma(), c.Mul(-2.0).Add(1.0).Lgamma()
	closed := g2.Exp().Sub(g1.Mul(2.0).Exp()).Div(c.Square()).Mul(d.Scale.Square())
	return d.filled(tensor.Select(small, variance, tensor.Select(d.Concentration.Ge(0.5), math.Inf(1), closed)))
}

// past returns whether a point outside the support lies above it rather than below.
func (d GeneralizedExtremeValueDist) past() tensor.Value { return d.Concentration.Lt(0.0) }

func (d GeneralizedExtremeValueDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d GeneralizedExtremeValueDist) LogCDF(x tensor.Value) tensor.Value {
	in, t, _ := d.set().reduced(x)
	return tensor.Select(in, t.Neg().Exp().Neg(), tensor.Select(d.past(), 0.0, minusInf))
}
func (d GeneralizedExtremeValueDist) LogSF(x tensor.Value) tensor.Value {
	in, t, _ := d.set().reduced(x)
	return tensor.Select(in, logPassed(t.Neg()), tensor.Select(d.past(), minusInf, 0.0))
}
func (d GeneralizedExtremeValueDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile solves -log P(X ≤ x) = exp(-t).
func (d GeneralizedExtremeValueDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.of(logHazard(logq, logp).Neg())
}

// GeneralizedParetoDist is the distribution of exceedances over a high threshold Loc. It is heavy-tailed for
// Concentration > 0, bounded above for Concentration < 0, and exponential at 0.
type GeneralizedParetoDist struct {
	shape
	Loc, Scale, Concentration tensor.Value
}

// GeneralizedPareto returns the generalised Pareto distribution with lower bound loc and scale > 0 (the concentration
// is ξ).
func GeneralizedPareto(loc, scale, concentration any) GeneralizedParetoDist {
	p := newParams("GeneralizedPareto")
	d := GeneralizedParetoDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale), Concentration: p.real("concentration", concentration)}
	d.shape = p.shape()
	return d
}

func (d GeneralizedParetoDist) set() tailSet {
	return tailSet{d.Loc, d.Scale, d.Concentration, true}
}
func (d GeneralizedParetoDist) Support() Constraint               { return d.set().support() }
func (d GeneralizedParetoDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d GeneralizedParetoDist) LogProb(x tensor.Value) tensor.Value {
	in, t, slope := d.set().reduced(x)
	return d.full(within(in, t.Add(slope).Add(d.Scale.Log()).Neg()))
}

func (d GeneralizedParetoDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.of(k.Uniform(d.whole(sample)...).Log().Neg())
}

// of transforms a standard exponential variable t to this distribution.
func (d GeneralizedParetoDist) of(t tensor.Value) tensor.Value {
	return t.Mul(expRatio(t.Mul(d.Concentration))).Mul(d.Scale).Add(d.Loc)
}

// Mean is Inf for concentration ≥ 1.
func (d GeneralizedParetoDist) Mean() tensor.Value {
	rest := d.Concentration.Neg().Add(1.0)
	return d.filled(tensor.Select(rest.Gt(0.0), d.Scale.Div(rest).Add(d.Loc), math.Inf(1)))
}

// Variance is Inf for concentration ≥ ½.
func (d GeneralizedParetoDist) Variance() tensor.Value {
	rest := d.Concentration.Mul(-2.0).Add(1.0)
	finite := d.Scale.Div(d.Concentration.Neg().Add(1.0)).Square().Div(rest)
	return d.filled(tensor.Select(rest.Gt(0.0), finite, math.Inf(1)))
}

func (d GeneralizedParetoDist) CDF(x tensor.Value) tensor.Value { return d.LogSF(x).Expm1().Neg() }
func (d GeneralizedParetoDist) LogCDF(x tensor.Value) tensor.Value {
	in, t, _ := d.set().reduced(x)
	return tensor.Select(in, log1mexp(t), tensor.Select(x.Lt(d.Loc), minusInf, 0.0))
}
func (d GeneralizedParetoDist) LogSF(x tensor.Value) tensor.Value {
	in, t, _ := d.set().reduced(x)
	return tensor.Select(in, t.Neg(), tensor.Select(x.Lt(d.Loc), 0.0, minusInf))
}
func (d GeneralizedParetoDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d GeneralizedParetoDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.of(hazard(logp, logq))
}
