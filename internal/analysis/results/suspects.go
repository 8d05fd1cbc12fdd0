package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// Suspects returns the chains whose log density differed from the others' at the end of pooled warmup, and still does
// during sampling. They may be in a separate mode.
func (s *Summary) Suspects() []int {
	if s.Run.Warmup == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.Run.Warmup.Suspects), func(c int) bool { return slices.Contains(s.rejoined, c) })
}

// rejoinedWithin is in standard deviations of the other chains' mean log densities: the distance at which pooled
// warmup's probation suspects a chain.
const rejoinedWithin = 5

// rejoined returns the suspects whose mean log density during sampling is like that of the other chains.
//
// Among hundreds of chains some end warmup far out in a tail by chance. Those return, whereas a chain in another mode
// does not, so the sampling draws are an independent test of the suspicion. It takes three other chains.
func rejoined(suspects []int, logDensities [][]float64) []int {
	means := make([]float64, len(logDensities))
	var others []float64
	for c, chain := range logDensities {
		if means[c] = numeric.Mean(chain); !slices.Contains(suspects, c) {
			others = append(others, means[c])
		}
	}
	if len(others) < 3 {
		return nil
	}
	centre, sd := numeric.Mean(others), numeric.SD(others)
	return slices.DeleteFunc(slices.Clone(suspects), func(c int) bool {
		return c >= len(means) || !(math.Abs(means[c]-centre) <= rejoinedWithin*sd)
	})
}
