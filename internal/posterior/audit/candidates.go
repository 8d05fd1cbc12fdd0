package audit

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// A Candidate is a point that may lie in a mode which the audit doesn't know, such as the state of a pilot chain.
type Candidate struct {
	Position []float64 // unconstrained
	// ApartFrom is a position in the main mode, if the source has evidence that Position is in another; otherwise nil.
	// Where the audit is too coarse to refute that, it reports the candidate with the source's LogMassRatio, which may be NaN.
	ApartFrom    []float64
	LogMassRatio float64
}

// Findings say where the searches from some candidates have ended.
type Findings struct {
	Optima       int  // the distinct ones among those ends
	FirstIsLight bool // that of the first candidate is not the heaviest mode
	NewHeaviest  bool // another mode was the heaviest before
}

// Consider searches from each candidate. It fails as Run does.
func (a *Audit) Consider(candidates []Candidate) (f Findings, _ error) {
	if err := a.Complete(); err != nil {
		return f, err
	}
	defer concurrent.Stage("audit")()
	var positions, mains [][]float64
	for _, c := range candidates {
		positions = append(positions, c.Position)
		if c.ApartFrom == nil {
			mains = append(mains, c.Position) // it only keeps the place
		} else {
			mains = append(mains, c.ApartFrom)
		}
	}
	points, err := a.target.toStructure(slices.Concat(positions, mains))
	if err != nil {
		return f, err
	}
	s := a.search
	before := slices.Clone(s.found)
	reached := s.follow(s.guessesAt(points[:len(candidates)]))
	if i := slices.IndexFunc(candidates, func(c Candidate) bool { return c.ApartFrom != nil }); i >= 0 && len(s.found) == 0 && s.Diagonal {
		// No search has converged, but the candidate needs a mode beside which it is reported.
		s.add(s.ModeAt(s.GuessAt(points[len(candidates)+i])))
	}
	if len(s.found) == 0 {
		return f, s.Err
	}
	s.scan()
	added := len(s.found) > max(1, len(before))
	for i, c := range candidates {
		confirmed := reached[i] != nil && (reached[i] != s.found[0] || added)
		if c.ApartFrom != nil && s.coarse && !confirmed {
			s.addUnconfirmed(vec.Plus(points[i], -1, points[len(candidates)+i]), c.LogMassRatio)
		}
	}
	if s.Err != nil {
		return f, s.Err
	}
	for _, o := range s.found {
		if slices.Contains(reached, o) {
			f.Optima++
		}
	}
	f.FirstIsLight = len(reached) > 0 && reached[0] != nil && reached[0] != s.found[0]
	f.NewHeaviest = len(before) > 0 && before[0] != s.found[0]
	return f, a.weighOnAllRows()
}

// WithMass returns those of some unconstrained positions that are not known to lie in a negligible mode. The mean-field bound
// is too inexact to know that. It fails as Run does.
func (a *Audit) WithMass(positions [][]float64) (kept [][]float64, _ error) {
	s := a.search
	points, err := a.target.toStructure(positions)
	if err != nil || s.Diagonal {
		return positions, err
	}
	for i, o := range s.follow(s.guessesAt(points)) {
		if o == nil || o.logMass > s.found[0].logMass+modemass.RoughlyNegligible {
			kept = append(kept, positions[i])
		}
	}
	return kept, s.Err
}

// addUnconfirmed records a mode at an offset from the heaviest, in the coordinates of the structure, unless it is an artefact.
func (s *search) addUnconfirmed(offset []float64, logOdds float64) {
	best := s.found[0]
	offset = vec.Permuted(offset, s.Order)
	g := *best.Normal
	g.Theta = vec.Plus(g.Theta, 1, offset[:len(g.Theta)])
	g.Mean = vec.Plus(g.Mean, 1, offset[len(g.Theta):])
	if !s.isArtefact(best.Normal, &g) {
		s.unconfirmed = append(s.unconfirmed, best.beside(&g, logOdds))
	}
}
