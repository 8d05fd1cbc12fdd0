// Package tails estimates how much posterior mass lies beyond the range of a run's draws. No diagnostic of the draws can
// show a region that no chain entered, so it evaluates the density there.
//
// It integrates the density along lines through a draw x: parallel to an axis, or on the ray from the centre of some
// coordinates, with the others fixed. Let t be the position on the line, and g any probability density of t. Then
//
//	g(t(x)) / p(x) · ∫ p(t) dt, over the t beyond all draws,
//
// has as its mean the ratio of the mass beyond the draws to the mass that they cover, or less where g reaches beyond
// them. (g / p estimates the reciprocal of the line's normalising constant, as in Gelfand & Dey 1994.) The estimate is
// the median over several draws. By Markov's inequality a median is at most twice the mean, so neither a poor g nor a
// few large values raise a false alarm.
//
// Screening tries each line through a few draws, for as long as the budget lasts. Only the lines that it flags need the
// range of all draws, and the median.
//
// The same is done inwards, for a narrow peak that the draws surround.
package tails

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
)

// Tuned constants. The cases are those of the package's tests.
const (
	// minMass is the least mass that is reported. At the negligible mass itself, "too little to report" warns by chance.
	// At 25 times that, "wide in one coordinate" is missed.
	minMass = 5 * store.NegligibleMass
	// chanceDraws is the number of draws whose share a run may miss by chance: four effective ones, at an ESS of a tenth.
	// With 4, "Cauchy" warns in short runs. With 400, "ten times as wide" is missed in them.
	chanceDraws = 40
	// screeningReach extends the range of referenceDraws normal draws to about that of 4,000. With 1,
	// TestScreeningSuffices fails. With 15, "ten times as wide" is missed.
	screeningReach = 1.5
)

// Resource bounds.
const (
	referenceDraws  = 200     // for the centre, the scales and the range in screening; scales then have an error of 8 %
	referenceValues = 1 << 22 // in those draws, which are fewer in a large model
	screeningDraws  = 3       // a line is flagged if one of these reaches half of minMass
	medianDraws     = 31      // whose median is the estimate
	// The lines with the highest odds are confirmed whatever the budget. Healthy runs rarely have any.
	alwaysConfirmed = 3
)

// fewestDraws have quartiles in their first half.
const fewestDraws = 8

// Posterior is a density on unconstrained space, with draws from it.
type Posterior struct {
	LogDensity func(x []float64) float64 // up to a constant; must not keep x. NaN counts as outside the support.
	Draws      int                       // of all chains
	Draw       func(i int) []float64
	Sites      []Site // other coordinates keep the values that they have in the draws
	// Mode is the position of the heaviest mode, or nil. Find then also looks for a narrow peak there.
	Mode []float64
	// Strays says that a few draws may reach a region without giving it its weight, as SMC particles do beyond their
	// reference. Find then also looks beyond all but the outermost draws.
	Strays bool
	// LogDensities is LogDensity at several points. It is nil unless that is cheaper, as a pass over many rows is.
	LogDensities func(xs [][]float64) []float64
}

// Site is a range of coordinates that belong to one parameter.
type Site struct{ Offset, Size int }

// Several is the Site or Axis of mass that lies far out in several of them at once.
const Several = -1

// Result is the posterior mass that the draws do not cover.
type Result struct {
	Mass float64 // its share of the posterior; 0 if none was found
	Site int     // the index of the site in whose tails it lies, or Several
	Axis int     // likewise, the coordinate
	Peak bool    // the mass lies in a narrow peak at the mode instead
	// Coarse says that lines were left out, or that a small mass next to the draws would not have been reported.
	Coarse bool
}

// Find returns the largest mass beyond the draws that chance does not explain. It is deterministic.
//
// budget is the number of density evaluations after which screening starts no further line; it always tries one. Flagged
// lines are screened again, and confirming them has the same budget once more. An error says why nothing was checked.
func Find(p Posterior, budget int) (Result, error) {
	reference, err := p.reference()
	if err != nil {
		return Result{}, err
	}
	s := &search{Posterior: p, budget: budget, reference: reference}
	s.coarse = len(reference) < referenceDraws || p.chanceMass() > minMass
	lines := linesOf(reference, p.Sites)
	if len(lines) == 0 {
		return Result{}, errors.New("no continuous parameter varies between the draws")
	}
	if s.screening, err = s.probes(screeningDraws); err != nil {
		return Result{}, err
	}
	found, err := s.confirm(s.screen(lines))
	if err == nil && found.Mass == 0 {
		found, err = s.findPeak(lines)
	}
	found.Coarse = s.coarse
	return found, err
}

// chanceMass returns the mass next to the draws that a run of this length may miss by chance.
func (p Posterior) chanceMass() float64 { return max(minMass, chanceDraws/float64(p.Draws)) }

// reference returns evenly spaced draws of the first half, without those that were rounded onto a bound and so have no
// position.
func (p Posterior) reference() (draws [][]float64, _ error) {
	if p.Draws < fewestDraws {
		return nil, errors.New("the run has too few draws")
	}
	affordable := referenceValues / max(1, len(p.Draw(0)))
	n := min(p.Draws/2, referenceDraws, max(medianDraws, affordable))
	for i := range n {
		if x := p.Draw(evenly(i, n, p.Draws/2)); !slices.ContainsFunc(x, numeric.NotFinite) {
			draws = append(draws, x)
		}
	}
	if len(draws) < max(fewestDraws, n)/2 {
		return nil, errors.New("most draws lie on a bound of a parameter")
	}
	return draws, nil
}

// evenly returns the i-th of n evenly spaced indices below total.
func evenly(i, n, total int) int { return (2*i + 1) * total / (2 * n) }

// search is a call of Find.
type search struct {
	Posterior
	budget    int
	spent     int // evaluations of the current stage
	coarse    bool
	reference [][]float64
	screening []probe
}

func (s *search) evaluate(x []float64) float64 {
	s.spent++
	return s.LogDensity(x)
}

// probe is a draw through which lines are integrated.
type probe struct {
	x          []float64
	moved      []float64 // equals x between integrals
	logDensity float64
	offset     float64 // of its grid, in (0, 1): stratified over the probes, which makes the quadrature unbiased
}

// probes returns up to n draws of the second half. The estimate is unbiased only if the centre does not depend on them:
// otherwise the bias on a ray grows exponentially with its dimension.
func (s *search) probes(n int) (out []probe, _ error) {
	half := s.Draws / 2
	n = min(n, half)
	for i := range n {
		x := s.Draw(half + evenly(i, n, half))
		if logDensity := s.LogDensity(x); numeric.IsFinite(logDensity) {
			out = append(out, probe{x: x, moved: slices.Clone(x), logDensity: logDensity, offset: (float64(i) + 0.5) / float64(n)})
		}
	}
	if len(out) < (n+2)/3 {
		return nil, errors.New("the log density is not finite at the stored draws")
	}
	return out, nil
}

// screen returns the lines that may have mass beyond the draws. Every line gets one probe before any gets a second.
func (s *search) screen(lines []*line) (flagged []*line) {
	// The range of fewer draws is shorter and noisier.
	reach := screeningReach * math.Sqrt(referenceDraws/float64(len(s.reference)))
	for round, at := range s.screening {
		var rest []*line
		for len(lines) > 0 {
			if s.spent >= max(1, s.budget) {
				s.coarse = true
				return flagged
			}
			some := lines[:min(len(lines), s.batchSize())]
			lines = lines[len(some):]
			if round == 0 {
				for _, l := range some {
					l.fit(s.reference)
				}
			}
			for i, odds := range s.oddsOfBatch(some, at, reach) {
				if odds >= minMass/2 {
					flagged = append(flagged, some[i])
				} else {
					rest = append(rest, some[i])
				}
			}
		}
		lines = rest
	}
	return flagged
}

// region is the part of a line beyond a multiple of its range.
type region struct {
	line
	reach float64
	limit float64 // the mass from which it is reported
	odds  float64 // the highest in screening
}

// regionsOf extends the ranges of lines to all draws, and returns the regions to test.
func (s *search) regionsOf(lines []*line) (regions []region) {
	positions := make([][]float64, len(lines))
	for i := 0; i < s.Draws && len(lines) > 0; i++ {
		x := s.Draw(i)
		for j, l := range lines {
			if t := l.cover(x); s.Strays {
				positions[j] = append(positions[j], t)
			}
		}
	}
	chance := s.chanceMass()
	add := func(l line, margin float64) {
		regions = append(regions, region{line: l, reach: 1, limit: margin * chance})
		// What a short run misses by chance lies next to its draws: even a Cauchy tail has only 1/k of it beyond k times
		// their range. So minMass that far out is as unlikely as the larger mass next to them.
		if chance > minMass {
			if l.axis() != Several { // the centre of a few draws may lie next to one end of their range
				l.high = max(l.high, -l.low)
				l.low = -l.high
			}
			regions = append(regions, region{line: l, reach: chance / minMass, limit: margin * minMass})
		}
	}
	for j, l := range lines {
		add(*l, 1)
		if s.Strays {
			// Leave out a quarter of the limit on each side, and double the limit. A false alarm is then about as likely.
			strays, inner := int(min(chance, 1)/4*float64(s.Draws)), *l
			slices.Sort(positions[j])
			inner.low = min(0, positions[j][strays])
			inner.high = max(0, positions[j][s.Draws-1-strays])
			add(inner, 2)
		}
	}
	return regions
}

// confirm returns the largest mass that reaches its limit, on the lines with the fewest coordinates that have any. A ray
// also crosses the tails of its axes, which say more about where the mass is.
func (s *search) confirm(flagged []*line) (worst Result, _ error) {
	var regions []region
	for _, r := range s.regionsOf(flagged) {
		for _, at := range s.screening {
			r.odds = max(r.odds, r.oddsBeyond(s.evaluate, at, r.reach))
		}
		if r.odds >= r.limit/2 {
			regions = append(regions, r)
		}
	}
	if len(regions) == 0 {
		return worst, nil
	}
	slices.SortStableFunc(regions, func(a, b region) int { return cmp.Compare(b.odds/b.limit, a.odds/a.limit) })
	probes, err := s.probes(medianDraws)
	if err != nil {
		return worst, err
	}
	s.spent = 0
	fewest, tried, triedAxis := math.MaxInt, 0, false
	for _, r := range regions {
		if len(r.axes) > fewest {
			continue
		}
		firstAxis := len(r.axes) == 1 && !triedAxis
		if tried >= alwaysConfirmed && !firstAxis && s.spent >= s.budget {
			s.coarse = true
			continue
		}
		tried++
		triedAxis = triedAxis || firstAxis
		mass := 1 / (1 + 1/s.medianOdds(r, probes))
		if mass >= r.limit && (len(r.axes) < fewest || mass > worst.Mass) {
			fewest = len(r.axes)
			worst = Result{Mass: mass, Site: r.site, Axis: r.axis()}
		}
	}
	return worst, nil
}

// medianOdds is medianAbove for a region's odds.
func (s *search) medianOdds(r region, probes []probe) float64 {
	return medianAbove(probes, r.limit, func(at probe) float64 { return r.oddsBeyond(s.evaluate, at, r.reach) })
}

// medianAbove returns the median of an estimate over the probes, or 0 as soon as most of them don't reach a limit.
func medianAbove(probes []probe, limit float64, estimate func(probe) float64) float64 {
	estimates, below := make([]float64, len(probes)), 0
	for i, at := range probes {
		if estimates[i] = estimate(at); !(estimates[i] >= limit) {
			below++
		}
		if below > len(probes)/2 {
			return 0
		}
	}
	slices.Sort(estimates)
	return estimates[len(estimates)/2]
}
