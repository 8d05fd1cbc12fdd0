package audit

// This file rejects candidates at which the density is numerically wrong. Scans reach hundreds of standard deviations out,
// where a formula can cancel to a value far above the true one. A test counts only if a trusted point passes it, since a
// model's own gradient or probabilities may be approximate everywhere.

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// isArtefact reports whether the density at a candidate gives a count a probability above 1, or contradicts its gradient on
// the line from a trusted point.
func (s *search) isArtefact(trusted, candidate *marginal.Normal) bool {
	if s.counts.exceedOne(s.Joined(candidate.Theta, candidate.Mean)) && !s.counts.exceedOne(s.Joined(trusted.Theta, trusted.Mean)) {
		return true
	}
	line := &marginal.Normal{Theta: vec.Plus(candidate.Theta, -1, trusted.Theta), Mean: vec.Plus(candidate.Mean, -1, trusted.Mean)}
	before, after := s.slopeMismatches(candidate, line, slopeStep)
	// The lesser side counts, because a true mode may lie at a jump.
	mismatch := min(before, after)
	if !(mismatch > maxSlopeMismatch) {
		return false
	}
	for _, step := range []float64{slopeStep, 10 * slopeStep} { // the longer one shows a staircase that the other may miss
		before, after = s.slopeMismatches(trusted, line, step)
		if !(max(before, after) < mismatch/mismatchRatio) {
			return false
		}
	}
	return true
}

// slopeMismatches returns, for a step to each side of a point along a line, how far the difference quotient lies outside the
// slopes at the step's ends. That is at most 0 where the slope is monotone, even across a kink. The unit of length is the
// line. A result is NaN unless the values are finite.
func (s *search) slopeMismatches(at, line *marginal.Normal, step float64) (before, after float64) {
	var values, slopes [3]float64
	for i, by := range []float64{-step, 0, step} {
		e := s.At(vec.Plus(at.Theta, by, line.Theta), vec.Plus(at.Mean, by, line.Mean))
		values[i] = e.Value
		slopes[i] = vec.Dot(e.Global, line.Theta) + vec.Dot(e.Local, line.Mean)
	}
	mismatch := func(i int) float64 {
		quotient := (values[i+1] - values[i]) / step
		if math.IsInf(quotient, 0) { // the edge of the support
			return math.NaN()
		}
		return max(quotient-max(slopes[i], slopes[i+1]), min(slopes[i], slopes[i+1])-quotient)
	}
	return mismatch(0), mismatch(1)
}

// withoutArtefacts returns the modes of single elements of g that are no artefacts. There may be thousands, so those on one
// side are tested together, and then by halves.
func (s *search) withoutArtefacts(g *marginal.Normal, modes []localMode) []localMode {
	var below, above []localMode
	for _, m := range modes {
		if m.at < g.Mean[m.element] {
			below = append(below, m)
		} else {
			above = append(above, m)
		}
	}
	artefacts := slices.Concat(s.artefactsAmong(g, below), s.artefactsAmong(g, above))
	return slices.DeleteFunc(modes, func(m localMode) bool { return slices.Contains(artefacts, m) })
}

// artefactsAmong implements withoutArtefacts for modes of distinct elements.
func (s *search) artefactsAmong(g *marginal.Normal, modes []localMode) []localMode {
	moved := &marginal.Normal{Theta: g.Theta, Mean: slices.Clone(g.Mean)}
	for _, m := range modes {
		moved.Mean[m.element] = m.at
	}
	switch {
	case len(modes) == 0 || !s.isArtefact(g, moved):
		return nil
	case len(modes) == 1:
		return modes
	}
	half := len(modes) / 2
	return slices.Concat(s.artefactsAmong(g, modes[:half]), s.artefactsAmong(g, modes[half:]))
}

// countTerms evaluates the log probabilities of a target's discrete observations. Most audits have no candidate to test, so it
// compiles them on first use. It is not safe for concurrent use.
type countTerms struct {
	target  Target
	results []int // of SiteLogDensity
	program *compiled.Session
	err     error
}

func newCountTerms(target Target) *countTerms {
	c, run := &countTerms{target: target}, target.Run
	if run.SiteLogDensity == nil {
		return c
	}
	for i, term := range run.SiteLogDensity.Out {
		site := run.Manifest.Site(term.Name)
		if site != nil && site.Kind == bundle.Observed && density.MeasureOf(site) == bundle.Probability {
			c.results = append(c.results, i)
		}
	}
	return c
}

// exceedOne reports whether a probability is above 1 at a point in the coordinates of the structure. After a failure, which err
// records, none is.
func (c *countTerms) exceedOne(point []float64) bool {
	if len(c.results) == 0 || c.err != nil {
		return false
	}
	if run := c.target.Run; c.program == nil {
		if c.program, c.err = marginal.OpenPosition(run, c.target.Structure.Coordinates, run.Columns, run.SiteLogDensity); c.err != nil {
			return false
		}
	}
	out, err := c.program.Call(vec.Vector(point))
	if c.err = err; err != nil {
		return false
	}
	return slices.ContainsFunc(c.results, func(i int) bool {
		return slices.ContainsFunc(out[i].Float64s(), func(term float64) bool { return term > maxLogProbability })
	})
}

// close frees the program, and returns the failure if there was one.
func (c *countTerms) close() error {
	err := c.err
	if c.program != nil {
		err = errors.Join(err, c.program.Close())
	}
	c.program, c.err = nil, nil
	return err
}
