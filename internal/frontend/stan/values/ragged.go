package values

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has ragged values, such as x[1:t] in a loop over t. Their first dimension is padded to the longest of the
// active lanes, and Lengths, a known int, says how much of it each lane uses. The padding holds arbitrary numbers. The
// other operations of this package ignore Lengths, so the interpreter passes a ragged value only where that is
// harmless, and calls RequireRectangular everywhere else.

// RequireRectangular returns v, or panics with the sizes of its lanes if it is ragged.
func RequireRectangular(v *Value) *Value {
	if v == nil || v.Lengths == nil {
		return v
	}
	panic(sizesDiffer("the sizes of slices differ between the iterations of a loop", v.Lengths))
}

// WithLengths returns v with other lengths, or as a rectangular value if they are nil.
func (v *Value) WithLengths(lengths *Value) *Value {
	if v.Lengths == lengths {
		return v
	}
	out := *v
	out.Lengths = lengths
	return &out
}

// Width returns the largest of some known sizes in the active lanes. It returns the sizes too, unless all are equal.
func (s *State) Width(sizes *Value) (width int, lengths *Value) {
	sizes = s.InLanes(sizes)
	width = -1
	for i, n := range sizes.Numbers {
		if !sizes.Lanes.IsActive(i) {
			continue
		}
		if !(n >= 0) {
			Fail("a size is negative, or has no value yet")
		}
		if width >= 0 && int(n) != width {
			lengths = sizes
		}
		width = max(width, int(n))
	}
	if lengths != nil {
		s.Lanes.AnnouncePadding(func(lane int) int { return int(lengths.Numbers[lane]) })
	}
	return max(width, 0), lengths
}

// SameLengths fails unless two containers are ragged alike, or neither is ragged.
func (s *State) SameLengths(a, b *Value) {
	if a == b {
		return
	}
	for l := range s.Lanes.Len() {
		if a == nil || b == nil || s.Lanes.IsActive(l) && a.Lane(l)[0] != b.Lane(l)[0] {
			Fail("sizes differ in some iterations of a loop")
		}
	}
}

// Unpad returns the operands of an elementwise operation as rectangular values, and their common lengths or nil.
func (s *State) Unpad(args []*Value) (padded []*Value, lengths *Value) {
	i := slices.IndexFunc(args, func(v *Value) bool { return v.Lengths != nil })
	if i < 0 {
		return args, nil
	}
	for _, v := range args {
		if len(v.Shape) > 0 {
			s.SameLengths(v.Lengths, args[i].Lengths)
		}
		padded = append(padded, v.WithLengths(nil))
	}
	return padded, args[i].Lengths
}

// Fill returns a ragged value as a rectangular one whose padding is x.
func (s *State) Fill(v *Value, x float64) *Value {
	if v.Lengths == nil {
		return v
	}
	row := v.Size() / v.Shape[0]
	if v.Known() {
		out := *s.Broadcast(v.WithLengths(nil), s.Lanes)
		out.Numbers = slices.Clone(out.Numbers)
		for l, n := range v.Lengths.Numbers {
			for lane, i := out.Lane(l), max(int(n), 0)*row; i < len(lane); i++ {
				lane[i] = x
			}
		}
		return &out
	}
	position := make([]float64, v.Size())
	for i := range position {
		position[i] = float64(i / row)
	}
	args := []*Value{v.WithLengths(nil), FromSlice(v.Type, v.Shape, position), v.Lengths}
	return s.Map(v.Type.Kind, args, func(a []tensor.Value) tensor.Value { return tensor.Select(a[1].Lt(a[2]), a[0], x) })
}

// ResolveRagged is Resolve for selections that may be ragged. lengths is set if the container itself is, along the
// given axis.
func (s *State) ResolveRagged(t syntax.Type, shape []int, lengths *Value, axis int, by []Index) *Selection {
	if lengths == nil {
		return s.resolve(t, shape, by, true)
	}
	lengths, by = s.InLanes(lengths), slices.Concat(by, make([]Index, max(0, axis+1-len(by))))
	if by[axis].Value == nil && by[axis].To == nil {
		by[axis].To = lengths
	}
	p := s.resolve(t, shape, by, true)
	stride := tensor.NumElements(shape[axis+1:])
	for l := range s.Lanes.Len() {
		if p.Count == 0 || !s.Lanes.IsActive(l) {
			continue
		}
		// A selection is a Cartesian product, so its largest offset has the largest index of every axis.
		largest := slices.Max(p.Lane(l))
		if last, n := largest%(stride*shape[axis]), int(lengths.Lane(l)[0]); largest != None && last >= stride*n {
			outOfRange(float64(last/stride+1), n, true)
		}
	}
	return p
}
