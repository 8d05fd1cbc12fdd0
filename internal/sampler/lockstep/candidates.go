package lockstep

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// This file hands the modes that warmup has found to package audit, as candidates. They travel in the decision's Points,
// after those of the chains, where workers and coordinators of earlier versions ignore them.

// mode is a region with mass that the chains are not in.
type mode struct {
	position []float64
	logMass  float64 // relative to the chains' mode
	atMost   float64 // an upper bound on logMass
}

// compare describes the modes of other ensembles.
func (e *ensemble) compare(others []*ensemble) (modes []mode) {
	own := e.weigh()
	for _, other := range others {
		w := other.weigh()
		modes = append(modes, mode{position: other.meanPosition(), logMass: w.logMass() - own.logMass(), atMost: w.atMost(own)})
	}
	return modes
}

// meanPosition returns the mean of the chains' recent positions.
func (e *ensemble) meanPosition() []float64 {
	points := e.survivors()
	mean := make([]float64, e.Dim)
	for _, p := range points {
		numeric.AddScaled(mean, 1/float64(len(points)), p.position())
	}
	return mean
}

// thatMayMatter drops the modes that are surely negligible, and sorts the others by falling mass.
func thatMayMatter(modes []mode) []mode {
	modes = slices.DeleteFunc(modes, func(m mode) bool { return m.atMost <= modemass.Negligible })
	slices.SortStableFunc(modes, func(a, b mode) int { return cmp.Compare(b.logMass, a.logMass) })
	return modes
}

// modeRows encodes the chains' mode and some others as points, with the log mass for the log density, and no gradient.
func (e *ensemble) modeRows(others []mode) (rows [][]float64) {
	for _, m := range slices.Concat([]mode{{position: e.meanPosition()}}, others) {
		rows = append(rows, slices.Concat([]float64{m.logMass}, m.position, make([]float64, e.Dim)))
	}
	return rows
}

// ModesOf returns the modes in the decision for so many chains, the sampled one first. It returns nil if warmup has stayed
// in the only one that matters, or if a position is not finite.
func ModesOf(d *adapt.Decision, chains int) (modes []store.WarmupMode) {
	for _, row := range d.Points[min(chains, len(d.Points)):] {
		position := slices.Clone(point(row).position())
		if slices.ContainsFunc(position, func(x float64) bool { return !numeric.IsFinite(x) }) {
			return nil
		}
		modes = append(modes, store.WarmupMode{Position: position, LogMassRatio: store.Float(row[0])})
	}
	return modes
}
