package jumps

// This file maximises the ELBO of a normal approximation. At a maximum the mean gradient of the log density is 0, and
// the precision is the mean negative Hessian (Opper & Archambeau 2009, "The variational Gaussian approximation
// revisited"). In whitened coordinates z with gradients g, Stein's lemma gives that Hessian as -E[g zᵀ]. Each step moves
// the precision part of the way there, which is natural gradient ascent. All factors are those of precisions.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/pkg/bundle"
)

const (
	// fewDraws serve for a scale or an ELBO. A dense step takes drawsPerDim more per dimension. Resource bounds.
	fewDraws, drawsPerDim = 32, 8
	// Derived: in a Cauchy tail a step divides the variance by 1.5, so maxDoublings take 82 steps.
	maxScaleSteps = 100
	// The scales have converged when no step changes a precision by more than this share, well below the error of fewDraws.
	scaleTolerance = 0.05
	// denseSteps is a resource bound.
	denseSteps = 12
)

// normals returns n nearly normal vectors, whose elements have exactly mean 0 and variance 1. They are sums of uniform
// numbers, because the bits of math.Log differ between CPUs.
func (s *searcher) normals(n, dim int) [][]float64 {
	const terms = 6
	zs := make([][]float64, n)
	for k := range zs {
		zs[k] = make([]float64, dim)
		for i := range dim * terms {
			zs[k][i/terms] += float64(s.random.Uint32())
		}
	}
	moments, _ := normal.Fit(zs, false)
	for k, z := range zs {
		zs[k] = moments.Whiten(z)
	}
	return zs
}

// whitenedAt returns the log density at q.Transform(z), and its gradient with respect to z; false if the density is 0.
func (s *searcher) whitenedAt(q normal.Normal, z []float64) (logDensity float64, gradient []float64, ok bool) {
	logDensity, gradient = s.at(q.Transform(z))
	if math.IsInf(logDensity, 0) {
		return logDensity, nil, false
	}
	solver := normal.Normal{Mean: make([]float64, len(z)), Factor: q.Factor}
	return logDensity, solver.Whiten(gradient), true
}

// stretched multiplies the standard deviations of q along its whitened axes.
func stretched(q normal.Normal, by []float64) normal.Normal {
	q.Factor = slices.Clone(q.Factor)
	for i := range q.Factor {
		q.Factor[i] /= by[i%len(by)]
	}
	return q
}

// fitScales fits the standard deviations along the whitened axes of q. Unlike the mean and the correlations, they can
// be estimated from far too wide a start. It reports false if the density is 0 at a draw.
func (s *searcher) fitScales(q normal.Normal) (normal.Normal, bool) {
	dim := len(q.Mean)
	zs := s.normals(fewDraws, dim) // the same in each step, so that the iteration converges
	for range maxScaleSteps {
		curvatures := make([]float64, dim)
		for _, z := range zs {
			_, g, ok := s.whitenedAt(q, z)
			if !ok {
				return q, false
			}
			for i := range z {
				curvatures[i] -= g[i] * z[i] / (fewDraws - 1)
			}
		}
		by := make([]float64, dim)
		change := 0.0
		for i, curvature := range curvatures {
			// A longer step could pass over a component.
			precision := min(float64((1+max(curvature, 0))/2), wider*wider)
			by[i] = 1 / math.Sqrt(precision)
			change = max(change, math.Abs(precision-1))
		}
		q = stretched(q, by)
		if change < scaleTolerance {
			break
		}
	}
	return q, true
}

// fitDense fits the mean and the whole covariance. It reports false if the density is 0 at a draw, or a gradient
// overflows.
func (s *searcher) fitDense(q normal.Normal) (bundle.Mode, bool) {
	for step := range denseSteps {
		r, ok := s.residualOf(q)
		if !ok {
			return bundle.Mode{}, false
		}
		// The rate is 1/2 at first. Then it falls, which averages the noise of the later steps.
		rate := 1 / float64(2+max(0, step-denseSteps/2))
		if q, ok = r.step(q, rate); !ok {
			return bundle.Mode{}, false
		}
	}
	r, ok := s.residualOf(q)
	return bundle.Mode{Position: q.Mean, Factor: q.Factor, LogDensity: r.height, Variational: true}, ok
}

// residual holds means of log density + |z|²/2 and of its derivatives, over the whitened draws z of an approximation.
// They have no Monte Carlo error where the approximation is exact.
type residual struct {
	height    float64
	gradient  []float64
	curvature []float64 // lower triangle of the negative Hessian, D × D
}

func (s *searcher) residualOf(q normal.Normal) (residual, bool) {
	dim := len(q.Mean)
	zs := s.normals(fewDraws+drawsPerDim*dim, dim)
	n := float64(len(zs))
	r := residual{gradient: make([]float64, dim), curvature: make([]float64, dim*dim)}
	for _, z := range zs {
		logDensity, g, ok := s.whitenedAt(q, z)
		if !ok {
			return r, false
		}
		r.height += (logDensity + float64(lanes.Dot(z, z)/2)) / n
		for i := range z {
			g[i] += z[i]
			r.gradient[i] += g[i] / n
			for j := range i + 1 {
				r.curvature[i*dim+j] -= (float64(g[i]*z[j]) + float64(g[j]*z[i])) / (2 * n)
			}
		}
	}
	return r, true
}

// step returns q after a natural gradient step. It halves the rate until the precision is positive definite, and
// reports false if it never is.
func (r residual) step(q normal.Normal, rate float64) (normal.Normal, bool) {
	dim := len(q.Mean)
	factor := make([]float64, dim*dim) // of the new precision, in the whitened coordinates of q
	shift := make([]float64, dim)
	for range maxDoublings {
		for i, c := range r.curvature {
			factor[i] = float64(rate * c)
		}
		for i, g := range r.gradient {
			factor[i*dim+i]++
			shift[i] = rate * g
		}
		if lanes.Factor(factor, dim) {
			solver := normal.Normal{Mean: make([]float64, dim), Factor: factor}
			q.Factor = lowerProduct(q.Factor, factor, dim)
			q.Mean = q.Transform(solver.Whiten(shift))
			return q, true
		}
		rate /= 2
	}
	return q, false
}

// lowerProduct multiplies two row-major lower triangular matrices.
func lowerProduct(a, b []float64, dim int) []float64 {
	out := make([]float64, dim*dim)
	for i := range dim {
		for k := range i + 1 {
			for j := range k + 1 {
				out[i*dim+j] += float64(a[i*dim+k] * b[k*dim+j])
			}
		}
	}
	return out
}
