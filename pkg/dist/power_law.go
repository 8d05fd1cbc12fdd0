package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LowerTruncatedPowerLaw returns the distribution with density ∝ x^alpha for x ≥ low > 0, with alpha < -1. It is a
// Pareto distribution.
func LowerTruncatedPowerLaw(alpha, low any) ParetoDist {
	p := newParams("LowerTruncatedPowerLaw")
	a := p.take("alpha", alpha, 0, "below -1", func(v float64) bool { return v < -1 && isFinite(v) })
	d := ParetoDist{Scale: p.positive("low", low), Alpha: a.Neg().Sub(1.0)}
	d.shape = p.shape()
	return d
}

// DoublyTruncatedPowerLawDist has density ∝ x^Alpha on [Low, High].
type DoublyTruncatedPowerLawDist struct {
	shape
	Alpha, Low, High tensor.Value
}

// DoublyTruncatedPowerLaw returns the distribution with density ∝ x^alpha on [low, high], 0 < low < high.
func DoublyTruncatedPowerLaw(alpha, low, high any) DoublyTruncatedPowerLawDist {
	p := newParams("DoublyTruncatedPowerLaw")
	d := DoublyTruncatedPowerLawDist{Alpha: p.real("alpha", alpha), Low: p.positive("low", low), High: p.positive("high", high)}
	d.shape = p.shape()
	checkOrder("DoublyTruncatedPowerLaw", d.Low, d.High)
	return d
}

func (d DoublyTruncatedPowerLawDist) Support() Constraint               { return bounded{lo: d.Low, hi: d.High} }
func (d DoublyTruncatedPowerLawDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// logarithm returns the parameters of l = log(x/low), which has density ∝ exp(slope·l) on [0, width].
func (d DoublyTruncatedPowerLawDist) logarithm() (slope, width tensor.Value) {
	return d.Alpha.Add(1.0), logQuotient(d.High, d.Low)
}

// logQuotient returns log(x/y), computed from x - y so that it is accurate when x is close to y.
func logQuotient(x, y tensor.Value) tensor.Value { return x.Sub(y).Div(y).Log1p() }

func (d DoublyTruncatedPowerLawDist) LogProb(x tensor.Value) tensor.Value {
	in := d.Support().Check(x)
	y := tensor.Select(in, x, d.Low)
	slope, width := d.logarithm()
	norm := width.Log().Add(logExpRatio(slope.Mul(width)))
	return d.full(within(in, slope.Mul(logQuotient(y, d.Low)).Sub(y.Log()).Sub(norm)))
}

func (d DoublyTruncatedPowerLawDist) Sample(k rng.Key, sample ...int) tensor.Value {
	u := k.Uniform(d.whole(sample)...)
	return d.quantile(u.Log(), u.Neg().Log1p())
}

// moment returns E (X/Low)^n.
func (d DoublyTruncatedPowerLawDist) moment(n float64) tensor.Value {
	slope, width := d.logarithm()
	return logExpRatio(slope.Add(n).Mul(width)).Sub(logExpRatio(slope.Mul(width))).Exp()
}

func (d DoublyTruncatedPowerLawDist) Mean() tensor.Value { return d.filled(d.moment(1).Mul(d.Low)) }
func (d DoublyTruncatedPowerLawDist) Variance() tensor.Value {
	return d.filled(d.moment(2).Sub(d.moment(1).Square()).Mul(d.Low.Square()))
}

func (d DoublyTruncatedPowerLawDist) CDF(x tensor.Value) tensor.Value { return d.LogCDF(x).Exp() }
func (d DoublyTruncatedPowerLawDist) LogCDF(x tensor.Value) tensor.Value {
	slope, width := d.logarithm()
	return logShare(logQuotient(x.Clamp(d.Low, d.High), d.Low), width, slope)
}
func (d DoublyTruncatedPowerLawDist) LogSF(x tensor.Value) tensor.Value {
	slope, width := d.logarithm()
	return logShare(logQuotient(d.High, x.Clamp(d.Low, d.High)), width, slope.Neg())
}

// logShare returns the log of ∫₀ˡ exp(slope·s) ds divided by the same integral up to width.
func logShare(l, width, slope tensor.Value) tensor.Value {
	return l.Log().Sub(width.Log()).Add(logExpRatio(slope.Mul(l)).Sub(logExpRatio(slope.Mul(width))))
}

func (d DoublyTruncatedPowerLawDist) ICDF(q tensor.Value) tensor.Value { return quantileOf(d, q) }

// quantile computes from the nearer bound, for accuracy.
func (d DoublyTruncatedPowerLawDist) quantile(logp, logq tensor.Value) tensor.Value {
	slope, width := d.logarithm()
	from := func(log, slope tensor.Value) tensor.Value { // the l with logShare(l) = log
		v := log.Add(width.Log()).Add(logExpRatio(slope.Mul(width))).Exp()
		return v.Mul(logRatio(slope.Mul(v)))
	}
	x := tensor.Select(logp.Lt(logq), d.Low.Mul(from(logp, slope).Exp()), d.High.Mul(from(logq, slope.Neg()).Neg().Exp()))
	return x.Clamp(d.Low, d.High)
}
