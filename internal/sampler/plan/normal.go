package plan

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// normal is a multivariate normal distribution. Here and in the mode search, products are explicitly rounded before
// they are added, because draws depend on the results and Go uses fused multiply-add on some CPUs.
type normal struct {
	mean []float64
	// factor is the row-major lower Cholesky factor of the precision if ofPrecision, and of the covariance otherwise.
	factor      []float64
	ofPrecision bool
}

// laplaceMode returns the Laplace approximation at a mode.
func laplaceMode(m bundle.Mode) normal { return normal{m.Position, m.Factor, true} }

// fitNormal fits a normal distribution to some points, with correlations only if dense. It reports false if the
// covariance is singular.
func fitNormal(points [][]float64, dense bool) (normal, bool) {
	dim, n := len(points[0]), float64(len(points))
	q, off := normal{mean: make([]float64, dim), factor: make([]float64, dim*dim)}, make([]float64, dim)
	for _, x := range points {
		for i := range x {
			q.mean[i] += x[i] / n
		}
	}
	for _, x := range points {
		for i := range x {
			off[i] = x[i] - q.mean[i]
			for j := i; j >= 0 && (dense || j == i); j-- {
				q.factor[i*dim+j] += off[i] * off[j] / (n - 1)
			}
		}
	}
	return q, lanes.Factor(q.factor, dim)
}

// fitTrimmed is a dense fitNormal that iteratively drops outliers. With heavy tails a few points would dominate the
// covariance, and most of the posterior would lie in a tiny part of the proposal.
func fitTrimmed(points [][]float64) (normal, bool) {
	const rounds = 8
	q, ok := fitNormal(points, true)
	limit := outlierDistance(len(q.mean))
	for i := 0; ok && i < rounds; i++ {
		kept := slices.DeleteFunc(slices.Clone(points), func(x []float64) bool { return q.squaredDistance(x) > limit })
		if len(kept) == len(points) {
			break
		}
		points = kept
		q, ok = fitNormal(points, true)
	}
	return q, ok
}

// outlierDistance returns a squared Mahalanobis distance that normal draws hardly ever exceed.
func outlierDistance(dim int) float64 {
	const beyond = 3 // a normal draw lies at distance √D ± 0.7
	return math.Pow(math.Sqrt(float64(dim))+beyond, 2)
}

// squaredDistance returns the squared Mahalanobis distance of x from the mean.
func (q normal) squaredDistance(x []float64) float64 {
	z := q.whiten(x)
	return lanes.Dot(z, z)
}

// whiten is the inverse of transform.
func (q normal) whiten(x []float64) []float64 {
	dim, z := len(x), make([]float64, len(x))
	for i := range x {
		row, off := q.factor[i*dim:i*dim+i+1], x[i]-q.mean[i]
		if !q.ofPrecision {
			z[i] = (off - lanes.Dot(row[:i], z[:i])) / row[i]
			continue
		}
		for j, l := range row {
			z[j] += float64(l * off)
		}
	}
	return z
}

// transform maps standard normal numbers to a draw.
func (q normal) transform(z []float64) []float64 {
	dim, x := len(z), slices.Clone(z)
	for i := dim - 1; i >= 0; i-- {
		row := q.factor[i*dim : i*dim+i+1]
		if !q.ofPrecision {
			x[i] = q.mean[i] + lanes.Dot(row, z[:i+1])
			continue
		}
		off := x[i] / row[i]
		for j, l := range row[:i] {
			x[j] -= float64(l * off)
		}
		x[i] = q.mean[i] + off
	}
	return x
}

// logVolume returns the log of the integral of exp(-squaredDistance/2).
func (q normal) logVolume() float64 {
	dim, logDet := len(q.mean), 0.0
	for i := range dim {
		logDet += math.Log(q.factor[i*dim+i])
	}
	if q.ofPrecision {
		logDet = -logDet
	}
	return logDet + float64(dim)/2*math.Log(2*math.Pi)
}

// mirror reflects x through a point.
func mirror(x, centre []float64) []float64 {
	out := make([]float64, len(x))
	for i := range x {
		out[i] = centre[i] + (centre[i] - x[i])
	}
	return out
}
