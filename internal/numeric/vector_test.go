package numeric

import (
	"math"
	"slices"
	"testing"
)

// TestVectorBits compares the vectorised loops with their definitions, at every length and alignment around the threshold.
func TestVectorBits(t *testing.T) {
	values := make([]float64, 200)
	for i := range values {
		values[i] = math.Tan(float64(i * i))
	}
	for n := range 70 {
		x, y := values[n%5:][:n], values[100+n%3:][:n+4]
		got, want := slices.Clone(y), slices.Clone(y)
		var sums [4]float64
		for i, v := range x {
			want[i] += float64(0.3 * v)
			lane := i % 4
			if i >= n-n%4 {
				lane = 0
			}
			sums[lane] += float64(v * y[i])
		}
		if AddScaled(got, 0.3, x); !slices.Equal(got, want) {
			t.Errorf("AddScaled of %d elements: got %v, want %v", n, got, want)
		}
		if got, want := Dot4(x, y), (sums[0]+sums[1])+(sums[2]+sums[3]); got != want {
			t.Errorf("Dot4 of %d elements: got %v, want %v", n, got, want)
		}
	}
}
