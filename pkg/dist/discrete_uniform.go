package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DiscreteUniformDist gives each integer from Low to High the same probability.
type DiscreteUniformDist struct {
	shape
	Low, High tensor.Value // I32
}

// DiscreteUniform returns the uniform distribution on the integers low, low+1, …, high.
func DiscreteUniform(low, high any) DiscreteUniformDist {
	p := newParams("DiscreteUniform")
	isInteger := func(v float64) bool { return v == math.Trunc(v) && math.Abs(v) < 1<<31 }
	take := func(name string, x any) tensor.Value {
		v := tensor.Lift(x)
		if v.DType().IsInt() {
			v = v.Float()
		}
		return p.take(name, v, 0, "an integer below 2³¹", isInteger)
	}
	lo, hi := take("low", low), take("high", high)
	d := DiscreteUniformDist{shape: p.shape(), Low: lo.Convert(tensor.I32), High: hi.Convert(tensor.I32)}
	checkOrder("DiscreteUniform", lo, hi.Add(1.0))
	return d
}

func (d DiscreteUniformDist) Support() Constraint               { return IntegerInterval(d.Low, d.High) }
func (d DiscreteUniformDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// Defined implements Integral.
func (d DiscreteUniformDist) Defined() tensor.Value { return d.Low.Le(d.High) }

// count returns the size of the support, as a float.
func (d DiscreteUniformDist) count() tensor.Value {
	return d.High.Float().Sub(d.Low.Float()).Add(1.0)
}

func (d DiscreteUniformDist) LogProb(x tensor.Value) tensor.Value {
	return d.full(within(d.Support().Check(x), d.count().Log().Neg()))
}

func (d DiscreteUniformDist) Mean() tensor.Value {
	return d.filled(d.High.Float().Add(d.Low.Float()).Mul(0.5))
}
func (d DiscreteUniformDist) Variance() tensor.Value {
	return d.filled(d.count().Square().Sub(1.0).Mul(1.0 / 12))
}

func (d DiscreteUniformDist) CDF(x tensor.Value) tensor.Value {
	return number(x).Floor().Sub(d.Low.Float()).Add(1.0).Div(d.count()).Clamp(0.0, 1.0)
}
func (d DiscreteUniformDist) LogCDF(x tensor.Value) tensor.Value { return d.CDF(x).Log() }
func (d DiscreteUniformDist) LogSF(x tensor.Value) tensor.Value {
	return d.High.Float().Sub(number(x).Floor()).Div(d.count()).Clamp(0.0, 1.0).Log()
}

func (d DiscreteUniformDist) Sample(k rng.Key, sample ...int) tensor.Value {
	step := k.Uniform(d.whole(sample)...).Mul(d.count()).Floor().Min(d.count().Sub(1.0))
	return step.Convert(tensor.I32).Add(d.Low)
}

func (d DiscreteUniformDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }
func (d DiscreteUniformDist) quantile(logp, logq tensor.Value) tensor.Value {
	return searchQuantile(d, logp, logq)
}
