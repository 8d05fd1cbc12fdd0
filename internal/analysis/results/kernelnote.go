package results

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
)

// kernelNote returns the phrase that a run's kernel adds to its summary; "" if there is none, or there are no draws.
// read returns the draws of a statistic by chain.
func kernelNote(run *store.Run, read func(name string) ([][]float64, error)) (string, error) {
	phrase := chain.Kernel(run.Settings.Kernel).Summary()
	if phrase == nil {
		return "", nil
	}
	means := map[string]float64{}
	for _, stat := range run.Schema.Stats {
		chains, err := read(stat.Name)
		draws := slices.Concat(chains...)
		if err != nil || len(draws) == 0 {
			return "", err
		}
		means[stat.Name] = numeric.Mean(draws)
	}
	return phrase(means), nil
}
