package audit

// This file screens a known mode of a model with many rows for signs of other modes, within Budget.Total. The Laplace
// approximation of one mode would take all of that, since it solves a linear system for each global parameter. So the screen
// weighs nothing but the modes of single local parameters. Any other sign starts the whole search.
//
// It holds the scales wherever it doesn't profile them. A generalised linear mixed model is then log-concave, and each sign
// contradicts that, so an inexact mode raises no false alarm.

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
)

// screen enters the mode of Options.First, and reports whether it has seen no sign of another. Otherwise it returns the points, if
// any, from which searches may reach one. The cheapest parts come first.
func (a *Audit) screen() (leads []*marginal.Normal, passed bool) {
	s := a.search
	end := s.Count + s.budget.Total
	s.coarse = true
	var m *marginal.Mode
	s.Limited(s.budget.Stage, func() { m = s.unlessCut(s.conditionalMode(a.options.First)) })
	if m == nil || m.Saddle {
		return nil, false
	}
	o := &optimum{Mode: m, isFirst: true}
	s.found = []*optimum{o}

	leads = s.screenStarts(o)
	lines := s.screenLines(o, (end-s.Count)/lineShare)
	for _, line := range lines {
		leads = append(leads, risesAgain(line)...)
	}
	if len(leads) > 0 || slices.ContainsFunc(lines, hasShoulder) || s.verdict() != nil {
		return leads, false
	}

	if !areConcave(s.Problem, o.Normal) {
		o.local = s.scanLocals(o.Normal)
	}
	if flipped(o.Normal, o.local) != nil {
		return nil, false
	}

	for _, p := range s.profilesWithin(o, end-s.Count) {
		for _, peak := range peaksBehindValleys(p.points) {
			if peak.Value < minRise || !a.isRunaway(peak.Normal) {
				leads = append(leads, peak.Normal)
			}
		}
		s.addPlateau(o, p)
	}
	leads = append(leads, s.screenScouts(o, min(end-s.Count, s.budget.Total/scoutShare))...)
	return leads, len(leads) == 0 && len(o.plateaus) == 0
}

// screenScouts sends scouts with the scales of a mode, and returns the last states that lie behind a valley.
func (s *search) screenScouts(o *optimum, budget int) (leads []*marginal.Normal) {
	type end struct {
		at           marginal.Normal
		apart        bool
		sawConvexity bool
	}
	last := s.Count + budget
	free := s.scoutedElements(o, s.coefficients(o), budget)
	send := func(s *search, i int) end {
		r, at := stream(s.seed, i, 4), *o.Normal
		at.Theta = dispersedIn(o, free, r)
		chain := s.chainAt(o, at.Theta, r)
		chain.sweep(free, scoutSweeps)
		return end{at: at, apart: s.crossesValley(&at, o.Normal) && s.Err == nil, sawConvexity: chain.sawConvexity}
	}
	if len(free) == 0 {
		return nil
	}
	s.Limited(max(0, last-s.Count), func() {
		sawConvexity := false
		for i, e := range marginal.Parallel(s, fewScouts, send) {
			if e.apart {
				leads = append(leads, &e.at)
			}
			sawConvexity = sawConvexity || e.sawConvexity
			if s.Err != nil || (i+1 >= MinStarts && !sawConvexity) {
				break
			}
		}
	})
	return leads
}

// peaksBehindValleys is peaks without the slight rise beside a mode that is inexact.
func peaksBehindValleys(points []point) []point {
	return slices.DeleteFunc(peaks(points), func(peak point) bool {
		isValley := func(at point) bool { return at.distance <= peak.distance && at.Value < -minRise }
		return !slices.ContainsFunc(points, isValley) && peak.Value < -modemass.RoughlyNegligible
	})
}

// conditionalMode returns the mode at a guess, or nil. It has the covariance matrix of θ given x, but the scales have their
// marginal variances. Otherwise one that x pins down would hardly move along the profile of another.
func (s *search) conditionalMode(first *Guess) *marginal.Mode {
	g := first.normal(s.Problem)
	if !s.Diagonal {
		g = s.Conditional(g, 1)
	}
	if g == nil {
		return nil
	}
	m := s.ModeAt(g)
	if m == nil {
		return nil
	}
	n := len(m.Theta)
	for k, isScale := range s.Transformed {
		ratio := m.Deviation[k] / first.SD[s.Order[k]]
		if !isScale || !(ratio < 1) {
			continue
		}
		for j := range n {
			m.Precision[k*n+j] *= ratio
			m.Precision[j*n+k] *= ratio
		}
		m.Deviation[k] /= ratio
	}
	m.Covariance = vec.Inverse(n, m.Precision)
	return m
}

// screenStarts follows MinStarts dispersed starts with the scales of a mode. It returns the ends that lie behind a valley.
func (s *search) screenStarts(o *optimum) (leads []*marginal.Normal) {
	type end struct {
		at    *marginal.Normal
		apart bool
	}
	for _, e := range marginal.Collect(s, MinStarts, func(s *search, i int) end {
		d := s.dispersal(i)
		d.HoldScales = true
		at := s.Dispersed(stream(s.seed, i, 0), d)
		return end{at, at != nil && s.crossesValley(at, o.Normal)}
	}) {
		s.starts++
		switch {
		case e.at == nil:
			s.failed++
		case e.apart:
			leads = append(leads, e.at)
		default:
			s.converged++
		}
	}
	return leads
}

// crossesValley reports whether the density between two points falls below that of both.
func (s *search) crossesValley(from, to *marginal.Normal) bool {
	value := func(share float64) float64 {
		between := func(a, b []float64) []float64 { return vec.Plus(a, share, vec.Plus(b, -1, a)) }
		return s.At(between(from.Theta, to.Theta), between(from.Mean, to.Mean)).Value
	}
	floor := min(value(0), value(1)) - minDip
	return slices.ContainsFunc([]float64{0.25, 0.5, 0.75}, func(share float64) bool { return !(value(share) > floor) })
}

// screenLines follows straight lines through the coefficients of a mode, with x fixed. The least normal come first, since they
// have the fewest rows. Each result begins with the mode, and its distances are in standard deviations.
func (s *search) screenLines(o *optimum, budget int) [][]point {
	type ray struct {
		step      []float64
		departure float64
	}
	steps := s.lineSteps(o)
	centre := s.At(o.Theta, o.Mean)
	rays := marginal.Collect(s, 2*len(steps), func(s *search, i int) ray {
		step := vec.Scale(slices.Clone(steps[i/2]), sideOf(i))
		there := s.At(vec.Plus(o.Theta, flankProbe, step), o.Mean)
		curvature := (vec.Dot(centre.Global, step) - vec.Dot(there.Global, step)) / flankProbe
		return ray{step, math.Abs(curvature-1) / max(1, curvature)}
	})
	slices.SortStableFunc(rays, func(a, b ray) int { return cmp.Compare(b.departure, a.departure) })
	return marginal.CollectUntil(s, len(rays), max(budget, 1), func(s *search, i int) []point {
		step := rays[i].step
		line := []point{{slope: vec.Dot(centre.Global, step)}}
		for distance := float64(sameMode); distance < lastProbe; distance *= coarseRatio {
			g := *o.Normal
			g.Theta = vec.Plus(o.Theta, distance, step)
			at := s.At(g.Theta, g.Mean)
			slope := vec.Dot(at.Global, step)
			if !(math.Abs(slope) < steepWall) || !numeric.IsFinite(at.Value) {
				break
			}
			line = append(line, point{Point: marginal.Point{Normal: &g, Value: at.Value - centre.Value}, distance: distance, slope: slope})
		}
		return line
	})
}

// lineSteps returns one standard deviation along the axis of each coefficient, and along its regression line if it is
// collinear with others. Such a line moves the mean of a rare reference cell alone.
func (s *search) lineSteps(o *optimum) (steps [][]float64) {
	k, axes := len(o.Theta), s.coefficients(o)
	covariance := vec.Inverse(len(axes), vec.Submatrix(o.Precision, k, axes))
	for i, axis := range axes {
		precision, column := o.Precision[axis*k+axis], covariance[i*len(axes):][:len(axes)]
		steps = append(steps, vec.Moved(make([]float64, k), axis, 1/math.Sqrt(precision)))
		if precision*column[i] < leastInflation {
			continue
		}
		step := make([]float64, k)
		for j, other := range axes {
			step[other] = column[j] / math.Sqrt(column[i])
		}
		steps = append(steps, step)
	}
	return steps
}

// risesAgain returns the last point of a line at which the density rises, and more steeply than somewhere before.
func risesAgain(line []point) (found []*marginal.Normal) {
	least := line[0].slope
	for _, at := range line[1:] {
		if at.slope > max(0, least+slopeError) {
			found = []*marginal.Normal{at.Normal}
		}
		least = min(least, at.slope)
	}
	return found
}

// hasShoulder reports whether a line has a plateau that is high enough to matter.
func hasShoulder(line []point) bool {
	fallen := slices.DeleteFunc(slices.Clone(line), func(at point) bool { return at.Value >= 0 })
	start := shoulder(fallen, 1)
	return start >= 0 && fallen[start].Value > modemass.RoughlyNegligible
}

// areConcave reports whether the slopes of the elements of x fall all the way through a few probes. Among the thousands in
// the commonest colours, some show it if the likelihood or the prior is not log-concave.
func areConcave(p *marginal.Problem, g *marginal.Normal) bool {
	sizes := make([]int, p.Layout.Colours)
	for _, colour := range p.Layout.Colour {
		if colour >= 0 {
			sizes[colour]++
		}
	}
	colours := vec.Indices(len(sizes))
	slices.SortStableFunc(colours, func(a, b int) int { return cmp.Compare(sizes[b], sizes[a]) })
	distances := []float64{-81, -27, -9, -3, 3, 9, 27, 81}
	return !slices.Contains(marginal.Collect(p, min(len(colours), marginal.CheapColours), func(p *marginal.Problem, task int) bool {
		unit := make([]float64, len(g.Mean))
		for i, c := range p.Layout.Colour {
			if int(c) == colours[task] {
				unit[i] = p.Z[i] * g.SD[i]
			}
		}
		var before []float64
		for _, distance := range distances {
			slopes := vec.Multiply(p.Anchored(g.Theta, g.Mean, vec.Plus(g.Mean, distance, unit)), unit)
			for i := range before {
				if slopes[i] > before[i]+slopeError && math.Abs(slopes[i]) < steepWall {
					return false
				}
			}
			before = slopes
		}
		return true
	}), false)
}
