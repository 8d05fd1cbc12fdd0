package audit

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// Positions returns the unconstrained centre of each mode that matters, the heaviest first.
func (a *Audit) Positions() ([][]float64, error) {
	s := a.search
	if len(s.found) == 0 {
		return nil, nil
	}
	var points [][]float64
	for _, o := range slices.Concat(s.found[:1], s.others()) {
		if s.matters(o) {
			points = append(points, s.Joined(o.Theta, o.Mean))
		}
	}
	return a.target.toPositions(points)
}

// longestRecorded bounds the position in a run's record. A resource bound: the summary's JSON repeats it.
const longestRecorded = 100

// recordedPosition returns the unconstrained centre of the heaviest mode, or nil if it isn't stored.
func (a *Audit) recordedPosition() ([]float64, error) {
	if a.target.Run.Manifest.Dimension > longestRecorded {
		return nil, nil
	}
	best := a.search.found[0]
	positions, err := a.target.toPositions([][]float64{a.search.Joined(best.Theta, best.Mean)})
	if err != nil || slices.ContainsFunc(positions[0], numeric.NotFinite) {
		return nil, err
	}
	return positions[0], nil
}
