package plan

import "testing"

// TestMapBudget has measured gradients: what a good map took before its census, and a tenth of NUTS where none is found.
func TestMapBudget(t *testing.T) {
	for _, c := range []struct {
		name        string
		transitions float64
		dimension   int
		seconds     float64
		least, most int
	}{
		{"growth curves, one chain", 2000, 127, 67e-6, 8000, 50_000},
		{"factor model, one chain", 2000, 1239, 380e-6, 7500, 20_000},
		{"space and time, one chain", 2000, 6418, 3.3e-3, 9400, 20_000},
		{"occupancy", 3000, 99, 870e-6, 1, 6000},
		{"unknown cost", 3000, 99, 0, 1, 6000},
		{"no transitions", 0, 1, 0, 1, 1},
	} {
		if got := mapBudget(c.transitions, c.dimension, c.seconds); got < c.least || got > c.most {
			t.Errorf("%s: got %d, want %d to %d", c.name, got, c.least, c.most)
		}
	}
}
