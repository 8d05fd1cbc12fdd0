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

// TestTailAcceptanceInWorkspace: the draws of several chains are matched with their own rates.
func TestTailAcceptanceInWorkspace(t *testing.T) {
	draws, rates := ar1Chains(1, 4, 250, 0.5), ar1Chains(2, 4, 250, 0)
	rates[2][7] = math.NaN()
	var w diag.Workspace
	w.Summarise(draws, 0.9)
	got, want := w.WorstTailAcceptance(rates), diag.WorstTailAcceptance(draws, rates)
	if got.Upper != want.Upper || got.Bound != want.Bound || got.Rate != want.Rate || !(math.Abs(got.Overall-want.Overall) < 1e-12) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
