package reduce

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// axisOf identifies an axis of a Value.
type axisOf struct {
	v    tensor.Value
	axis int
}

// equivalence finds the slices along an axis that are equal for all values of the parameters.
type equivalence struct {
	*source
	known map[axisOf]*groups
}

// groupsOf returns the classes of equal slices along an axis, or nil if all may differ.
func (s *equivalence) groupsOf(v tensor.Value, axis int) *groups {
	key := axisOf{v, axis}
	g, ok := s.known[key]
	if !ok {
		g = s.find(v, axis)
		s.known[key] = g
	}
	return g
}

func (s *equivalence) find(v tensor.Value, axis int) *groups {
	n, size := v.Node(), v.Dim(axis)
	if size < 2 {
		return nil
	}
	g := &groups{count: 1}
	apart := func(key func(place int) uint64) bool { return g.refine(size, key, size-1) }
	of, ok := OperandAxes(n, axis)
	switch {
	case n.Op == tensor.OpBroadcast && of[0] == Shared:
		return g
	case s.isFixed(v):
		return s.ofData(v, axis)
	case n.Op == tensor.OpReshape && !ok:
		from, inner := reshaped(n, axis)
		if from < 0 {
			return nil
		}
		outer := s.groupsOf(n.In[0], from)
		if outer == nil || !apart(func(i int) uint64 { return uint64(outer.groupOf(i/inner)*inner + i%inner) }) {
			return nil
		}
		return g
	case n.Op == tensor.OpTake && ok && of[1] != Shared:
		if !s.isFixed(n.In[1]) {
			return nil
		}
		return s.ofGather(n, of[1])
	case n.Op == tensor.OpScatterAdd && !ok:
		return s.ofScatter(n)
	case !ok:
		return nil
	}
	for i, a := range of {
		if a == Shared {
			continue
		}
		part := s.groupsOf(n.In[i], a)
		if part == nil || !apart(func(i int) uint64 { return uint64(part.groupOf(i)) }) {
			return nil
		}
	}
	return g
}

// ofGather returns the classes of the gather n along an axis of its indices.
func (s *equivalence) ofGather(n *tensor.Node, axis int) *groups {
	from := s.groupsOf(n.In[0], n.Attr.Axis)
	index := s.array(n.In[1])
	size, inner := index.Shape[axis], tensor.NumElements(index.Shape[axis+1:])
	g := &groups{count: 1}
	for at := range len(index.Bits) / size {
		first := at/inner*size*inner + at%inner
		if !g.refine(size, func(i int) uint64 {
			p := clamped(index.Bits[first+i*inner], n.In[0].Dim(n.Attr.Axis))
			if from != nil {
				p = from.groupOf(p)
			}
			return uint64(p)
		}, size-1) {
			return nil
		}
	}
	return g
}

// clamped returns an index clamped to [0, n).
func clamped(bits uint64, n int) int { return min(max(int(int32(uint32(bits))), 0), n-1) }

// ofData returns the classes of equal slices of a fixed Value along an axis.
func (s *equivalence) ofData(v tensor.Value, axis int) *groups {
	a := s.array(v)
	size, inner := a.Shape[axis], tensor.NumElements(a.Shape[axis+1:])
	g := &groups{count: 1}
	for at := range len(a.Bits) / size {
		first := at/inner*size*inner + at%inner
		if !g.refine(size, func(i int) uint64 { return a.Bits[first+i*inner] }, size-1) {
			return nil
		}
	}
	return g
}

// ofScatter returns the classes of targets that receive the same updates from the scatter-add n.
func (s *equivalence) ofScatter(n *tensor.Node) *groups {
	axis := n.Attr.Axis
	base, kinds := s.groupsOf(n.In[0], axis), s.groupsOf(n.In[2], axis)
	if base == nil || kinds == nil || !s.isFixed(n.In[1]) {
		return nil
	}
	got := make([][]int32, n.Shape[axis])
	for i, bits := range s.array(n.In[1]).Bits {
		if to := int(int32(uint32(bits))); to >= 0 && to < len(got) {
			got[to] = append(got[to], int32(kinds.groupOf(i)))
		}
	}
	number := map[string]uint64{}
	of := make([]uint64, len(got))
	for i, all := range got {
		slices.Sort(all)
		key := fmt.Sprint(all)
		if _, ok := number[key]; !ok {
			number[key] = uint64(len(number))
		}
		of[i] = number[key]
	}
	g := &groups{count: base.count, of: base.of}
	if !g.refine(len(got), func(i int) uint64 { return of[i] }, len(got)-1) {
		return nil
	}
	return g
}
