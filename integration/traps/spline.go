package main

import (
	"math"
	"sync"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"
)

// This file has the prior of a formula's smooth over the months, computed without package regress.

// splineSize is the number of cubic B-splines.
const splineSize = 60

// knot returns a knot on [0, 1]. The first four and the last four coincide.
func knot(j int) float64 { return float64(min(max(j-3, 0), splineSize-3)) / (splineSize - 3) }

// bSpline returns a basis function at x < 1, by the Cox-de Boor recursion.
func bSpline(j, degree int, x float64) (sum float64) {
	from, to := knot(j), knot(j+degree+1)
	if x < from || x >= to {
		return 0
	}
	if degree == 0 {
		return 1
	}
	if width := knot(j+degree) - from; width > 0 {
		sum += (x - from) / width * bSpline(j, degree-1, x)
	}
	if width := to - knot(j+1); width > 0 {
		sum += (to - x) / width * bSpline(j+1, degree-1, x)
	}
	return sum
}

// detrended returns the residuals of y from its least-squares line in x. weights may be nil.
func detrended(y, x, weights []float64) []float64 {
	meanX, sdX := stat.PopMeanStdDev(x, weights)
	slope := stat.Mean(generate(len(y), func(i int) float64 { return (x[i] - meanX) * y[i] }), weights) / (sdX * sdX)
	intercept := stat.Mean(y, weights) - slope*meanX
	return generate(len(y), func(i int) float64 { return y[i] - intercept - slope*x[i] })
}

// pSpline returns the smooth without its linear part. The slope of its coefficients, which stand at the Greville
// abscissae, is a random walk. It is scaled so that their mean square is 1.
var pSpline = sync.OnceValue(func() field {
	x := generate(months, func(t int) float64 { return min(float64(t)/(months-1), 1-1e-12) })
	abscissae := generate(splineSize, func(j int) float64 { return (knot(j+1) + knot(j+2) + knot(j+3)) / 3 })
	integrals := generate(splineSize, func(j int) float64 { return (knot(j+4) - knot(j)) / 4 })
	steps, meanSquare := mat.NewDense(months, splineSize-2, nil), 0.0
	for i := range splineSize - 2 {
		kink := generate(splineSize, func(j int) float64 {
			return max(0, abscissae[j]-abscissae[i+1]) * math.Sqrt(abscissae[i+2]-abscissae[i])
		})
		meanSquare += stat.PopVariance(detrended(kink, abscissae, integrals), integrals)
		values := generate(months, func(t int) float64 {
			return floats.Dot(kink, generate(splineSize, func(j int) float64 { return bSpline(j, 3, x[t]) }))
		})
		steps.SetCol(i, detrended(values, x, nil))
	}
	steps.Scale(1/math.Sqrt(meanSquare), steps)
	return spannedBy(steps)
})

// spannedBy returns the field of a matrix's columns with standard normal coefficients.
func spannedBy(design mat.Matrix) (f field) {
	var svd mat.SVD
	var vectors mat.Dense
	svd.Factorize(design, mat.SVDThinU) // UTo panics if it failed
	svd.UTo(&vectors)
	for k, value := range svd.Values(nil) {
		f.vectors = append(f.vectors, mat.Col(nil, k, &vectors))
		f.variances = append(f.variances, value*value)
	}
	return f
}

// withResiduals is observedWithNoise for a field that spans only some of the df dimensions in which y varies.
func (f field) withResiduals(y []float64, df int) func([3]float64) float64 {
	contrasts := generate(len(f.vectors), func(k int) float64 { return floats.Dot(f.vectors[k], y) })
	unexplained := floats.Dot(y, y) - floats.Dot(contrasts, contrasts)
	inside := f.withContrasts(contrasts)
	outside := strata(stratum{df: float64(df - len(contrasts)), squares: unexplained, weights: [3]float64{0, 1}})
	return func(v [3]float64) float64 { return inside(v) + outside(v) }
}

// splineLikelihood returns the log likelihood of the variances of the smooth and of the noise. The line has a flat prior.
func splineLikelihood(y, t []float64) func([3]float64) float64 {
	return pSpline().withResiduals(detrended(y, t, nil), months-2)
}
