package regression

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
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
	features []marginal.Feature
	values   [][]float64 // of the features, by point
	weights  []float64   // square roots, by point
	// residuals are the weighted responses, rotated and truncated to a few columns, less what the chosen terms explain.
	residuals  [][]float64
	chosen     []marginal.Term
	basis      [][]float64 // the chosen terms, orthonormal over the points
	candidates []candidate
	seen       map[marginal.Term]bool
}

// candidate is a term that could be added.
type candidate struct {
	marginal.Term
	rest    []float64 // its weighted values, less their projection on the basis
	length  float64   // squared, before that projection
	overlap []float64 // with each column of residuals
}

// fitExpansion returns an expansion for the vectors ys, one for each point. errors has the same vectors, scaled so that
// the squared length of a difference, times the point's weight squared, is its cost. A term must lower the mean cost by
// minGain.
func fitExpansion(features []marginal.Feature, values [][]float64, weights []float64, ys, errors [][]float64, minGain float64) marginal.Expansion {
	points := float64(len(ys))
	r := &regression{features: features, values: values, weights: weights, seen: map[marginal.Term]bool{}}
	r.residuals = compress(errors, weights, minGain*points/4)
	r.propose(marginal.Term{})
	r.extend(marginal.Term{})
	most := maxTerms
	for i, f := range features {
		if f.Shape == marginal.Linear {
			most++
			r.propose(marginal.Term{0, 0, i})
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
		left[i] = vec.Square(weights[i]) * vec.Dot(y, y)
	}
	for len(columns) < len(responses) && numeric.Sum(left) > tolerance {
		pivot := slices.Index(left, slices.Max(left))
		column := make([]float64, len(responses))
		for i, y := range responses {
			column[i] = weights[i] * weights[pivot] * vec.Dot(y, responses[pivot])
		}
		for _, earlier := range columns {
			vec.AddScaled(column, -earlier[pivot], earlier)
		}
		for i, v := range vec.Scale(column, 1/math.Sqrt(left[pivot])) {
			left[i] = max(0, left[i]-vec.Square(v))
		}
		left[pivot], columns = 0, append(columns, column)
	}
	return columns
}

// weighted returns a term's weighted values at the points.
func (r *regression) weighted(t marginal.Term) []float64 {
	out := make([]float64, len(r.values))
	for i, values := range r.values {
		out[i] = t.At(values) * r.weights[i]
	}
	return out
}

// extend proposes the products of a term with each feature. A wide element of θ enters a term at most once, so that no
// term grows faster than linearly in its long tail.
func (r *regression) extend(parent marginal.Term) {
	if parent[0] != 0 {
		return
	}
	wide := map[int]bool{}
	for _, f := range r.features {
		wide[f.Axis] = wide[f.Axis] || f.Shape > marginal.Exponential
	}
	for i, f := range r.features {
		repeats := func(j int) bool { return j != 0 && r.features[j].Axis == f.Axis && wide[f.Axis] }
		if t := (marginal.Term{i, parent[1], parent[2]}); i != 0 && !slices.ContainsFunc(parent[:], repeats) {
			slices.Sort(t[:])
			r.propose(t)
		}
	}
}

func (r *regression) propose(t marginal.Term) {
	if r.seen[t] {
		return
	}
	r.seen[t] = true
	c := candidate{Term: t, rest: r.weighted(t)}
	c.length = vec.Dot(c.rest, c.rest)
	for _, b := range r.basis {
		vec.AddScaled(c.rest, -vec.Dot(b, c.rest), b)
	}
	for _, column := range r.residuals {
		c.overlap = append(c.overlap, vec.Dot(column, c.rest))
	}
	r.candidates = append(r.candidates, c)
}

// best returns the candidate that lowers the cost most, and by how much. Simpler terms come first and win near ties.
func (r *regression) best() (best *candidate, gain float64) {
	for i := range r.candidates {
		c := &r.candidates[i]
		if length := vec.Dot(c.rest, c.rest); length > vec.Square(collinear)*c.length {
			if g := vec.Dot(c.overlap, c.overlap) / length; g > 1.001*gain {
				best, gain = c, g
			}
		}
	}
	return best, gain
}

func (r *regression) add(c *candidate) {
	t, b := c.Term, slices.Clone(c.rest)
	for _, earlier := range r.basis { // once more, against rounding
		vec.AddScaled(b, -vec.Dot(earlier, b), earlier)
	}
	vec.Scale(b, 1/vec.Norm(b))
	explained := make([]float64, len(r.residuals))
	for i, column := range r.residuals {
		explained[i] = vec.Dot(column, b)
		vec.AddScaled(column, -explained[i], b)
	}
	for _, other := range r.candidates {
		along := vec.Dot(other.rest, b)
		vec.AddScaled(other.rest, -along, b)
		vec.AddScaled(other.overlap, -along, explained)
	}
	r.chosen, r.basis = append(r.chosen, t), append(r.basis, b)
	r.extend(t)
}

// solve returns the least-squares coefficients of the chosen terms, by back substitution in their QR factorisation.
func (r *regression) solve(ys [][]float64) marginal.Expansion {
	e := marginal.Expansion{Size: len(ys[0]), Terms: r.chosen, Coefficients: make([][]float64, len(r.chosen))}
	columns, rows := make([][]float64, len(r.chosen)), make([][]float64, len(r.chosen))
	for i := len(r.chosen) - 1; i >= 0; i-- {
		columns[i], rows[i] = r.weighted(r.chosen[i]), slices.Clone(r.basis[i])
		for j := i + 1; j < len(rows); j++ {
			vec.AddScaled(rows[i], -vec.Dot(r.basis[i], columns[j]), rows[j])
		}
		vec.Scale(rows[i], 1/vec.Dot(r.basis[i], columns[i]))
		e.Coefficients[i] = make([]float64, e.Size)
		for point, y := range ys {
			vec.AddScaled(e.Coefficients[i], rows[i][point]*r.weights[point], y)
		}
	}
	return e
}
