package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogitNormalDist is the distribution of sigmoid X for X ~ Normal(Loc, Scale).
type LogitNormalDist struct {
	shape
	Loc, Scale tensor.Value
}

// LogitNormal returns the distribution on (0, 1) whose logit has mean loc and standard deviation scale > 0.
func LogitNormal(loc, scale any) LogitNormalDist {
	p := newParams("LogitNormal")
	d := LogitNormalDist{Loc: p.real("loc", loc), Scale: p.positive("scale", scale)}
	d.shape = p.shape()
	return d
}

func (d LogitNormalDist) Support() Constraint {
	return bounded{lo: tensor.Lift(0.0), hi: tensor.Lift(1.0), openLo: true, openHi: true}
}
func (d LogitNormalDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }
func (d LogitNormalDist) base() NormalDist                  { return NormalDist(d) }

// logits returns the mask 0 < x < 1, and log x and log(1 - x) where it holds.
func (d LogitNormalDist) logits(x tensor.Value) (in, log, rest tensor.Value) {
	in = d.Support().Check(x)
	y := tensor.Select(in, x, 0.5)
	return in, y.Log(), y.Neg().Log1p()
}

func (d LogitNormalDist) LogProb(x tensor.Value) tensor.Value {
	in, log, rest := d.logits(x)
	return within(in, d.base().LogProb(log.Sub(rest)).Sub(log.Add(rest)))
}

func (d LogitNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return inside(d.base().Sample(k, sample...).Sigmoid())
}

// Mean has no closed form and is computed by quadrature, as is Variance.
func (d LogitNormalDist) Mean() tensor.Value {
	mean, _ := integrate(d, d.batch)
	return d.filled(mean)
}
func (d LogitNormalDist) Variance() tensor.Value {
	_, variance := integrate(d, d.batch)
	return d.filled(variance)
}

func (d LogitNormalDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d LogitNormalDist) LogCDF(x tensor.Value) tensor.Value {
	in, log, rest := d.logits(x)
	return tensor.Select(in, d.base().LogCDF(log.Sub(rest)), tensor.Select(x.Le(0.0), minusInf, 0.0))
}
func (d LogitNormalDist) LogSF(x tensor.Value) tensor.Value {
	in, log, rest := d.logits(x)
	return tensor.Select(in, d.base().LogSF(log.Sub(rest)), tensor.Select(x.Le(0.0), 0.0, minusInf))
}
func (d LogitNormalDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d LogitNormalDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.base().quantile(logp, logq).Sigmoid()
}
