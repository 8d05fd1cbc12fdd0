package values

import (
	"cmp"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// This file has the ranges from:to of slices and loops, whose ends may differ between lanes.

// span returns the ints from:to, which may be ragged if pad is set.
func (s *State) span(from, to *Value, pad bool) *Value {
	l := cmp.Or(from.Lanes, to.Lanes)
	lengths := s.RangeLengths(from, to, "the end of a range")
	size, lengths := s.Width(lengths)
	out := &Value{Type: syntax.ArrayOf(syntax.Of(syntax.Int), 1), Shape: []int{size}, Lanes: l, Lengths: lengths}
	if !pad {
		RequireRectangular(out)
	}
	out.Numbers = s.Ranges(s.Broadcast(from, l), size)
	return out
}

// RangeLengths returns the number of ints in from:to, which are known. what names the range in messages.
func (s *State) RangeLengths(from, to *Value, what string) *Value {
	l := cmp.Or(from.Lanes, to.Lanes)
	return &Value{Type: syntax.Of(syntax.Int), Lanes: l, Numbers: Memoize(s.LoopMemo(), "lengths", func() []float64 {
		lengths := make([]float64, l.Len())
		for i := range lengths {
			if n := to.Scalar(i) - from.Scalar(i) + 1; n > 0 {
				lengths[i] = n
			} else if n != n && l.IsActive(i) {
				Fail("%s has no value yet", what)
			}
		}
		return lengths
	}, from, to, l.ActiveMask())}
}

// Ranges returns size consecutive ints for each lane of from, beginning with its value there.
func (s *State) Ranges(from *Value, size int) []float64 {
	return Memoize(s.LoopMemo(), "ranges", func() []float64 {
		Reserve(from.Lanes, size)
		out := make([]float64, 0, size*len(from.Numbers))
		for _, first := range from.Numbers {
			for k := range size {
				out = append(out, first+float64(k))
			}
		}
		return out
	}, from.Numbers, size)
}
