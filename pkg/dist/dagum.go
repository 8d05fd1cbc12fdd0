package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DagumDist is the Dagum distribution: P(X ≤ x) = (1 + (x/Scale)^-Sharpness)^-Concentration.
type DagumDist struct {
	shape
	Concentration, Sharpness, Scale tensor.Value
}

// Dagum returns the Dagum distribution, used for incomes, with concentration, sharpness and scale > 0 (often called p,
// a and b).
func Dagum(concentration, sharpness, scale any) DagumDist {
	p := newParams("Dagum")
	d := DagumDist{
		Concentration: p.positive("concentration", concentration), Sharpness: p.positive("sharpness", sharpness),
		Scale: p.positive("scale", scale),
	}
	d.shape = p.shape()
	return d
}

func (d DagumDist) Support() Constraint               { return Positive }
func (d DagumDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// logPower returns the mask x > 0, log x, and log (x/scale)^sharpness.
func (d DagumDist) logPower(x tensor.Value) (in, logx, power tensor.Value) {
	in, logx = positiveLog(x)
	return in, logx, logx.Sub(d.Scale.Log()).Mul(d.Sharpness)
}

func (d DagumDist) LogProb(x tensor.Value) tensor.Value {
	in, logx, l := d.logPower(x)
	lp := d.Concentration.Mul(l.Neg().Softplus()).Add(l.Softplus()).Add(logx).Neg()
	return d.full(within(in, lp.Add(d.Concentration.Log().Add(d.Sharpness.Log()))))
}

func (d DagumDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return d.quantile(u.Log(), u.Neg().Log1p())
}

// moment returns E (X/Scale)^n = p·B(p + n/a, 1 - n/a), Inf for a ≤ n.
func (d DagumDist) moment(n float64) tensor.Value {
	exists := d.Sharpness.Gt(n)
	r := tensor.Select(exists, d.Sharpness, n+1).Reciprocal().Mul(n)
	m := lbeta(d.Concentration.Add(r), r.Neg().Add(1.0)).Exp().Mul(d.Concentration)
	return tensor.Select(exists, m, math.Inf(1))
}

func (d DagumDist) Mean() tensor.Value { return d.filled(d.moment(1).Mul(d.Scale)) }
func (d DagumDist) Variance() tensor.Value {
	second := d.moment(2)
	finite := second.Sub(d.moment(1).Square()).Mul(d.Scale.Square())
	return d.filled(tensor.Select(second.IsFinite(), finite, math.Inf(1)))
}

func (d DagumDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d DagumDist) LogCDF(x tensor.Value) tensor.Value {
	in, _, l := d.logPower(x)
	return within(in, l.Neg().Softplus().Mul(d.Concentration).Neg())
}

// LogSF is log(1 - exp(-exp h)) with exp h = p·softplus(-l), which tends to p·exp(-l) in the far tail.
func (d DagumDist) LogSF(x tensor.Value) tensor.Value {
	in, _, l := d.logPower(x)
	far := l.Gt(-tinyLog)
	h := tensor.Select(far, l.Neg(), tensor.Select(far, 0.0, l.Neg()).Softplus().Log()).Add(d.Concentration.Log())
	return tensor.Select(in, logPassed(h), 0.0)
}
func (d DagumDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile solves (x/scale)^-sharpness = exp(s) - 1 with s = -logp/p.
func (d DagumDist) quantile(logp, logq tensor.Value) tensor.Value {
	logs := logHazard(logq, logp).Sub(d.Concentration.Log())
	s := logs.Exp()
	far := logs.Lt(tinyLog)
	l := tensor.Select(far, logs, s.Add(log1mexp(tensor.Select(far, 1.0, s))))
	return l.Neg().Div(d.Sharpness).Exp().Mul(d.Scale)
}
