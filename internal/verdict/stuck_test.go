package verdict

import (
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestStuckAmongManyChains has 128 chains at a log density of 0, except for the first few.
func TestStuckAmongManyChains(t *testing.T) {
	for name, c := range map[string]struct {
		first [][]float64
		stuck int
	}{
		"three in a neck":        {[][]float64{{400, 300}, {250, 150}, {120, 60}}, 0},
		"three in the only mode": {[][]float64{{400, 398}, {399, 401}, {402, 400}}, 125},
		"one arrives late":       {[][]float64{{400, 398}, {0, 400}}, 126},
		"one is lost":            {[][]float64{{-400, -398}}, 1},
	} {
		densities := c.first
		for len(densities) < 128 {
			densities = append(densities, []float64{1, -1})
		}
		got := 0
		if s := FindStuck(densities, &store.Run{}); s != nil {
			got = len(s.Chains)
		}
		if got != c.stuck {
			t.Errorf("%s: %d chains are stuck, want %d", name, got, c.stuck)
		}
	}
}
