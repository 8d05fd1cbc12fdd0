package audit

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
	"github.com/drey-sampler/drey/internal/posterior/structure"
)

// This file finds plateaus: stretches of a profile that are low, but long enough to have mass. No search stops on one, and
// chains that are tuned to the mode seldom reach it.

// addPlateau records the plateau of a profile as a mode, if it has one whose mass matters. As the summary counts the draws
// beyond a mode's centre as half of it, so does this count the mass.
func (s *search) addPlateau(o *optimum, p profile) {
	if len(p.points) < 2 {
		return
	}
	sd := o.Deviation[p.axis] / math.Abs(p.unit)
	beyond := massesBeyond(p.points)
	logOdds := func(i int) float64 { return numeric.Log(2 * beyond[i] / (math.Sqrt(2*math.Pi) * sd)) }

	start := shoulder(p.points, sd)
	isOpenEnded := s.isScale(o, p.axis) && endsFlat(p.points)
	if start < 0 && isOpenEnded {
		start = len(p.points) - 1
	}
	if start < 0 {
		return
	}
	centre := median(beyond, start)
	if !isOpenEnded && s.hasOptimumOn(o, p, p.points[start].distance, logOdds(centre)) {
		return
	}
	if odds := logOdds(centre); odds > modemass.Negligible && !s.isArtefact(o.Normal, p.points[centre].Normal) {
		plateau := o.beside(p.points[centre].Normal, odds)
		plateau.isPlateau = true
		o.plateaus = append(o.plateaus, plateau)
	}
}

// fallBefore returns the mean rate at which the log density falls before point i. A centred model's own slope is too noisy.
func fallBefore(points []point, i int) float64 {
	return (points[i-1].Value - points[i].Value) / (points[i].distance - points[i-1].distance)
}

// endsFlat reports whether the profile of a scale is nearly flat at the end of its range.
func endsFlat(points []point) bool {
	end := len(points) - 1
	return points[end].distance >= scanRange && math.Abs(fallBefore(points, end)) < structure.PlateauSlope
}

// shoulder returns the first point from which a profile has a plateau, or −1. There, the density has fallen well below the
// mode's. Over at least a doubling of the distance, it then falls less steeply than before, unlike any log-concave density,
// and by a lower power of the distance than Student's t.
func shoulder(points []point, sd float64) int {
	return slices.IndexFunc(points, func(from point) bool {
		isFlatUpTo := func(to point) bool {
			fall := from.Value - to.Value
			isFlatter := 2*fall/(to.distance-from.distance) < -from.Value/from.distance
			return to.distance >= 2*from.distance && fall < plateauPower*numeric.Log(to.distance/from.distance) && isFlatter
		}
		return from.distance >= sameMode*sd && slices.ContainsFunc(points, isFlatUpTo)
	})
}

// massesBeyond returns the integral of the density beyond each point. The density is exponential between the points, and
// after the last.
func massesBeyond(points []point) []float64 {
	end := len(points) - 1
	beyond := make([]float64, len(points))
	beyond[end] = numeric.Exp(points[end].Value) / max(fallBefore(points, end), leastFall/points[end].distance)
	for i := end; i > 0; i-- {
		near, far := numeric.Exp(points[i-1].Value), numeric.Exp(points[i].Value)
		mass := float64(near * (points[i].distance - points[i-1].distance))
		if math.Abs(near-far) > 1e-6*near {
			mass = (near - far) / fallBefore(points, i)
		}
		beyond[i-1] = beyond[i] + mass
	}
	return beyond
}

// median returns the point that best halves the mass beyond start.
func median(beyond []float64, start int) int {
	best, half := start, float64(beyond[start]/2)
	for i := start; i < len(beyond); i++ {
		if math.Abs(beyond[i]-half) < math.Abs(beyond[best]-half) {
			best = i
		}
	}
	return best
}

// hasOptimumOn reports whether a known mode lies beyond some distance on a profile of o, and accounts for a mass there.
func (s *search) hasOptimumOn(o *optimum, p profile, distance, logOdds float64) bool {
	return slices.ContainsFunc(s.found, func(other *optimum) bool {
		isBeyond := (other.Theta[p.axis]-o.Theta[p.axis])/p.unit > distance
		return isBeyond && other.logMass > o.logMass+logOdds-minRise
	})
}
