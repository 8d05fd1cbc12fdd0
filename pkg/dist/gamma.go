package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// GammaDist is the gamma distribution with mean Concentration/Rate.
type GammaDist struct {
	shape
	Concentration, Rate tensor.Value
}

// Gamma returns the gamma distribution with concentration > 0 (shape) and rate > 0 (inverse scale).
func Gamma(concentration, rate any) GammaDist {
	p := newParams("Gamma")
	d := GammaDist{Concentration: p.positive("concentration", concentration), Rate: p.positive("rate", rate)}
	d.shape = p.shape()
	return d
}

func (d GammaDist) Support() Constraint               { return Positive }
func (d GammaDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d GammaDist) LogProb(x tensor.Value) tensor.Value {
	a := d.Concentration
	if areModerate(a) || havePerRow(x, 0, a, d.Rate) {
		in, logx := positiveLog(x)
		constant := a.Mul(d.Rate.Log()).Sub(a.Lgamma())
		return d.full(within(in, a.Sub(1.0).Mul(logx).Sub(d.Rate.Mul(x)).Add(constant)))
	}
	in := x.Gt(0.0)
	y := tensor.Select(in, x, 1.0)
	return d.full(within(in, peaked(a, y, d.Rate.Mul(a.Reciprocal()), 0).Sub(lgammaRest(a))))
}

func (d GammaDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return drawLogGamma(k, d.Concentration, d.whole(sample)).Exp().Div(d.Rate)
}

func (d GammaDist) Mean() tensor.Value     { return d.filled(d.Concentration.Div(d.Rate)) }
func (d GammaDist) Variance() tensor.Value { return d.filled(d.Concentration.Div(d.Rate.Square())) }

func (d GammaDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d GammaDist) LogCDF(x tensor.Value) tensor.Value {
	below, _ := special.LogGammaPQ(d.Concentration, x.Mul(d.Rate))
	return d.full(below)
}
func (d GammaDist) LogSF(x tensor.Value) tensor.Value {
	_, above := special.LogGammaPQ(d.Concentration, x.Mul(d.Rate))
	return d.full(above)
}
func (d GammaDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d GammaDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.full(special.GammaQuantile(d.Concentration, logp, logq).Div(d.Rate))
}

// Chi2Dist is the chi-squared distribution with DF degrees of freedom: Gamma(DF/2, 1/2).
type Chi2Dist struct {
	GammaDist
	DF tensor.Value
}

// Chi2 returns the chi-squared distribution with df > 0 degrees of freedom.
func Chi2(df any) Chi2Dist {
	p := newParams("Chi2")
	d := Chi2Dist{DF: p.positive("df", df)}
	half := d.DF.Mul(0.5)
	if x, ok := tensor.Static(d.DF); ok && d.DF.Rank() == 0 {
		half = tensor.Lift(0.5 * x[0]) // folded here, because a traced product is not static
	}
	d.GammaDist = GammaDist{p.shape(), half, tensor.Lift(0.5)}
	return d
}

// ExpandTo returns d with a wider batch shape.
func (d Chi2Dist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// InverseGammaDist is the distribution of 1/X for X ~ Gamma(Concentration, Rate).
type InverseGammaDist struct {
	shape
	Concentration, Rate tensor.Value
}

// InverseGamma returns the inverse gamma distribution with concentration > 0 and rate > 0 (often called scale).
func InverseGamma(concentration, rate any) InverseGammaDist {
	p := newParams("InverseGamma")
	d := InverseGammaDist{Concentration: p.positive("concentration", concentration), Rate: p.positive("rate", rate)}
	d.shape = p.shape()
	return d
}

func (d InverseGammaDist) Support() Constraint               { return Positive }
func (d InverseGammaDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d InverseGammaDist) LogProb(x tensor.Value) tensor.Value {
	in := x.Gt(0.0)
	y := tensor.Select(in, x, 1.0)
	a := d.Concentration
	if areModerate(a) || havePerRow(x, 0, a, d.Rate) {
		constant := a.Mul(d.Rate.Log()).Sub(a.Lgamma())
		return d.full(within(in, constant.Sub(a.Add(1.0).Mul(y.Log())).Sub(d.Rate.Div(y))))
	}
	inverse := y.Reciprocal()
	if isTransformed(y) { // written as an exponential, whose logarithm peaked takes
		inverse = y.Log().Neg().Exp()
	}
	return d.full(within(in, peaked(a, inverse, d.Rate.Mul(a.Reciprocal()), 0).Sub(lgammaRest(a)).Sub(y.Log().Mul(2.0))))
}

func (d InverseGammaDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return drawLogGamma(k, d.Concentration, d.whole(sample)).Neg().Exp().Mul(d.Rate)
}

// Mean is Inf for concentration ≤ 1.
func (d InverseGammaDist) Mean() tensor.Value {
	a := d.Concentration.Sub(1.0)
	return d.filled(tensor.Select(a.Gt(0.0), d.Rate.Div(a), math.Inf(1)))
}

// Variance is Inf for concentration ≤ 2.
func (d InverseGammaDist) Variance() tensor.Value {
	a := d.Concentration.Sub(1.0)
	return d.filled(tensor.Select(a.Gt(1.0), d.Rate.Div(a).Square().Div(a.Sub(1.0)), math.Inf(1)))
}

// inverse returns rate/x, which is distributed as Gamma(Concentration, 1). It is +Inf below the support.
func (d InverseGammaDist) inverse(x tensor.Value) tensor.Value {
	in := x.Gt(0.0)
	return tensor.Select(in, d.Rate.Div(tensor.Select(in, x, 1.0)), math.Inf(1))
}

func (d InverseGammaDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d InverseGammaDist) LogCDF(x tensor.Value) tensor.Value {
	_, above := special.LogGammaPQ(d.Concentration, d.inverse(x))
	return d.full(above)
}
func (d InverseGammaDist) LogSF(x tensor.Value) tensor.Value {
	below, _ := special.LogGammaPQ(d.Concentration, d.inverse(x))
	return d.full(below)
}
func (d InverseGammaDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d InverseGammaDist) quantile(logp, logq tensor.Value) tensor.Value {
	return d.full(d.Rate.Div(special.GammaQuantile(d.Concentration, logq, logp)))
}
