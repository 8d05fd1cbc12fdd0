package lockstep

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file fits the normal distribution about which trajectories rotate. It minimises the Fisher divergence from the
// chains' recent points. Source: Seyboldt, Carlson & Carpenter (2026), arXiv 2603.18845.

// metric is an inverse mass matrix. It is never modified.
type metric struct {
	inverseMass []float64 // as in adapt.Decision
	directions  []adapt.Direction
	factor      []float64 // adapt.PooledFactor of inverseMass
	numbers     []float64 // as a round shares it
	fitted      bool      // it comes from points, not from a guess
}

// IsDense reports whether the metric is a D × D matrix.
func (s Shape) IsDense() bool { return s.Metric == adapt.MetricDenseGradients && s.Dim > 1 }

// IsLowRank reports whether the metric has directions beside its variances.
func (s Shape) IsLowRank() bool { return s.Metric == adapt.MetricLowRankDiagonal }

// metricWidth returns the length of metric.numbers: the factor, and then the count, stretches and vectors of any directions.
func (s Shape) metricWidth() int {
	switch {
	case s.IsDense():
		return s.Dim * s.Dim
	case s.IsLowRank():
		return s.Dim + 1 + adapt.MaxDirections*(1+s.Dim)
	}
	return s.Dim
}

// traceMetric is the inverse of metric.numbers.
func (s Shape) traceMetric(step, numbers tensor.Value) adapt.State {
	if s.IsDense() {
		return adapt.State{StepSize: step, Factor: numbers.Reshape(s.Dim, s.Dim)}
	}
	state := adapt.State{StepSize: step, Factor: numbers.Slice(0, 0, s.Dim)}
	if vectors := s.Dim + 1 + adapt.MaxDirections; s.IsLowRank() {
		state.Directions = adapt.Directions{
			Count: numbers.At(s.Dim).Convert(tensor.I32), Stretch: numbers.Slice(0, s.Dim+1, vectors),
			Vectors: numbers.Slice(0, vectors, s.metricWidth()).Reshape(adapt.MaxDirections, s.Dim),
		}
	}
	return state
}

// newMetric returns the metric with D variances or D² elements.
func (s Shape) newMetric(inverseMass []float64, directions []adapt.Direction) *metric {
	if d := s.Dim; s.IsDense() && len(inverseMass) == d {
		variances := inverseMass
		inverseMass = make([]float64, d*d)
		for i, v := range variances {
			inverseMass[i*(d+1)] = v
		}
	}
	m := &metric{inverseMass: inverseMass, directions: directions, factor: adapt.PooledFactor(inverseMass, s.Dim)}
	if m.numbers = m.factor; s.IsLowRank() {
		stretch, vectors := adapt.PackDirections(directions, s.Dim)
		m.numbers = slices.Concat(m.factor, []float64{float64(len(directions))}, stretch, vectors)
	}
	return m
}

// diagonalStride returns the distance between the diagonal elements of a metric's matrix and factor.
func (s Shape) diagonalStride() int {
	if s.IsDense() {
		return s.Dim + 1
	}
	return 1
}

// variance returns the metric's marginal variance of a coordinate.
func (s Shape) variance(m *metric, i int) float64 {
	stretch := 1.0
	for _, u := range m.directions {
		stretch += float64(float64(u.Vector[i]*u.Vector[i]) * (u.Variance - 1))
	}
	return float64(m.inverseMass[i*s.diagonalStride()] * stretch)
}

// whiten returns a gradient in the metric's coordinates.
func (s Shape) whiten(m *metric, gradient []float64) []float64 {
	out := make([]float64, s.Dim)
	for i, g := range gradient {
		if s.IsDense() {
			numeric.AddScaled(out[:i+1], g, m.factor[i*s.Dim:i*s.Dim+i+1])
		} else {
			out[i] = float64(g * m.factor[i])
		}
	}
	for _, u := range m.directions {
		numeric.AddScaled(out, float64(numeric.Dot(u.Vector, out)*(math.Sqrt(u.Variance)-1)), u.Vector)
	}
	return out
}

// logVolume returns half of the metric's log determinant.
func (s Shape) logVolume(m *metric) (sum float64) {
	for i := range s.Dim {
		sum += numeric.Log(m.factor[i*s.diagonalStride()])
	}
	for _, u := range m.directions {
		sum += float64(numeric.Log(u.Variance) / 2)
	}
	return sum
}

// sample holds centred positions and gradients, one per row, and the variance of each column.
type sample struct {
	x, g                 [][]float64
	xVariance, gVariance []float64
}

func (w *warmup) newSample(points []point) (s sample) {
	s.x, s.xVariance = w.centre(points, point.position)
	s.g, s.gVariance = w.centre(points, point.gradient)
	return s
}

// moments returns those of each column of a part of the points.
func (w *warmup) moments(points []point, part func(point) []float64) (means, variances []float64) {
	dim, share := len(part(points[0])), 1/float64(len(points))
	means, variances = make([]float64, dim), make([]float64, dim)
	w.pool.Ranges(dim, func(from, to int) {
		mean, variance := make([]float64, to-from), make([]float64, to-from) // so that threads share no cache line
		for _, p := range points {
			numeric.AddScaled(mean, share, part(p)[from:to])
		}
		for _, p := range points {
			for i, x := range part(p)[from:to] {
				x -= mean[i]
				variance[i] += float64(float64(x*x) * share)
			}
		}
		copy(means[from:], mean)
		copy(variances[from:], variance)
	})
	return means, variances
}

func (w *warmup) centre(points []point, part func(point) []float64) (rows [][]float64, variances []float64) {
	means, variances := w.moments(points, part)
	rows = make([][]float64, len(points))
	w.pool.Ranges(len(points), func(from, to int) {
		for i := from; i < to; i++ {
			rows[i] = slices.Clone(part(points[i]))
			numeric.AddScaled(rows[i], -1, means)
		}
	})
	return rows, variances
}

const minVariance, maxVariance = normal.MinVariance, normal.MaxVariance

// follow is the argument of normal.FisherDense. From 0.5 to 1 it saves a third of the warmup of an ill-conditioned posterior.
const follow = 0.7

// refit returns the metric for a sample, given the one under which it was drawn. A low-rank one is diagonal unless
// directions are sought.
func (w *warmup) refit(before *metric, from sample, directions bool) (m *metric) {
	defer func() { m.fitted = true }()
	variances := make([]float64, w.Dim)
	for i := range variances {
		if variances[i] = math.Sqrt(from.xVariance[i] / from.gVariance[i]); !(variances[i] > minVariance && variances[i] < maxVariance) {
			variances[i] = w.variance(before, i)
		}
	}
	if directions {
		return w.newMetric(adapt.FitLowRankParallel(w.pool.Ranges, from.x, from.g, variances))
	}
	if !w.IsDense() {
		return w.newMetric(variances, nil)
	}
	if !before.fitted {
		before = w.newMetric(variances, nil)
	}
	if inverseMass := normal.FisherDense(w.pool, before.factor, from.x, from.g, follow); inverseMass != nil {
		return w.newMetric(inverseMass, nil)
	}
	return w.newMetric(before.inverseMass, nil)
}

// lowRankSample is the number of points in which directions are sought. Half of them validate the fit.
const lowRankSample = 256
