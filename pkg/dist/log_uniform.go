package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogUniformDist is the distribution of exp U for U uniform between log Low and log High.
type LogUniformDist struct {
	shape
	Low, High tensor.Value
}

// LogUniform returns the log-uniform (reciprocal) distribution on [low, high], 0 < low < high.
func LogUniform(low, high any) LogUniformDist {
	p := newParams("LogUniform")
	d := LogUniformDist{Low: p.positive("low", low), High: p.positive("high", high)}
	d.shape = p.shape()
	checkOrder("LogUniform", d.Low, d.High)
	return d
}

func (d LogUniformDist) Support() Constraint               { return bounded{lo: d.Low, hi: d.High} }
func (d LogUniformDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// width returns log(high/low).
func (d LogUniformDist) width() tensor.Value { return d.High.Sub(d.Low).Div(d.Low).Log1p() }

func (d LogUniformDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	return d.full(within(in, tensor.Select(in, x, 1.0).Log().Neg().Sub(d.width().Log())))
}

func (d LogUniformDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return k.Uniform(d.whole(sample)...).Mul(d.width()).Exp().Mul(d.Low).Min(d.High)
}

func (d LogUniformDist) Mean() tensor.Value { return d.filled(d.High.Sub(d.Low).Div(d.width())) }
func (d LogUniformDist) Variance() tensor.Value {
	gap, w := d.High.Sub(d.Low), d.width()
	return d.filled(gap.Div(w).Mul(d.High.Add(d.Low).Mul(0.5).Sub(gap.Div(w))))
}

func (d LogUniformDist) CDF(x tensor.Value) tensor.Value {
	above := x.Clamp(d.Low, d.High).Sub(d.Low).Div(d.Low).Log1p()
	return above.Div(d.width())
}
func (d LogUniformDist) LogCDF(x tensor.Value) tensor.Value { return d.CDF(x).Log() }
func (d LogUniformDist) LogSF(x tensor.Value) tensor.Value {
	y := x.Clamp(d.Low, d.High)
	return d.High.Sub(y).Div(y).Log1p().Div(d.width()).Log()
}
func (d LogUniformDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile computes from the nearer bound, for accuracy.
func (d LogUniformDist) quantile(logp, logq tensor.Value) tensor.Value {
	w := d.width()
	fromLow, fromHigh := d.Low.Mul(logp.Exp().Mul(w).Exp()), d.High.Mul(logq.Exp().Mul(w).Neg().Exp())
	return tensor.Select(logp.Lt(logq), fromLow, fromHigh)
}
