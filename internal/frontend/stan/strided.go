package stan

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file describes the operands of a sliding dot product by their ends. A values.Selection would list every element
// for every iteration, which is quadratic.

// strided is a slice along one axis of a variable. In lane l it has the elements at the offsets origin[l] + i·step, for
// length[l] positions i from start[l] on. A reversed slice has a negative step, and positions of at most 0.
type strided struct {
	of                    *variable
	step                  int
	origin, start, length []int // the length is 0 in inactive lanes
}

// stridedOf returns the slice that an expression selects, or nil if it is anything else.
func (m *interpreter) stridedOf(e syntax.Expr) *strided {
	if t, ok := e.(*syntax.Transpose); ok {
		return m.stridedOf(t.X)
	}
	call, ok := e.(*syntax.Call)
	switch {
	case !ok:
		if name, by := baseVariable(e); name != "" {
			return m.newStrided(m.partOfVariable(name, m.indices(by)))
		}
	case call.Name == "reverse":
		return m.stridedOf(call.Args[0]).reversed()
	case call.Name == "to_vector" || call.Name == "to_row_vector" || call.Name == "to_array_1d":
		return m.stridedOf(call.Args[0])
	case library.SliceFunctions[call.Name] != nil:
		if name, indices := referenceIn(call.Args[0]); name != "" {
			v, by := m.partOfVariable(name, m.indices(indices))
			length := m.extent(v, slices.Index(by, values.Index{}))
			return m.newStrided(v, compose(by, library.SliceFunctions[call.Name](m.state, length, m.values(call.Args[1:]))))
		}
	}
	return nil
}

// partOfVariable returns the variable that has the elements of name[by], and an index for each of its axes.
func (m *interpreter) partOfVariable(name string, by []values.Index) (*variable, []values.Index) {
	v := m.scope.find(name)
	if r := v.reference; r != nil {
		v, by = r.of, compose(r.by, by)
	}
	return v, slices.Concat(by, make([]values.Index, len(v.shape())-len(by)))
}

// extent returns the length of an axis of a variable, which differs between lanes if it is ragged.
func (m *interpreter) extent(v *variable, axis int) *values.Value {
	if v.lengths != nil && axis == v.raggedAxis {
		return m.state.InLanes(v.lengths)
	}
	return values.Int(v.shape()[axis])
}

// newStrided returns v[by], or nil unless exactly one index is a range, the others are ints, and all are known and valid.
func (m *interpreter) newStrided(v *variable, by []values.Index) *strided {
	lanes, ranges := m.state.Lanes, 0
	x := &strided{of: v, origin: make([]int, lanes.Len()), start: make([]int, lanes.Len()), length: make([]int, lanes.Len())}
	for axis, stride := range tensor.Strides(v.shape()) {
		index, size := by[axis], m.extent(v, axis)
		from := m.state.InLanes(cmp.Or(index.Value, index.From, values.Int(1)))
		to := m.state.InLanes(cmp.Or(index.Value, index.To, size))
		if !from.Known() || !to.Known() || len(from.Shape) > 0 {
			return nil
		}
		if index.Value == nil {
			x.step = stride
			ranges++
		}
		for l := range lanes.Len() {
			first, last := from.Scalar(l), to.Scalar(l)
			switch {
			case !lanes.IsActive(l) || last < first:
			case !(first >= 1 && last <= size.Scalar(l)):
				return nil
			case index.Value != nil:
				x.origin[l] += int(first-1) * stride
			default:
				x.start[l], x.length[l] = int(first-1), int(last-first+1)
			}
		}
	}
	if ranges != 1 {
		return nil
	}
	return x
}

// reversed returns the elements in the opposite order, and nil for nil.
func (x *strided) reversed() *strided {
	if x == nil {
		return nil
	}
	out := &strided{of: x.of, step: -x.step, origin: x.origin, start: make([]int, len(x.start)), length: x.length}
	for l, start := range x.start {
		out.start[l] = -(start + x.length[l] - 1)
	}
	return out
}

// offset returns where a position of a lane's slice lies in the variable.
func (x *strided) offset(lane, position int) int { return x.origin[lane] + position*x.step }

// in returns the positions of a lane.
func (x *strided) in(lane int) interval {
	return interval{x.start[lane], x.start[lane] + x.length[lane]}
}

// total returns the number of elements in all lanes.
func (x *strided) total() (total int) {
	for _, n := range x.length {
		total += n
	}
	return total
}

// contains reports whether any lane's slice has the single element that p selects in that lane.
func (x *strided) contains(p *values.Selection) bool {
	for l, origin := range x.origin {
		distance, own := p.Lane(l)[0]-origin, x.in(l)
		if distance%x.step == 0 && distance/x.step >= own.from && distance/x.step < own.to {
			return true
		}
	}
	return false
}

// union returns the positions of some lanes together, and false unless each lane's adjoin those before it.
func (x *strided) union(lanes []int) (all interval, ok bool) {
	for i, l := range lanes {
		own := x.in(l)
		if i == 0 {
			all = own
		}
		if own.from > all.to || own.to < all.from || x.origin[l] != x.origin[lanes[0]] {
			return all, false
		}
		all = all.hull(own)
	}
	return all, true
}

// firstReads calls f for the positions by which each of some lanes extends the range of those before it.
func (x *strided) firstReads(lanes []int, f func(lane int, fresh interval)) {
	var seen interval
	for i, l := range lanes {
		own := x.in(l)
		if i == 0 {
			seen = interval{own.from, own.from}
		}
		for _, fresh := range []interval{{own.from, seen.from}, {seen.to, own.to}} {
			if fresh.size() > 0 {
				f(l, fresh)
			}
		}
		seen = seen.hull(own)
	}
}

// interval is the half-open range [from, to).
type interval struct{ from, to int }

func (a interval) size() int { return a.to - a.from }

// hull returns the smallest interval that contains both.
func (a interval) hull(b interval) interval { return interval{min(a.from, b.from), max(a.to, b.to)} }

// intsIn returns a known int with a value for each lane.
func intsIn(lanes *values.Lanes, list []int) *values.Value {
	out := &values.Value{Type: syntax.Of(syntax.Int), Lanes: lanes, Numbers: make([]float64, len(list))}
	for i, n := range list {
		out.Numbers[i] = float64(n)
	}
	return out
}
