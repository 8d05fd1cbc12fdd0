package verdict

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// Stuck lists the chains that never found the typical set: their log density is so far below the others' that their
// draws are invalid.
type Stuck struct {
	Chains                     []int
	LogDensity, BestLogDensity float64 // mean log density of the best stuck chain, and of the best chain overall
}

// A region of lower density can hold as much mass if it is wider. These gaps allow a factor of e¹⁰ in each dimension.
const (
	stuckGap             = 100.0
	stuckGapPerDimension = 10.0
)

// FindStuck finds stuck chains from the log density of each draw, or returns nil.
func FindStuck(densities [][]float64, run *store.Run) *Stuck {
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
	gap := stuckGap + float64(stuckGapPerDimension*float64(dimensions))
	level := best
	if len(densities) >= settings.ManyChains {
		level = lowestConnected(densities, highest, best, gap)
	}
	out := &Stuck{LogDensity: math.Inf(-1), BestLogDensity: best}
	for c := range densities {
		if highest[c] < level-gap {
			out.Chains, out.LogDensity = append(out.Chains, c), max(out.LogDensity, means[c])
		}
	}
	if out.Chains == nil {
		return nil
	}
	return out
}

// lowestConnected returns the lowest log density that the chains link to the level best, by single linkage with the given
// gap. The best of many short chains may spend all its draws in the neck of a funnel, far above the typical set, but
// other chains then cover the levels between. Only the second half of a chain lowers the level, so that one that arrives
// late does not vouch for those it left behind. highest holds the maximum of each chain.
func lowestConnected(densities [][]float64, highest []float64, best, gap float64) float64 {
	order := make([]int, len(densities))
	for c := range order {
		order[c] = c
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(highest[b], highest[a]) })
	level := best
	for _, c := range order {
		if chain := densities[c]; highest[c] >= level-gap {
			level = min(level, slices.Min(chain[len(chain)/2:]))
		}
	}
	return level
}
