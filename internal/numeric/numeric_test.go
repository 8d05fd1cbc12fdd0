package numeric

import (
	"math"
	"slices"
	"testing"
)

func TestNumeric(t *testing.T) {
	x := []float64{1, 3, 5}
	if got, want := []float64{Sum(x), Mean(x), SumOfSquares(x), SD(x), Dot(x[:2], x)}, []float64{9, 3, 8, 2, 10}; !slices.Equal(got, want) {
		t.Errorf("sum, mean, squares, sd and inner product are %v, want %v", got, want)
	}
	if AddScaled(x, -2, []float64{1, 1, 2}); !slices.Equal(x, []float64{-1, 1, 1}) {
		t.Errorf("AddScaled gives %v", x)
	}
	if !IsFinite(0) || IsFinite(Mean(nil)) || IsFinite(math.Inf(-1)) {
		t.Error("IsFinite accepts or rejects the wrong values")
	}
}
