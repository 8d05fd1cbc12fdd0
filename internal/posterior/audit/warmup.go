package audit

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/store"
)

// This file adds the modes that a warmup has found to an audit that was repeated for them, after sampling.

// Amend considers the modes of a warmup, the sampled one first, and returns the run's new record. earlier is the record from
// before sampling, or nil. That audit may have had other candidates or a larger budget, so what only it knew is kept.
func (a *Audit) Amend(earlier *store.ModeSearch, modes []store.WarmupMode) (*store.ModeSearch, error) {
	repeated, err := a.Record()
	if err != nil {
		return nil, err
	}
	sampled := modes[0].Position
	candidates := []Candidate{{Position: sampled}}
	for _, m := range modes[1:] {
		candidates = append(candidates, Candidate{Position: m.Position, ApartFrom: sampled, LogMassRatio: float64(m.LogMassRatio)})
	}
	if _, err := a.Consider(candidates); err != nil {
		return nil, err
	}
	record, err := a.Record()
	if err != nil {
		return nil, err
	}
	if earlier != nil {
		keepFindings(record, earlier, repeated)
	}
	record.Warmup = store.WarmupModesConsidered
	dismissed, err := a.dismisses(modes)
	if dismissed {
		record.Warmup = store.WarmupModesNegligible
	}
	return record, err
}

// keepFindings adds to a record what an earlier audit has found and its repetition has not.
func keepFindings(record, earlier, repeated *store.ModeSearch) {
	for _, m := range earlier.Others {
		lacking := len(addMode(repeated.Others, m)) > len(repeated.Others)
		if lacking {
			record.Others = addMode(record.Others, m)
		}
	}
	slices.SortStableFunc(record.Others, func(a, b store.OtherMode) int { return cmp.Compare(b.LogMassRatio, a.LogMassRatio) })
	record.Optima = max(record.Optima, earlier.Optima)
	record.Incomplete = record.Incomplete || earlier.Incomplete
	if earlier.Searches > record.Searches {
		record.Searches = earlier.Searches
		record.Failed = earlier.Failed
		record.NotMade = earlier.NotMade
	}
}

// dismisses reports whether the first mode is the heaviest optimum, and each other one a negligible optimum. That a search
// leads from a mode to such an optimum is not enough: a plateau or a wide component has mass, but no optimum of its own.
// So its centre must lie there, and Laplace's approximation must hold. A plateau can also have a slight bump, so the
// profiles must be complete, and the warmup's own estimate must agree.
func (a *Audit) dismisses(modes []store.WarmupMode) (bool, error) {
	s := a.search
	if len(s.found) == 0 || s.coarse || s.onSubsample || slices.ContainsFunc(s.others(), s.matters) {
		return false, nil
	}
	var positions [][]float64
	for _, m := range modes {
		positions = append(positions, m.Position)
	}
	points, err := a.target.toStructure(positions)
	if err != nil {
		return false, err
	}
	for i, point := range points {
		o := s.optimumAround(point)
		if o == nil || !isTypical(s.Problem, o.Mode) {
			return false, s.Err
		}
		isLight := !s.matters(o) && float64(modes[i].LogMassRatio) <= modemass.Negligible
		if (i == 0 && o != s.found[0]) || (i > 0 && !isLight) {
			return false, s.Err
		}
	}
	return true, s.Err
}

// optimumAround returns the known mode that contains a point in the coordinates of the structure, or nil.
func (s *search) optimumAround(point []float64) *optimum {
	point = vec.Permuted(point, s.Order)
	for _, o := range s.found {
		g := *o.Normal
		g.Theta, g.Mean = point[:len(o.Theta)], point[len(o.Theta):]
		if s.belongsTo(o, &g) {
			return o
		}
	}
	return nil
}
