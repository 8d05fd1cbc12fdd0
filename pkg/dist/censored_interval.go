package dist

import (
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// IntervalCensoredDist is Base with interval censoring: only two bounds on each value are observed.
type IntervalCensoredDist struct {
	shape
	Base Distribution

	cdf CDF
}

// IntervalCensored returns base with interval-censored observations. Each observation is a pair of bounds: the true
// value is above the first and at most the second. A bound may be infinite, and equal bounds denote an exact
// observation.
func IntervalCensored(base Distribution) IntervalCensoredDist {
	return IntervalCensoredDist{shape: shape{batch: base.Batch(), event: []int{2}}, Base: base, cdf: withCDF("IntervalCensored", base)}
}

func (d IntervalCensoredDist) Support() Constraint { return limits{} }

// ExpandTo expands the base.
func (d IntervalCensoredDist) ExpandTo(batch []int) Distribution {
	return IntervalCensored(Expand(d.Base, batch...))
}

func (d IntervalCensoredDist) LogProb(x tensor.Value) tensor.Value {
	low, high := number(x.Take(0, -1)), number(x.Take(1, -1))
	known := low.Eq(high)
	between := logBetween(d.cdf, tensor.Select(known, 0.0, low), tensor.Select(known, 1.0, high))
	lp := tensor.Select(known, d.Base.LogProb(tensor.Select(known, low, 0.5)), between)
	return d.full(within(low.Le(high), lp))
}

// Sample draws exact observations: both bounds equal the value.
func (d IntervalCensoredDist) Sample(k rng.Key, sample ...int) tensor.Value {
	x := d.Base.Sample(k, sample...)
	return tensor.Stack(-1, x, x)
}

// limits is the set of ordered pairs of bounds, either of which may be infinite.
type limits struct{}

func (limits) Check(x tensor.Value) tensor.Value { return x.Take(0, -1).Le(x.Take(1, -1)) }
func (limits) EventDim() int                     { return 1 }
func (limits) Discrete() bool                    { return false }
func (limits) String() string                    { return "two limits in order" }
