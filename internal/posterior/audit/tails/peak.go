package tails

// This file estimates the mass of a narrow peak in the midst of the draws. Chains whose steps suit the slab around it
// seldom enter it, and then agree with each other.
//
// In the coordinates of a line, the ball around the mode that holds a few of the draws should have about their share of
// the posterior. Given the other coordinates and the direction from the mode, its share is a ratio of two integrals over
// the radius. The estimate is again the median over several draws, and so at most twice the mean.

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

const (
	// peakExcess is the factor from which a ball's mass exceeds its share of the draws by more than chance allows.
	peakExcess = 5
	// leastConvexity is a second difference of the log density that rounding doesn't explain.
	leastConvexity = 0.5
	// negligibleTerm is the share of a radial integral at which it ends.
	negligibleTerm = 1e-3
	// mostRadii bounds the evaluations of one.
	mostRadii = 200
)

// ball surrounds the mode in the coordinates of a line. Distances are in the draws' standard deviations.
type ball struct {
	*line
	centre    []float64
	convexity float64 // of the log density on the way from a draw
	radius    float64
}

func (b *ball) distance(x []float64) float64 {
	sum := 0.0
	for _, j := range b.axes {
		sum += vec.Square((x[j] - b.centre[j]) / b.marginals[j].sd)
	}
	if math.IsNaN(sum) {
		return math.Inf(1)
	}
	return math.Sqrt(sum)
}

// towards returns the point at a multiple of the way from the centre to x.
func (b *ball) towards(x []float64, multiple float64) []float64 {
	moved := slices.Clone(x)
	for _, j := range b.axes {
		moved[j] = b.centre[j] + float64(multiple*(x[j]-b.centre[j]))
	}
	return moved
}

// findPeak returns the mass that the draws lack around the mode on some line, unless chance explains it. Screening and
// confirming each have the budget once more.
func (s *search) findPeak(lines []*line) (Result, error) {
	share := s.chanceMass()
	if len(s.Mode) != len(s.reference[0]) || peakExcess*share >= 1 {
		return Result{}, nil
	}
	balls := s.screenBalls(lines)
	s.fitRadii(balls, share)
	s.spent = 0
	for _, b := range balls {
		if s.spent >= max(1, s.budget) {
			s.coarse = true
			break
		}
		if s.medianMass(b, s.screening, peakExcess*share/2) == 0 {
			continue
		}
		probes, err := s.probes(medianDraws)
		if err != nil {
			return Result{}, err
		}
		if mass := s.medianMass(b, probes, peakExcess*share); mass > 0 {
			return Result{Mass: mass - share, Site: b.site, Axis: b.axis(), Peak: true}, nil
		}
	}
	return Result{}, nil
}

// screenBalls returns the balls on whose way the log density is convex, the most convex first. A log-concave posterior has
// none, and costs at most two evaluations for each line.
func (s *search) screenBalls(lines []*line) (balls []*ball) {
	s.spent = 0
	for _, l := range lines {
		if s.spent >= s.budget {
			s.coarse = true
			break
		}
		b := &ball{line: l, centre: s.Mode}
		if !s.surroundsMode(l.axes) {
			continue
		}
		// Half the way from the nearest draw may end in the peak, and from the farthest the slab's concavity may hide it.
		at := slices.SortedFunc(slices.Values(s.screening), func(p, q probe) int {
			return cmp.Compare(b.distance(p.x), b.distance(q.x))
		})[len(s.screening)/2]
		height := s.evaluate(b.towards(at.x, 0))
		if !numeric.IsFinite(height) || height < at.logDensity+leastConvexity {
			continue
		}
		if b.convexity = height + at.logDensity - float64(2*s.evaluate(b.towards(at.x, 0.5))); b.convexity > leastConvexity {
			balls = append(balls, b)
		}
	}
	// A peak in one coordinate shows on each ray that has it, about as strongly. The axis says more about where it is.
	slices.SortStableFunc(balls, func(a, b *ball) int {
		return cmp.Compare(b.convexity/math.Sqrt(float64(len(b.axes))), a.convexity/math.Sqrt(float64(len(a.axes))))
	})
	return balls
}

// surroundsMode reports whether the draws lie on both sides of the mode in some coordinates. Otherwise the chains have missed
// it as a whole, which the summary tells from the search's record.
func (s *search) surroundsMode(axes []int) bool {
	return !slices.ContainsFunc(axes, func(j int) bool {
		isBelow := func(x []float64) bool { return x[j] < s.Mode[j] }
		isAbove := func(x []float64) bool { return x[j] > s.Mode[j] }
		return !slices.ContainsFunc(s.reference, isBelow) || !slices.ContainsFunc(s.reference, isAbove)
	})
}

// fitRadii makes each ball hold a share of all draws.
func (s *search) fitRadii(balls []*ball, share float64) {
	distances := make([][]float64, len(balls))
	for i := 0; i < s.Draws && len(balls) > 0; i++ {
		x := s.Draw(i)
		for k, b := range balls {
			distances[k] = append(distances[k], b.distance(x))
		}
	}
	for k, b := range balls {
		b.radius = orderStatistic(distances[k], int(share*float64(s.Draws)))
	}
}

// medianMass returns the median of a ball's mass over the probes, or 0 as soon as most of them are below a limit.
func (s *search) medianMass(b *ball, probes []probe, limit float64) float64 {
	return medianAbove(probes, limit, func(at probe) float64 { return s.massWithin(b, at) })
}

// massWithin returns the probability of lying in a ball, given the direction of a draw.
func (s *search) massWithin(b *ball, at probe) float64 {
	dimension, edge := float64(len(b.axes)), math.Log(b.radius/b.distance(at.x))
	if !numeric.IsFinite(edge) {
		return 0
	}
	// The mass of a normal component lies in a shell whose log radius has the variance 1 / (2 dimension).
	step := 0.5 / math.Sqrt(dimension)
	// The integrand over the log radius u. Both are relative to the draw's.
	integrand := func(logDensity, u float64) float64 {
		if !numeric.IsFinite(logDensity) {
			return 0
		}
		return math.Exp(logDensity - at.logDensity + float64(dimension*u))
	}
	term := func(u float64) float64 { return integrand(s.evaluate(b.towards(at.x, math.Exp(u))), u) }
	inner, outer, height := 0.0, 0.0, s.evaluate(b.towards(at.x, 0))
	for i := range mostRadii {
		u := edge - float64((float64(i)+0.5)*step)
		if integrand(height, u) <= negligibleTerm*inner {
			break
		}
		inner += term(u)
	}
	for i := range mostRadii {
		u := edge + float64((float64(i)+0.5)*step)
		last := term(u)
		if outer += last; u > 0 && last <= negligibleTerm*outer {
			break
		}
	}
	return 1 / (1 + outer/inner)
}
