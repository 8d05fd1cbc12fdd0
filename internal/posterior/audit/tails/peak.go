package tails

// This file estimates the mass of a narrow peak in the midst of the draws. Chains whose steps suit the slab around it
// seldom enter it, and then agree with each other.
//
// The ball around the mode that holds a few of the draws should have about their share of the posterior. Given the
// direction from the mode, its share is a ratio of two integrals over the radius. The estimate is again the median over
// several draws, and so at most twice the mean.

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

const (
	// peakExcess is the factor from which the ball's mass exceeds its share of the draws by more than chance allows.
	peakExcess = 5
	// leastConvexity is a second difference of the log density that rounding doesn't explain.
	leastConvexity = 0.5
	// negligibleTerm is the share of a radial integral at which it ends.
	negligibleTerm = 1e-3
	// mostRadii bounds the evaluations of one.
	mostRadii = 200
)

// ball measures distances from a mode, in the draws' standard deviations.
type ball struct {
	centre, sd []float64
	height     float64 // the log density at the centre
}

func (b ball) radius(x []float64) float64 {
	sum := 0.0
	for j, c := range b.centre {
		sum += vec.Square((x[j] - c) / b.sd[j])
	}
	return math.Sqrt(sum)
}

// towards returns the point at a multiple of the way from the centre to x.
func (b ball) towards(x []float64, multiple float64) []float64 {
	return vec.Plus(b.centre, multiple, vec.Plus(x, -1, b.centre))
}

// peakMass returns the mass that the draws lack around the mode, or 0 if chance explains it.
func (s *search) peakMass() (float64, error) {
	share := s.chanceMass()
	b, ok := s.ballAroundMode()
	if !ok || peakExcess*share >= 1 || !s.bendsUpwards(&b) {
		return 0, nil
	}
	radii := make([]float64, s.Draws)
	for i := range radii {
		if radii[i] = b.radius(s.Draw(i)); math.IsNaN(radii[i]) {
			radii[i] = math.Inf(1)
		}
	}
	radius := orderStatistic(radii, int(share*float64(s.Draws)))
	probes, err := s.probes(medianDraws)
	if err != nil || !(radius > 0) {
		return 0, err
	}
	masses, below := make([]float64, len(probes)), 0
	for i, at := range probes {
		if masses[i] = s.massWithin(b, radius, at); !(masses[i] >= peakExcess*share) {
			below++
		}
		if below > len(probes)/2 {
			return 0, nil
		}
	}
	slices.Sort(masses)
	return masses[len(masses)/2] - share, nil
}

// ballAroundMode reports false unless the draws surround the mode. A mode beyond them is one that the chains have missed
// as a whole, which the summary tells from the search's record.
func (s *search) ballAroundMode() (ball, bool) {
	if len(s.Mode) != len(s.reference[0]) {
		return ball{}, false
	}
	b, values := ball{centre: s.Mode}, make([]float64, len(s.reference))
	for j, c := range s.Mode {
		for i, x := range s.reference {
			values[i] = x[j]
		}
		sd := fitNormal(values).sd
		if !(sd > 0 && slices.Min(values) < c && c < slices.Max(values)) {
			return ball{}, false
		}
		b.sd = append(b.sd, sd)
	}
	return b, true
}

// bendsUpwards sets the ball's height, and reports whether the log density is convex on the way from a near draw to the
// mode. Its three evaluations are all that a log-concave posterior costs. From the nearest draws, half the way
// may end in the peak.
func (s *search) bendsUpwards(b *ball) bool {
	byRadius := slices.SortedFunc(slices.Values(s.reference), func(x, y []float64) int { return cmp.Compare(b.radius(x), b.radius(y)) })
	near := byRadius[len(byRadius)/4]
	b.height = s.LogDensity(b.centre)
	there, halfway := s.LogDensity(near), s.LogDensity(b.towards(near, 0.5))
	return numeric.IsFinite(b.height) && b.height > there && b.height+there-float64(2*halfway) > leastConvexity
}

// massWithin returns the probability of lying within a radius, given the direction of a draw.
func (s *search) massWithin(b ball, radius float64, at probe) float64 {
	dimension, edge := float64(len(at.x)), math.Log(radius/b.radius(at.x))
	// The mass of a normal component lies in a shell whose log radius has the variance 1 / (2 dimension).
	step := 0.5 / math.Sqrt(dimension)
	// The integrand over the log radius u. Both are relative to the draw's.
	integrand := func(logDensity, u float64) float64 {
		if !numeric.IsFinite(logDensity) {
			return 0
		}
		return math.Exp(logDensity - at.logDensity + float64(dimension*u))
	}
	term := func(u float64) float64 { return integrand(s.LogDensity(b.towards(at.x, math.Exp(u))), u) }
	inner, outer := 0.0, 0.0
	for i := range mostRadii {
		u := edge - float64((float64(i)+0.5)*step)
		if integrand(b.height, u) < negligibleTerm*inner {
			break
		}
		inner += term(u)
	}
	for i := range mostRadii {
		u := edge + float64((float64(i)+0.5)*step)
		last := term(u)
		if outer += last; u > 0 && last < negligibleTerm*outer {
			break
		}
	}
	return 1 / (1 + outer/inner)
}
