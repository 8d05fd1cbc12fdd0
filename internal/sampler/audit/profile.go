package audit

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/modemass"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/vec"
)

// This file looks for further modes along the profile of each scale, with all other parameters free. A trend may treat a
// cycle as noise or follow it, and the two modes can lie far outside the range of dispersed starts.

// point is a point of a profile. Its Value is relative to the mode's.
type point struct {
	marginal.Point
	distance float64 // from the mode
	slope    float64 // outwards
}

// profile has the points on one side of a mode.
type profile struct {
	points   []point
	complete bool
}

// profileScales records the plateaus of a mode, and returns the peaks of its profiles.
func (s *search) profileScales(o *optimum) (found []point) {
	scales, profiles := s.walks(o)
	for i, p := range profiles {
		o.addPlateau(scales[i/2], p.points)
		found = append(found, peaks(p.points)...)
		s.coarse = s.coarse || !p.complete
	}
	s.coarse = s.coarse || len(profiles) < 2*len(scales)
	return found
}

// walks returns the scales, and the profiles on both sides of as many as the budget allows.
func (s *search) walks(o *optimum) ([]int, []profile) {
	if s.Diagonal { // see mayHaveCollapsed
		return nil, nil
	}
	scales := slices.DeleteFunc(vec.Indices(len(o.Theta)), func(k int) bool {
		return !s.isScale(o, k) || slices.Contains(s.correlations, int(s.Order[k]))
	})
	total := s.budget.Stage / 2
	each := total / max(1, len(scales)) // twice its share, since most profiles end early
	return scales, round(s, 2*len(scales), each, total, func(s *search, i int) profile {
		key := taskKey{name: "profile", index: i, from: o.Normal, revision: s.revision}
		return memoised(s, key, func() profile { return s.walk(o.Mode, scales[i/2], sideOf(i)) })
	})
}

// followPeaks searches from the peaks of a mode's profiles. One that is higher than the mode is reported even if that fails.
func (s *search) followPeaks(o *optimum, peaks []point) {
	var guesses []*marginal.Normal
	for _, peak := range peaks {
		guesses = append(guesses, peak.Normal)
	}
	for i, reached := range s.follow(guesses) {
		if reached == nil && peaks[i].Value > minRise && s.found[0] == o {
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

// walk follows the profile of one element of θ to one side.
func (s *search) walk(m *marginal.Mode, axis int, side float64) (p profile) {
	ascent := s.NewAscent(m, axis, slack)
	top := ascent.Height()
	last := point{Point: marginal.Point{Normal: m.Normal}}
	for step := 1.0; last.distance < scanRange && last.Value > s.hopeless(); {
		at := ascent.At(last.Normal, vec.Moved(last.Theta, axis, side*step))
		// The first step measures the curvature here. Later ones must promise to regain a good part of the fall.
		at, rising := ascent.Step(at, profileGain)
		for i := 1; rising && i < maxFollow; i++ {
			at, rising = ascent.Step(at, max(profileGain, (top-at.Value)/8))
		}
		if !numeric.IsFinite(at.Value) {
			break
		}
		at.Value -= top
		next := point{Point: at, distance: last.distance + step, slope: float64(side * at.Gradient[axis])}
		step = max(1, next.distance/2)
		bend := math.Abs(next.slope - last.slope)
		if next.Value > -fineDrop && bend > 1 {
			step = fineStep
		} else if bend < structure.PlateauSlope && next.slope < -structure.PlateauSlope { // an exponential tail
			step = next.distance
		}
		last = next
		p.points = append(p.points, next)
	}
	p.complete = s.Err == nil
	return p
}

// addPlateau records the end of a profile as a mode if it is nearly flat, and its mass matters. No search stops there, and a
// dip in the density can keep the chains away. The tail is integrated as an exponential one, and counts as half of that mode.
func (o *optimum) addPlateau(axis int, points []point) {
	if len(points) < 2 {
		return
	}
	before, end := points[len(points)-2], points[len(points)-1]
	fall := (before.Value - end.Value) / (end.distance - before.distance) // a centred model's own slope is too noisy
	logOdds := end.Value + numeric.Log(2/max(fall, leastSlope)/(math.Sqrt(2*math.Pi)*o.Deviation[axis]))
	if end.distance >= scanRange && math.Abs(fall) < structure.PlateauSlope && logOdds > modemass.Negligible {
		o.plateaus = append(o.plateaus, o.beside(end.Normal, logOdds))
	}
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
