package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// HurdleDist is 0 with probability gate = sigmoid(gate logits), and otherwise a draw from Base conditioned to be
// positive. It is parameterised by either the gate or its logits.
type HurdleDist struct {
	shape
	Base         Distribution
	gate, logits tensor.Value
}

// Hurdle returns the hurdle distribution that is 0 with probability gate, and otherwise a draw from base conditioned to
// be positive. base is a distribution of counts, such as Poisson, or of positive numbers, such as Gamma.
func Hurdle(base Distribution, gate any) HurdleDist {
	p := newParams("Hurdle")
	return hurdle(p, HurdleDist{Base: base, gate: p.unit("gate", gate)})
}

// HurdleLogits is Hurdle with gate sigmoid(gateLogits).
func HurdleLogits(base Distribution, gateLogits any) HurdleDist {
	p := newParams("HurdleLogits")
	return hurdle(p, HurdleDist{Base: base, logits: p.real("gate_logits", gateLogits)})
}

// HurdlePoisson is Hurdle with the base Poisson(rate).
func HurdlePoisson(gate, rate any) HurdleDist { return Hurdle(Poisson(rate), gate) }

// HurdleNegativeBinomial2 is Hurdle with the base NegativeBinomial2(mean, concentration).
func HurdleNegativeBinomial2(mean, concentration, gate any) HurdleDist {
	return Hurdle(NegativeBinomial2(mean, concentration), gate)
}

// HurdleGamma is Hurdle with the base Gamma(concentration, rate).
func HurdleGamma(gate, concentration, rate any) HurdleDist {
	return Hurdle(Gamma(concentration, rate), gate)
}

// HurdleLogNormal is Hurdle with the base LogNormal(loc, scale).
func HurdleLogNormal(gate, loc, scale any) HurdleDist { return Hurdle(LogNormal(loc, scale), gate) }

func hurdle(p *params, d HurdleDist) HurdleDist {
	known := hasCDF(d.Base)
	if s := d.Base.Support(); !known || !s.Discrete() && s != Positive {
		tensor.Fail(p.dist, "%s is neither a distribution of counts with a distribution function nor one of positive numbers", familyName(d.Base))
	}
	batch, ok := tensor.BroadcastShapes(p.shape().batch, d.Base.Batch())
	if !ok {
		tensor.Fail(p.dist, "%s %s does not broadcast with batch shape %v of the base", p.names[0], p.values[0], d.Base.Batch())
	}
	d.shape, d.Base = shape{batch: batch}, withCounts(d.Base)
	return d
}

// withCounts clamps the parameter of a count distribution so that P(X > 0) stays positive. The hurdle density divides
// by that probability, so its value and gradient would be NaN where a rate has underflowed to 0.
func withCounts(base Distribution) Distribution {
	switch b := base.(type) {
	case PoissonDist:
		b.Rate = raised(b.Rate)
		return b
	case NegativeBinomialDist:
		b.probs, b.logits, b.mean = raised(b.probs), raisedLogits(b.logits), raised(b.mean)
		return b
	case BinomialDist:
		b.probs, b.logits = raised(b.probs), raisedLogits(b.logits)
		return b
	case GeometricDist:
		if b.logits.IsValid() { // these are the logits of P(X = 0)
			b.logits = raisedLogits(b.logits.Neg()).Neg()
		}
		return b
	case ZeroInflatedDist:
		b.Base = withCounts(b.Base)
		return b
	}
	return base
}

// raised clamps a rate or probability, if present, from below so that its reciprocal is safely finite.
func raised(x tensor.Value) tensor.Value { return atLeast(x, 1e-300, 1e-35) }

// raisedLogits is raised for the logits of a probability.
func raisedLogits(x tensor.Value) tensor.Value { return atLeast(x, -690, -80) }

func atLeast(x tensor.Value, least, least32 float64) tensor.Value {
	switch {
	case !x.IsValid():
		return x
	case x.DType() == tensor.F32:
		return x.Max(least32)
	}
	return x.Max(least)
}

// Support returns the base's support together with 0.
func (d HurdleDist) Support() Constraint {
	if d.Base.Support().Discrete() {
		return d.Base.Support()
	}
	return NonNegative
}

func (d HurdleDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// Gate returns the probability of 0.
func (d HurdleDist) Gate() tensor.Value {
	return ZeroInflatedDist{gate: d.gate, logits: d.logits}.Gate()
}

// logs returns log gate, and log(1 - gate) minus the base's log P(X > 0).
func (d HurdleDist) logs() (closed, open tensor.Value) {
	closed, open = ZeroInflatedDist{gate: d.gate, logits: d.logits}.logGate()
	if d.Base.Support().Discrete() {
		open = open.Sub(logAboveZero(d.Base))
	}
	return closed, open
}

// logAboveZero returns log P(X > 0) for a count distribution. The special cases stay accurate where that probability is
// small and the log density at 0 would suffer cancellation.
func logAboveZero(base Distribution) tensor.Value {
	switch b := base.(type) {
	case PoissonDist:
		return b.full(log1mexp(b.Rate))
	case ZeroInflatedDist:
		_, open := b.logGate()
		return b.full(open.Add(logAboveZero(b.Base)))
	case BinomialDist:
		if b.probs.IsValid() {
			return b.full(log1mexp(b.probs.Neg().Log1p().Mul(b.TotalCount).Neg()))
		}
		return b.full(log1mexp(b.logits.Softplus().Mul(b.TotalCount)))
	case BetaBinomialDist:
		return b.LogSF(tensor.Lift(0.0))
	}
	return log1mexp(base.LogProb(tensor.Lift(0.0)).Neg())
}

func (d HurdleDist) LogProb(x tensor.Value) tensor.Value {
	closed, open := d.logs()
	v := number(x)
	zero := v.Eq(0.0)
	above := open.Add(d.Base.LogProb(tensor.Select(zero, 1.0, v)))
	return d.full(tensor.Select(zero, closed, above))
}

func (d HurdleDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d HurdleDist) LogCDF(x tensor.Value) tensor.Value {
	closed, open := d.logs()
	v := number(x)
	above := v.Gt(0.0)
	upTo := logBetween(d.base(), d.zero(), tensor.Select(above, v, 1.0))
	return d.full(tensor.Select(above, closed.LogAddExp(open.Add(upTo)), within(v.Ge(0.0), closed)))
}
func (d HurdleDist) LogSF(x tensor.Value) tensor.Value {
	_, open := d.logs()
	v := number(x)
	return d.full(tensor.Select(v.Lt(0.0), 0.0, open.Add(d.base().LogSF(v))))
}

// zero returns the value that draws from the base must exceed. It is absent for a positive continuous base.
func (d HurdleDist) zero() tensor.Value {
	if d.Base.Support().Discrete() {
		return tensor.Lift(0.0)
	}
	return tensor.Value{}
}

func (d HurdleDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile is 0 for probabilities up to the gate.
func (d HurdleDist) quantile(logp, logq tensor.Value) tensor.Value {
	closed, open := ZeroInflatedDist{gate: d.gate, logits: d.logits}.logGate()
	above := logq.Lt(open).And(logp.Gt(closed))
	upper := tensor.Select(above, logq.Sub(open), -log2) // conditional on X > 0
	lower := logSubExp(tensor.Select(above, logp, 0.0), tensor.Select(above, closed, -log2)).Sub(tensor.Select(above, open, -log2))
	lower = tensor.Select(upper.Lt(-log2), log1mexp(upper.Neg()), lower)
	return d.full(tensor.Select(above, d.above().quantile(lower, upper), 0.0))
}

// above returns the distribution conditional on X > 0.
func (d HurdleDist) above() quantiler {
	if d.Base.Support().Discrete() {
		return Truncated(d.Base, 1, nil)
	}
	return d.base()
}

func (d HurdleDist) base() quantiler {
	q, _ := quantilerOf(d.Base)
	return q
}

// Mean fails if the base's moments are not known; Variance does likewise.
func (d HurdleDist) Mean() tensor.Value {
	mean, _ := d.moments()
	return d.filled(mean)
}

func (d HurdleDist) Variance() tensor.Value {
	_, variance := d.moments()
	return d.filled(variance)
}

func (d HurdleDist) moments() (mean, variance tensor.Value) {
	mean, variance, ok := MomentsOf(d.Base)
	if !ok {
		tensor.Fail("Hurdle", "the moments of %s are not known", familyName(d.Base))
	}
	_, open := d.logs()
	share := open.Exp()
	return share.Mul(mean), share.Mul(variance.Add(mean.Square())).Sub(share.Mul(mean).Square())
}

// Sample draws positive counts by inverting the CDF, because rejection is slow when positive counts are rare.
func (d HurdleDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	var x tensor.Value
	if above, ok := d.above().(TruncatedDist); ok {
		u := k.Fold(0).Uniform(all...)
		x = above.quantile(u.Log(), u.Neg().Log1p()).BroadcastTo(all...)
	} else {
		x = Expand(d.Base, d.batch...).Sample(k.Fold(0), sample...)
	}
	gate := d.Gate()
	x = tensor.Select(k.Fold(1).Uniform(all...).Lt(gate), 0.0, x)
	return tensor.Select(gate.IsNaN(), math.NaN(), x)
}
