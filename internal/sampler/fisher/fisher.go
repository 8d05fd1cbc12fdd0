// Package fisher fits a normal distribution to draws and their gradients, by minimising the Fisher divergence. Its
// arguments are centred, with a draw in each row. Source: Seyboldt, Carlson & Carpenter (2026), arXiv 2603.18845.
package fisher

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/dense"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// MinVariance and MaxVariance bound the variances of an estimate, so that single precision can square them.
const MinVariance, MaxVariance = 1e-30, 1e30

// LowRank returns the estimate S·(I + Σ stretch·u·uᵀ)²·S, with the squares of the diagonal matrix S, given the diagonal one.
func LowRank(x, g [][]float64, diagonal []float64) (variances []float64, vectors [][]float64, stretches []float64) {
	variances, directions := adapt.FitLowRank(x, g, diagonal)
	for _, d := range directions {
		vectors, stretches = append(vectors, d.Vector), append(stretches, math.Sqrt(d.Variance)-1)
	}
	return variances, vectors, stretches
}

// DenseFactor returns the lower Cholesky factor of the result of Dense, or the previous factor if that is degenerate.
func DenseFactor(factor []float64, x, g [][]float64) []float64 {
	if covariance := Dense(factor, x, g, 0); covariance != nil {
		return adapt.PooledFactor(covariance, len(x[0]))
	}
	return factor
}

// Dense returns the dense estimate for centred positions and gradients, or nil if it is degenerate. It works in the
// coordinates of the previous metric, whose lower triangular factor is given, and shrinks towards that with the weight D/n. So a few points at a time refine
// the metric, which shrinking towards a diagonal would undo.
//
// The target of shrinkage is first rescaled along each axis, by the power follow, from 0 to 1, of the diagonal estimate. That
// needs few points, so the metric keeps up with chains that are still travelling.
func Dense(factor []float64, x, g [][]float64, follow float64) []float64 {
	d := len(x[0])
	cx, cg := whitenedMoments(factor, x, g)
	for i, weight := 0, min(1, float64(d)/float64(len(x))); i < len(cx); i += d + 1 {
		ridge := float64(math.Sqrt(float64(cx[i]*cg[i])) * weight)
		by := 1.0
		if follow > 0 {
			by = numeric.Exp(follow / 2 * numeric.Log(cx[i]/cg[i]))
		}
		cx[i], cg[i] = cx[i]+float64(ridge*by), cg[i]+ridge/by
	}
	// With cx = L·Lᵀ, the geometric mean of cx and the inverse of cg is L·(Lᵀ·cg·L)^(-1/2)·Lᵀ.
	l := adapt.PooledFactor(cx, d)
	inner := product(transposed(l, d), transposed(product(transposed(l, d), cg, d), d), d)
	if slices.ContainsFunc(inner, numeric.NotFinite) {
		return nil
	}
	values, vectors := dense.Eigen(d, inner)
	both, out, axis := product(factor, l, d), make([]float64, d*d), make([]float64, d)
	for k, v := range vectors {
		for i := range axis {
			axis[i] = numeric.Dot(both[i*d:i*d+i+1], v) / math.Sqrt(math.Sqrt(values[k]))
		}
		addOuter(out, axis)
	}
	for i := range d {
		if v := out[i*(d+1)]; !(v > MinVariance && v < MaxVariance) {
			return nil
		}
	}
	return symmetric(out, d, 1)
}

// whitenedMoments returns the covariances of positions and gradients in the coordinates of a lower triangular factor.
func whitenedMoments(factor []float64, positions, gradients [][]float64) (cx, cg []float64) {
	d := len(positions[0])
	cx, cg = make([]float64, d*d), make([]float64, d*d)
	x, g := make([]float64, d), make([]float64, d)
	for n, position := range positions {
		clear(g)
		for i := range d {
			row := factor[i*d : i*d+i+1]
			x[i] = (position[i] - numeric.Dot(row[:i], x)) / row[i]
			numeric.AddScaled(g[:i+1], gradients[n][i], row)
		}
		addOuter(cx, x)
		addOuter(cg, g)
	}
	share := 1 / float64(len(positions))
	return symmetric(cx, d, share), symmetric(cg, d, share)
}

// addOuter adds x·xᵀ to the lower triangle of a matrix.
func addOuter(a, x []float64) {
	for i, v := range x {
		numeric.AddScaled(a[i*len(x):i*len(x)+i+1], v, x[:i+1])
	}
}

// symmetric scales the lower triangle of a matrix and mirrors it, in place.
func symmetric(a []float64, d int, scale float64) []float64 {
	for i := range d {
		for j := range i + 1 {
			a[i*d+j] *= scale
			a[j*d+i] = a[i*d+j]
		}
	}
	return a
}

func transposed(a []float64, d int) []float64 {
	out := make([]float64, d*d)
	for i, x := range a {
		out[i%d*d+i/d] = x
	}
	return out
}

// product returns a·b. It skips the zeros of a.
func product(a, b []float64, d int) []float64 {
	out := make([]float64, d*d)
	for i, x := range a {
		if row, k := i/d*d, i%d*d; x != 0 {
			numeric.AddScaled(out[row:row+d], x, b[k:k+d])
		}
	}
	return out
}
