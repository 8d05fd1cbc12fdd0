package loo

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric"
)

// Over repeated subsamples the estimator is unbiased, and its standard errors are right. The observations outnumber the
// cells of the sketch.
func TestDifferenceEstimator(t *testing.T) {
	const n, size, repeats = 3 * sketchSize, 400, 300
	random := rand.New(rand.NewPCG(1, 2))
	a := newApproximation()
	exact, approximate := make([]float64, n), make([]float64, n)
	for i := range exact {
		approximate[i] = -50 - random.ExpFloat64()
		exact[i] = approximate[i] - float64(0.5*random.ExpFloat64())
		a.add(approximate[i], float64(2*random.IntN(2)-1))
	}
	want := n * numeric.Mean(exact)
	var z, ses []float64
	for range repeats {
		var sample []float64
		for a.sampled = nil; len(sample) < size; {
			i := random.IntN(n)
			sample, a.sampled = append(sample, exact[i]), append(a.sampled, approximate[i])
		}
		sum, se, subsamplingSE := a.total(sample)
		z, ses = append(z, (sum-want)/subsamplingSE), append(ses, se)
	}
	if mean, sd := numeric.Mean(z), numeric.SD(z); math.Abs(mean) > 5/math.Sqrt(repeats) || math.Abs(sd-1) > 5/math.Sqrt(2*repeats) {
		t.Errorf("the standardised errors have the mean %.2f and the standard deviation %.2f", mean, sd)
	}
	// The sketch and the mean over subsamples together have a standard error of 0.3 %.
	if got, want := numeric.Mean(ses), math.Sqrt(n)*numeric.SD(exact); math.Abs(got/want-1) > 0.015 {
		t.Errorf("se %.1f, want %.1f", got, want)
	}
}
