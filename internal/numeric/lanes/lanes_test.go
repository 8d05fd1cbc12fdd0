package lanes

import (
	"math"
	"slices"
	"testing"
)

// TestDot: the order of a sum shows where its terms cancel.
func TestDot(t *testing.T) {
	x := []float64{1e16, 1, 1, 1, -1e16, 1}
	if got := Dot(x, []float64{1, 1, 1, 1, 1, 1}); got != 4 { // ((1e16 - 1e16) + 1) + ((1 + 1) + 1)
		t.Errorf("the sum is %v, want 4", got)
	}
	// 1 + 2⁻¹² squared has a digit more than a float32 takes, which a fused sum keeps
	y := []float32{-1 - 0x1p-11, 0, 0, 0, 1 + 0x1p-12}
	if got := Dot(y, []float32{1, 0, 0, 0, 1 + 0x1p-12}); got != 0 {
		t.Errorf("the sum is %v, want 0", got)
	}
}

// TestFactor: L·Lᵀ is the matrix, whose elements above the diagonal are neither read nor written.
func TestFactor(t *testing.T) {
	above := 1234.0
	a := []float64{4, above, above, 2, 10, above, 6, -3, 22}
	if !Factor(a, 3) || !slices.Equal(a, []float64{2, above, above, 1, 3, above, 3, -2, 3}) {
		t.Errorf("the factor is %v", a)
	}
	for _, bad := range [][]float64{{1, 2, 2, 1}, {0, 0, 0, 1}, {1, 0, 0, math.Inf(1)}, {math.NaN(), 0, 0, 1}} {
		if Factor(slices.Clone(bad), 2) {
			t.Errorf("%v has a factor", bad)
		}
	}
}
