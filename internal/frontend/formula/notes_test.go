package formula

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// TestWeightNotes checks the count of observations, and which weights are taken for sampling weights.
func TestWeightNotes(t *testing.T) {
	for _, c := range []struct {
		weights       string
		rows          int
		odd, even     float64
		note, warning string
	}{
		{"w", 200, 1, 3, "200 rows of y count as 400 observations", ""},
		{"w", 20, 100, 300, "20 rows of y count as 4000 observations", ""}, // a frequency table
		{"w", 200, 0, 1, "100 rows of y count as 100 observations", ""},
		{"w", 200, 0.5, 1, "count as 150 observations", ""},
		{"w", 200, 80, 120, "count as 20000 observations", "are large, like sampling weights"},
		{"w", 200, 1.5, 2.5, "count as 400 observations", "1.5 times too narrow: weights(w / mean(w))"},
		{"w / mean(w)", 200, 80, 120, "count as 200 observations", ""},
		{"w / mean(w)", 200, 1, 9, "count as 200 observations", "weights(w * mean(w) / mean(w^2)) scales them to their effective sample size, 122"},
		{"w * mean(w) / mean(w^2)", 200, 1, 9, "count as 122 observations", ""},
		{"w", 200, 0.01, 0.01, "count as 2 observations", "10 times too wide"},
	} {
		y, w := make([]float64, c.rows), make([]float64, c.rows)
		for i := range y {
			y[i], w[i] = float64(i%7), []float64{c.even, c.odd}[i%2]
		}
		_, b := built(t, "y | weights("+c.weights+") ~ 1", model.Data{"y": y, "w": w})
		notes, warning := b.bound().Notes, b.weights[0].Warning()
		if !strings.Contains(notes[0], c.note) || !strings.Contains(warning, c.warning) || (warning == "") != (c.warning == "") {
			t.Errorf("%+v: %q", c, notes)
		}
	}
}
