package diag

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// TestSortedOrder: the order is that of a stable sort by comparison, for numbers of all sizes and signs, and many that are equal.
func TestSortedOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{0, 1, 2, 3, 400, 3000, 40000} {
		for _, draw := range []func() float64{
			r.NormFloat64,
			func() float64 { return r.NormFloat64() / r.NormFloat64() },
			func() float64 { return math.Round(100*r.NormFloat64()) + 1e-9*float64(r.IntN(3)) }, // places in common
			func() float64 { return math.MaxFloat64 * (2*r.Float64() - 1) },
			func() float64 { return 1e-310 * r.NormFloat64() },
			func() float64 { return 5000 + 1e-7*r.NormFloat64() },
			func() float64 { return math.Exp(100*r.NormFloat64()) * float64(r.IntN(2)) }, // a run in common for some
			func() float64 { return float64(r.IntN(7) - 3) },
			func() float64 { return math.Ldexp(r.NormFloat64(), r.IntN(2000)-1000) },
			func() float64 {
				return []float64{math.Inf(-1), -math.MaxFloat64, -1, -5e-324, 0, 5e-324, 1, math.Inf(1)}[r.IntN(8)]
			},
		} {
			values, want := make([]float64, n), make([]int32, n)
			for i := range values {
				values[i] = draw()
				want[i] = int32(i)
			}
			slices.SortStableFunc(want, func(a, b int32) int {
				switch x, y := values[a], values[b]; {
				case x < y:
					return -1
				case x > y:
					return 1
				}
				return 0
			})
			got, sorted := make([]int32, n), make([]float64, n)
			new(radix).sort(got, sorted, values)
			if !slices.Equal(got, want) || !slices.Equal(sorted, slices.Sorted(slices.Values(values))) {
				t.Fatalf("%d numbers like %v are out of order", n, values[0])
			}
		}
	}
}
