package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SortedDist is the joint distribution of the order statistics of independent draws from Base.
type SortedDist struct {
	shape
	Base    Distribution
	support Constraint
}

// Sorted returns the distribution of n ≥ 1 independent draws from base, sorted in increasing order. base must be
// supported on the real line or on the positive numbers. As a prior it identifies mixture components or hidden states,
// which prevents label switching.
func Sorted(base Distribution, n int) SortedDist {
	d := SortedDist{shape{base.Batch(), []int{n}}, base, nil}
	switch c := base.Support(); {
	case n < 1:
		tensor.Fail("Sorted", "%d values, want at least 1", n)
	case len(base.Event()) > 0 || c.Discrete():
		tensor.Fail("Sorted", "of %s, whose values are no real numbers (%s)", familyName(base), c)
	case c.String() == Real.String():
		d.support = Ordered
	case c.String() == Positive.String() || c.String() == NonNegative.String():
		d.support = PositiveOrdered
	default:
		tensor.Fail("Sorted", "of %s (%s): want a distribution of all real or of all positive numbers", familyName(base), c)
	}
	return d
}

func (d SortedDist) Support() Constraint { return d.support }

func (d SortedDist) ExpandTo(batch []int) Distribution {
	return Sorted(Expand(d.Base, batch...), d.event[0])
}

// LogProb includes the factor n!, the number of orders in which the values could have been drawn.
func (d SortedDist) LogProb(x tensor.Value) tensor.Value {
	n := d.event[0]
	axes, shape := []int{x.Rank() - 1}, []int{n}
	for i := range x.Rank() - 1 {
		axes = append(axes, i)
	}
	for range len(d.batch) - (x.Rank() - 1) { // so that the element axis precedes all batch axes
		shape = append(shape, 1)
	}
	density := d.Base.LogProb(x.Transpose(axes...).Reshape(append(shape, x.Shape()[:x.Rank()-1]...)...)).Sum(0).Add(tensor.Lift(float64(n + 1)).Lgamma())
	up := x.Slice(-1, 1, n).Gt(x.Slice(-1, 0, n-1)).All(-1)
	return d.full(tensor.Select(up, density, math.Inf(-1)))
}

func (d SortedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	n := len(sample)
	x := d.Base.Sample(k, append(sample[:n:n], d.event[0])...)
	axes := make([]int, 0, x.Rank())
	for i := range x.Rank() {
		if i != n {
			axes = append(axes, i)
		}
	}
	return x.Transpose(append(axes, n)...).Sort(-1)
}
