package values

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// HasTracedIndex reports whether any index is traced, as a random int is.
func HasTracedIndex(by []Index) bool {
	return slices.ContainsFunc(by, func(i Index) bool { return i.Value != nil && !i.Value.Known() })
}

// tracedOffsets resolves indices of v, some of which are traced. It returns zero-based i32 offsets into the elements of
// all lanes, and a value with the type, shape and lanes of the result.
func (s *State) tracedOffsets(v *Value, by []Index) (at tensor.Value, like *Value) {
	axes := make([]axis, len(v.Shape))
	like = &Value{Lanes: v.Lanes}
	for k, size := range v.Shape {
		index := Index{}
		if k < len(by) {
			index = by[k]
		}
		if index.Value != nil && !index.Value.Known() {
			i := RequireRectangular(s.InLanes(index.Value))
			axes[k] = axis{i, len(i.Shape) == 0}
		} else {
			axes[k] = s.axis(index, size, false)
		}
		if axes[k].indices.Lanes != nil {
			like.Lanes = axes[k].indices.Lanes
		}
		if !axes[k].single {
			like.Shape = append(like.Shape, axes[k].indices.Size())
		}
	}
	like.Type = indexedType(v.Type, axes)
	at = tensor.In(s.Trace, tensor.Lift(tensor.ArrayOf(tensor.I32, nil, []float64{0}))).BroadcastTo(like.tracedShape()...)
	if v.Lanes.HasAxis() {
		lane := tensor.Iota(tensor.I32, 0, v.Lanes.Len()).Mul(v.Size())
		at = at.Add(lane.Reshape(slices.Concat([]int{v.Lanes.Len()}, slices.Repeat([]int{1}, len(like.Shape)))...))
	}
	strides, to := tensor.Strides(v.Shape), 0
	for k, a := range axes {
		shape := slices.Repeat([]int{1}, len(like.Shape))
		if !a.single {
			shape[to] = a.indices.Size()
			to++
		}
		if a.indices.Lanes.HasAxis() {
			shape = slices.Concat([]int{a.indices.Lanes.Len()}, shape)
		}
		at = at.Add(s.Indices(a.indices, 1).Reshape(shape...).Mul(strides[k]))
	}
	return at, like
}

// InRange returns 1 if all traced indices of a container lie within its shape, and otherwise 0.
func (s *State) InRange(shape []int, by []Index) *Value {
	all := Bool(true)
	for k, index := range by {
		if i := index.Value; i != nil && !i.Known() {
			inside := s.Binary("&&", s.Binary(">=", i, Int(1)), s.Binary("<=", i, Int(shape[k])))
			all = s.Binary("&&", all, s.Binary("==", s.Sum(inside), Int(i.Size())))
		}
	}
	return all
}

// TakeTraced is Take for traced indices. v is in the current lanes.
func (s *State) TakeTraced(v *Value, by []Index) *Value {
	at, like := s.tracedOffsets(v, by)
	x := tensor.In(s.Trace, s.Tensor(v)).Reshape(-1)
	return s.Wrap(like.Type, like.Shape, like.Lanes, x.Take(at, 0))
}

// PutTraced is Put for traced indices. The result is in the current lanes.
func (s *State) PutTraced(v *Value, by []Index, x *Value) *Value {
	v = s.Broadcast(v, s.Lanes)
	at, like := s.tracedOffsets(v, by)
	if !slices.Equal(like.Shape, x.Shape) {
		Fail("the sizes of an assignment differ: %s and %s", FormatShape(like.Shape), FormatShape(x.Shape))
	}
	new := tensor.In(s.Trace, s.Tensor(s.Broadcast(x, s.Lanes))).BroadcastTo(like.tracedShape()...)
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: v.Lanes}
	base := tensor.In(s.Trace, s.Tensor(v))
	out.Traced = base.Reshape(-1).Scatter(0, at.Reshape(-1), new.Reshape(-1)).Reshape(out.tracedShape()...)
	return out
}
