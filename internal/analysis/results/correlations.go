package results

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
)

// CorrelatedPair is a pair of latent parameters that are almost perfectly correlated.
type CorrelatedPair struct {
	A, B        *Parameter
	Correlation float64
	Slope       float64 // of the regression of A on B
}

const (
	minCorrelation = 0.995 // absolute correlation from which a pair is reported
	maxCompared    = 60    // parameters compared: the first of each site, and those with the lowest ESS
	ofEachSite     = 2
)

// CorrelatedPairs returns the almost perfectly correlated pairs, the strongest first. It uses within-chain
// correlations, since chains in different modes would correlate all parameters.
func (s *Summary) CorrelatedPairs(ctx context.Context, d Draws) ([]CorrelatedPair, error) {
	some, elements := s.correlationCandidates()
	if len(some) < 2 {
		return nil, nil
	}
	draws, err := d.Elements(ctx, store.Sampling, s.Draws, elements)
	if err != nil {
		return nil, err
	}
	away, spread := make([][]float64, len(some)), make([]float64, len(some)) // deviations from the chain means, and their norm
	for i := range some {
		for _, chain := range draws[i] {
			mean := 0.0
			for _, x := range chain {
				mean += x / float64(len(chain))
			}
			for _, x := range chain {
				away[i] = append(away[i], x-mean)
			}
		}
		spread[i] = math.Sqrt(numeric.Dot(away[i], away[i]))
	}
	var out []CorrelatedPair
	for i, a := range some {
		for k, b := range some[:i] {
			if r := numeric.Dot(away[i], away[k]) / (spread[i] * spread[k]); math.Abs(r) >= minCorrelation { // false for the NaN of a constant chain
				out = append(out, CorrelatedPair{A: b, B: a, Correlation: r, Slope: r * spread[k] / spread[i]})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b CorrelatedPair) int { return cmp.Compare(math.Abs(b.Correlation), math.Abs(a.Correlation)) })
	return out, nil
}

// correlationCandidates returns the latent parameters to compare, in the model's order, and their elements in the
// store.
func (s *Summary) correlationCandidates() (some []*Parameter, elements []store.Element) {
	worst := s.candidates(func(p *Parameter) bool { return p.Kind == store.Latent && p.SD > 0 && !math.IsInf(p.SD, 0) })
	slices.SortStableFunc(worst, func(a, b candidate) int {
		if a, b := a.at.Index < ofEachSite, b.at.Index < ofEachSite; a != b {
			return map[bool]int{true: -1, false: 1}[a]
		}
		return cmp.Compare(a.p.ESSBulk, b.p.ESSBulk)
	})
	worst = worst[:min(len(worst), maxCompared)]
	slices.SortFunc(worst, func(a, b candidate) int { return cmp.Compare(a.place, b.place) })
	for _, c := range worst {
		some, elements = append(some, c.p), append(elements, c.at)
	}
	return some, elements
}

// candidate is a parameter whose draws may be examined, with its index in the summary and its element in the store.
type candidate struct {
	place int
	p     *Parameter
	at    store.Element
}

// candidates returns the parameters that pass a test, in the model's order.
func (s *Summary) candidates(test func(*Parameter) bool) (out []candidate) {
	index := map[string]int{}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if test(p) {
			out = append(out, candidate{i, p, store.Element{Site: p.Site, Index: index[p.Site]}})
		}
		index[p.Site]++
	}
	return out
}
