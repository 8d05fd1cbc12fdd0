package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// CensoredDist is Base censored at known bounds: values below Low are recorded as Low, and values above High as High.
type CensoredDist struct {
	shape
	Base      Distribution
	Low, High tensor.Value

	cdf CDF
}

// Censored returns the distribution of base censored to [low, high]: smaller values are recorded as low and larger ones
// as high. A nil bound means no censoring on that side. The base must have a CDF, as for Truncated.
func Censored(base Distribution, low, high any) CensoredDist {
	p := newParams("Censored")
	d := CensoredDist{Base: base, cdf: withCDF("Censored", base)}
	notNaN := func(v float64) bool { return !math.IsNaN(v) }
	if low != nil {
		d.Low = p.take("low", low, 0, "a number", notNaN)
	}
	if high != nil {
		d.High = p.take("high", high, 0, "a number", notNaN)
	}
	d.Low, d.High = finiteBound(d.Low, -1), finiteBound(d.High, 1)
	if d.Low.IsValid() && d.High.IsValid() {
		checkOrder("Censored", d.Low, d.High)
	}
	d.shape = censoredShape(p, base)
	return d
}

// withCDF returns base as a CDF, and fails if its CDF is not known.
func withCDF(name string, base Distribution) CDF {
	if !hasCDF(base) {
		tensor.Fail(name, "%s can not be censored: its distribution function is not known here, as those of Normal, StudentT, Gamma and others are", familyName(base))
	}
	return base.(CDF)
}

func censoredShape(p *params, base Distribution) shape {
	batch, ok := tensor.BroadcastShapes(p.shape().batch, base.Batch())
	if !ok {
		tensor.Fail(p.dist, "shape %v does not broadcast with batch shape %v of the base", p.shape().batch, base.Batch())
	}
	return shape{batch: batch}
}

// Support returns the support of the base, which contains the bounds.
func (d CensoredDist) Support() Constraint               { return d.Base.Support() }
func (d CensoredDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// LogProb is the log tail probability at a bound, the base's log density between the bounds, and -Inf outside them.
func (d CensoredDist) LogProb(x tensor.Value) tensor.Value {
	lp := d.Base.LogProb(x)
	v := number(x)
	if d.Low.IsValid() {
		lp = tensor.Select(v.Le(d.Low), within(v.Eq(d.Low), d.cdf.LogCDF(d.Low)), lp)
	}
	if d.High.IsValid() {
		edge := d.High
		if d.Base.Support().Discrete() {
			edge = edge.Sub(1.0) // P(X ≥ high)
		}
		lp = tensor.Select(v.Ge(d.High), within(v.Eq(d.High), d.cdf.LogSF(edge)), lp)
	}
	return d.full(lp)
}

func (d CensoredDist) Sample(k rng.Key, sample ...int) tensor.Value {
	x := Expand(d.Base, d.batch...).Sample(k, sample...)
	if d.Low.IsValid() {
		x = x.Max(d.Low.Convert(x.DType()))
	}
	if d.High.IsValid() {
		x = x.Min(d.High.Convert(x.DType()))
	}
	return x
}

// side is the direction of censoring.
type side uint8

const (
	leftSide  side = iota // the true value is at most the observed one
	rightSide             // the true value is above the observed one
	anySide               // given by each observation's censoring code
)

// MarkedDist is Base with indicators of which observations are censored.
type MarkedDist struct {
	shape
	Base     Distribution
	Censored tensor.Value // Bool

	cdf          CDF
	side         side
	marks, upper tensor.Value // set by Marked only
}

// LeftCensored returns base with left-censored observations. Where censored (bool, or 0 and 1) is true, the observation
// is an upper bound on the true value.
func LeftCensored(base Distribution, censored any) MarkedDist {
	return marked("LeftCensored", base, censored, leftSide)
}

// RightCensored returns base with right-censored observations. Where censored (bool, or 0 and 1) is true, the true
// value is above the observation, like the survival time of a subject who is still alive.
func RightCensored(base Distribution, censored any) MarkedDist {
	return marked("RightCensored", base, censored, rightSide)
}

// Marked returns base with mixed censoring. marks uses the codes of brms: -1 is left-censored, 0 is uncensored, 1 is
// right-censored, and 2 is interval-censored, with the true value above the observation and at most upper. upper may be
// nil if no mark is 2.
func Marked(base Distribution, marks, upper any) MarkedDist {
	d := marked("Marked", base, marks, anySide)
	if d.marks = number(tensor.Lift(marks)); upper != nil {
		d.upper = number(tensor.Lift(upper))
	}
	return d
}

func marked(name string, base Distribution, censored any, s side) MarkedDist {
	marks := tensor.Lift(censored)
	if marks.DType() != tensor.Bool {
		marks = nonZero(marks)
	}
	batch, ok := tensor.BroadcastShapes(marks.Shape(), base.Batch())
	if !ok {
		tensor.Fail(name, "censored %s does not broadcast with batch shape %v of the base: want a mark for each row", marks, base.Batch())
	}
	return MarkedDist{shape: shape{batch: batch}, Base: base, Censored: marks, cdf: withCDF(name, base), side: s}
}

// Name returns the name of d's constructor, for messages.
func (d MarkedDist) Name() string {
	return [...]string{leftSide: "LeftCensored", rightSide: "RightCensored", anySide: "Marked"}[d.side]
}

func (d MarkedDist) Support() Constraint               { return d.Base.Support() }
func (d MarkedDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d MarkedDist) LogProb(x tensor.Value) tensor.Value {
	beyond := d.cdf.LogSF
	switch d.side {
	case leftSide:
		beyond = d.cdf.LogCDF
	case anySide:
		beyond = d.asMarked
	}
	return d.full(tensor.Select(d.Censored, beyond(x), d.Base.LogProb(x)))
}

// asMarked returns the log probability of the interval that each censored observation represents.
func (d MarkedDist) asMarked(x tensor.Value) tensor.Value {
	lp := tensor.Select(d.marks.Lt(0.0), d.cdf.LogCDF(x), d.cdf.LogSF(x))
	if !d.upper.IsValid() {
		return lp
	}
	between, low := d.marks.Gt(1.0), number(x)
	return tensor.Select(between, logBetween(d.cdf, low, tensor.Select(between, d.upper, low.Add(1.0))), lp)
}

// Bounds returns the interval that an observation x represents. Both ends equal x if it is uncensored; an unbounded end
// is infinite.
func (d MarkedDist) Bounds(x tensor.Value) (lower, upper tensor.Value) {
	x = number(x)
	switch d.side {
	case leftSide:
		return tensor.Select(d.Censored, math.Inf(-1), x), x
	case rightSide:
		return x, tensor.Select(d.Censored, math.Inf(1), x)
	}
	upper = tensor.Select(d.marks.Gt(0.0), math.Inf(1), x)
	if d.upper.IsValid() {
		upper = tensor.Select(d.marks.Gt(1.0), d.upper, upper)
	}
	return tensor.Select(d.marks.Lt(0.0), math.Inf(-1), x), upper
}

// Sample draws uncensored values from the base.
func (d MarkedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return Expand(d.Base, d.batch...).Sample(k, sample...)
}
