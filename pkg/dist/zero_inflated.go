package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ZeroInflatedDist is 0 with probability gate = sigmoid(gate logits), and otherwise a draw from Base, which may also
// give a zero. It is parameterised by either the gate or its logits.
type ZeroInflatedDist struct {
	shape
	Base         Distribution
	gate, logits tensor.Value
}

// ZeroInflated returns the distribution that is 0 with probability gate, and otherwise a draw from base, a count
// distribution.
func ZeroInflated(base Distribution, gate any) ZeroInflatedDist {
	p := newParams("ZeroInflated")
	return zeroInflated(p, ZeroInflatedDist{Base: base, gate: p.unit("gate", gate)})
}

// ZeroInflatedLogits is ZeroInflated with gate sigmoid(gateLogits).
func ZeroInflatedLogits(base Distribution, gateLogits any) ZeroInflatedDist {
	p := newParams("ZeroInflatedLogits")
	return zeroInflated(p, ZeroInflatedDist{Base: base, logits: p.real("gate_logits", gateLogits)})
}

// ZeroInflatedPoisson is ZeroInflated with the base Poisson(rate).
func ZeroInflatedPoisson(gate, rate any) ZeroInflatedDist { return ZeroInflated(Poisson(rate), gate) }

// ZeroInflatedNegativeBinomial2 is ZeroInflated with the base NegativeBinomial2(mean, concentration).
func ZeroInflatedNegativeBinomial2(mean, concentration, gate any) ZeroInflatedDist {
	return ZeroInflated(NegativeBinomial2(mean, concentration), gate)
}

func zeroInflated(p *params, d ZeroInflatedDist) ZeroInflatedDist {
	if s := d.Base.Support(); !s.Discrete() || len(d.Base.Event()) > 0 {
		tensor.Fail(p.dist, "%s is not a distribution of counts, as Poisson is; HurdleGamma and HurdleLogNormal have zeros among positive numbers", familyName(d.Base))
	}
	batch, ok := tensor.BroadcastShapes(p.shape().batch, d.Base.Batch())
	if !ok {
		tensor.Fail(p.dist, "%s %s does not broadcast with batch shape %v of the base", p.names[0], p.values[0], d.Base.Batch())
	}
	d.shape = shape{batch: batch}
	return d
}

func (d ZeroInflatedDist) Support() Constraint               { return d.Base.Support() }
func (d ZeroInflatedDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// Gate returns the probability of a structural zero, one that does not come from the base.
func (d ZeroInflatedDist) Gate() tensor.Value {
	if d.gate.IsValid() {
		return d.gate
	}
	return d.logits.Sigmoid()
}

// logGate returns log gate and log(1 - gate).
func (d ZeroInflatedDist) logGate() (closed, open tensor.Value) {
	if d.gate.IsValid() {
		return d.gate.Log(), d.gate.Neg().Log1p()
	}
	return d.logits.Neg().Softplus().Neg(), d.logits.Softplus().Neg()
}

func (d ZeroInflatedDist) LogProb(x tensor.Value) tensor.Value {
	closed, open := d.logGate()
	counted := open.Add(d.Base.LogProb(x))
	return d.full(tensor.Select(number(x).Eq(0.0), closed.LogAddExp(counted), counted))
}

// Mean fails if the base's moments are not known; Variance does likewise.
func (d ZeroInflatedDist) Mean() tensor.Value {
	mean, _ := d.baseMoments()
	return d.filled(mean.Mul(d.Gate().Neg().Add(1.0)))
}

// Variance is the mean of the variances plus the variance of the means.
func (d ZeroInflatedDist) Variance() tensor.Value {
	mean, variance := d.baseMoments()
	gate := d.Gate()
	return d.filled(gate.Mul(mean.Square()).Add(variance).Mul(gate.Neg().Add(1.0)))
}

func (d ZeroInflatedDist) baseMoments() (mean, variance tensor.Value) {
	mean, variance, ok := MomentsOf(d.Base)
	if !ok {
		tensor.Fail("ZeroInflated", "the moments of %s are not known", familyName(d.Base))
	}
	return mean, variance
}

func (d ZeroInflatedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	x := Expand(d.Base, d.batch...).Sample(k.Fold(0), sample...)
	return tensor.Select(k.Fold(1).Uniform(d.whole(sample)...).Lt(d.Gate()), tensor.ZerosLike(x), x)
}

func (d ZeroInflatedDist) hasCDF() bool { return hasCDF(d.Base) }

func (d ZeroInflatedDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d ZeroInflatedDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := d.logs(x)
	return d.full(below)
}
func (d ZeroInflatedDist) LogSF(x tensor.Value) tensor.Value {
	_, above := d.logs(x)
	return d.full(above)
}
func (d ZeroInflatedDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d ZeroInflatedDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}

// logs returns log P(X ≤ x) and log P(X > x).
func (d ZeroInflatedDist) logs(x tensor.Value) (below, above tensor.Value) {
	base := cdfOf("ZeroInflated", d.Base)
	closed, open := d.logGate()
	below, above = open.Add(base.LogCDF(x)), open.Add(base.LogSF(x))
	passed := number(x).Ge(0.0)
	return tensor.Select(passed, closed.LogAddExp(below), below), tensor.Select(passed, above, closed.LogAddExp(above))
}
