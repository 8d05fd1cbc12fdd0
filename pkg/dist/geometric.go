package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// GeometricDist is the distribution of the number of failures before the first success, with success probability probs
// = sigmoid(logits). It is parameterised by either probs or logits.
type GeometricDist struct {
	shape
	probs, logits tensor.Value
}

// Geometric returns the distribution of the number of failures before the first success, with success probability probs
// in (0, 1].
func Geometric(probs any) GeometricDist {
	p := newParams("Geometric")
	d := GeometricDist{probs: p.take("probs", probs, 0, "in (0, 1]", func(v float64) bool { return v > 0 && v <= 1 })}
	d.shape = p.shape()
	return d
}

// GeometricLogits is Geometric with success probability sigmoid(logits).
func GeometricLogits(logits any) GeometricDist {
	p := newParams("GeometricLogits")
	d := GeometricDist{logits: p.real("logits", logits)}
	d.shape = p.shape()
	return d
}

func (d GeometricDist) Support() Constraint               { return NonNegativeInteger }
func (d GeometricDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d GeometricDist) LogProb(x tensor.Value) tensor.Value {
	in := NonNegativeInteger.Check(x)
	k := tensor.Select(in, number(x), 0.0)
	if d.probs.IsValid() {
		return d.full(within(in, xlog1my(k, d.probs).Add(d.probs.Log())))
	}
	return d.full(within(in, k.Mul(d.logits.Softplus()).Add(d.logits.Neg().Softplus()).Neg()))
}

// logFailure returns log(1 - probs).
func (d GeometricDist) logFailure() tensor.Value {
	if d.probs.IsValid() {
		return d.probs.Neg().Log1p()
	}
	return d.logits.Softplus().Neg()
}

// Mean is the odds of failure.
func (d GeometricDist) Mean() tensor.Value {
	if d.probs.IsValid() {
		return d.filled(d.probs.Neg().Add(1.0).Div(d.probs))
	}
	return d.filled(d.logits.Neg().Exp())
}

func (d GeometricDist) Variance() tensor.Value {
	mean := d.Mean()
	return mean.Mul(mean.Add(1.0))
}

func (d GeometricDist) CDF(x tensor.Value) tensor.Value { return d.LogSF(x).Expm1().Neg() }

func (d GeometricDist) LogCDF(x tensor.Value) tensor.Value {
	none := number(x).Lt(0.0)
	return within(none.Not(), log1mexp(tensor.Select(none, 1.0, d.LogSF(x).Neg())))
}

func (d GeometricDist) LogSF(x tensor.Value) tensor.Value {
	return number(x).Floor().Add(1.0).Max(0.0).Mul(d.logFailure())
}

func (d GeometricDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d GeometricDist) quantile(logp, logq tensor.Value) tensor.Value {
	return leastCount(d, logp, logq, tensor.Value{})
}

// biased returns the size-biased form, a negative binomial with two successes.
func (d GeometricDist) biased() (factor tensor.Value, y count) {
	next := NegativeBinomialDist{shape: d.shape, concentration: tensor.Lift(2.0)}
	if d.probs.IsValid() {
		next.probs = d.probs.Neg().Add(1.0)
	} else {
		next.logits = d.logits.Neg()
	}
	return d.Mean(), next
}

// Sample rounds an exponential variable down.
func (d GeometricDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return k.Uniform(d.whole(sample)...).Log().Div(d.logFailure()).Floor().Abs() // 0/-Inf is -0
}
