package verdict

// This file judges chains that jump between modes by the statistic "mode". One parameter would not tell three modes apart, and
// a saturated one, such as the probability of a class, has no draws on the far side of its value in a mode.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
)

// DrawnModes returns the mode of each draw, by chain, or nil unless the chains jump.
func DrawnModes(d Draws) ([][]float64, error) {
	run := d.Run()
	recorded := slices.ContainsFunc(run.Schema.Stats, func(s store.Site) bool { return s.Name == "mode" })
	if len(run.SampledModes) == 0 || !run.Schema.SampleStats || !recorded || d.Len(store.Sampling) == 0 {
		return nil, nil
	}
	return d.Statistic("mode", store.Sampling)
}

// sampledModesOf is ModesOf for store.Run.SampledModes.
func sampledModesOf(d Draws) (modes []OtherMode, _ error) {
	drawn, err := DrawnModes(d)
	if drawn == nil || err != nil {
		return nil, err
	}
	for k, sampled := range d.Run().SampledModes {
		found := store.OtherMode{LogMassRatio: sampled.LogMassRatio, Parameters: sampled.Parameters}
		if _, stored := storedParameter(d.Run(), found); stored && k > 0 {
			mode := compareMode(withoutOthers(drawn, float64(k)), 0, float64(k), massOf(found), false)
			mode.OtherMode = found
			modes = append(modes, mode)
		}
	}
	return modes, nil
}

// withoutOthers returns the modes of draws [chain][draw], with NaN for any but the first and mode k.
func withoutOthers(drawn [][]float64, k float64) (out [][]float64) {
	for _, chain := range drawn {
		chain = slices.Clone(chain)
		for i, mode := range chain {
			if mode != 0 && mode != k {
				chain[i] = math.NaN()
			}
		}
		out = append(out, chain)
	}
	return out
}
