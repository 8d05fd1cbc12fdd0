package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// ZipfDist is the distribution on 1, 2, … with probabilities proportional to x^-Power.
type ZipfDist struct {
	shape
	Power tensor.Value
}

// Zipf returns the Zipf (zeta) distribution of ranks, with probabilities ∝ x^-power and power > 1.
func Zipf(power any) ZipfDist {
	p := newParams("Zipf")
	d := ZipfDist{Power: p.take("power", power, 0, "> 1", func(v float64) bool { return v > 1 && isFinite(v) })}
	d.shape = p.shape()
	return d
}

func (d ZipfDist) Support() Constraint               { return PositiveInteger }
func (d ZipfDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// zeta returns log ζ(power - less).
func (d ZipfDist) zeta(less float64) tensor.Value {
	return special.LogZeta(d.Power.Sub(less), tensor.Lift(1.0))
}

func (d ZipfDist) LogProb(x tensor.Value) tensor.Value {
	in := PositiveInteger.Check(x)
	return d.full(within(in, d.Power.Mul(tensor.Select(in, number(x), 1.0).Log()).Add(d.zeta(0)).Neg()))
}

func (d ZipfDist) CDF(x tensor.Value) tensor.Value { return d.LogSF(x).Expm1().Neg() }
func (d ZipfDist) LogCDF(x tensor.Value) tensor.Value {
	in := number(x).Ge(1.0)
	return within(in, log1mexp(tensor.Select(in, d.LogSF(x).Neg(), 1.0)))
}

// LogSF is the log of ζ(power, x+1)/ζ(power).
func (d ZipfDist) LogSF(x tensor.Value) tensor.Value {
	k := number(x).Floor().Max(0.0)
	return d.full(special.LogZeta(d.Power, k.Add(1.0)).Sub(d.zeta(0)))
}

func (d ZipfDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile starts its search from the approximation of the tail by the integral of x^-power.
func (d ZipfDist) quantile(logp, logq tensor.Value) tensor.Value {
	in := logp.Gt(minusInf).And(logq.Gt(minusInf))
	p, q := tensor.Select(in, logp, -log2), tensor.Select(in, logq, -log2)
	less := d.Power.Sub(1.0)
	guess := q.Add(d.zeta(0)).Add(less.Log()).Div(less.Neg()).Exp().Min(math.MaxFloat32)
	k := searchCount(d, p, q, guess, guess).Max(1.0)
	return d.full(tensor.Select(in, k, tensor.Select(logp.Lt(logq), 1.0, tensor.Select(logq.Lt(logp), math.Inf(1), math.NaN()))).StopGradient())
}

// Mean is Inf for powers up to 2.
func (d ZipfDist) Mean() tensor.Value {
	in := d.Power.Gt(2.0)
	safe := ZipfDist{Power: tensor.Select(in, d.Power, 3.0)}
	return d.filled(tensor.Select(in, safe.zeta(1).Sub(safe.zeta(0)).Exp(), math.Inf(1)))
}

// Variance is Inf for powers up to 3.
func (d ZipfDist) Variance() tensor.Value {
	in := d.Power.Gt(3.0)
	safe := ZipfDist{Power: tensor.Select(in, d.Power, 4.0)}
	square := safe.zeta(2).Sub(safe.zeta(0)).Exp()
	return d.filled(tensor.Select(in, square.Sub(safe.zeta(1).Sub(safe.zeta(0)).Exp().Square()), math.Inf(1)))
}

// Sample uses rejection sampling with powers of uniform variables as proposals: Devroye (1986), "Non-uniform random
// variate generation", section X.6.1. Draws are floats.
func (d ZipfDist) Sample(k rng.Key, sample ...int) tensor.Value {
	all := d.whole(sample)
	valid := d.Power.Gt(1.0).And(d.Power.IsFinite())
	less := tensor.Select(valid, d.Power, 2.0).Sub(1.0)
	b := less.Mul(log2).Exp()
	us, vs := k.Fold(0), k.Fold(1)
	x := reject(k, all, valid.Not(), func(round tensor.Value) (x, accept tensor.Value) {
		x = us.At(round).Uniform(all...).Log().Div(less).Neg().Exp().Floor()
		t := x.Reciprocal().Log1p().Mul(less)
		return x, vs.At(round).Uniform(all...).Mul(x).Mul(t.Expm1()).Div(b.Sub(1.0)).Le(t.Exp().Div(b))
	})
	return tensor.Select(valid, x, math.NaN())
}
