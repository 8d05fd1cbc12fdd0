package dist

import (
	"fmt"
	"math"
	"strings"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TruncatedDist is Base conditioned to lie in [Low, High]. An absent bound leaves that side untruncated.
type TruncatedDist struct {
	shape
	Base      Distribution
	Low, High tensor.Value

	base    quantiler
	edge    tensor.Value // the exclusive lower bound: Low, or Low-1 for counts
	logMass tensor.Value // log P(Low ≤ X ≤ High) under Base
}

// Truncated returns base conditioned to lie between low and high, inclusive. A nil bound leaves that side untruncated.
// The base must have a CDF, as all scalar distributions in this package do except VonMises, BetaNegativeBinomial,
// Horseshoe and TruncatedPolyaGamma.
//
// Probabilities are computed on the log scale and from the nearer tail, so they stay accurate for bounds far into
// either tail, for example with both 30 standard deviations from the mean.
func Truncated(base Distribution, low, high any) TruncatedDist {
	q, ok := quantilerOf(base)
	if !ok {
		tensor.Fail("Truncated", "%s can not be truncated: its distribution function is not known here, as those of Normal, StudentT, Gamma and others are", familyName(base))
	}
	p := newParams("Truncated")
	d := TruncatedDist{Base: base, base: q}
	notNaN := func(v float64) bool { return !math.IsNaN(v) }
	if low != nil {
		d.Low = p.take("low", low, 0, "a number", notNaN)
	}
	if high != nil {
		d.High = p.take("high", high, 0, "a number", notNaN)
	}
	d.Low, d.High = finiteBound(d.Low, -1), finiteBound(d.High, 1)
	d.edge = d.Low
	if base.Support().Discrete() {
		d.Low, d.High = rounded(d.Low, math.Ceil, tensor.Value.Ceil), rounded(d.High, math.Floor, tensor.Value.Floor)
		if d.Low.IsValid() {
			d.edge = d.Low.Sub(1.0)
		}
	} else if _, ok := base.(HurdleDist); ok && d.Low.IsValid() {
		d.edge = tensor.Select(d.Low.Gt(0.0), d.Low, -1.0) // include the point mass at 0
	}
	batch, ok := tensor.BroadcastShapes(p.shape().batch, base.Batch())
	if !ok {
		tensor.Fail("Truncated", "bounds %v do not broadcast with batch shape %v", p.shape().batch, base.Batch())
	}
	if d.Low.IsValid() && d.High.IsValid() {
		checkOrder("Truncated", d.Low, d.High)
	}
	d.shape = shape{batch: batch}
	d.logMass = logBetween(q, d.edge, d.High)
	return d
}

// finiteBound returns an absent Value for a bound that is known at trace time to be infinite.
func finiteBound(v tensor.Value, sign int) tensor.Value {
	if v.IsValid() && allStatic(v, func(x float64) bool { return math.IsInf(x, sign) }) {
		return tensor.Value{}
	}
	return v
}

// rounded rounds a bound to an integer, at trace time if it is a known scalar.
func rounded(v tensor.Value, static func(float64) float64, traced func(tensor.Value) tensor.Value) tensor.Value {
	if !v.IsValid() {
		return v
	}
	if x, ok := tensor.Static(v); ok && v.Rank() == 0 {
		return tensor.Lift(static(x[0]))
	}
	return traced(v)
}

// familyName returns the constructor name of one of this package's distributions.
func familyName(d Distribution) string {
	name := fmt.Sprintf("%T", d)
	return strings.TrimSuffix(name[strings.LastIndex(name, ".")+1:], "Dist")
}

// logBetween returns log P(low < X ≤ high). With two bounds it subtracts CDFs or survival functions, whichever are
// smaller.
func logBetween(d CDF, low, high tensor.Value) tensor.Value {
	switch {
	case !low.IsValid() && !high.IsValid():
		return tensor.Lift(0.0)
	case !high.IsValid():
		return d.LogSF(low)
	case !low.IsValid():
		return d.LogCDF(high)
	}
	belowHigh, aboveLow := d.LogCDF(high), d.LogSF(low)
	lower := belowHigh.Lt(aboveLow)
	large := tensor.Select(lower, belowHigh, aboveLow)
	small := tensor.Select(lower, d.LogCDF(low), d.LogSF(high))
	between := logSubExp(large, small)
	if n, ok := d.(NormalDist); ok {
		middle := low.Add(high).Mul(0.5).Sub(n.Loc).Div(n.Scale)
		return narrowNormal(middle, high.Sub(low).Div(n.Scale), between)
	}
	return between
}

// Support returns the base's support intersected with the bounds.
func (d TruncatedDist) Support() Constraint {
	if s, ok := d.Base.Support().(integers); ok {
		return d.integers(s)
	}
	out, _ := d.Base.Support().(bounded)
	out.name = ""
	if d.Low.IsValid() {
		if out.lo.IsValid() {
			out.lo, out.openLo = tighter(out.lo, d.Low, math.Max, tensor.Value.Max), false
		} else {
			out.lo = d.Low
		}
	}
	if d.High.IsValid() {
		if out.hi.IsValid() {
			out.hi, out.openHi = tighter(out.hi, d.High, math.Min, tensor.Value.Min), false
		} else {
			out.hi = d.High
		}
	}
	if !out.lo.IsValid() && !out.hi.IsValid() {
		return Real
	}
	return out
}

// integers returns the support of a truncated count distribution.
func (d TruncatedDist) integers(s integers) Constraint {
	s.name = ""
	if d.Low.IsValid() {
		s.lo = tighter(number(s.lo), d.Low, math.Max, tensor.Value.Max)
	}
	switch {
	case d.High.IsValid() && s.hi.IsValid():
		s.hi = tighter(number(s.hi), d.High, math.Min, tensor.Value.Min)
	case d.High.IsValid():
		s.hi = d.High
	}
	return s
}

// tighter combines two bounds, at trace time if both are known scalars.
func tighter(a, b tensor.Value, static func(x, y float64) float64, traced func(x tensor.Value, y any) tensor.Value) tensor.Value {
	x, okX := tensor.Static(a)
	y, okY := tensor.Static(b)
	if okX && okY && a.Rank() == 0 && b.Rank() == 0 {
		return tensor.Lift(static(x[0], y[0]))
	}
	return traced(a, b)
}

func (d TruncatedDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d TruncatedDist) LogProb(x tensor.Value) tensor.Value {
	density := d.Base.LogProb
	if p, ok := d.Base.(PoissonDist); ok && d.High.IsValid() && areModerate(d.High) {
		density = p.logProbOfEach // latent counts are enumerated one by one
	}
	lp := density(x).Sub(d.logMass)
	if d.Low.IsValid() || d.High.IsValid() {
		lp = within(bounded{lo: d.Low, hi: d.High}.Check(number(x)), lp)
	}
	return d.full(lp)
}

// clamp clamps x between low, which may be absent, and High.
func (d TruncatedDist) clamp(x, low tensor.Value) tensor.Value {
	if low.IsValid() {
		x = x.Max(low)
	}
	if d.High.IsValid() {
		x = x.Min(d.High)
	}
	return x
}

func (d TruncatedDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d TruncatedDist) LogCDF(x tensor.Value) tensor.Value {
	v := number(x)
	log := logBetween(d.base, d.edge, d.clamp(v, d.edge)).Sub(d.logMass)
	if d.edge.IsValid() {
		log = tensor.Select(v.Le(d.edge), minusInf, log)
	}
	return log
}
func (d TruncatedDist) LogSF(x tensor.Value) tensor.Value {
	v := number(x)
	log := logBetween(d.base, d.clamp(v, d.edge), d.High).Sub(d.logMass)
	if d.High.IsValid() {
		log = tensor.Select(v.Ge(d.High), minusInf, log)
	}
	return log
}
func (d TruncatedDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile adds, in each tail of the base, the mass beyond the bound to the requested share of the mass within the
// bounds. These are sums of positive numbers, so nothing cancels.
func (d TruncatedDist) quantile(logp, logq tensor.Value) tensor.Value {
	below, above := logp.Add(d.logMass), logq.Add(d.logMass)
	if d.Low.IsValid() {
		below = below.LogAddExp(d.base.LogCDF(d.edge))
	}
	if d.High.IsValid() {
		above = above.LogAddExp(d.base.LogSF(d.High))
	}
	return d.clamp(d.base.quantile(below, above), d.Low)
}

func (d TruncatedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return d.quantile(u.Log(), u.Neg().Log1p())
}
