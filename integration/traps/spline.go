package main

import (
	"sync"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/interp"
	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"
)

// This file has the prior of a formula's smooth over the months, computed without package regress.

// splineSize is the smooth's k. No 60 of the months are evenly spaced, so the knots are every fourth month and the last.
const (
	splineSize   = 60
	knotSpacing  = 4
	splineKnots  = months/knotSpacing + 1
	splineLength = knotSpacing * (splineKnots - 1) // of as many even knots
)

// detrended returns the residuals of y from its least-squares line in x. weights may be nil.
func detrended(y, x, weights []float64) []float64 {
	meanX, sdX := stat.PopMeanStdDev(x, weights)
	slope := stat.Mean(generate(len(y), func(i int) float64 { return (x[i] - meanX) * y[i] }), weights) / (sdX * sdX)
	intercept := stat.Mean(y, weights) - slope*meanX
	return generate(len(y), func(i int) float64 { return y[i] - intercept - slope*x[i] })
}

// smoothPrior returns the smooth without its linear part: the natural cubic spline through an integrated Wiener process at
// the knots. Over splineLength that process has the mean square 1 about its least squares line.
var smoothPrior = sync.OnceValue(func() field {
	x := generate(months, func(t int) float64 { return float64(t) / splineLength })
	knots := generate(splineKnots, func(j int) float64 { return x[min(j*knotSpacing, months-1)] })
	const free = splineKnots - 1 // the process starts at 0
	covariance := mat.NewSymDense(free, nil)
	for i, s := range knots[1:] {
		for j := i; j < free; j++ {
			covariance.SetSym(i, j, 420*s*s*(3*knots[1+j]-s)/6)
		}
	}
	var cholesky mat.Cholesky
	var root mat.TriDense
	cholesky.Factorize(covariance) // LTo panics if it failed
	cholesky.LTo(&root)
	design := mat.NewDense(months, free, nil)
	for j := range free {
		var spline interp.NaturalCubic
		if err := spline.Fit(knots, append([]float64{0}, mat.Col(nil, j, &root)...)); err != nil {
			panic(err)
		}
		design.SetCol(j, detrended(generate(months, func(t int) float64 { return spline.Predict(x[t]) }), x, nil))
	}
	f := spannedBy(design)
	f.vectors, f.variances = f.vectors[:free-1], f.variances[:free-1] // the last was the line
	return f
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
	return smoothPrior().withResiduals(detrended(y, t, nil), months-2)
}
