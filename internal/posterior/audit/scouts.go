package audit

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file searches for modes in any units. Seen from a posterior near 550, all starts in (−2, 2) are one, and so are their
// deterministic climbs. A scout is a short chain of slice sampling from such a start. Its first slices hold all points that
// are better than the start, so they spread over the posterior's own range. The scout then climbs from its last state.

// scoutEnd is the result of a scout.
type scoutEnd struct {
	mode         *marginal.Mode // as from locate
	sawConvexity bool
	sawValley    bool
}

// scout sends rounds of scouts until there have been enough, or they have taken a budget. Any sign of further modes calls for
// more, and a new mode with mass renews the budget, up to that of a stage. It then scans the heaviest mode.
func (s *search) scout(enough, budget int) {
	end, latest := s.Count+budget, s.Count+max(budget, s.budget.Stage)
	elements := s.scoutedElements(s.found[0], vec.Indices(len(s.found[0].Theta)), budget)
	for len(elements) > 0 && s.scouts < enough && s.Count < end && s.Err == nil {
		known := s.heavy()
		if len(known) > MaxSampledModes {
			break
		}
		count := min(scoutsPerRound, enough-s.scouts)
		for _, e := range round(s, count, min(s.budget.Stage/2, budget), end-s.Count, func(s *search, i int) scoutEnd {
			return s.sendScout(s.scouts+i, known, elements)
		}) {
			s.scouts++
			optima := len(s.found)
			o := s.add(e.mode)
			if e.sawConvexity || len(s.Z) > 0 { // given its local parameters, even a factor model is concave
				enough = max(enough, fewScouts)
			}
			if e.sawValley || !slices.Contains(known, o) {
				enough = max(enough, manyScouts)
			}
			isNew := len(s.found) > optima
			if o != nil && (isNew || o.scouts > 0) {
				o.scouts++
			}
		}
		if !slices.Equal(known, s.heavy()) { // where there was one more, there may be others
			enough = max(enough, 2*s.scouts)
			end = min(s.Count+budget, latest)
		}
	}
	s.scan()
}

// scoutedElements returns those of some elements of θ that scouts move, or none if the budget allows no scout. Where it doesn't
// allow fewScouts with all, they leave out the coefficients along which the density is concave. A hundred of those would
// otherwise use up the scouts of a small mixture.
func (s *search) scoutedElements(o *optimum, elements []int, budget int) []int {
	const perElement = scoutSweeps * leastPerSlice
	if budget < fewScouts*perElement*len(elements) && budget > convexityProbes*len(elements) {
		centre := s.chainAt(o, o.Theta, vec.Random{})
		isConcave := marginal.Collect(s, len(elements), func(s *search, i int) bool {
			c := *centre
			c.search = s
			return !s.Transformed[elements[i]] && c.isConcaveAlong(elements[i])
		})
		all := elements
		elements = nil
		for i, k := range all {
			if !isConcave[i] {
				elements = append(elements, k)
			}
		}
	}
	if budget < perElement*len(elements) {
		return nil
	}
	return elements
}

// needsMoreScouts reports whether only one has reached some mode with mass. Others may then have had none (Good 1953).
func (s *search) needsMoreScouts() bool {
	return slices.ContainsFunc(s.heavy(), func(o *optimum) bool { return o.scouts == 1 })
}

// sendScout returns the end of scout i. It has the local parameters of one of the known modes. Most scouts start
// around those modes if there are several, since Stan's range may lie on one side of them all.
func (s *search) sendScout(i int, known []*optimum, elements []int) scoutEnd {
	r := stream(s.seed, i, 4)
	home := known[int(r.Float64()*float64(len(known)))]
	theta, sweeps := dispersedIn(home, elements, r), scoutSweeps
	if len(known) > 1 && i%4 > 0 && !s.staysNear() {
		reach := math.Ldexp(separation(known)/4, int(r.Float64()*scoutRanges))
		for _, k := range elements {
			if !s.Transformed[k] { // a log scale is far enough
				theta[k] *= reach * known[0].Deviation[k]
			}
			theta[k] += home.Theta[k]
		}
		sweeps = 1
	}
	chain := s.chainAt(home, theta, r)
	chain.sweep(elements, sweeps)

	m := s.quench(home, theta)
	if m != nil && m.Tangent != nil && !s.Diagonal {
		if k := slices.IndexFunc(known, func(o *optimum) bool { return s.risesTo(o, m) }); k >= 0 {
			m = &marginal.Mode{Normal: known[k].Normal}
		}
	}
	return scoutEnd{mode: s.unlessCut(m), sawConvexity: chain.sawConvexity, sawValley: chain.sawValley}
}

// dispersedIn returns the θ of a mode, with some elements in Stan's range of starts.
func dispersedIn(o *optimum, elements []int, r vec.Random) []float64 {
	theta := slices.Clone(o.Theta)
	for i, start := range marginal.Uniforms(r, len(elements)) {
		theta[elements[i]] = start
	}
	return theta
}

// risesTo reports whether a path without a valley leads from the end of a climb to a known mode. Scouts come to plateaus and
// flat tails, where Newton's method stops for lack of gain. The path is the profile of the element that differs most, since
// a straight one, as in onSameHill, leaves a ridge that bends.
func (s *search) risesTo(o *optimum, m *marginal.Mode) bool {
	apart := func(k int) float64 { return math.Abs(m.Theta[k]-o.Theta[k]) / o.Deviation[k] }
	axis := slices.MaxFunc(vec.Indices(len(o.Theta)), func(j, k int) int { return cmp.Compare(apart(j), apart(k)) })
	w := s.newWalker(m, axis, 1)
	if apart(axis) < sameMode || w.top > s.NewAscent(o.Mode, -1, slack).Height()+minRise {
		return false
	}
	for _, share := range []float64{0.1, 0.25, 0.5, 0.75, 0.9, 1} {
		guess := slices.Clone(w.last.Theta)
		guess[axis] = m.Theta[axis] + float64(share*(o.Theta[axis]-m.Theta[axis]))
		if !w.advance(0, guess) || w.last.Value < -profileGain {
			return false
		}
	}
	return o.Within(w.last.Theta, sameMode)
}

// separation returns the greatest distance of some modes from the first, in its standard deviations. Another mode may lie as
// far away in any direction.
func separation(modes []*optimum) float64 {
	first, most := modes[0], 1.0
	for _, o := range modes[1:] {
		for k, t := range o.Theta {
			most = max(most, math.Abs(t-first.Theta[k])/first.Deviation[k])
		}
	}
	return most
}

// staysNear reports whether searches must stay between the starts and the modes. Far from its mode, the linear correction of a
// subsample can outgrow a bounded likelihood.
func (s *search) staysNear() bool { return s.budget.StayNear || (s.passes != nil && !s.onSubsample) }

// quench climbs from the last state of a scout that had the local parameters of o. Unlike ascend, it measures no Hessian at an
// optimum that is far below o: a curve has one at every bump of the noise.
func (s *search) quench(o *optimum, theta []float64) *marginal.Mode {
	guess := *o.Normal
	guess.Theta = theta
	if o.Within(theta, sameMode) && !s.towersOver(o, &guess) {
		return &marginal.Mode{Normal: o.Normal}
	}
	if s.Diagonal {
		return s.Search(&guess, s.isKnown)
	}
	ascent := s.NewAscent(o.Mode, -1, slack)
	at, ended := s.rise(ascent, ascent.At(o.Normal, theta))
	if ended {
		return &marginal.Mode{Normal: at.Normal}
	}
	if !(at.Value > ascent.Height()-scoutDrop) {
		return nil
	}
	return s.Climb(at.Normal, s.isKnown)
}

// heavy returns the first mode and all other optima with mass.
func (s *search) heavy() []*optimum {
	return slices.DeleteFunc(slices.Clone(s.found), func(o *optimum) bool { return o != s.found[0] && (o.Saddle || !s.matters(o)) })
}
