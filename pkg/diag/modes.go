package diag

import (
	"cmp"
	"math"
	"slices"
)

// Mode is a posterior mode and the chains that visit it.
type Mode struct {
	Chains  []int   // ascending
	Median  float64 // of the draws in it
	Entries int     // how often a chain moved into it from another mode; 0 in the result of Modes
}

const (
	modeTail    = 0.05 // chains are separated if their central intervals, trimmed by this fraction per tail, are disjoint
	settledRHat = 1.2  // split R-hat limit for a stationary chain: its halves are less than a standard deviation apart
)

// Modes detects multimodality in the most recently summarised draws. If the chains occupy several modes and none crosses
// between them, it returns the modes in ascending order; more draws will not help. It returns nil if the chains overlap,
// or if one is still drifting or is stuck, since longer chains may then mix.
func (w *Workspace) Modes() []Mode { return w.pool.modes() }

func (p *pool) modes() []Mode {
	if !p.estimable(2) {
		return nil
	}
	type span struct {
		chain     int
		low, high float64
	}
	spans := make([]span, p.chains)
	low, high := p.chainQuantiles(modeTail, 1-modeTail)
	for c := range spans {
		spans[c] = span{c, low[c], high[c]}
	}
	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(a.low, b.low) })
	var modes []Mode
	end := math.Inf(-1)
	for i, s := range spans {
		if i == 0 || s.low > end {
			modes = append(modes, Mode{})
		}
		last := &modes[len(modes)-1]
		last.Chains = append(last.Chains, s.chain)
		end = max(end, s.high)
	}
	if len(modes) < 2 {
		return nil
	}
	halves := p.halves(p.measured)
	for c := range p.chains {
		if !(potentialScaleReduction(halves[2*c:2*c+2]) < settledRHat) {
			return nil
		}
	}
	for i := range modes {
		slices.Sort(modes[i].Chains)
		modes[i].Median = p.medianOf(modes[i].Chains)
	}
	return modes
}

// chainQuantiles returns the quantiles at two probabilities of each chain.
func (p *pool) chainQuantiles(low, high float64) (lows, highs []float64) {
	p.rank()
	lows, highs = make([]float64, p.chains), make([]float64, p.chains)
	seen, before := make([]int, p.chains), make([]float64, p.chains)
	lowAt, lowWeight := quantilePlace(p.draws, low)
	highAt, highWeight := quantilePlace(p.draws, high)
	for i, at := range p.order {
		c, value := uint32(at)/uint32(p.draws), p.sorted[i]
		if seen[c] == lowAt {
			lows[c] = between(before[c], value, lowWeight)
		}
		if seen[c] == highAt {
			highs[c] = between(before[c], value, highWeight)
		}
		before[c] = value
		seen[c]++
	}
	return lows, highs
}

// medianOf returns the median of the draws of some chains. rank has been called.
func (p *pool) medianOf(chains []int) float64 {
	own := make([]float64, 0, len(chains)*p.draws)
	for i, at := range p.order {
		if slices.Contains(chains, int(at)/p.draws) {
			own = append(own, p.sorted[i])
		}
	}
	return quantileOfSorted(own, 0.5)
}
