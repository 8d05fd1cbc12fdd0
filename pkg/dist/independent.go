package dist

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// IndependentDist treats the last batch axes of Base as event axes.
type IndependentDist struct {
	shape
	Base Distribution
	axes int
}

// ToEvent returns d with its last n batch axes as event axes: its log density sums over them.
func ToEvent(d Distribution, n int) Distribution {
	batch := d.Batch()
	if n < 0 || n > len(batch) {
		tensor.Fail("to event", "%d axes of a distribution with batch shape %v", n, batch)
	}
	if n == 0 {
		return d
	}
	cut := len(batch) - n
	event := slices.Concat(batch[cut:], d.Event())
	return IndependentDist{shape{batch[:cut], event}, d, n}
}

func (d IndependentDist) Support() Constraint { return Independent(d.Base.Support(), d.axes) }

// ExpandTo expands the base, keeping its reinterpreted batch axes.
func (d IndependentDist) ExpandTo(batch []int) Distribution {
	return ToEvent(Expand(d.Base, slices.Concat(batch, d.event[:d.axes])...), d.axes)
}

func (d IndependentDist) LogProb(x tensor.Value) tensor.Value {
	return sumOver(d.Base.LogProb(x), d.axes)
}

func (d IndependentDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return d.Base.Sample(k, sample...)
}

// LocScaleOf returns d as a member of a location-scale family, looking through ToEvent. ok is false if it is not one.
func LocScaleOf(d Distribution) (_ LocScale, ok bool) {
	if x, is := d.(IndependentDist); is {
		base, ok := LocScaleOf(x.Base)
		return locScales{x, base}, ok
	}
	x, ok := d.(LocScale)
	return x, ok
}

// locScales is an IndependentDist of a location-scale family.
type locScales struct {
	IndependentDist
	base LocScale
}

func (d locScales) LocScale() (loc, scale tensor.Value) { return d.base.LocScale() }

func (d locScales) WithLocScale(loc, scale any) Distribution {
	return ToEvent(d.base.WithLocScale(loc, scale), d.axes)
}

// MaskedDist is a distribution whose log density counts only where a mask is true.
type MaskedDist struct {
	shape
	Base Distribution
	mask tensor.Value
}

// Mask returns d with a log density of 0 where mask is false. mask is a bool, or a Bool Value over the batch.
func Mask(d Distribution, mask any) Distribution {
	m := tensor.Lift(mask)
	if m.DType() != tensor.Bool {
		tensor.Fail("mask", "%s, want bool", m)
	}
	batch, ok := tensor.BroadcastShapes(d.Batch(), m.Shape())
	if !ok {
		tensor.Fail("mask", "%s does not broadcast with batch shape %v", m, d.Batch())
	}
	return MaskedDist{shape{batch, d.Event()}, d, m}
}

func (d MaskedDist) Support() Constraint               { return d.Base.Support() }
func (d MaskedDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

func (d MaskedDist) LogProb(x tensor.Value) tensor.Value {
	return d.full(tensor.Select(d.mask, d.Base.LogProb(x), 0.0))
}

func (d MaskedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	return Expand(d.Base, d.batch...).Sample(k, sample...)
}

// InSupport reports whether x is in the support of d or is excluded by Mask, as a Bool over the batch axes of x and of
// the masks.
func InSupport(d Distribution, x tensor.Value) tensor.Value {
	switch w := d.(type) {
	case MaskedDist:
		return InSupport(w.Base, x).Or(w.mask.Not())
	case IndependentDist:
		return allOver(InSupport(w.Base, x), w.axes)
	case ExpandedDist:
		return InSupport(w.Base, x)
	}
	return d.Support().Check(x)
}
