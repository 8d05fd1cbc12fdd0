package check

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// CountInsteadOfTiming replaces the clock of profile blocks, for one test, by a cost of each program.
func CountInsteadOfTiming(t *testing.T, cost func(*tensor.Region) float64) {
	t.Cleanup(func() { timePrograms = (*checker).time })
	timePrograms = func(_ *checker, programs []boundFunc) (costs []float64, _ error) {
		for _, p := range programs {
			costs = append(costs, cost(p.f.Body))
		}
		return costs, nil
	}
}
