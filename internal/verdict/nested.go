package verdict

import (
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Nested R-hat is used when the chains are too short to be split in halves, but together have enough draws to tell 1.01
// from 1.
const manyDraws = 4000

// Superchains returns the number of groups of chains with a common starting point if nested R-hat applies, or 0.
func Superchains(run *store.Run, draws int) int {
	chains := run.Settings.Chains
	given := slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.InitFile })
	size := adapt.SuperchainSize(chains)
	if !run.Schema.SampleStats || run.Settings.Adapt != "pooled" || given || size < 2 || diag.EnoughDraws(chains, draws) || chains*draws < manyDraws {
		return 0
	}
	return chains / size
}

// UseNested replaces the diagnostics of draws by their nested versions. Tail ESS is that of the indicators of the 5 % and 95 %
// quantiles.
func UseNested(p *diag.Summary, draws [][]float64, superchains int) {
	if !(p.SD > 0) {
		return
	}
	sorted := slices.Concat(draws...)
	slices.Sort(sorted)
	of := func(f func(x float64) float64) (rhat, ess float64) {
		mapped := make([][]float64, len(draws))
		for c, chain := range draws {
			for _, x := range chain {
				mapped[c] = append(mapped[c], f(x))
			}
		}
		return diag.ManyChains(mapped, superchains)
	}
	below := func(prob float64) float64 {
		q := sorted[int(prob*float64(len(sorted)))]
		_, ess := of(func(x float64) float64 {
			if x <= q {
				return 1
			}
			return 0
		})
		return ess
	}
	p.RHat, p.ESSBulk = of(func(x float64) float64 { return float64(sort.SearchFloat64s(sorted, x)) })
	_, ess := diag.ManyChains(draws, superchains)
	p.ESSTail, p.MCSEMean = min(below(0.05), below(0.95)), p.SD/math.Sqrt(ess)
}
