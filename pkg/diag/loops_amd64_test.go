package diag

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

// TestSameBitsWithoutAVX: a stop rule must decide alike on every CPU.
func TestSameBitsWithoutAVX(t *testing.T) {
	if !useAVX {
		t.Skip("skipped: this CPU has no AVX")
	}
	defer func() { useAVX = true }()
	r := rand.New(rand.NewPCG(5, 3))
	var with, without Workspace
	for _, n := range []int{1, 4, 7, 33, 130, 1001, 6} {
		for _, rho := range []float64{-0.5, 0.3, 0.9, 0.999} {
			for _, odd := range []float64{0, 1e300, math.Inf(-1), math.NaN()} {
				draws := make([][]float64, 3)
				for c := range draws {
					for x := 0.0; len(draws[c]) < n; draws[c] = append(draws[c], x) {
						if r.IntN(4) > 0 { // otherwise a rejection, and so a tie
							x = rho*x + r.NormFloat64()
						}
					}
				}
				draws[r.IntN(3)][r.IntN(n)] = odd
				useAVX = true
				got := fmt.Sprint(with.Summarise(draws, 0.9))
				useAVX = false
				if want := fmt.Sprint(without.Summarise(draws, 0.9)); got != want {
					t.Errorf("%d draws, correlation %v, one of them %v:\n got %s\nwant %s", n, rho, odd, got, want)
				}
			}
		}
	}
}
