package audit

import "slices"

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
