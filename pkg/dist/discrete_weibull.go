package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DiscreteWeibullDist is the distribution on 0, 1, … with P(X ≥ k) = Q^(k^Beta).
type DiscreteWeibullDist struct {
	shape
	Q, Beta tensor.Value
}

// DiscreteWeibull returns the distribution of a Weibull variable rounded down. q in (0, 1) is P(X > 0), and the shape
// beta > 0 controls how the hazard changes over time.
func DiscreteWeibull(q, beta any) DiscreteWeibullDist {
	p := newParams("DiscreteWeibull")
	d := DiscreteWeibullDist{
		Q:    p.take("q", q, 0, "in (0, 1)", func(v float64) bool { return v > 0 && v < 1 }),
		Beta: p.positive("beta", beta),
	}
	d.shape = p.shape()
	return d
}

func (d DiscreteWeibullDist) Support() Constraint               { return NonNegativeInteger }
func (d DiscreteWeibullDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log of q^(k^β) - q^((k+1)^β).
func (d DiscreteWeibullDist) LogProb(x tensor.Value) tensor.Value {
	in := NonNegativeInteger.Check(x)
	k := tensor.Select(in, number(x), 0.0)
	zero := k.Eq(0.0)
	safe := tensor.Select(zero, 1.0, k)
	power := safe.Log().Mul(d.Beta).Exp()
	rise := tensor.Select(zero, 1.0, power.Mul(safe.Reciprocal().Log1p().Mul(d.Beta).Expm1()))
	rate := d.Q.Log()
	return d.full(within(in, tensor.Select(zero, 0.0, power.Mul(rate)).Add(log1mexp(rise.Mul(rate).Neg()))))
}

func (d DiscreteWeibullDist) CDF(x tensor.Value) tensor.Value { return d.LogSF(x).Expm1().Neg() }
func (d DiscreteWeibullDist) LogCDF(x tensor.Value) tensor.Value {
	in := number(x).Ge(0.0)
	return within(in, log1mexp(tensor.Select(in, d.LogSF(x).Neg(), 1.0)))
}
func (d DiscreteWeibullDist) LogSF(x tensor.Value) tensor.Value {
	next := number(x).Floor().Add(1.0)
	in := next.Gt(0.0)
	return d.full(tensor.Select(in, tensor.Select(in, next, 1.0).Log().Mul(d.Beta).Exp().Mul(d.Q.Log()), 0.0))
}

func (d DiscreteWeibullDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile rounds up only values that exceed an integer by more than rounding error.
func (d DiscreteWeibullDist) quantile(_, logq tensor.Value) tensor.Value {
	return d.full(d.age(logq).Mul(1 - 0x1p-46).Ceil().Sub(1.0).Max(0.0).StopGradient())
}

// age returns the t with P(X ≥ t) = exp(logq) under the continuous Weibull distribution.
func (d DiscreteWeibullDist) age(logq tensor.Value) tensor.Value {
	return logq.Div(d.Q.Log()).Log().Div(d.Beta).Exp()
}

// Sample rounds a Weibull variable down.
func (d DiscreteWeibullDist) Sample(k rng.Key, sample ...int) tensor.Value {
	x := d.age(k.Uniform(d.whole(sample)...).Log()).Floor()
	return tensor.Select(d.Q.Gt(0.0).And(d.Q.Lt(1.0)), x, math.NaN())
}
