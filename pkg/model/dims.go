package model

import (
	"fmt"
	"slices"
)

// dimNames names the dimensions of a site's value: batch axes after their plates, trailing axes by the site's Dims, and
// the rest by ArviZ's convention.
func (s *Site) dimNames(shape []int) []string {
	out := make([]string, len(shape))
	for i := range out {
		out[i] = fmt.Sprintf("%s_dim_%d", s.Name, i)
	}
	batch := s.batchRank(shape)
	for _, p := range s.Plates {
		if axis := batch + p.Dim; axis >= 0 && shape[axis] == p.Size {
			out[axis] = p.Name
		}
	}
	if len(s.dims) > len(shape) {
		s.fail("has %d dimension names for shape %v, want at most %d", len(s.dims), shape, len(shape))
	}
	copy(out[len(shape)-len(s.dims):], s.dims)
	return out
}

// batchRank returns the number of batch dimensions of a value. A deterministic value has no event shape, so its plate
// dimensions are assumed to come first if the sizes fit.
func (s *Site) batchRank(shape []int) int {
	if s.Kind.Random() {
		return len(shape) - len(s.Dist.Event())
	}
	depth := s.depth()
	fits := func(rank int) bool {
		return rank <= len(shape) && !slices.ContainsFunc(s.Plates, func(p Plate) bool { return shape[rank+p.Dim] != p.Size })
	}
	if len(s.dims) > 0 && fits(len(shape)-len(s.dims)) && len(shape)-len(s.dims) >= depth {
		return len(shape) - len(s.dims)
	}
	if fits(depth) {
		return depth
	}
	return len(shape)
}
