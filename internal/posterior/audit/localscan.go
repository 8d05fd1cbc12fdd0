package audit

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/modemass"
)

// This file finds the other modes of single local parameters, such as the effect of a subject whose rows form two
// clusters. Elements of one colour don't interact, so one gradient gives the slope of the conditional density of each.

// localMode is another mode of one element of x, given θ and the other elements.
type localMode struct {
	element int
	at      float64
	logOdds float64 // of its mass, to that of the mode that was scanned
	rise    float64 // of the log density, as the quadrature has it
	// straddled says that the density rises all the way from the mean, which then lies in the valley.
	straddled bool
}

func probeDistances(ratio float64) (distances []float64) {
	for d := float64(firstProbe); d < lastProbe; d *= ratio {
		distances = append(distances, d)
	}
	return distances
}

// scanLocals returns the heaviest other mode on each side of each element of x, if it matters.
func (s *search) scanLocals(g *marginal.Normal) []localMode {
	p := s.Problem
	if p.Quadratic || !p.NeedsLocalMap() {
		return nil
	}
	distances := probeDistances(coarseRatio)
	if p.Layout.Colours <= marginal.CheapColours {
		distances = probeDistances(closeRatio)
	}
	found := slices.Concat(marginal.Collect(p, 2*p.Layout.Colours, func(p *marginal.Problem, task int) []localMode {
		unit := make([]float64, len(g.Mean))
		for i, colour := range p.Layout.Colour {
			if int(colour) == task/2 {
				unit[i] = sideOf(task) * p.Z[i] * g.SD[i]
			}
		}
		if reach := uphill(p, g, unit, distances); reach != nil {
			return weighLocals(p, g, reach)
		}
		return nil
	})...)
	if s.passes != nil && !s.onSubsample { // first, or an artefact on one side would make a valley of a slope on the other
		found = risingOnAllRows(p.On(s.passes), g, found)
	}
	sides := map[int]int{} // on which an element has a mode. A slope on one side alone is only skewness
	for _, m := range found {
		sides[m.element]++
	}
	found = slices.DeleteFunc(found, func(m localMode) bool {
		return (m.straddled && sides[m.element] < 2) || !(m.logOdds > modemass.RoughlyNegligible)
	})
	return s.withoutArtefacts(g, confirm(p, g, found))
}

// risingOnAllRows returns the modes towards which the density of all rows rises somewhere. A subsample's linear correction
// creates others, where it outgrows a robust likelihood. Each colour and side takes up to four passes.
func risingOnAllRows(exact *marginal.Problem, g *marginal.Normal, modes []localMode) (kept []localMode) {
	for task := range 2 * exact.Layout.Colours {
		reach := make([]float64, len(g.Mean))
		var open []localMode
		for _, m := range modes {
			if offset := m.at - g.Mean[m.element]; int(exact.Layout.Colour[m.element]) == task/2 && offset*sideOf(task) > 0 {
				reach[m.element] = offset
				open = append(open, m)
			}
		}
		for _, share := range []float64{0.8, 0.95, 0.65, 0.5} {
			if len(open) == 0 {
				break
			}
			slopes := exact.At(g.Theta, vec.Plus(g.Mean, share, reach)).Local
			open = slices.DeleteFunc(open, func(m localMode) bool {
				rises := slopes[m.element]*sideOf(task) > 0
				if rises {
					kept = append(kept, m)
				}
				return rises
			})
		}
	}
	return kept
}

// confirm corrects the modes by the log density itself, and drops those that are then negligible. The quadrature is
// coarse, and wrong where elements of one colour do interact, as through a dense reduction.
func confirm(p *marginal.Problem, g *marginal.Normal, modes []localMode) (kept []localMode) {
	if len(modes) == 0 {
		return nil
	}
	here := p.At(g.Theta, g.Mean).Value
	there := marginal.Collect(p, len(modes), func(p *marginal.Problem, i int) float64 {
		m := modes[i]
		return p.At(g.Theta, vec.Moved(g.Mean, m.element, m.at-g.Mean[m.element])).Value
	})
	for i, m := range modes {
		m.logOdds += there[i] - here - m.rise
		if m.logOdds > modemass.Negligible {
			kept = append(kept, m)
		}
	}
	return kept
}

// uphill moves away from the mode in multiples of unit. It returns, for each element whose density rises somewhere, an
// offset beyond that rise, and 0 for the others; nil if there is no such element.
func uphill(p *marginal.Problem, g *marginal.Normal, unit, distances []float64) (reach []float64) {
	probe := func(p *marginal.Problem, k int) []float64 {
		return p.Anchored(g.Theta, g.Mean, vec.Plus(g.Mean, distances[k], unit))
	}
	next, walled := 0, false
	note := func(slopes []float64) {
		for i, slope := range slopes {
			if slope *= unit[i]; !(math.Abs(slope) < steepWall) {
				unit[i], walled = 0, true
			} else if slope > 0 {
				if reach == nil {
					reach = make([]float64, len(unit))
				}
				reach[i] = 2 * distances[next] * unit[i]
			}
		}
		next++
	}
	for _, slopes := range marginal.Parallel(p, len(distances), probe) {
		if note(slopes); walled { // from here on, most probes stop further elements, and so change the next
			break
		}
	}
	for next < len(distances) {
		note(probe(p, next))
	}
	return reach
}

// weighLocals integrates the gradient from the mode to mode + reach, which gives each element's log density there, and
// returns the masses beyond the first valley.
func weighLocals(p *marginal.Problem, g *marginal.Normal, reach []float64) (found []localMode) {
	profiles := make([][]float64, len(reach))
	var before []float64
	for node, slopes := range marginal.Parallel(p, fineProbes+1, func(p *marginal.Problem, node int) []float64 {
		return p.Anchored(g.Theta, g.Mean, vec.Plus(g.Mean, float64(node)/fineProbes, reach))
	}) {
		for i, r := range reach {
			if r != 0 && node == 0 {
				profiles[i] = []float64{0}
			} else if r != 0 {
				profiles[i] = append(profiles[i], profiles[i][node-1]+float64(r/(2*fineProbes)*(before[i]+slopes[i])))
			}
		}
		before = slopes
	}
	for i, profile := range profiles {
		if peak, valley, logMass := beyondValley(profile); peak > 0 {
			spacing := reach[i] / fineProbes
			logOdds := logMass + numeric.Log(math.Abs(spacing)/(math.Sqrt(2*math.Pi)*g.SD[i])) - max(profile[0], profile[1], profile[2])
			found = append(found, localMode{i, g.Mean[i] + float64(float64(peak)*spacing), logOdds, profile[peak], valley == 0})
		}
	}
	return found
}

// beyondValley returns the highest node after the first local minimum of a log density, or 0 if there is none, that
// minimum, and the logarithm of the density's sum over those nodes.
func beyondValley(profile []float64) (peak, valley int, logSum float64) {
	if end := slices.IndexFunc(profile, func(v float64) bool { return !numeric.IsFinite(v) }); end >= 0 {
		profile = profile[:end]
	}
	for i := 0; i+1 < len(profile); i++ {
		falls := i == 0 && slices.Max(profile) > profile[0]+minValleyDepth || i > 0 && profile[i-1] > profile[i]
		if beyond := profile[i:]; falls && profile[i+1] > profile[i] {
			top := slices.Max(beyond)
			return i + slices.Index(beyond, top), i, top + numeric.Log(numeric.Sum(vec.Each(beyond, func(v float64) float64 { return numeric.Exp(v - top) })))
		}
	}
	return 0, 0, 0
}

// flipped returns g with each element of x in its heaviest mode, or nil if they all are.
func flipped(g *marginal.Normal, modes []localMode) (better *marginal.Normal) {
	gains := map[int]float64{}
	for _, m := range modes {
		if m.logOdds > max(minFlipGain, gains[m.element]) {
			if better == nil {
				better = new(*g)
				better.Mean = slices.Clone(g.Mean)
			}
			better.Mean[m.element], gains[m.element] = m.at, m.logOdds
		}
	}
	return better
}

// staysQuadratic reports whether the gradient in x is also linear far from a mode. A mixture is quadratic wherever one of its
// components dominates.
func staysQuadratic(p *marginal.Problem, g *marginal.Normal) bool {
	unit, here := vec.Multiply(slices.Clone(g.SD), p.Z), p.At(g.Theta, g.Mean).Local
	var first []float64
	distances := probeDistances(coarseRatio)
	for _, change := range marginal.Parallel(p, 2*len(distances), func(p *marginal.Problem, i int) []float64 {
		by := -sideOf(i) * distances[i/2]
		return vec.Multiply(vec.Slope(here, p.At(g.Theta, vec.Plus(g.Mean, by, unit)).Local, by), g.SD)
	}) {
		if first == nil {
			first = change
		} else if !(vec.Norm(vec.Plus(change, -1, first)) <= 1e-6*vec.Norm(first)) {
			return false
		}
	}
	return true
}
