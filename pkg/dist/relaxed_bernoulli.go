package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// RelaxedBernoulliDist is a continuous relaxation of the Bernoulli distribution: sigmoid((logits + L)/Temperature) for
// a standard logistic L.
type RelaxedBernoulliDist struct {
	shape
	Temperature, logits tensor.Value
}

// RelaxedBernoulli returns the relaxed Bernoulli distribution on (0, 1) with temperature > 0 and probability probs. At
// low temperatures it concentrates near 0 and 1.
func RelaxedBernoulli(temperature, probs any) RelaxedBernoulliDist {
	p := newParams("RelaxedBernoulli")
	d := RelaxedBernoulliDist{Temperature: p.positive("temperature", temperature), logits: logit(p.unit("probs", probs))}
	d.shape = p.shape()
	return d
}

// RelaxedBernoulliLogits is RelaxedBernoulli with probability sigmoid(logits).
func RelaxedBernoulliLogits(temperature, logits any) RelaxedBernoulliDist {
	p := newParams("RelaxedBernoulliLogits")
	d := RelaxedBernoulliDist{Temperature: p.positive("temperature", temperature), logits: p.real("logits", logits)}
	d.shape = p.shape()
	return d
}

func (d RelaxedBernoulliDist) Support() Constraint {
	return bounded{lo: tensor.Lift(0.0), hi: tensor.Lift(1.0), openLo: true, openHi: true}
}
func (d RelaxedBernoulliDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// noise returns the mask 0 < x < 1, the logistic variable that corresponds to x, log x and log(1-x).
func (d RelaxedBernoulliDist) noise(x tensor.Value) (in, l, log, rest tensor.Value) {
	in = d.Support().Check(x)
	y := tensor.Select(in, x, 0.5)
	log, rest = y.Log(), y.Neg().Log1p()
	return in, log.Sub(rest).Mul(d.Temperature).Sub(d.logits), log, rest
}

// LogProb uses the log distance to the nearer endpoint only once, times temperature - 1, to avoid cancellation at
// temperature 1.
func (d RelaxedBernoulliDist) LogProb(x tensor.Value) tensor.Value {
	in, l, log, rest := d.noise(x)
	low := l.Lt(0.0)
	near, far := tensor.Select(low, log, rest), tensor.Select(low, rest, log)
	lp := d.Temperature.Sub(1.0).Mul(near).Sub(d.Temperature.Add(1.0).Mul(far))
	shift := tensor.Select(low, d.logits, d.logits.Neg())
	return d.full(within(in, lp.Sub(shift).Sub(tensor.Select(low, l, l.Neg()).Softplus().Mul(2.0)).Add(d.Temperature.Log())))
}

func (d RelaxedBernoulliDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return inside(logit(k.Uniform(d.whole(sample)...)).Add(d.logits).Div(d.Temperature).Sigmoid())
}

func (d RelaxedBernoulliDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d RelaxedBernoulliDist) LogCDF(x tensor.Value) tensor.Value {
	in, l, _, _ := d.noise(x)
	return tensor.Select(in, l.Neg().Softplus().Neg(), tensor.Select(x.Le(0.0), minusInf, 0.0))
}
func (d RelaxedBernoulliDist) LogSF(x tensor.Value) tensor.Value {
	in, l, _, _ := d.noise(x)
	return tensor.Select(in, l.Softplus().Neg(), tensor.Select(x.Le(0.0), 0.0, minusInf))
}
func (d RelaxedBernoulliDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

func (d RelaxedBernoulliDist) quantile(logp, logq tensor.Value) tensor.Value {
	return logp.Sub(logq).Add(d.logits).Div(d.Temperature).Sigmoid()
}
