package diag_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/diag"
)

func TestWorstTailAcceptance(t *testing.T) {
	// The draws are 0, 1, …, n-1, and the acceptance rate is 0.1 for the largest 40 of them and 0.9 elsewhere.
	ramp := func(n int) (draws, acceptance [][]float64) {
		draws, acceptance = make([][]float64, 2), make([][]float64, 2)
		for i := range n {
			rate := 0.9
			if i >= n-40 {
				rate = 0.1
			}
			draws[i%2], acceptance[i%2] = append(draws[i%2], float64(i)), append(acceptance[i%2], rate)
		}
		return draws, acceptance
	}
	draws, acceptance := ramp(4000)
	got := diag.WorstTailAcceptance(draws, acceptance)
	if !got.Upper || got.Bound != 3960 || math.Abs(got.Rate-0.1) > 1e-12 || math.Abs(got.Overall-0.892) > 1e-12 || !got.Collapsed() {
		t.Errorf("got %+v, want the upper tail from 3960 with the rates 0.1 and 0.892", got)
	}
	draws[1][7] = math.NaN()
	if got := diag.WorstTailAcceptance(draws, acceptance); got.Collapsed() {
		t.Errorf("with a NaN: %+v", got)
	}
	for _, n := range []int{0, 1, 2, 399} {
		if got := diag.WorstTailAcceptance(ramp(n)); got.Collapsed() {
			t.Errorf("%d draws: %+v", n, got)
		}
	}
}
