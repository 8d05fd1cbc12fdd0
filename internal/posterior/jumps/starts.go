package jumps

// This file chooses overdispersed starts, from profiles of the density along the axes of a mode.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/normal"
)

const (
	// A start reaches as far as the log density has fallen by largestFall, or half of that, down to smallestFall.
	// Derived: a component w times as wide in D elements is lower by D log w, which is 921 for D = 100 and w = 10⁴.
	smallestFall, largestFall = 8, 1024
	// maxDoublings bounds the distance along an axis, where a power law would hardly ever fall so far. A resource bound.
	maxDoublings = 24
	// wider is the ratio of standard deviations beyond which a start must differ from the mode and from the previous start.
	// It is the resolution of the doubling distances.
	wider = 2
)

// startingWidths returns the standard deviations of the starts around a mode, in its whitened coordinates and widest
// first. Each axis has its own, so that parameters outside the mixture keep their scale.
func (s *searcher) startingWidths(mode normal.Normal) (starts [][]float64) {
	dim := len(mode.Mean)
	top, _ := s.at(mode.Mean)
	profiles := make([][]float64, dim)
	for axis := range profiles {
		profiles[axis] = s.profile(mode, axis, top)
	}
	previous := slices.Repeat([]float64{1}, dim)
	for fall := float64(smallestFall); fall <= largestFall; fall *= 2 {
		widths := make([]float64, dim)
		differs := false
		for axis, falls := range profiles {
			widths[axis] = widthAt(falls, fall)
			differs = differs || widths[axis] > wider*previous[axis]
		}
		if differs {
			starts = append(starts, widths)
			previous = widths
		}
	}
	if len(starts) == 0 {
		return nil
	}
	slices.Reverse(starts)
	return slices.Insert(starts, 1, s.byGroup(mode, starts[0])...)
}

// byGroup splits the widest start into one for each group of axes that widen together: with several mixtures, each may
// be in its slab alone. Far along one axis of a group, the density flattens along the others.
func (s *searcher) byGroup(mode normal.Normal, widest []float64) (starts [][]float64) {
	ones := slices.Repeat([]float64{1}, len(widest))
	_, near, ok := s.whitenedAt(mode, ones)
	if !ok {
		return nil
	}
	grouped := make([]bool, len(widest))
	for axis, width := range widest {
		if grouped[axis] || width <= wider {
			continue
		}
		z := slices.Clone(ones)
		z[axis] = width * math.Sqrt(2*largestFall)
		_, far, _ := s.whitenedAt(mode, z)
		widths := slices.Clone(ones)
		members := 0
		for i := range far {
			if i == axis || wider*wider*math.Abs(far[i]) < math.Abs(near[i]) {
				widths[i] = widest[i]
				grouped[i] = true
				members++
			}
		}
		if members > 1 && members < len(widest) {
			starts = append(starts, widths)
		}
	}
	return starts
}

// profile returns how far the log density lies below top at 1, 2, 4, … standard deviations along a whitened axis, on
// the steeper side.
func (s *searcher) profile(mode normal.Normal, axis int, top float64) (falls []float64) {
	z := make([]float64, len(mode.Mean))
	for fall := 0.0; fall < largestFall && len(falls) < maxDoublings; {
		z[axis] = math.Ldexp(1, len(falls))
		right, _ := s.at(mode.Transform(z))
		z[axis] = -z[axis]
		left, _ := s.at(mode.Transform(z))
		fall = top - min(left, right)
		falls = append(falls, fall)
	}
	return falls
}

// widthAt returns the standard deviation, at least 1, of the normal density that falls by the given amount at the first
// distance where a profile has. It errs on the wide side by up to a factor of 2, because a fit that starts too
// narrow collapses into the mode.
func widthAt(falls []float64, fall float64) float64 {
	i := 0
	for i+1 < len(falls) && falls[i] < fall {
		i++
	}
	return max(1, math.Ldexp(1, i)/math.Sqrt(2*fall))
}
