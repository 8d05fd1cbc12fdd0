package results

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Multimodal draws between whose modes the chains switch, but rarely. diag.Workspace.Modes finds only chains that never do.

const (
	// SwitchesPerChain is the number of switches from which R-hat stays below 1.01. A switch is worth about one
	// independent draw of the mode, and split R-hat exceeds 1 by 1/ESS of a chain on average, and seldom by twice that.
	SwitchesPerChain = 250

	// Densities are estimated from the spacings of windows of 2 % of the draws, and at least 40. A valley is a window
	// that is 4 times as wide as one on each side of it. In a flat density, chance gives ratios up to about 2.5.
	windowPart, fewestInWindow, valleyDepth = 50, 40, 4
	// A slow random walk has a lumpy histogram too. Unlike it, the draws within a mode are not highly autocorrelated.
	maxAutocorrelation = 0.9
)

// FindSwitching sets Modes for those parameters with the highest R-hat whose draws have several modes, between which
// the chains switch less than SwitchesPerChain times each.
func (s *Summary) FindSwitching(ctx context.Context, d Draws) error {
	all := s.candidates(func(p *Parameter) bool {
		return p.RHat > diag.MaxRHat && p.Modes == nil && p.Kind != store.Discrete && s.Superchains == 0
	})
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.p.RHat, a.p.RHat) })
	var elements []store.Element
	for _, c := range all[:min(len(all), maxCompared)] {
		elements = append(elements, c.at)
	}
	if elements == nil {
		return nil
	}
	draws, err := d.Elements(ctx, store.Sampling, s.Draws, elements)
	if err != nil {
		return err
	}
	for i, x := range draws {
		if modes := visitedModes(x); Switches(modes) < SwitchesPerChain*len(x) {
			all[i].p.Modes = modes
		}
	}
	return nil
}

// Switches returns how often the chains moved from one mode to another.
func Switches(modes []diag.Mode) (n int) {
	for _, m := range modes {
		n += m.Entries
	}
	return n
}

// visitedModes returns the modes of draws [chain][draw] in ascending order, or nil unless there are several.
func visitedModes(draws [][]float64) []diag.Mode {
	sorted := slices.Concat(draws...)
	slices.Sort(sorted)
	cuts := valleys(sorted, max(fewestInWindow, len(sorted)/windowPart))
	if cuts == nil {
		return nil
	}
	modes := make([]diag.Mode, len(cuts)+1)
	within := make([][]steps, len(modes)) // by mode and chain
	for k := range within {
		within[k] = make([]steps, len(draws))
	}
	for c, chain := range draws {
		last := -1
		for i, x := range chain {
			k := sort.SearchFloat64s(cuts, x)
			within[k][c].draws++
			switch m := &modes[k]; {
			case k == last:
				within[k][c].squares += float64((x - chain[i-1]) * (x - chain[i-1]))
			case !slices.Contains(m.Chains, c):
				m.Chains = append(m.Chains, c)
			}
			if k != last && last >= 0 {
				modes[k].Entries++
			}
			last = k
		}
	}
	for k := range modes {
		n := sort.Search(len(sorted), func(i int) bool { return k < len(cuts) && sorted[i] > cuts[k] })
		if _, variance := meanAndVariance(sorted[:n]); !mixWithin(within[k], variance) {
			return nil
		}
		modes[k].Median, sorted = sorted[n/2], sorted[n:]
	}
	return modes
}

// steps has the number of a chain's draws in a mode, and the sum of its squared steps within that mode.
type steps struct {
	draws   int
	squares float64
}

// mixWithin reports whether the chains mix within a mode of some variance: together, and each that has enough draws
// there to make a peak. One slow chain piles up its draws, and the long steps of others that pass by would hide that.
func mixWithin(chains []steps, variance float64) bool {
	mixes := func(s steps) bool { return s.squares/float64(s.draws) > 2*(1-maxAutocorrelation)*variance }
	var all steps
	for _, s := range chains {
		if s.draws >= fewestInWindow && !mixes(s) {
			return false
		}
		all = steps{all.draws + s.draws, all.squares + s.squares}
	}
	return mixes(all)
}

// valleys returns the points between the modes of sorted values, ascending. Tied values, as of a stuck chain or an
// integer, are no mode.
func valleys(sorted []float64, window int) []float64 {
	n := len(sorted) - window
	if n <= 2*window {
		return nil
	}
	width := func(i int) float64 { return sorted[i+window] - sorted[i] }
	right := make([]float64, n) // the narrowest window from each on
	for i, least := n-1, math.Inf(1); i >= 0; i-- {
		least = min(least, width(i))
		right[i] = least
	}
	at, deepest, left := -1, float64(valleyDepth), math.Inf(1)
	for i := window; i+window < n; i++ {
		left = min(left, width(i-window))
		if depth := width(i) / max(left, right[i+window]); depth > deepest && right[0] > 0 {
			at, deepest = i, depth
		}
	}
	if at < 0 {
		return nil
	}
	cut := sorted[at] + float64(width(at)/2)
	below := sort.SearchFloat64s(sorted, cut)
	return slices.Concat(valleys(sorted[:below], window), []float64{cut}, valleys(sorted[below:], window))
}
