package audit

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/posterior/structure"
)

// This file looks for further modes along the profile of each global parameter, with all other parameters free. A trend may
// treat a cycle as noise or follow it, and the two modes can lie far outside the range of dispersed starts.

// point is a point of a profile. Its Value is relative to the mode's.
type point struct {
	marginal.Point
	distance float64 // from the mode, in the profile's unit
	slope    float64 // outwards
}

// profile has the points on one side of a mode.
type profile struct {
	axis int // the element of θ
	// unit is the change of that element for each unit of distance: ±1 for a scale, ± its sd for a coefficient.
	unit     float64
	points   []point
	complete bool
}

// followProfiles searches from the peaks of a mode's profiles, and records their plateaus.
func (s *search) followProfiles(o *optimum) {
	scales, allScales := s.scaleProfiles(o)
	coefficients, allCoefficients := s.coefficientProfiles(o)
	s.coarse = s.coarse || !allScales
	s.fewProfiles = !allCoefficients

	profiles := slices.Concat(scales, coefficients)
	var found []point
	for _, p := range profiles {
		found = append(found, peaks(p.points)...)
	}
	mode := o.Mode
	s.followPeaks(o, found)
	if o.Mode == mode { // otherwise it has moved, and is scanned again
		for _, p := range profiles {
			s.addPlateau(o, p)
		}
		o.Spans = spansOf(scales)
	}
}

// spansOf returns marginal.Mode.Spans.
func spansOf(profiles []profile) map[int]float64 {
	spans := map[int]float64{}
	for _, p := range profiles {
		reach := 0.0
		for _, at := range p.points {
			if at.Value < -spanDrop {
				break
			}
			reach = at.distance
		}
		spans[p.axis] += reach
	}
	return spans
}

// scaleProfiles returns the profiles on both sides of as many scales as the budget allows, and whether none is lacking.
func (s *search) scaleProfiles(o *optimum) (_ []profile, all bool) {
	if s.Diagonal { // see mayHaveCollapsed
		return nil, true
	}
	if s.repeatBudget > 0 {
		return s.strideScales(o, s.repeatBudget), false
	}
	scales := s.scales(o)
	total := s.budget.Stage / 2
	each := total / max(1, len(scales)) // twice its share, since most profiles end early
	profiles := round(s, 2*len(scales), each, total, func(s *search, i int) profile {
		key := taskKey{name: "profile", index: i, from: o.Normal, revision: s.revision}
		return memoised(s, key, func() profile { return s.walkScale(o.Mode, scales[i/2], sideOf(i)) })
	})
	return profiles, areComplete(profiles, 2*len(scales))
}

// scales returns the elements of θ that are profiled as scales.
func (s *search) scales(o *optimum) []int {
	return slices.DeleteFunc(vec.Indices(len(o.Theta)), func(k int) bool {
		return !s.isScale(o, k) || slices.Contains(s.correlations, int(s.Order[k]))
	})
}

// areComplete reports whether there are so many profiles, and none was cut short.
func areComplete(profiles []profile, wanted int) bool {
	return len(profiles) == wanted && !slices.ContainsFunc(profiles, func(p profile) bool { return !p.complete })
}

// followPeaks searches from the peaks of a mode's profiles. One that is higher than the mode is reported even if that fails.
func (s *search) followPeaks(o *optimum, peaks []point) {
	var guesses []*marginal.Normal
	for _, peak := range peaks {
		guesses = append(guesses, peak.Normal)
	}
	for i, reached := range s.follow(guesses) {
		if reached == nil && peaks[i].Value > minRise && s.found[0] == o && !s.isArtefact(o.Normal, guesses[i]) {
			peak := o.beside(guesses[i], math.NaN())
			peak.isPeak = true
			s.unconfirmed = append(s.unconfirmed, peak)
		}
	}
}

// sideOf returns −1 for an even task and 1 for an odd one.
func sideOf(task int) float64 { return float64(2*(task%2) - 1) }

// isScale reports whether element k of θ is constrained, or changes the sd of x in a linear model, as only a log scale does.
func (s *search) isScale(o *optimum, k int) bool {
	return s.Transformed[k] || (s.Quadratic && slices.Contains(o.Tangent.LogSD[0].Terms, marginal.Term{1 + k}))
}

// hopeless returns the log density, relative to a mode's, below which no valley is expected to lie.
func (s *search) hopeless() float64 {
	return -hopelessDrop - float64(hopelessPerLocal*float64(len(s.Z)))
}

// walker follows a profile.
type walker struct {
	profile
	ascent *marginal.Ascent
	top    float64 // the value of the mode
	last   point
}

func (s *search) newWalker(m *marginal.Mode, axis int, unit float64) *walker {
	ascent := s.NewAscent(m, axis, slack)
	hasTangent := len(m.Tangent.Features) > 1 // without it, only the fit moves x
	if !hasTangent && m.Deviation[axis] > weakDeviation {
		ascent = s.NewAscent(m, axis, 0)
	}
	return &walker{
		profile: profile{axis: axis, unit: unit},
		ascent:  ascent,
		top:     ascent.Height(),
		last:    point{Point: marginal.Point{Normal: m.Normal}},
	}
}

// advance adds the point that lies one step further, which it finds from a guess of θ. It reports whether the density is
// finite there.
func (w *walker) advance(step float64, guess []float64) bool {
	at := w.ascent.At(w.last.Normal, guess)
	// The first step measures the curvature here. Later ones must promise to regain a good part of the fall.
	at, rising := w.ascent.Step(at, profileGain)
	for i := 1; rising && i < maxFollow; i++ {
		at, rising = w.ascent.Step(at, max(profileGain, (w.top-at.Value)/8))
	}
	if !numeric.IsFinite(at.Value) {
		return false
	}
	at.Value -= w.top
	w.last = point{Point: at, distance: w.last.distance + step, slope: float64(w.unit * at.Gradient[w.axis])}
	w.points = append(w.points, w.last)
	return true
}

// walkScale follows the profile of a log scale to one side.
func (s *search) walkScale(m *marginal.Mode, axis int, side float64) profile {
	w := s.newWalker(m, axis, side)
	for step := fineStep; w.last.distance < scanRange && w.last.Value > s.hopeless(); {
		before := w.last
		if !w.advance(step, vec.Moved(before.Theta, axis, side*step)) {
			break
		}
		step = scaleStep(before, w.last)
	}
	w.complete = s.Err == nil
	return w.profile
}

// scaleStep returns the step that follows two points. Near the mode it stays short however far the density has fallen: more
// data make both a valley deeper and the mode behind it narrower. That is needless where only the prior is left.
func scaleStep(before, at point) float64 {
	bend := math.Abs(at.slope - before.slope)
	isExponential := bend < structure.PlateauSlope && at.slope < -structure.PlateauSlope
	isPriorsTail := isExponential && at.slope > -priorSlope
	switch {
	case at.distance < fineRange && !isPriorsTail, at.Value > -fineDrop && bend > 1:
		return fineStep
	case isExponential:
		return at.distance
	}
	return max(1, at.distance/2)
}

// peaks returns the points from which a search may reach another mode. A profile peaks at a point that is higher than its
// neighbours, or between a rising point and the next. The points are far apart and not fully optimised, so a peak counts
// if its tangent regains half of the valley before it, or comes near the mode's height.
func peaks(points []point) (out []point) {
	before, valley := point{}, 0.0
	for i, at := range points {
		next := point{Point: marginal.Point{Value: math.Inf(-1)}, distance: at.distance}
		if i+1 < len(points) {
			next = points[i+1]
		}
		height := at.Value + float64(max(float64(at.slope*(next.distance-at.distance)), float64(at.slope*(before.distance-at.distance)))/2)
		higher := at.Value > before.Value && (at.Value > valley+minRise || at.Value > modemass.RoughlyNegligible)
		turns := at.slope > minRise && next.slope < 0
		if (higher || turns) && next.Value < at.Value && height > min(valley/2, modemass.RoughlyNegligible) {
			out = append(out, at)
		}
		before, valley = at, min(valley, at.Value)
	}
	return out
}
