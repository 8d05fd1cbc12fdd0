package diag

import (
	"math"
	"testing"
)

// TestPowerShift: for a posterior Normal(m, s) and a prior Normal(0, t) the shift is -s m / t².
func TestPowerShift(t *testing.T) {
	const n, m, s, scale = 4001, 3.0, 0.5, 1.25
	draws, logs := make([]float64, n), make([]float64, n)
	for i := range draws {
		quantile := (float64(i*1543%n) + 0.5) / n // each once, in an order without long runs
		draws[i] = m + s*math.Sqrt2*math.Erfinv(2*quantile-1)
		logs[i] = -0.5 * draws[i] * draws[i] / (scale * scale)
	}
	// The quantiles' variance is within 1/n of s², and the divisors n and n-1 differ as much.
	if got, want := PowerShift(draws, logs), -s*m/(scale*scale); !(math.Abs(got-want) < 4.0/n) {
		t.Errorf("shift %v, want %v", got, want)
	}
	// For independent draws the error is about √(2/n) of the shift.
	if got := PowerShiftMCSE(draws, logs); !(got > 0 && got < 2*math.Sqrt(2.0/n)) {
		t.Errorf("standard error %v", got)
	}
	if got := PowerShift([]float64{2, 2, 2}, []float64{0, 1, 5}); got != 0 {
		t.Errorf("shift of a constant: %v", got)
	}
	for size := range 2 {
		if got := PowerShift(draws[:size], logs[:size]); !math.IsNaN(got) {
			t.Errorf("shift of %d draws: %v", size, got)
		}
	}
}
