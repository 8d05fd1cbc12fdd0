package audit

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
)

// This file merges and weighs the modes, wherever their candidates came from.

// optimum is a mode that the search has found.
type optimum struct {
	*marginal.Mode
	height, logMass float64            // the bound at the mode, and Laplace's approximation of its integral
	preference      float64            // added to logMass in the ranking
	hits            int                // dispersed searches that ended here
	scouts          int                // that ended here, if a scout has found it
	local           []localMode        // the other modes of single elements of x
	plateaus        []*optimum         // on its profiles
	meanFields      []*marginal.Normal // the optima of the mean-field bound that have led here
	scanned         bool
	isFirst         bool // Options.First has led here
	isPlateau       bool // of a profile
	isPeak          bool // of a profile, from which no search has converged
}

// beside returns a mode at g that is taken to have the shape of o, given its relative mass.
func (o *optimum) beside(g *marginal.Normal, logOdds float64) *optimum {
	m := *o.Mode
	m.Normal = g
	return &optimum{Mode: &m, logMass: o.logMass + logOdds}
}

// hit counts a search that has ended in o. via is a new optimum of the mean-field bound on its way, or nil.
func (o *optimum) hit(via *marginal.Normal) {
	o.hits++
	if via != nil {
		o.meanFields = append(o.meanFields, via)
	}
}

// add enters the end of a search unless it is known, and returns its mode. That is nil if m is, or can't be weighed.
func (s *search) add(m *marginal.Mode) (o *optimum) {
	if m == nil {
		return nil
	}
	before := s.inputs()
	if err := s.Limited(s.budget.Stage, func() { o = s.settle(m) }); err != nil {
		s.coarse = true
	}
	if o != nil && !slices.Contains(s.found, o) {
		s.found = append(s.found, o)
		s.rank()
	}
	if !slices.Equal(before, s.inputs()) {
		s.revision++
	}
	return o
}

// settle moves each local parameter to its heaviest mode, as far as the search from there succeeds. Without that, every
// search would end in another combination of local modes. It returns a known mode, a new one or nil.
func (s *search) settle(m *marginal.Mode) (last *optimum) {
	for flips := 0; s.unlessCut(m) != nil; flips++ {
		if known := s.basin(m.Normal); known != nil || m.Tangent == nil {
			return known
		}
		m = s.Polish(m)
		if known := s.basin(m.Normal); known != nil {
			return known
		}
		o := weigh(s.Problem, m)
		if !numeric.IsFinite(o.logMass) || s.isRoundingError(o) {
			break
		}
		if len(s.found) > 0 && s.matters(o) && s.isArtefact(s.found[0].Normal, o.Normal) {
			break
		}
		if flips == 0 && len(s.found) > 0 && s.onSameHill(s.found[0], o) {
			return s.found[0].keepHigher(o)
		}
		if len(s.found) == 0 {
			s.Quadratic = s.Quadratic && staysQuadratic(s.Problem, m.Normal)
		}
		last = o
		o.local = s.scanLocals(m.Normal)
		better := flipped(m.Normal, o.local)
		if better == nil || flips == maxFlipRounds {
			break
		}
		m = s.Climb(better, s.isKnown)
	}
	return last
}

// isRoundingError reports whether an indefinite Hessian contradicts the density itself, which then hardly changes within
// several standard deviations of the narrowest scale. The jittered Cholesky factor of a Gaussian process does that.
func (s *search) isRoundingError(o *optimum) bool {
	scales := slices.DeleteFunc(vec.Indices(len(o.Theta)), func(k int) bool { return !s.Transformed[k] })
	if !o.Saddle || s.Diagonal || len(scales) == 0 {
		return false
	}
	k := slices.MinFunc(scales, func(a, b int) int { return cmp.Compare(o.Deviation[a], o.Deviation[b]) })
	if o.Deviation[k] > tinyDeviation {
		return false
	}
	ascent := s.NewAscent(o.Mode, -1, 0)
	beside := ascent.At(o.Normal, vec.Moved(o.Theta, k, sameMode*o.Deviation[k]))
	return math.Abs(beside.Value-ascent.Height()) < 1
}

// onSameHill reports whether the straight path from one optimum to another crosses no valley: the hill-valley test of
// Ursem (1999). The bound is noisy, so a search can stop on a flat slope, several standard deviations from its mode.
func (s *search) onSameHill(from, to *optimum) bool {
	if s.Diagonal || len(s.Z) == 0 {
		return false
	}
	ascent := s.NewAscent(from.Mode, -1, 0)
	floor := min(ascent.Height(), s.NewAscent(to.Mode, -1, 0).Height()) - minDip
	at := marginal.Point{Normal: from.Normal}
	for _, share := range []float64{0.1, 0.25, 0.5, 0.75, 0.9} {
		at = ascent.At(at.Normal, vec.Plus(from.Theta, share, vec.Plus(to.Theta, -1, from.Theta)))
		if !(at.Value > floor) {
			return false
		}
	}
	return near(s.Problem, to.Mode, at.Normal)
}

// keepHigher moves o to another point of the same mode if that is clearly higher, and returns it.
func (o *optimum) keepHigher(other *optimum) *optimum {
	if other.height > o.height+minRise {
		o.Mode = other.Mode
		o.height = other.height
		o.logMass = other.logMass
		o.plateaus = nil
		o.scanned = false
	}
	return o
}

// rank sorts the modes by falling mass, with a preference for those that the user's starts lead to.
func (s *search) rank() {
	slices.SortStableFunc(s.found, func(a, b *optimum) int { return cmp.Compare(b.logMass+b.preference, a.logMass+a.preference) })
}

// others returns all modes but the first, with its local modes and plateaus, the heaviest first.
func (s *search) others() []*optimum {
	best := s.found[0]
	all := slices.Concat(s.found[1:], best.plateaus, s.unconfirmed)
	local := slices.SortedStableFunc(slices.Values(best.local), func(a, b localMode) int { return cmp.Compare(b.logOdds, a.logOdds) })
	for _, l := range local[:min(len(local), maxModes)] {
		g := *best.Normal
		g.Mean = vec.Moved(g.Mean, l.element, l.at-g.Mean[l.element])
		all = append(all, best.beside(&g, l.logOdds))
	}
	slices.SortStableFunc(all, func(a, b *optimum) int { return cmp.Compare(b.logMass, a.logMass) })
	return all
}

// matters reports whether a mode is known to have more than a negligible mass.
func (s *search) matters(o *optimum) bool { return o.logMass > s.found[0].logMass+modemass.Negligible }

// basin returns the known mode that g belongs to, or nil.
func (s *search) basin(g *marginal.Normal) *optimum {
	for _, o := range s.found {
		if s.belongsTo(o, g) || (s.Diagonal && s.connected(o.Normal, g)) {
			return o
		}
	}
	if s.Diagonal && len(s.found) > 0 && s.mayHaveCollapsed(s.found[0], g) {
		return s.found[0]
	}
	return nil
}

// belongsTo reports whether g lies in a known mode.
func (s *search) belongsTo(o *optimum, g *marginal.Normal) bool {
	return near(s.Problem, o.Mode, g) && !s.towersOver(o, g)
}

// towersOver reports whether g is far higher than a mode, and so in another, however near. The standard deviations of a broad
// optimum, where only the prior acts, can span the narrow peaks of the likelihood. The noise of the bound grows as the
// square root of the number of local parameters.
func (s *search) towersOver(o *optimum, g *marginal.Normal) bool {
	return !(s.Diagonal && len(s.Z) > 0) && g != o.Normal && s.Bound(g) > o.height-modemass.Negligible+math.Sqrt(float64(len(s.Z)))
}

// mayHaveCollapsed reports whether o or g may be a false optimum of the mean-field bound, at which a group of effects has
// collapsed (Turner & Sahani 2011). A scale then differs by more than a factor of e, and the bounds by less than their error.
func (s *search) mayHaveCollapsed(o *optimum, g *marginal.Normal) bool {
	for k, isScale := range s.Transformed {
		if isScale && math.Abs(g.Theta[k]-o.Theta[k]) > 1 {
			return math.Abs(s.MeanFieldValue(g)-o.height) < float64(len(s.Z))
		}
	}
	return false
}

// isKnown reports whether a search may stop at g. Searches pass near saddle points and light modes on their way elsewhere.
func (s *search) isKnown(g *marginal.Normal) bool {
	o := s.basin(g)
	return o != nil && !o.Saddle && s.matters(o)
}

// connected reports whether the mean-field bound halfway between two of its optima is not negligible. Their standard
// deviations are conditional ones, so two searches can end many of them apart on one ridge.
func (s *search) connected(a, b *marginal.Normal) bool {
	halfway := func(x, y []float64) []float64 { return vec.Scale(vec.Plus(x, 1, y), 0.5) }
	middle := &marginal.Normal{Theta: halfway(a.Theta, b.Theta), Mean: halfway(a.Mean, b.Mean), Lower: a.Lower, SD: halfway(a.SD, b.SD)}
	points := []*marginal.Normal{middle, a, b}
	values := marginal.Collect(s, len(points), func(s *search, i int) float64 { return s.MeanFieldValue(points[i]) })
	return values[0] > min(values[1], values[2])+modemass.Negligible
}

// near reports whether g is within a few standard deviations of a known mode. Symmetric modes, as in a factor model, differ
// only in x, and the modes of one effect only in one element.
func near(p *marginal.Problem, known *marginal.Mode, g *marginal.Normal) bool {
	if !known.Within(g.Theta, sameMode) {
		return false
	}
	if p.Quadratic { // θ determines x
		return true
	}
	difference, sd := vec.Plus(g.Mean, -1, known.MeanAt(g.Theta)), slices.Clone(g.SD)
	squares := 0.0
	for i, d := range difference {
		sd[i] = max(sd[i], known.SD[i])
		squares += vec.Square(d / sd[i])
	}
	// The variance along the direction of Polish, which the factor lacks, is spread over all elements.
	n, weak := float64(len(sd)), 1/vec.Square(p.Tighten)-1
	far := func(w float64) bool { return !(vec.Square(w) <= vec.Square(sameMode)*(1+weak/n)) }
	return squares <= sameLocalMode*(n+weak) && !slices.ContainsFunc(p.Innovations(known.Lower, difference, sd, true), far)
}

// weigh returns a mode with its mass, up to a constant.
func weigh(p *marginal.Problem, m *marginal.Mode) *optimum {
	o := &optimum{Mode: m, height: p.Bound(m.Normal)}
	o.logMass = o.height
	if !p.Exact() && p.NeedsLocalMap() { // the factor's few large errors would cost the bound several units
		directions, stretches := p.FindDirections(m.Normal, slices.Clone(p.Z))
		for i, d := range directions {
			sd := 1 + stretches[i]
			o.logMass += numeric.Log(sd) - float64(vec.Square(vec.Dot(d, p.Noise))*(1-1/vec.Square(sd))/2)
		}
	}
	for k, column := range m.Root() {
		o.logMass += numeric.Log(math.Abs(column[k]))
	}
	return o
}
