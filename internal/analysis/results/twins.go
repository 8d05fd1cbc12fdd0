package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
)

// Derived values often repeat each other bit for bit: the predictions for rows with equal predictors, counts that depend on
// the data alone, or the two halves of a symmetric matrix. They are summarised once.

// twinsOf returns, for each parameter of a batch, the index of an earlier element of its derived site with the same
// draws, or else its own.
func twinsOf(batch []Parameter, draws [][][]float64) []int {
	type fingerprint struct {
		first, last uint64
		site        string
	}
	twins, seen := make([]int, len(batch)), map[fingerprint]int{}
	for i, x := range draws {
		twins[i] = i
		if batch[i].Kind != store.Deterministic || len(x) == 0 || len(x[0]) == 0 {
			continue
		}
		key := fingerprint{math.Float64bits(x[0][0]), math.Float64bits(x[len(x)-1][len(x[0])-1]), batch[i].Site}
		if k, ok := seen[key]; ok && slices.EqualFunc(x, draws[k], sameBits) {
			twins[i] = k
		} else {
			seen[key] = i
		}
	}
	return twins
}

func sameBits(x, y []float64) bool {
	y = y[:len(x)]
	for i := range x {
		if math.Float64bits(x[i]) != math.Float64bits(y[i]) {
			return false
		}
	}
	return true
}

// copyFigures gives p all that was computed from the draws of its twin.
func (p *Parameter) copyFigures(twin Parameter) {
	twin.Name, twin.Label, twin.index = p.Name, p.Label, p.index
	*p = twin
}
