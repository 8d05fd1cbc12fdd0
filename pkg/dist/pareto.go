package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ParetoDist is the Pareto distribution: P(X > x) = (Scale/x)^Alpha for x ≥ Scale.
type ParetoDist struct {
	shape
	Scale, Alpha tensor.Value
}

// Pareto returns the Pareto distribution with lower bound scale > 0 and tail index alpha > 0.
func Pareto(scale, alpha any) ParetoDist {
	p := newParams("Pareto")
	d := ParetoDist{Scale: p.positive("scale", scale), Alpha: p.positive("alpha", alpha)}
	d.shape = p.shape()
	return d
}

func (d ParetoDist) Support() Constraint               { return bounded{lo: d.Scale} }
func (d ParetoDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// logRatio returns whether x is in the support, and log(x/scale) where it is, 0 elsewhere. It works from x - scale, for
// accuracy near the bound.
func (d ParetoDist) logRatio(x tensor.Value) (in, l tensor.Value) {
	in = x.Ge(d.Scale)
	return in, tensor.Select(in, x.Sub(d.Scale), 0.0).Div(d.Scale).Log1p()
}

func (d ParetoDist) LogProb(x tensor.Value) tensor.Value {
	in, l := d.logRatio(x)
	return d.full(within(in, d.Alpha.Log().Sub(d.Scale.Log()).Sub(d.Alpha.Add(1.0).Mul(l))))
}

func (d ParetoDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return k.Uniform(d.whole(sample)...).Log().Neg().Div(d.Alpha).Exp().Mul(d.Scale)
}

// Mean is Inf for alpha ≤ 1.
func (d ParetoDist) Mean() tensor.Value {
	a := d.Alpha.Sub(1.0)
	return d.filled(tensor.Select(a.Gt(0.0), d.Alpha.Mul(d.Scale).Div(a), math.Inf(1)))
}

// Variance is Inf for alpha ≤ 2.
func (d ParetoDist) Variance() tensor.Value {
	v := d.Scale.Div(d.Alpha.Sub(1.0)).Square().Mul(d.Alpha).Div(d.Alpha.Sub(2.0))
	return d.filled(tensor.Select(d.Alpha.Gt(2.0), v, math.Inf(1)))
}

func (d ParetoDist) CDF(x tensor.Value) tensor.Value { return d.LogSF(x).Expm1().Neg() }
func (d ParetoDist) LogCDF(x tensor.Value) tensor.Value {
	in, l := d.logRatio(x)
	return within(in, log1mexp(l.Mul(d.Alpha)))
}
func (d ParetoDist) LogSF(x tensor.Value) tensor.Value {
	_, l := d.logRatio(x)
	return l.Mul(d.Alpha).Neg()
}
func (d ParetoDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d ParetoDist) quantile(logp, logq tensor.Value) tensor.Value {
	return hazard(logp, logq).Div(d.Alpha).Exp().Mul(d.Scale)
}
