// Package dist provides probability distributions, constraints, bijectors (NumPyro's biject_to) and KL divergences.
//
// Distributions are traced: LogProb and Sample record instructions in a program and compute nothing themselves.
// Constructors take Values, Go numbers or slices, which broadcast to the batch shape. A distribution whose parameters
// are all Go numbers can be used in any trace. Names and parameterisations follow NumPyro.
//
// A parameter that is known at trace time is validated then: a negative scale panics with a *tensor.Error that names
// the distribution, the parameter and the value. A traced parameter outside its domain gives NaN.
package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogProb returns the log density of d at x. It is like d.LogProb, but x may also be a Go number or a slice.
func LogProb(d Distribution, x any) tensor.Value { return d.LogProb(tensor.Lift(x)) }

// Distribution is a batch of independent distributions over values of one event shape.
type Distribution interface {
	// Batch returns the batch shape; callers must not change the slice.
	Batch() []int

	// Event returns the shape of one value, empty for scalars; callers must not change the slice.
	Event() []int

	// Support returns the set of values on which the density is defined.
	Support() Constraint

	// LogProb returns the log density (or log mass) of x, whose shape ends in Event(). The result has x's batch shape
	// broadcast with Batch(). It is -Inf for a scalar x outside the support. For vectors and matrices it is -Inf only
	// for violations that the density itself detects, such as a negative entry of a simplex; Support().Check tests them
	// all.
	LogProb(x tensor.Value) tensor.Value

	// Sample returns independent draws of shape sample + Batch() + Event(), determined by k. Draws have the trace's
	// float type, even counts: no integer type holds every draw of Poisson, NegativeBinomial or Binomial. Draws of
	// Bernoulli and Categorical, which serve as indices, are I32. Rejection samplers use k's leaf as their iteration
	// counter.
	Sample(k rng.Key, sample ...int) tensor.Value
}

// Moments is a Distribution with a known mean and variance, both of shape Batch() + Event(). They are NaN where
// undefined and Inf where they diverge. The variance of a vector is elementwise.
type Moments interface {
	Mean() tensor.Value
	Variance() tensor.Value
}

// Modal is a Distribution with a closed-form mode, of shape Batch() + Event(). The function Mode also handles some
// other distributions.
type Modal interface{ Mode() tensor.Value }

// Entropic is a Distribution with a closed-form entropy, in nats, of shape Batch(). The function Entropy also handles
// some other distributions.
type Entropic interface{ Entropy() tensor.Value }

// CDF is a scalar Distribution with a cumulative distribution function. LogCDF and LogSF (the log survival function)
// are accurate in both tails.
type CDF interface {
	CDF(x tensor.Value) tensor.Value    // P(X ≤ x)
	LogCDF(x tensor.Value) tensor.Value // log P(X ≤ x)
	LogSF(x tensor.Value) tensor.Value  // log P(X > x)
}

// ICDF is a scalar Distribution with a quantile function, the inverse of CDF, for q in [0, 1].
type ICDF interface {
	ICDF(q tensor.Value) tensor.Value
}

// Integral is a Distribution whose draws are I32, and so cannot be NaN to signal an invalid parameter.
type Integral interface {
	Distribution
	// Defined reports whether the parameters are in their domain, as a Bool that broadcasts with Batch().
	Defined() tensor.Value
}

// LocScale is a member of a location-scale family: the distribution of loc + scale·Z, where Z does not depend on loc or
// scale.
type LocScale interface {
	Distribution
	LocScale() (loc, scale tensor.Value)

	// WithLocScale returns the distribution with a new location and scale. Its batch shape is the old one broadcast
	// with theirs.
	WithLocScale(loc, scale any) Distribution
}

// Continued is a Distribution of correlated values at a set of input locations, such as a Gaussian process. Predictions
// at new locations are conditioned on the values at the old ones.
type Continued interface {
	Distribution
	// Given returns the conditional distribution given that old takes the values x. old has the same type, at other
	// locations.
	Given(old Distribution, x tensor.Value) Distribution
}

// ValueType returns the dtype of draws of d in a trace with the given float type. It is I32 for discrete supports that
// are inherently bounded below 2³¹, such as those of Bernoulli and Categorical.
func ValueType(d Distribution, float tensor.DType) tensor.DType {
	if s := d.Support(); s.Discrete() && !unlimited(s) {
		return tensor.I32
	}
	return float
}

// shape holds the batch and event shapes. Distributions embed it.
type shape struct{ batch, event []int }

// Batch returns the batch shape.
func (s shape) Batch() []int { return s.batch }

// Event returns the event shape.
func (s shape) Event() []int { return s.event }

// full returns a log density broadcast with the batch shape: a no-op unless the distribution was expanded.
func (s shape) full(lp tensor.Value) tensor.Value {
	return broadcastWith(lp, s.batch)
}

// whole returns the shape of draws.
func (s shape) whole(sample []int) []int { return slices.Concat(sample, s.batch, s.event) }

// filled returns a moment broadcast to the batch and event shape.
func (s shape) filled(v tensor.Value) tensor.Value { return v.BroadcastTo(s.whole(nil)...) }

func broadcastWith(v tensor.Value, batch []int) tensor.Value {
	out, ok := tensor.BroadcastShapes(v.Shape(), batch)
	if !ok {
		tensor.Fail("log density", "%s does not broadcast with batch shape %v", v, batch)
	}
	return v.BroadcastTo(out...)
}
