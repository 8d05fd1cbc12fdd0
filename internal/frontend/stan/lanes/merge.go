package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Merge returns one value for the lanes l of values for parts of them: at[i] are the lanes of l that parts[i] is for, in its own order.
func (s *Space) Merge(l *Lanes, parts []*Value, at [][]int) *Value {
	if parts[0].Parts != nil {
		return Partwise(parts[0].Type, parts, func(_ syntax.Type, a []*Value) *Value { return s.Merge(l, a, at) })
	}
	out := &Value{Type: parts[0].Type, Shape: parts[0].Shape, Lanes: l}
	from := make([]int, l.Len())
	n := 0
	known := true
	each := make([]*Value, len(parts))
	for i, v := range parts {
		if !slices.Equal(v.Shape, out.Shape) {
			conflict("sizes differ between the steps of a loop")
		}
		part := v.Lanes
		if part == nil {
			part = &Lanes{Up: l, From: at[i]}
		}
		each[i] = s.Each(v, part)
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
	out.Traced = s.rows(tensor.Concat(0, tensors...), from)
	return out
}

// Access is when an element was last read or written: in which iteration.
type Access struct {
	Lanes *Lanes
	Lane  int32
}

// Later returns the lanes in which an access belongs to a later iteration than a lane of l, of the loops that both are in; nil where it doesn't.
func (a Access) Later(l *Lanes, lane int) *Lanes {
	if a.Lanes == nil {
		return nil
	}
	x, y, i, j := a.Lanes, l, int(a.Lane), lane
	dx, dy := x.depth(), y.depth()
	for x != y {
		if dx >= dy {
			i, x, dx = x.From[i], x.Up, dx-1
		} else {
			j, y, dy = y.From[j], y.Up, dy-1
		}
	}
	if i > j {
		return x
	}
	return nil
}

// Within reports whether l are lanes of up, or some of them, or iterations within them.
func (l *Lanes) Within(up *Lanes) bool {
	for ; l != nil; l = l.Up {
		if l == up {
			return true
		}
	}
	return up == nil
}

// SumTo returns the sum of a number over its lanes, for each of lanes around them: those that are present.
func (s *Space) SumTo(x *Value, up *Lanes) *Value {
	if x.Lanes == nil || up == nil {
		return s.Sum(x.Elements())
	}
	inner := *s
	inner.Lanes = x.Lanes
	return inner.Put(s.Each(Number(0), up), x.Lanes.To(up), x, true)
}
