// Package normal fits and evaluates multivariate normal approximations: from draws, from their gradients too, or at a mode.
package normal

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/pkg/bundle"
)

// Normal is a multivariate normal distribution. Here and in the mode search, products are explicitly rounded before
// they are added, because draws depend on the results and Go uses fused multiply-add on some CPUs.
type Normal struct {
	Mean []float64
	// Factor is the row-major lower Cholesky factor of the precision if OfPrecision, and of the covariance otherwise.
	Factor      []float64
	OfPrecision bool
}

// Laplace returns the Laplace approximation at a mode.
func Laplace(m bundle.Mode) Normal { return Normal{m.Position, m.Factor, true} }

// Fit fits a normal distribution to some points, with correlations only if dense. It reports false if the
// covariance is singular.
func Fit(points [][]float64, dense bool) (Normal, bool) {
	dim, n := len(points[0]), float64(len(points))
	q, off := Normal{Mean: make([]float64, dim), Factor: make([]float64, dim*dim)}, make([]float64, dim)
	for _, x := range points {
		for i := range x {
			q.Mean[i] += x[i] / n
		}
	}
	for _, x := range points {
		for i := range x {
			off[i] = x[i] - q.Mean[i]
			for j := i; j >= 0 && (dense || j == i); j-- {
				q.Factor[i*dim+j] += off[i] * off[j] / (n - 1)
			}
		}
	}
	return q, lanes.Factor(q.Factor, dim)
}

// FitTrimmed is a dense Fit that iteratively drops outliers. With heavy tails a few points would dominate the
// covariance, and most of the posterior would lie in a tiny part of the proposal.
func FitTrimmed(points [][]float64) (Normal, bool) {
	const rounds = 8
	q, ok := Fit(points, true)
	limit := OutlierDistance(len(q.Mean))
	for i := 0; ok && i < rounds; i++ {
		kept := slices.DeleteFunc(slices.Clone(points), func(x []float64) bool { return q.SquaredDistance(x) > limit })
		if len(kept) == len(points) {
			break
		}
		points = kept
		q, ok = Fit(points, true)
	}
	return q, ok
}

// OutlierDistance returns a squared Mahalanobis distance that normal draws hardly ever exceed.
func OutlierDistance(dim int) float64 {
	const beyond = 3 // a normal draw lies at distance √D ± 0.7
	distance := math.Sqrt(float64(dim)) + beyond
	return float64(distance * distance)
}

// SquaredDistance returns the squared Mahalanobis distance of x from the mean.
func (q Normal) SquaredDistance(x []float64) float64 {
	z := q.Whiten(x)
	return lanes.Dot(z, z)
}

// Whiten is the inverse of Transform.
func (q Normal) Whiten(x []float64) []float64 {
	dim, z := len(x), make([]float64, len(x))
	for i := range x {
		row, off := q.Factor[i*dim:i*dim+i+1], x[i]-q.Mean[i]
		if !q.OfPrecision {
			z[i] = (off - lanes.Dot(row[:i], z[:i])) / row[i]
			continue
		}
		for j, l := range row {
			z[j] += float64(l * off)
		}
	}
	return z
}

// Transform maps standard normal numbers to a draw.
func (q Normal) Transform(z []float64) []float64 {
	dim, x := len(z), slices.Clone(z)
	for i := dim - 1; i >= 0; i-- {
		row := q.Factor[i*dim : i*dim+i+1]
		if !q.OfPrecision {
			x[i] = q.Mean[i] + lanes.Dot(row, z[:i+1])
			continue
		}
		off := x[i] / row[i]
		for j, l := range row[:i] {
			x[j] -= float64(l * off)
		}
		x[i] = q.Mean[i] + off
	}
	return x
}

// LogVolume returns the log of the integral of exp(-SquaredDistance/2).
func (q Normal) LogVolume() float64 {
	dim, logDet := len(q.Mean), 0.0
	for i := range dim {
		logDet += numeric.Log(q.Factor[i*dim+i])
	}
	if q.OfPrecision {
		logDet = -logDet
	}
	return logDet + float64(float64(dim)/2*math.Log(2*math.Pi))
}
