package dist

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ZeroSum returns the set of arrays with the given number of axes that sum to 0 along each axis.
func ZeroSum(axes int) Constraint {
	if axes < 1 {
		tensor.Fail("zero sum", "%d axes, want at least 1", axes)
	}
	return zeroSum{axes}
}

type zeroSum struct{ axes int }

func (c zeroSum) EventDim() int      { return c.axes }
func (c zeroSum) Discrete() bool     { return false }
func (c zeroSum) Bijector() Bijector { return ZeroSumTransform(c.axes) }
func (c zeroSum) String() string {
	if c.axes == 1 {
		return "a vector that sums to 0"
	}
	return fmt.Sprintf("an array that sums to 0 along each of %d axes", c.axes)
}

// Check allows for rounding: the sum of n numbers of size 1 may be off by n·sumTolerance.
func (c zeroSum) Check(x tensor.Value) tensor.Value {
	in := allOver(x.IsFinite(), c.axes)
	size := x.Abs().Add(1.0)
	for axis := -c.axes; axis < 0; axis++ {
		near := x.Sum(axis).Abs().Le(size.Sum(axis).Mul(sumTolerance))
		in = in.And(allOver(near, c.axes-1))
	}
	return in
}

// ZeroSumTransform maps arrays that are one element shorter along each axis to arrays that sum to 0 along each axis. It
// is an isometry, so its Jacobian determinant is 1. Source: the ZeroSumTransform of PyMC and NumPyro.
func ZeroSumTransform(axes int) Bijector { return zeroSumTransform{axes} }

type zeroSumTransform struct{ axes int }

func (t zeroSumTransform) DomainDim() int              { return t.axes }
func (t zeroSumTransform) CodomainDim() int            { return t.axes }
func (t zeroSumTransform) Image(Constraint) Constraint { return zeroSum(t) }

func (t zeroSumTransform) resized(x []int, by int) []int {
	out := slices.Clone(x)
	for i := len(out) - t.axes; i < len(out); i++ {
		out[i] += by
	}
	return out
}
func (t zeroSumTransform) ConstrainedShape(u []int) []int   { return t.resized(u, 1) }
func (t zeroSumTransform) UnconstrainedShape(x []int) []int { return t.resized(x, -1) }

func (t zeroSumTransform) Forward(u tensor.Value) tensor.Value {
	for axis := -t.axes; axis < 0; axis++ {
		n := float64(u.Dim(axis) + 1)
		sum := u.Sum(axis).ExpandDims(axis)
		shift := sum.Mul(1 / (math.Sqrt(n) + n))
		u = tensor.Concat(axis, u.Sub(shift), sum.Mul(-1/math.Sqrt(n)))
	}
	return u
}

func (t zeroSumTransform) Inverse(x tensor.Value) tensor.Value {
	for axis := -t.axes; axis < 0; axis++ {
		last := x.Dim(axis) - 1
		n := float64(last + 1)
		sum := x.Slice(axis, last, last+1).Mul(-math.Sqrt(n))
		x = x.Slice(axis, 0, last).Add(sum.Mul(1 / (math.Sqrt(n) + n)))
	}
	return x
}

func (t zeroSumTransform) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	return tensor.ZerosLike(sumOver(u, t.axes))
}

// ZeroSumNormalDist is a normal distribution of arrays that sum to 0 along each axis, such as the effects of factor
// levels in a model with an intercept.
type ZeroSumNormalDist struct {
	shape
	Scale tensor.Value
}

// ZeroSumNormal returns the distribution of independent Normal(0, scale) variables centred along each axis of event.
func ZeroSumNormal(scale any, event ...int) ZeroSumNormalDist {
	if len(event) == 0 || slices.Min(event) < 2 {
		tensor.Fail("ZeroSumNormal", "event shape %v, want at least one axis, of 2 elements or more", event)
	}
	p := newParams("ZeroSumNormal")
	d := ZeroSumNormalDist{Scale: p.positive("scale", scale)}
	d.shape = p.shape(slices.Clone(event)...)
	return d
}

func (d ZeroSumNormalDist) Support() Constraint               { return ZeroSum(len(d.event)) }
func (d ZeroSumNormalDist) ExpandTo(batch []int) Distribution { d.batch = batch; return d }

// free returns the dimension of the zero-sum subspace.
func (d ZeroSumNormalDist) free() float64 {
	n := 1.0
	for _, size := range d.event {
		n *= float64(size - 1)
	}
	return n
}

// LogProb is the log density with respect to orthonormal coordinates of the zero-sum subspace.
func (d ZeroSumNormalDist) LogProb(x tensor.Value) tensor.Value {
	square := sumOver(x.Square(), len(d.event)).Div(d.Scale.Square()).Mul(0.5)
	return d.full(square.Add(d.Scale.Log().Add(halfLog2Pi).Mul(d.free())).Neg())
}

func (d ZeroSumNormalDist) Sample(k rng.Key, sample ...int) tensor.Value {
	x := k.Normal(d.whole(sample)...)
	for axis := -len(d.event); axis < 0; axis++ {
		x = x.Sub(x.Mean(axis).ExpandDims(axis))
	}
	return x.Mul(d.overEvent(d.Scale))
}

// overEvent appends to v an axis of length 1 for each event axis.
func (d ZeroSumNormalDist) overEvent(v tensor.Value) tensor.Value {
	return v.Reshape(slices.Concat(v.Shape(), ones(len(d.event)))...)
}

func (d ZeroSumNormalDist) Mean() tensor.Value { return d.filled(tensor.Lift(0.0)) }
func (d ZeroSumNormalDist) Variance() tensor.Value {
	share := 1.0
	for _, size := range d.event {
		share *= 1 - 1/float64(size)
	}
	return d.filled(d.overEvent(d.Scale.Square().Mul(share)))
}
