package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// GompertzDist is the Gompertz distribution of lifetimes: P(X > x) = exp(-Concentration·(exp(Rate·x) - 1)).
type GompertzDist struct {
	shape
	Concentration, Rate tensor.Value
}

// Gompertz returns the Gompertz distribution with concentration > 0 and rate > 0, the exponential growth rate of the
// hazard.
func Gompertz(concentration, rate any) GompertzDist {
	p := newParams("Gompertz")
	d := GompertzDist{Concentration: p.positive("concentration", concentration), Rate: p.positive("rate", rate)}
	d.shape = p.shape()
	return d
}

func (d GompertzDist) Support() Constraint               { return Positive }
func (d GompertzDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d GompertzDist) LogProb(x tensor.Value) tensor.Value {
	in := x.Gt(0.0)
	z := tensor.Select(in, x, 0.0).Mul(d.Rate)
	return d.full(within(in, z.Sub(d.Concentration.Mul(z.Expm1())).Add(d.Concentration.Log().Add(d.Rate.Log()))))
}

func (d GompertzDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return k.Uniform(d.whole(sample)...).Log().Neg().Div(d.Concentration).Log1p().Div(d.Rate)
}

// Mean has no closed form and is computed by quadrature, as is Variance.
func (d GompertzDist) Mean() tensor.Value {
	mean, _ := integrate(d, d.batch)
	return d.filled(mean)
}
func (d GompertzDist) Variance() tensor.Value {
	_, variance := integrate(d, d.batch)
	return d.filled(variance)
}

func (d GompertzDist) CDF(x tensor.Value) tensor.Value    { return d.LogSF(x).Expm1().Neg() }
func (d GompertzDist) LogCDF(x tensor.Value) tensor.Value { return log1mexp(d.LogSF(x).Neg()) }
func (d GompertzDist) LogSF(x tensor.Value) tensor.Value {
	return x.Max(0.0).Mul(d.Rate).Expm1().Mul(d.Concentration).Neg()
}
func (d GompertzDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d GompertzDist) quantile(logp, logq tensor.Value) tensor.Value {
	return hazard(logp, logq).Div(d.Concentration).Log1p().Div(d.Rate)
}
