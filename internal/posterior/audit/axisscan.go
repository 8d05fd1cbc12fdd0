package audit

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file looks for further modes along each coefficient, with all other parameters fixed. That reaches beyond the range
// of dispersed starts, and takes no longer if the model has costly parts that the coefficient has nothing to do with.

// scanAxes returns the points at which the density rises away from a mode.
func (s *search) scanAxes(o *optimum) []*marginal.Normal {
	axes, scans := s.axisScans(o)
	s.fewAxes = len(scans) < 2*len(axes)
	return slices.Concat(scans...)
}

// axisScans returns the coefficients, and the scans on both sides of as many as the budget allows.
func (s *search) axisScans(o *optimum) ([]int, [][]*marginal.Normal) {
	axes := s.coefficients(o)
	return axes, round(s, 2*len(axes), s.budget.Stage, s.budget.Optional, func(s *search, i int) []*marginal.Normal {
		key := taskKey{name: "axis", index: i, from: o.Normal, revision: s.revision}
		return memoised(s, key, func() []*marginal.Normal { return s.scanAxis(o.Mode, axes[i/2], sideOf(i)) })
	})
}

// scanAxis returns the highest such point on one side, if there is any.
func (s *search) scanAxis(m *marginal.Mode, axis int, side float64) (found []*marginal.Normal) {
	unit := side / math.Sqrt(m.Precision[axis*len(m.Theta)+axis])
	highest := math.Inf(-1)
	for distance := float64(sameMode); distance < lastProbe; distance *= coarseRatio {
		g := *m.Normal
		g.Theta = vec.Moved(m.Theta, axis, distance*unit)
		at := s.At(g.Theta, g.Mean)
		slope := at.Global[axis] * unit
		if !(math.Abs(slope) < steepWall) {
			break
		}
		if slope > 0 && at.Value > highest {
			highest = at.Value
			found = []*marginal.Normal{&g}
		}
	}
	return found
}
