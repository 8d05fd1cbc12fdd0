package svi

import (
	"encoding/json"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestOptimisers compares the rules with NumPyro's.
func TestOptimisers(t *testing.T) {
	var reference struct{ Ends map[Optimiser][]float64 }
	text, err := os.ReadFile("testdata/optimisers.json")
	if err == nil {
		err = json.Unmarshal(text, &reference)
	}
	if err != nil {
		t.Fatal(err)
	}
	follows := func(name Optimiser, o rule, start ...float64) {
		got := traced(t, []int{len(start)}, func(v []tensor.Value) []tensor.Value {
			x, m := v[0], o.Init(v[0])
			for range 20 {
				var step tensor.Value
				m, step = o.Step(m, x.Square().Mul(x).Neg(), filled(x, 0.01))
				x = x.Add(step)
			}
			return []tensor.Value{x}
		})(start)[0]
		if want := reference.Ends[name]; !slices.EqualFunc(got, want, func(x, y float64) bool { return math.Abs(x-y) < 1e-12 }) {
			t.Errorf("%s ends at %v, want %v", name, got, want)
		}
	}
	for _, o := range Optimisers() {
		follows(o, o.of([][]int{{}, {1}}), 3, -0.5)
	}
	follows("sm3 of a matrix", SM3.of([][]int{{2, 3}}), 3, -0.5, 1, 0.2, 2, -1.5)
}

func TestClipByNorm(t *testing.T) {
	out := traced(t, []int{2}, func(v []tensor.Value) []tensor.Value { return []tensor.Value{clipByNorm(v[0], 1), clipByNorm(v[0], 6)} })([]float64{3, -4})
	if !near(out[0][0], 0.6) || !near(out[0][1], -0.8) || out[1][0] != 3 {
		t.Errorf("(3, −4) cut to lengths of 1 and 6: %v", out)
	}
}
