package laplace

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file fits an expansion to vectors given at a few values of θ. It adds one term at a time, each the product of an
// earlier term and a feature, as in the forward pass of MARS (Friedman 1991, "Multivariate adaptive regression splines").

const (
	maxTerms = 40 // besides one for each element of θ
	// collinear is the share of a term's length that must be new for the term to be added.
	collinear = 1e-5
)

// regression selects terms by weighted least squares.
type regression struct {
	features []feature
	values   [][]float64 // of the features, by point
	weights  []float64   // square roots, by point
	// residuals are the weighted responses, rotated and truncated to a few columns, less what the chosen terms explain.
	residuals  [][]float64
	chosen     []term
	basis      [][]float64 // the chosen terms, orthonormal over the points
	candidates []candidate
	seen       map[term]bool
}

// candidate is a term that could be added.
type candidate struct {
	term
	rest    []float64 // its weighted values, less their projection on the basis
	length  float64   // squared, before that projection
	overlap []float64 // with each column of residuals
}

// fitExpansion returns an expansion for the vectors ys, one for each point. errors has the same vectors, scaled so that
// the squared length of a difference, times the point's weight squared, is its cost. A term must lower the mean cost by
// minGain.
func fitExpansion(features []feature, values [][]float64, weights []float64, ys, errors [][]float64, minGain float64) expansion {
	points := float64(len(ys))
	r := &regression{features: features, values: values, weights: weights, seen: map[term]bool{}}
	r.residuals = compress(errors, weights, minGain*points/4)
	r.propose(term{})
	r.extend(term{})
	most := maxTerms
	for i, f := range features {
		if f.shape == linear {
			most++
			r.propose(term{0, 0, i})
		}
	}
	for len(r.chosen) < min(most, 2*len(ys)/3) {
		best, gain := r.best()
		if !(gain > minGain*points) {
			break
		}
		r.add(best)
	}
	return r.solve(ys)
}

// compress returns columns over the points that have the same Gram matrix as the weighted responses, up to a remainder
// whose trace is below the tolerance. It is a Cholesky factorisation with pivoting.
func compress(responses [][]float64, weights []float64, tolerance float64) (columns [][]float64) {
	left := make([]float64, len(responses))
	for i, y := range responses {
		left[i] = square(weights[i]) * dot(y, y)
	}
	for len(columns) < len(responses) && numeric.Sum(left) > tolerance {
		pivot := slices.Index(left, slices.Max(left))
		column := make([]float64, len(responses))
		for i, y := range responses {
			column[i] = weights[i] * weights[pivot] * dot(y, responses[pivot])
		}
		for _, earlier := range columns {
			addScaled(column, -earlier[pivot], earlier)
		}
		for i, v := range scale(column, 1/math.Sqrt(left[pivot])) {
			left[i] = max(0, left[i]-square(v))
		}
		left[pivot], columns = 0, append(columns, column)
	}
	return columns
}

// weighted returns a term's weighted values at the points.
func (r *regression) weighted(t term) []float64 {
	out := make([]float64, len(r.values))
	for i, values := range r.values {
		out[i] = t.at(values) * r.weights[i]
	}
	return out
}

// extend proposes the products of a term with each feature. A wide element of θ enters a term at most once, so that no
// term grows faster than linearly in its long tail.
func (r *regression) extend(parent term) {
	if parent[0] != 0 {
		return
	}
	wide := map[int]bool{}
	for _, f := range r.features {
		wide[f.axis] = wide[f.axis] || f.shape > exponential
	}
	for i, f := range r.features {
		repeats := func(j int) bool { return j != 0 && r.features[j].axis == f.axis && wide[f.axis] }
		if t := (term{i, parent[1], parent[2]}); i != 0 && !slices.ContainsFunc(parent[:], repeats) {
			slices.Sort(t[:])
			r.propose(t)
		}
	}
}

func (r *regression) propose(t term) {
	if r.seen[t] {
		return
	}
	r.seen[t] = true
	c := candidate{term: t, rest: r.weighted(t)}
	c.length = dot(c.rest, c.rest)
	for _, b := range r.basis {
		addScaled(c.rest, -dot(b, c.rest), b)
	}
	for _, column := range r.residuals {
		c.overlap = append(c.overlap, dot(column, c.rest))
	}
	r.candidates = append(r.candidates, c)
}

// best returns the candidate that lowers the cost most, and by how much. Simpler terms come first and win near ties.
func (r *regression) best() (best *candidate, gain float64) {
	for i := range r.candidates {
		c := &r.candidates[i]
		if length := dot(c.rest, c.rest); length > square(collinear)*c.length {
			if g := dot(c.overlap, c.overlap) / length; g > 1.001*gain {
				best, gain = c, g
			}
		}
	}
	return best, gain
}

func (r *regression) add(c *candidate) {
	t, b := c.term, slices.Clone(c.rest)
	for _, earlier := range r.basis { // once more, against rounding
		addScaled(b, -dot(earlier, b), earlier)
	}
	scale(b, 1/norm(b))
	explained := make([]float64, len(r.residuals))
	for i, column := range r.residuals {
		explained[i] = dot(column, b)
		addScaled(column, -explained[i], b)
	}
	for _, other := range r.candidates {
		along := dot(other.rest, b)
		addScaled(other.rest, -along, b)
		addScaled(other.overlap, -along, explained)
	}
	r.chosen, r.basis = append(r.chosen, t), append(r.basis, b)
	r.extend(t)
}

// solve returns the least-squares coefficients of the chosen terms, by back substitution in their QR factorisation.
func (r *regression) solve(ys [][]float64) expansion {
	e := expansion{size: len(ys[0]), terms: r.chosen, coefficients: make([][]float64, len(r.chosen))}
	columns, rows := make([][]float64, len(r.chosen)), make([][]float64, len(r.chosen))
	for i := len(r.chosen) - 1; i >= 0; i-- {
		columns[i], rows[i] = r.weighted(r.chosen[i]), slices.Clone(r.basis[i])
		for j := i + 1; j < len(rows); j++ {
			addScaled(rows[i], -dot(r.basis[i], columns[j]), rows[j])
		}
		scale(rows[i], 1/dot(r.basis[i], columns[i]))
		e.coefficients[i] = make([]float64, e.size)
		for point, y := range ys {
			addScaled(e.coefficients[i], rows[i][point]*r.weights[point], y)
		}
	}
	return e
}
