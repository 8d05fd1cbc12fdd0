package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// GammaPoissonDist is a Poisson distribution whose rate is Gamma(Concentration, Rate).
type GammaPoissonDist struct {
	shape
	Concentration, Rate tensor.Value
}

// GammaPoisson returns the distribution of Poisson counts whose rate is Gamma(concentration, rate): a negative binomial
// with mean concentration/rate.
func GammaPoisson(concentration, rate any) GammaPoissonDist {
	p := newParams("GammaPoisson")
	d := GammaPoissonDist{Concentration: p.positive("concentration", concentration), Rate: p.positive("rate", rate)}
	d.shape = p.shape()
	return d
}

func (d GammaPoissonDist) Support() Constraint               { return NonNegativeInteger }
func (d GammaPoissonDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of Γ(x+c)/(Γ(c) x!) (r/(1+r))^c (1+r)^-x.
func (d GammaPoissonDist) LogProb(x tensor.Value) tensor.Value {
	k, minusLogFactorial := counts(x)
	lp := lgammaRise(d.Concentration, k).Add(minusLogFactorial)
	return d.full(lp.Sub(d.Concentration.Mul(d.Rate.Reciprocal().Log1p())).Sub(k.Mul(d.Rate.Log1p())))
}

func (d GammaPoissonDist) Mean() tensor.Value { return d.filled(d.Concentration.Div(d.Rate)) }
func (d GammaPoissonDist) Variance() tensor.Value {
	return d.filled(d.Concentration.Div(d.Rate).Mul(d.Rate.Reciprocal().Add(1.0)))
}

func (d GammaPoissonDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	return drawPoisson(k.Fold(1), drawLogGamma(k.Fold(0), d.Concentration, all).Exp().Div(d.Rate), all)
}

// logs returns the log CDF and log survival function, from P(X ≤ k) = I_r/(1+r)(concentration, k+1).
func (d GammaPoissonDist) logs(k tensor.Value) (below, above tensor.Value) {
	sum := d.Rate.Add(1.0)
	return special.LogBetaPQ(d.Concentration, k.Add(1.0), d.Rate.Div(sum), sum.Reciprocal())
}

func (d GammaPoissonDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d GammaPoissonDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := countLogs(x, tensor.Value{}, d.logs)
	return d.full(below)
}
func (d GammaPoissonDist) LogSF(x tensor.Value) tensor.Value {
	_, above := countLogs(x, tensor.Value{}, d.logs)
	return d.full(above)
}
func (d GammaPoissonDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d GammaPoissonDist) quantile(logp, logq tensor.Value) tensor.Value {
	return leastCount(d, logp, logq, tensor.Value{})
}

func (d GammaPoissonDist) biased() (factor tensor.Value, y count) {
	factor = d.Concentration.Div(d.Rate)
	d.Concentration = d.Concentration.Add(1.0)
	return factor, d
}
