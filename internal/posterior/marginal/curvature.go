package marginal

// This file measures the Hessian of θ's marginal density by differences of gradients.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// Beyond a variance inflation factor of safeInflation, a Hessian is tested along that ridge. While it is wrong there by more
// than the share ridgeTolerance, it is measured again, up to maxWhitenings times.
const safeInflation, ridgeTolerance, maxWhitenings = 100, 0.25, 3

// Curvature returns the negative Hessian of the marginal log density in the free elements of θ, made positive definite,
// and whether that changed it; nil if it is not finite. gradient is that at θ, and sd gives the scale of each element.
func (p *Problem) Curvature(m *LocalMap, theta, gradient []float64, free []int, sd []float64) (_ []float64, saddle bool) {
	n := len(free)
	h := make([]float64, n*n)
	step := func(i int) float64 { return DifferenceStep * sd[free[i]] / 10 }
	for i, after := range Collect(p, n, func(p *Problem, i int) []float64 {
		_, after := p.Marginal(m, vec.Moved(theta, free[i], step(i)))
		return after
	}) {
		for j, l := range free {
			half := (gradient[l] - after[l]) / (2 * step(i))
			h[i*n+j] += half
			h[j*n+i] += half
		}
	}
	h, saddle = p.positive(h, free)
	product := func(p *Problem, direction []float64) []float64 {
		moved := slices.Clone(theta)
		for i, k := range free {
			moved[k] += float64(DifferenceStep / 10 * direction[i])
		}
		_, after := p.Marginal(m, moved)
		out := make([]float64, n)
		for i, k := range free {
			out[i] = (gradient[k] - after[k]) / (DifferenceStep / 10)
		}
		return out
	}
	for i := 0; i < maxWhitenings && h != nil && p.missesRidge(h, free, product); i++ {
		better, isSaddle := p.positive(p.whitened(h, n, product), free)
		if better == nil {
			break
		}
		h, saddle = better, isSaddle
	}
	return h, saddle
}

// A hessianProduct multiplies a direction of about one standard deviation by the negative Hessian.
type hessianProduct func(p *Problem, direction []float64) []float64

// missesRidge reports whether h is wrong along the ridge of its most collinear coefficient. The curvature there is a small
// difference of large entries, as when a reference category has few events.
func (p *Problem) missesRidge(h []float64, free []int, product hessianProduct) bool {
	n := len(free)
	covariance := vec.Inverse(n, h)
	var ridge []float64
	worst := float64(safeInflation)
	for i, k := range free {
		if inflation := h[i*n+i] * covariance[i*n+i]; inflation > worst && !p.Transformed[k] {
			worst = inflation
			ridge = vec.Scale(slices.Clone(covariance[i*n:][:n]), 1/math.Sqrt(covariance[i*n+i]))
		}
	}
	return ridge != nil && math.Abs(math.Abs(vec.Dot(ridge, product(p, ridge)))-1) > ridgeTolerance
}

// whitened measures the negative Hessian along the directions in which the estimate h is the identity matrix.
func (p *Problem) whitened(h []float64, n int, product hessianProduct) []float64 {
	root := vec.RootOf(h, vec.Indices(n), n)
	products := Collect(p, n, func(p *Problem, i int) []float64 { return product(p, root[i]) })
	var dual [][]float64 // the rows of the root's inverse
	for _, column := range root {
		dual = append(dual, vec.Project(slices.Collect(slices.Chunk(h, n)), column))
	}
	return vec.Scale(vec.Plus(vec.OuterSum(products, dual), 1, vec.OuterSum(dual, products)), 0.5)
}

// positive returns the results of Curvature for a measured matrix, which it may change.
func (p *Problem) positive(h []float64, free []int) (_ []float64, saddle bool) {
	n := len(free)
	if !numeric.IsFinite(numeric.Sum(h)) {
		return nil, false
	}
	for i, k := range free {
		if p.Transformed[k] && math.Abs(h[i*n+i]) < minCurvature {
			h[i*n+i] = minCurvature
		}
	}
	if lanes.Factor(slices.Clone(h), n) {
		return h, false
	}
	return absolute(n, h), true
}

// absolute replaces the eigenvalues of a symmetric matrix, scaled to a unit diagonal, by their absolute values (Dauphin
// et al. 2014). It returns nil if the diagonal has a zero.
func absolute(n int, h []float64) []float64 {
	unit := make([]float64, n)
	for i := range unit {
		if unit[i] = math.Sqrt(math.Abs(h[i*n+i])); unit[i] == 0 {
			return nil
		}
	}
	for i := range h {
		h[i] /= unit[i/n] * unit[i%n]
	}
	values, vectors := dense.Eigen(n, h)
	out := make([]float64, n*n)
	for k, v := range vectors {
		for i := range n {
			vec.AddScaled(out[i*n:], max(math.Abs(values[k]), 1e-8)*v[i], v)
		}
	}
	for i := range out {
		out[i] *= unit[i/n] * unit[i%n]
	}
	return out
}
