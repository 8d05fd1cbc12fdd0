package diag

import (
	"math"
	"slices"

	"gonum.org/v1/gonum/mathext"
)

// This file finds a few stray chains among many, which change rank-based averages too little to be seen in them.

// separation is the gap between two groups of chains, in standard deviations of the wider one, from which they count as
// separate modes.
const separation = 3

// separatedRHat returns the R-hat between the draws below and above the widest gap that no chain crosses, or 1 unless
// they are separate modes. rank has been called.
func (p *pool) separatedRHat() float64 {
	seen, open := make([]int, p.chains), 0 // open counts the chains with draws on both sides
	cut, gap := 0, 0.0
	for i, at := range p.order {
		if open == 0 && i > 0 && p.sorted[i]-p.sorted[i-1] > gap {
			cut, gap = i, p.sorted[i]-p.sorted[i-1]
		}
		c := uint32(at) / uint32(p.draws)
		if seen[c]++; seen[c] == 1 {
			open++
		} else if seen[c] == p.draws {
			open--
		}
	}
	if cut == 0 {
		return 1
	}
	low, high := momentsOf(p.sorted[:cut]), momentsOf(p.sorted[cut:])
	if !(min(low.m2, high.m2) > 0 && gap*gap > separation*separation*max(low.m2/(low.count-1), high.m2/(high.count-1))) {
		return 1
	}
	return math.Sqrt(mergeMoments(low, high).m2 / (low.m2 + high.m2))
}

// frozenLevel is the significance level of hasFrozenChains. It is small because rejections cluster in healthy chains.
const frozenLevel = 1e-6

// hasFrozenChains reports whether more chains never move than the other chains' rate of repeated draws explains. A value
// that a moving chain visits too is an atom of the distribution, and staying there does not count.
func (p *pool) hasFrozenChains() bool {
	var values []float64
	var moving [][]float64
	for _, chain := range p.rows(p.flat) {
		if slices.ContainsFunc(chain, func(x float64) bool { return x != chain[0] }) {
			moving = append(moving, chain)
		} else {
			values = append(values, chain[0])
		}
	}
	if len(values) == 0 || len(moving) == 0 {
		return false
	}
	slices.Sort(values)
	repeats, visited := 1.0, make([]bool, len(values))
	for _, chain := range moving {
		for t, x := range chain {
			if t > 0 && x == chain[t-1] {
				repeats++
			} else if i, found := slices.BinarySearch(values, x); found {
				visited[i] = true
			}
		}
	}
	frozen := 0.0
	for _, x := range values {
		if i, _ := slices.BinarySearch(values, x); !visited[i] {
			frozen++
		}
	}
	// Acceptance rates vary with the position, so a run of rejections is taken to continue with the square root of
	// their rate. The number of frozen chains is then nearly Poisson.
	steps := float64(p.draws - 1)
	expected := float64(p.chains) * math.Pow(repeats/(steps*float64(len(moving))), (steps+1)/2)
	return frozen > 0 && mathext.GammaIncReg(frozen, expected) < frozenLevel
}
