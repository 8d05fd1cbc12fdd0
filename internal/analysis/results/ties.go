package results

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/store"
)

// Tie says that the draws of two latent parameters move together, as far as one tells the other.
type Tie struct {
	A, B        *Parameter
	Correlation float64
	Slope       float64 // by how much A changes where B is larger by 1
}

const (
	tied       = 0.995 // the correlation, either way, from which on two parameters are
	mostTied   = 60    // parameters that are compared: those that chains explore worst, and the first ones of each site
	ofEachSite = 2
)

// Ties returns the pairs of latent parameters that are tied, the strongest first. They are so within chains: chains that are far apart would tie all parameters.
func (s *Summary) Ties(ctx context.Context, d Draws) ([]Tie, error) {
	some, elements := s.compared()
	if len(some) < 2 {
		return nil, nil
	}
	draws, err := d.Elements(ctx, store.Sampling, s.Draws, elements)
	if err != nil {
		return nil, err
	}
	away, spread := make([][]float64, len(some)), make([]float64, len(some)) // from the mean of the chain, and the length of that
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
		spread[i] = math.Sqrt(product(away[i], away[i]))
	}
	var out []Tie
	for i, a := range some {
		for k, b := range some[:i] {
			if r := product(away[i], away[k]) / (spread[i] * spread[k]); math.Abs(r) >= tied { // NaN of a chain that stands still is not
				out = append(out, Tie{A: b, B: a, Correlation: r, Slope: r * spread[k] / spread[i]})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b Tie) int { return cmp.Compare(math.Abs(b.Correlation), math.Abs(a.Correlation)) })
	return out, nil
}

func product(x, y []float64) (sum float64) {
	for i := range x {
		sum += x[i] * y[i]
	}
	return sum
}

// compared returns the latent parameters that are, in the model's order, and where their draws are.
func (s *Summary) compared() (some []*Parameter, elements []store.Element) {
	type candidate struct {
		place int
		p     *Parameter
		at    store.Element
	}
	var all []candidate
	index := map[string]int{}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		at := store.Element{Site: p.Site, Index: index[p.Site]}
		index[p.Site]++
		if p.Kind == store.Latent && p.SD > 0 && !math.IsInf(p.SD, 0) {
			all = append(all, candidate{i, p, at})
		}
	}
	worst := slices.Clone(all)
	slices.SortStableFunc(worst, func(a, b candidate) int {
		if a, b := a.at.Index < ofEachSite, b.at.Index < ofEachSite; a != b {
			return map[bool]int{true: -1, false: 1}[a]
		}
		return cmp.Compare(a.p.ESSBulk, b.p.ESSBulk)
	})
	worst = worst[:min(len(worst), mostTied)]
	slices.SortFunc(worst, func(a, b candidate) int { return cmp.Compare(a.place, b.place) })
	for _, c := range worst {
		some, elements = append(some, c.p), append(elements, c.at)
	}
	return some, elements
}
