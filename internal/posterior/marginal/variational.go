package marginal

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/rng"
)

// This file fits a normal distribution to θ without second derivatives. Under the best one, the mean gradient is 0 and the
// mean negative Hessian is the precision (Opper & Archambeau 2009). By Stein's lemma, that Hessian is the regression of the
// gradient on the position, which exists across kinks too. Each iteration moves part of the way to these conditions.

const (
	// An iteration has a pair of opposite points for each element of θ, and sparePairs more, so that few elements have enough.
	sparePairs = 16
	// At learningRate, a direction without curvature doubles its width in each iteration. maxWidenings bounds those.
	learningRate, maxWidenings = 0.75, 30
	// From about the right width, settlingIterations more forget the start: at a kink, each removes only 3/8 of the error.
	// The mean of the next averagedIterations is the result, since the eigenvalues of one are wrong by up to their own size.
	settlingIterations, averagedIterations = 4, 6
	// A direction is still too narrow if its curvature is below this share of its precision.
	narrowCurvature = 0.4
	// The search for an element's first width starts at leastWidth, and multiplies that by 4 up to widthSteps times.
	leastWidth, widthSteps = 1e-6, 24
)

// gaussian is a normal distribution of θ.
type gaussian struct {
	mean []float64
	root [][]float64 // the columns of a square root of the covariance matrix
	dual [][]float64 // the rows of its inverse
}

// variational returns the mean and the precision matrix of θ around a maximum, or nil if it fails. The distribution starts
// narrow, and so stays in that mode. As soon as known holds for the mean, it returns that alone.
func (p *Problem) variational(tangent *LocalMap, theta []float64, known func([]float64) bool) (mean, precision []float64) {
	k := len(theta)
	q := &gaussian{mean: theta}
	top, _ := p.Marginal(tangent, theta)
	for i, width := range Collect(p, k, func(p *Problem, i int) float64 { return p.axisWidth(tangent, theta, i, top) }) {
		if math.IsInf(width, 1) {
			return nil, nil
		}
		q.root = append(q.root, vec.Moved(make([]float64, k), i, width))
		q.dual = append(q.dual, vec.Moved(make([]float64, k), i, 1/width))
	}
	r := vec.Random{Stream: rng.NewStream(0, 0, 1, rng.PurposeMomentum, 0)}
	for i, settled := 0, 0; settled < settlingIterations+averagedIterations; i++ {
		if known(q.mean) {
			return q.mean, nil
		}
		gradient, curvature := p.meanDerivatives(tangent, q, whitePoints(r, k+sparePairs, k))
		if i-settled == maxWidenings || !numeric.IsFinite(numeric.Sum(gradient)+numeric.Sum(curvature)) {
			return nil, nil
		}
		// Only from the second iteration on are the columns of the root principal axes.
		if settled > 0 || (i > 0 && hasSettled(gradient, curvature)) {
			settled++
		}
		rate := learningRate
		if averaged := settled - settlingIterations; averaged > 0 {
			rate = 1 / float64(1+averaged)
		}
		q.update(gradient, curvature, rate)
	}
	// Gradients don't show a jump in the density itself, so the mean may have gone over a cliff. The mean of a log-concave
	// density is at most k below its maximum, as for k exponential distributions.
	if value, _ := p.Marginal(tangent, q.mean); !(top-value < float64(k+1)) {
		return nil, nil
	}
	precision = vec.OuterSum(q.dual, q.dual)
	if !lanes.Factor(slices.Clone(precision), k) {
		return nil, nil
	}
	return q.mean, precision
}

// axisWidth returns a distance along one element of θ within which the log density falls by less than ½ from top; +Inf if it
// never does.
func (p *Problem) axisWidth(tangent *LocalMap, theta []float64, axis int, top float64) float64 {
	offset := leastWidth
	for range widthSteps {
		if value, _ := p.Marginal(tangent, vec.Moved(theta, axis, offset)); !(top-value < 0.5) {
			return math.Abs(offset) / 4
		}
		offset = float64(-4 * offset) // the sides take turns, since one may be far steeper
	}
	return math.Inf(1)
}

// whitePoints returns n random points in k ≤ n dimensions whose second moments are exactly those of a standard normal
// distribution. The smooth, nearly quadratic part of a log density then adds no Monte Carlo error.
func whitePoints(r vec.Random, n, k int) [][]float64 {
	points := make([][]float64, n)
	var columns [][]float64
	for range k {
		column := r.Normals(n)
		for _, earlier := range columns {
			vec.AddScaled(column, -vec.Dot(column, earlier)/float64(n), earlier)
		}
		columns = append(columns, vec.Scale(column, math.Sqrt(float64(n))/vec.Norm(column)))
		for i, z := range column {
			points[i] = append(points[i], z)
		}
	}
	return points
}

// meanDerivatives estimates the mean gradient and the mean negative Hessian under q, from some points and their opposites.
// All are in the coordinates of q's root.
func (p *Problem) meanDerivatives(tangent *LocalMap, q *gaussian, points [][]float64) (gradient, curvature []float64) {
	gradients := Collect(p, 2*len(points), func(p *Problem, i int) []float64 {
		side := float64(1 - 2*(i%2))
		_, g := p.Marginal(tangent, vec.Plus(q.mean, side, vec.Combine(points[i/2], q.root)))
		return vec.Project(q.root, g)
	})
	share := 1 / float64(len(gradients))
	gradient = make([]float64, len(q.mean))
	var falls [][]float64
	for pair := range slices.Chunk(gradients, 2) {
		vec.AddScaled(gradient, share, vec.Plus(pair[0], 1, pair[1]))
		falls = append(falls, vec.Plus(pair[1], -1, pair[0]))
	}
	symmetric := vec.Plus(vec.OuterSum(points, falls), 1, vec.OuterSum(falls, points))
	return gradient, vec.Scale(symmetric, share/2)
}

// hasSettled reports whether, by the results of meanDerivatives, no axis is far too narrow or more than a standard deviation off.
// It reads only the diagonal, which has far less noise than the eigenvalues.
func hasSettled(gradient, curvature []float64) bool {
	for i, slope := range gradient {
		c := curvature[i*len(gradient)+i]
		if c < narrowCurvature || vec.Square(slope) > c {
			return false
		}
	}
	return true
}

// update takes a natural-gradient step, given the results of meanDerivatives.
func (q *gaussian) update(gradient, curvature []float64, rate float64) {
	old := *q
	q.root, q.dual = nil, nil
	values, vectors := dense.Eigen(len(gradient), curvature)
	for i, v := range vectors {
		stretch := 1 / math.Sqrt(1-rate+float64(rate*math.Abs(values[i])))
		axis := vec.Scale(vec.Combine(v, old.root), stretch)
		q.root = append(q.root, axis)
		q.dual = append(q.dual, vec.Scale(vec.Combine(v, old.dual), 1/stretch))
		// Opposite points leave little noise in the gradient, so the mean moves faster. The estimates hold only as far as the points reach.
		q.mean = vec.Plus(q.mean, vec.Clamp(min(1, 2*rate)*stretch*vec.Dot(v, gradient), -1, 1), axis)
	}
}
