package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// KumaraswamyDist is the Kumaraswamy distribution: P(X > x) = (1 - x^Concentration1)^Concentration0 on [0, 1].
type KumaraswamyDist struct {
	shape
	Concentration1, Concentration0 tensor.Value
}

// Kumaraswamy returns the Kumaraswamy distribution with concentrations > 0. It resembles the beta distribution with the
// same concentrations.
func Kumaraswamy(concentration1, concentration0 any) KumaraswamyDist {
	p := newParams("Kumaraswamy")
	d := KumaraswamyDist{Concentration1: p.positive("concentration1", concentration1), Concentration0: p.positive("concentration0", concentration0)}
	d.shape = p.shape()
	return d
}

func (d KumaraswamyDist) Support() Constraint               { return UnitInterval }
func (d KumaraswamyDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d KumaraswamyDist) LogProb(x tensor.Value) tensor.Value {
	in := UnitInterval.Check(x)
	a, b := d.Concentration1, d.Concentration0
	zero, one := x.Eq(0.0), x.Eq(1.0)
	l := tensor.Select(in.And(zero.Or(one).Not()), x, 0.5).Log()
	lp := a.Sub(1.0).Mul(l).Add(b.Sub(1.0).Mul(log1mexp(a.Mul(l).Neg())))
	ends := tensor.Select(zero, timesLogZero(a.Sub(1.0)), timesLogZero(b.Sub(1.0)))
	return d.full(within(in, tensor.Select(zero.Or(one), ends, lp).Add(a.Log().Add(b.Log()))))
}

func (d KumaraswamyDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return inside(d.quantile(u.Log(), u.Neg().Log1p()))
}

// moment returns E X^n = b·B(1 + n/a, b).
func (d KumaraswamyDist) moment(n float64) tensor.Value {
	return lbeta(d.Concentration1.Reciprocal().Mul(n).Add(1.0), d.Concentration0).Exp().Mul(d.Concentration0)
}

func (d KumaraswamyDist) Mean() tensor.Value { return d.filled(d.moment(1)) }
func (d KumaraswamyDist) Variance() tensor.Value {
	return d.filled(d.moment(2).Sub(d.moment(1).Square()))
}

// logHazardAt returns log(-b·log(1 - x^a)), the logarithm of -log P(X > x), for x in (0, 1).
func (d KumaraswamyDist) logHazardAt(x tensor.Value) tensor.Value {
	power := x.Log().Mul(d.Concentration1)
	return logHazard(power, log1mexp(power.Neg())).Add(d.Concentration0.Log())
}

func (d KumaraswamyDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d KumaraswamyDist) LogCDF(x tensor.Value) tensor.Value {
	low, high := x.Le(0.0), x.Ge(1.0)
	inner := logPassed(d.logHazardAt(tensor.Select(low.Or(high), 0.5, x)))
	return within(low.Not(), tensor.Select(high, 0.0, inner))
}
func (d KumaraswamyDist) LogSF(x tensor.Value) tensor.Value {
	low, high := x.Le(0.0), x.Ge(1.0)
	inner := d.logHazardAt(tensor.Select(low.Or(high), 0.5, x)).Exp().Neg()
	return within(high.Not(), tensor.Select(low, 0.0, inner))
}
func (d KumaraswamyDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d KumaraswamyDist) quantile(logp, logq tensor.Value) tensor.Value {
	return logPassed(logHazard(logp, logq).Sub(d.Concentration0.Log())).Div(d.Concentration1).Exp()
}
