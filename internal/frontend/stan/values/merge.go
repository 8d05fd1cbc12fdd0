package values

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Merge combines values for disjoint subsets of the lanes l into one value. at[i] lists the lanes of parts[i], in
// order.
func (s *State) Merge(l *Lanes, parts []*Value, at [][]int) *Value {
	if parts[0].Parts != nil {
		return MapParts(parts[0].Type, parts, func(_ syntax.Type, a []*Value) *Value { return s.Merge(l, a, at) })
	}
	out := &Value{Type: parts[0].Type, Shape: parts[0].Shape, Lanes: l}
	from := make([]int, l.Len())
	n := 0
	known := true
	each := make([]*Value, len(parts))
	for i, v := range parts {
		if !slices.Equal(v.Shape, out.Shape) {
			cannotVectorize("sizes differ between the iterations of a loop")
		}
		part := v.Lanes
		if part == nil {
			part = &Lanes{Parent: l, ParentLane: at[i]}
		}
		each[i] = s.Broadcast(v, part)
		known = known && v.Known()
		for _, lane := range at[i] {
			from[lane] = n
			n++
		}
	}
	if known {
		out.Numbers = make([]float64, 0, out.Size()*len(from))
		for _, k := range from {
			i := 0
			for k >= len(at[i]) {
				k -= len(at[i])
				i++
			}
			out.Numbers = append(out.Numbers, each[i].Lane(k)...)
		}
		return out
	}
	tensors := make([]any, len(parts))
	for i, v := range each {
		tensors[i] = tensor.In(s.Trace, s.Tensor(v))
	}
	out.Traced = s.takeRows(tensor.Concat(0, tensors...), from)
	return out
}

// Access identifies the iteration in which an element was last read or written.
type Access struct {
	Lanes *Lanes
	Lane  int32
}

// After compares an access with a lane of l, in the innermost loop that contains both. It returns that loop's lanes if
// the access belongs to a later iteration, and nil otherwise.
func (a Access) After(l *Lanes, lane int) *Lanes {
	if a.Lanes == nil {
		return nil
	}
	x, y, i, j := a.Lanes, l, int(a.Lane), lane
	dx, dy := x.depth(), y.depth()
	for x != y {
		if dx >= dy {
			i, x, dx = x.ParentLane[i], x.Parent, dx-1
		} else {
			j, y, dy = y.ParentLane[j], y.Parent, dy-1
		}
	}
	if i > j {
		return x
	}
	return nil
}

// Within reports whether l is up or is nested in it, as a subset or as an inner loop.
func (l *Lanes) Within(up *Lanes) bool {
	for ; l != nil; l = l.Parent {
		if l == up {
			return true
		}
	}
	return up == nil
}

// SumTo sums a scalar over its lanes, giving one sum for each of the enclosing lanes up, which are the current ones.
func (s *State) SumTo(x *Value, up *Lanes) *Value {
	if x.Lanes == nil || up == nil {
		return s.Sum(x.Flatten())
	}
	inner := *s
	inner.Lanes = x.Lanes
	return inner.Put(s.Broadcast(Real(0), up), x.Lanes.IndicesIn(up), x, true)
}
