package results

import (
	"math"

	"github.com/drey-sampler/drey/pkg/store"
)

// Lost are chains that are where the log density is so much lower than where others are that their draws say nothing of the posterior: they
// started far off, and found no way.
type Lost struct {
	Chains        []int
	Theirs, Other float64 // the mean log density of the best of them, and of the best chain
}

// A place of lower density may still have as much of the posterior, where it is wider: in each dimension by a factor of e¹⁰ at the most.
const (
	lostBy     = 100.0
	lostByEach = 10.0
)

// lostOf finds such chains by the log densities of all draws.
func lostOf(densities [][]float64, run *store.Run) *Lost {
	dimensions := 0
	for i := range run.Schema.Sites {
		if site := &run.Schema.Sites[i]; site.Kind == store.Latent || site.Kind == store.Auxiliary {
			dimensions += site.Size()
		}
	}
	means, highest := make([]float64, len(densities)), make([]float64, len(densities))
	best := math.Inf(-1)
	for c, chain := range densities {
		if len(chain) == 0 {
			return nil
		}
		mean, most := 0.0, chain[0]
		for _, x := range chain {
			if mean += x / float64(len(chain)); x > most {
				most = x
			}
		}
		means[c], highest[c] = mean, most
		best = max(best, means[c])
	}
	out := &Lost{Theirs: math.Inf(-1), Other: best}
	for c := range densities {
		if highest[c] < best-lostBy-lostByEach*float64(dimensions) {
			out.Chains, out.Theirs = append(out.Chains, c), max(out.Theirs, means[c])
		}
	}
	if out.Chains == nil {
		return nil
	}
	return out
}
