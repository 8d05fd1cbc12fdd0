package loo

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/diag"
)

// The difference estimator under simple random sampling without replacement: Magnusson, Andersen, Jonasson and Vehtari
// (2020), "Leave-one-out cross-validation for Bayesian model comparison in large data", equations 7 to 9, with the sign
// of equation 9 as in srs_diff_est of R's loo.

// sketchSize gives a sketched sum of squares a relative standard error of at most √(2/sketchSize), or 0.6 %.
const sketchSize = 1 << 16

// approximation summarises cheap approximations of the elpd of all observations, in constant memory.
type approximation struct {
	count   int
	sum     float64
	sampled []float64 // those of the subsample
	// sketch is a count sketch (Charikar, Chen and Farach-Colton 2002): sums of the values with random signs. It is
	// linear, so two models' sketches give the variance of their difference. signs is the sketch of a vector of ones.
	sketch, signs []float64
}

func newApproximation() *approximation {
	return &approximation{sketch: make([]float64, sketchSize), signs: make([]float64, sketchSize)}
}

// add appends the next observation. sign is ±1, and must be the same for all models.
func (a *approximation) add(x, sign float64) {
	a.sketch[a.count%sketchSize] += float64(sign * x)
	a.signs[a.count%sketchSize] += sign
	a.sum += x
	a.count++
}

// minus returns the approximation of the difference between two models.
func (a *approximation) minus(b *approximation) *approximation {
	return &approximation{
		count: a.count, sum: a.sum - b.sum, signs: a.signs,
		sampled: subtract(a.sampled, b.sampled), sketch: subtract(a.sketch, b.sketch),
	}
}

func subtract(x, y []float64) []float64 {
	out := slices.Clone(x)
	for i := range out {
		out[i] -= y[i]
	}
	return out
}

// total estimates the sum over all observations from the exact values of the subsample. se is its standard error over
// observations, and subsamplingSE that of the estimate for the given observations.
func (a *approximation) total(exact []float64) (sum, se, subsamplingSE float64) {
	n, m := float64(a.count), float64(len(exact))
	residuals := subtract(exact, a.sampled)
	correction := float64(n * numeric.Mean(residuals))
	subsamplingSE = n * numeric.SD(residuals) * math.Sqrt((1-m/n)/m)

	square := func(x float64) float64 { return float64(x * x) }
	centre := a.sum / n // squares are taken about it, against cancellation
	squares := (square(subsamplingSE) - square(correction)) / n
	for k, x := range a.sketch {
		squares += square(x - float64(centre*a.signs[k]))
	}
	for i, y := range exact {
		squares += float64(n / m * (square(y-centre) - square(a.sampled[i]-centre)))
	}
	if squares < 0 { // the approximations are so poor that the subsample alone does better
		squares = n * square(numeric.SD(exact))
	}
	return a.sum + correction, math.Sqrt(squares), subsamplingSE
}

// extrapolate turns the totals of a subsample into those of all observations, and returns the subsampling error.
func (a *approximation) extrapolate(p *diag.Predictive) (subsamplingSE float64) {
	p.EffectiveParameters *= float64(a.count) / float64(len(p.Pointwise))
	p.ELPD, p.SE, subsamplingSE = a.total(p.Pointwise)
	return subsamplingSE
}
