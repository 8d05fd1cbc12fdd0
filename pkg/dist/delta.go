package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// DeltaDist is a point mass at V.
type DeltaDist struct {
	shape
	V, LogDensity tensor.Value
}

// Delta returns the point mass at v, with log density 0 there.
func Delta(v any) DeltaDist { return DeltaWith(v, 0, 0) }

// DeltaWith returns the point mass at v with the given log density there. The last eventDim axes of v are event axes.
// Normalising flows and variational guides need this form.
func DeltaWith(v, logDensity any, eventDim int) DeltaDist {
	value := tensor.Lift(v)
	if eventDim < 0 || eventDim > value.Rank() {
		tensor.Fail("Delta", "%d event axes of %s", eventDim, value)
	}
	p := newParams("Delta")
	d := DeltaDist{V: value, LogDensity: p.real("log_density", logDensity)}
	p.names, p.values, p.events = append(p.names, "v"), append(p.values, value), append(p.events, eventDim)
	d.shape = p.shape(slices.Clone(value.Shape()[value.Rank()-eventDim:])...)
	return d
}

func (d DeltaDist) Support() Constraint               { return singleton{d.V, len(d.event)} }
func (d DeltaDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d DeltaDist) LogProb(x tensor.Value) tensor.Value {
	return d.full(within(d.Support().Check(x), d.LogDensity))
}

func (d DeltaDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return tensor.In(k.Seed, d.V).BroadcastTo(d.whole(sample)...)
}

func (d DeltaDist) Mean() tensor.Value     { return d.filled(number(d.V)) }
func (d DeltaDist) Variance() tensor.Value { return d.filled(tensor.Lift(0.0)) }

// ImproperUniformDist has log density 0 on its support and is not normalised; it cannot be sampled.
type ImproperUniformDist struct {
	shape
	support Constraint
}

// ImproperUniform returns the flat prior on support, with the given batch and event shapes. If event has more axes than
// an element of the support, the constraint applies to each entry.
func ImproperUniform(support Constraint, batch, event []int) ImproperUniformDist {
	if support.EventDim() > len(event) {
		tensor.Fail("ImproperUniform", "event shape %v for a support of %d axes (%s)", event, support.EventDim(), support)
	}
	return ImproperUniformDist{shape{slices.Clone(batch), slices.Clone(event)}, Independent(support, len(event)-support.EventDim())}
}

func (d ImproperUniformDist) Support() Constraint               { return d.support }
func (d ImproperUniformDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d ImproperUniformDist) LogProb(x tensor.Value) tensor.Value {
	return d.full(within(d.support.Check(x), tensor.Lift(0.0)))
}

// Sample panics with a *tensor.Error: an improper distribution cannot be sampled.
func (d ImproperUniformDist) Sample(rng.Key, ...int) tensor.Value {
	tensor.Fail("ImproperUniform", "an improper prior can not be sampled")
	return tensor.Value{}
}

// UnitDist represents a factor of the joint density as a distribution over empty values.
type UnitDist struct {
	shape
	LogFactor tensor.Value
}

// Unit returns the distribution of the empty vector, with log density logFactor. In a model, Context.Factor has the
// same effect.
func Unit(logFactor any) UnitDist {
	p := newParams("Unit")
	d := UnitDist{LogFactor: p.take("log_factor", logFactor, 0, "a number", func(v float64) bool { return v == v })}
	d.shape = p.shape(0)
	return d
}

func (d UnitDist) Support() Constraint               { return RealVector }
func (d UnitDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d UnitDist) LogProb(x tensor.Value) tensor.Value {
	return broadcastWith(d.full(d.LogFactor), x.Shape()[:x.Rank()-1])
}
func (d UnitDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return tensor.In(k.Seed, tensor.Full(0.0, d.whole(sample)...))
}
