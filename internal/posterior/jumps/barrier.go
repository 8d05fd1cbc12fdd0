package jumps

// This file tells a separate component from the heavy tail of a mode, by a dip of the ELBO on the way between them.
// Under a log-concave density the ELBO is concave in the mean and the Cholesky factor of the covariance (Challis &
// Barber 2013, "Gaussian Kullback-Leibler approximate inference"). So is its estimate from fixed draws, and noise alone
// can't make a dip there.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// minBarrier is the dip of the ELBO that separates two components. Tuned: it must stay below that of a Student-t slab
// in 4 dimensions (TestSearch), which the samplers misweight. In 2 dimensions they cross it unaided.
const minBarrier = 1

// isSeparate reports whether a barrier separates q from each of the modes.
func (s *searcher) isSeparate(q normal.Normal, modes ...bundle.Mode) bool {
	zs := s.normals(fewDraws, len(q.Mean))
	for _, m := range modes {
		if !(s.barrier(normal.Laplace(m), q, zs) > minBarrier) {
			return false
		}
	}
	return true
}

// barrier returns the depth of the deepest dip of the ELBO on the line between two approximations.
func (s *searcher) barrier(a, b normal.Normal, zs [][]float64) float64 {
	if a.LogVolume() > b.LogVolume() {
		a, b = b, a
	}
	dim := len(a.Mean)
	ratio := 1.0 // the largest ratio of their widths
	for i := range dim {
		ratio = max(ratio, a.Factor[i*dim+i]/b.Factor[i*dim+i])
	}
	// The dip lies a few standard deviations from the narrow end, so the points are spaced geometrically.
	var elbos []float64
	for t := 1.0; t*ratio > 0.25; t /= math.Sqrt2 {
		elbos = append(elbos, s.elboBetween(a, b, t, zs))
	}
	elbos = append(elbos, s.elboBetween(a, b, 0, zs))
	depth := 0.0
	for i, elbo := range elbos {
		rim := min(slices.Max(elbos[:i+1]), slices.Max(elbos[i:]))
		if rim > elbo { // not if both are -Inf
			depth = max(depth, rim-elbo)
		}
	}
	return depth
}

// elboBetween returns the ELBO, up to a constant, of the normal (1-t) a.Transform(z) + t b.Transform(z).
func (s *searcher) elboBetween(a, b normal.Normal, t float64, zs [][]float64) (elbo float64) {
	dim := len(a.Mean)
	for i := range dim {
		elbo += numeric.Log((1-t)/a.Factor[i*dim+i] + t/b.Factor[i*dim+i])
	}
	for _, z := range zs {
		x := a.Transform(z)
		for i, end := range b.Transform(z) {
			x[i] += float64(t * (end - x[i]))
		}
		logDensity, _ := s.at(x)
		elbo += logDensity / float64(len(zs))
	}
	return elbo
}
