package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Traced reports whether an index depends on parameters: random ints do.
func Traced(by []Index) bool {
	return slices.ContainsFunc(by, func(i Index) bool { return i.One != nil && !i.One.Known() })
}

// traced returns the places of elements of v where an index depends on parameters: an i32 for each, from 0, counted over all lanes; and what is taken.
func (s *Space) traced(v *Value, by []Index) (at tensor.Value, like *Value) {
	axes := make([]axis, len(v.Shape))
	like = &Value{Lanes: v.Lanes}
	for k, size := range v.Shape {
		index := Index{}
		if k < len(by) {
			index = by[k]
		}
		if index.One != nil && !index.One.Known() {
			i := s.Here(index.One)
			axes[k] = axis{i, len(i.Shape) == 0}
		} else {
			axes[k] = s.axis(index, size)
		}
		if axes[k].places.Lanes != nil {
			like.Lanes = axes[k].places.Lanes
		}
		if !axes[k].single {
			like.Shape = append(like.Shape, axes[k].places.Size())
		}
	}
	like.Type = indexedType(v.Type, axes)
	at = tensor.In(s.Trace, tensor.Lift(tensor.ArrayOf(tensor.I32, nil, []float64{0}))).BroadcastTo(like.whole()...)
	if v.Lanes.Axis() {
		lane := tensor.Iota(tensor.I32, 0, v.Lanes.Len()).Mul(v.Size())
		at = at.Add(lane.Reshape(slices.Concat([]int{v.Lanes.Len()}, slices.Repeat([]int{1}, len(like.Shape)))...))
	}
	strides, to := tensor.Strides(v.Shape), 0
	for k, a := range axes {
		shape := slices.Repeat([]int{1}, len(like.Shape))
		if !a.single {
			shape[to] = a.places.Size()
			to++
		}
		if a.places.Lanes.Axis() {
			shape = slices.Concat([]int{a.places.Lanes.Len()}, shape)
		}
		at = at.Add(s.Indices(a.places, 1).Reshape(shape...).Mul(strides[k]))
	}
	return at, like
}

// TakeTraced returns elements of v, which is in the present lanes, where an index depends on parameters.
func (s *Space) TakeTraced(v *Value, by []Index) *Value {
	at, like := s.traced(v, by)
	x := tensor.In(s.Trace, s.Tensor(v)).Reshape(-1)
	return s.Made(like.Type, like.Shape, like.Lanes, x.Take(at, 0))
}

// PutTraced returns v, which has the present lanes, with other elements where an index depends on parameters.
func (s *Space) PutTraced(v *Value, by []Index, x *Value) *Value {
	v = s.Each(v, s.Lanes)
	at, like := s.traced(v, by)
	if !slices.Equal(like.Shape, x.Shape) {
		Fail("the sizes of an assignment differ: %s and %s", Sizes(like.Shape), Sizes(x.Shape))
	}
	new := tensor.In(s.Trace, s.Tensor(s.Each(x, s.Lanes))).BroadcastTo(like.whole()...)
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: v.Lanes}
	base := tensor.In(s.Trace, s.Tensor(v))
	out.Traced = base.Reshape(-1).Scatter(0, at.Reshape(-1), new.Reshape(-1)).Reshape(out.whole()...)
	return out
}
