package plot

import (
	"math"
	"slices"
	"testing"
)

func wantNear(t *testing.T, what string, got, want []float64, tolerance float64) {
	t.Helper()
	if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) <= tolerance }) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

// TestKaplanMeier: the 6-MP arm of the leukaemia trial of Freireich et al. (1963), with ties as weights. The expected
// values are the product-limit formula, written out.
func TestKaplanMeier(t *testing.T) {
	times := []float64{6, 6, 7, 9, 10, 10, 11, 13, 16, 17, 19, 20, 22, 23, 25, 32, 34, 35}
	weights := []float64{3, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 2, 1, 1}
	upper := slices.Clone(times)
	for _, i := range []int{1, 3, 5, 6, 9, 10, 11, 14, 15, 16, 17} {
		upper[i] = math.Inf(1)
	}
	want := []float64{1}
	for _, survive := range []float64{18. / 21, 16. / 17, 14. / 15, 11. / 12, 10. / 11, 6. / 7, 5. / 6, 1} {
		want = append(want, want[len(want)-1]*survive)
	}
	at := []float64{5, 6, 7, 10, 13, 16, 22, 23, 35}
	wantNear(t, "right-censored", estimateSurvival(times, upper, weights).above(at), want, 1e-12)

	// Mirrored, the data are left-censored, and go through Turnbull's algorithm. A limit moves so that ties keep their order.
	lower, high := make([]float64, len(times)), make([]float64, len(times))
	for i := range times {
		if lower[i], high[i] = -upper[i], -times[i]; upper[i] != times[i] {
			high[i] -= 0.25
		}
	}
	for i, x := range at {
		got := estimateSurvival(lower, high, weights).above([]float64{-x - 0.1})
		wantNear(t, "left-censored", got, []float64{1 - want[i]}, 1e-6) // 100 times the step at which the iteration stops
	}
}

// TestTurnbull: the likelihood p²(p+q)q of (0,1] twice, (0,3] and (2,4] is largest at p = 2/3, with q on (2,3].
func TestTurnbull(t *testing.T) {
	s := estimateSurvival([]float64{0, 0, 2}, []float64{1, 3, 4}, []float64{2, 1, 1})
	wantNear(t, "intervals", s.above([]float64{0, 1, 2, 2.5, 3}), []float64{1, 1. / 3, 1. / 3, 1. / 6, 0}, 1e-6)
	at, one := []float64{0, 1, 2}, []float64{1}
	wantNear(t, "no observation", estimateSurvival(nil, nil, nil).above(at), []float64{1, 1, 1}, 0)
	wantNear(t, "one event", estimateSurvival(one, one, one).above(at), []float64{1, 0, 0}, 0)
	wantNear(t, "one censored", estimateSurvival(one, []float64{math.Inf(1)}, one).above(at), []float64{1, 1, 1}, 0)
}

// TestWeightedCheck: a row of weight 3 counts as three, and one of weight 0 not at all.
func TestWeightedCheck(t *testing.T) {
	k := CheckData{Observed: []float64{0, 10, 5}, Weights: []float64{3, 1, 0}}.weighted()
	counts := k.countsIn(k.Observed)
	wantNear(t, "counts", []float64{counts[0], counts[10], float64(len(counts))}, []float64{3, 1, 2}, 0)
	wantNear(t, "mean", []float64{k.mean(k.Observed, []int{0, 1})}, []float64{2.5}, 0)
	wantNear(t, "shares", k.fractionAbove(k.Observed, []float64{-1, 0, 9, 10}), []float64{1, 0.25, 0.25, 0}, 0)
	d, mean := k.density(k.Observed, -40, 50), 0.0
	for i, x := range d.x {
		mean += x * d.y[i] * (d.x[1] - d.x[0])
	}
	wantNear(t, "mean of the density", []float64{mean}, []float64{2.5}, 1e-3) // the kernel is cut at 4 standard deviations
}

// TestDelayedEntry: splitting a subject into (start, stop] rows changes nothing, and one who enters at an event time is
// not at risk then. The risk sets at 2, 4 and 6 have 3, 3 and 1 subjects.
func TestDelayedEntry(t *testing.T) {
	never := math.Inf(1)
	k := CheckData{
		Entry: []float64{0, 0, 2, 0, 2}, Lower: []float64{2, 2, 4, 4, 6}, Upper: []float64{2, never, 4, never, 6},
		Weights: []float64{1, 1, 1, 1, 1}, Predicted: [][]float64{{1, 3, 5, 7, 9}},
	}
	observed, predicted := k.survivalCurves([]float64{1, 2, 4, 6}, true)
	wantNear(t, "observed", observed, []float64{1, 2. / 3, 4. / 9, 0}, 1e-12)
	wantNear(t, "predicted", predicted[0], []float64{2. / 3, 2. / 3, 1. / 2, 1. / 3}, 1e-12)
}
