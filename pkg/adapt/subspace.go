package adapt

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file estimates the low-rank part of the mass matrix by subspace iteration. As everywhere on the host, the order
// of all sums is fixed and no multiply-add is fused.

const (
	// drawsPerDirection is the least number of draws for each candidate direction.
	drawsPerDirection = 3
	// smallModelRank is the number of candidates for a model that is small enough for a dense metric, but too cheap to
	// pay for one. Searching for 32 would take longer than its run.
	smallModelRank = 6
	// fitRounds is how often directions and variances are fitted alternately, since each depends on the other.
	fitRounds = 4
	// eigenvalueCutoff: a direction is kept if its eigenvalue is at least this, or at most its inverse, as in nutpie.
	eigenvalueCutoff = 2
	// directionsPerStep directions cost as much as the rest of a leapfrog step of a cheap model.
	directionsPerStep = 16
	// minGain is the least predicted speed-up, net of the directions' cost. Held-out draws estimate it to about 20 %.
	minGain = 1.3
)

// sample holds centred draws x and their gradients g, one per row.
type sample struct {
	x, g    [][]float64
	ranges  func(n int, task func(from, to int)) // see FitLowRankParallel
	scratch [][]float64                          // for each row, the memory that the results of scaled share; nil if they don't
}

// rows returns a part of the sample.
func (s sample) rows(from, to int) sample {
	s.x, s.g = s.x[from:to], s.g[from:to]
	return s
}

// inRanges runs a loop whose iterations are independent.
func (s sample) inRanges(n int, task func(from, to int)) {
	if s.ranges == nil {
		task(0, n)
		return
	}
	s.ranges(n, task)
}

// lowRankFit is a low-rank-plus-diagonal metric, with the other candidate directions that it does not use.
type lowRankFit struct {
	variances  []float64
	directions []Direction
	others     []Direction
}

// fitLowRank fits a low-rank correction, starting from a diagonal metric; ok is false if it is not worth its cost. It
// fits on half of the draws and validates on the other half, because in high dimensions any sample has directions that
// look wide.
func (s sample) fitLowRank(variances []float64) (f lowRankFit, ok bool) {
	half := len(s.x) / 2
	s.scratch = make([][]float64, len(s.x))
	first, second := s.rows(0, half), s.rows(half, len(s.x))
	f, ok = first.directions(lowRankFit{variances: variances}, 0)
	if !ok {
		return f, false
	}
	plain := second.steps(f, 0)
	if f = f.truncated(maxRank); plain < minGain*second.steps(f, len(f.directions)) {
		return f, false
	}
	if f, ok = first.refine(f, maxRank); !ok {
		return f, false
	}
	best, least := 0, plain/minGain
	for k, steps := range second.allSteps(f) {
		if time := float64(steps * (1 + float64(float64(k)/directionsPerStep))); time < least {
			best, least = k, time
		}
	}
	if best == 0 {
		return f, false
	}
	f, ok = s.refine(f.truncated(best), best)
	return f, ok && len(f.directions) > 0
}

// refine alternates between fitting the variances and fitting up to most directions.
func (s sample) refine(f lowRankFit, most int) (lowRankFit, bool) {
	for range fitRounds {
		f.variances = s.rescaled(f)
		var ok bool
		if f, ok = s.directions(f, most); !ok {
			return f, false
		}
	}
	return f, true
}

// truncated keeps up to most directions that pass eigenvalueCutoff, the most extreme first.
func (f lowRankFit) truncated(most int) lowRankFit {
	far := func(u Direction) float64 { return max(u.Variance, 1/u.Variance) }
	all := slices.Concat(f.directions, f.others)
	slices.SortStableFunc(all, func(a, b Direction) int { return cmp.Compare(far(b), far(a)) })
	n := 0
	for n < min(most, len(all)) && far(all[n]) >= eigenvalueCutoff {
		n++
	}
	return lowRankFit{f.variances, all[:n:n], all[n:]}
}

// vectors returns those of the directions, and then of the other candidates.
func (f lowRankFit) vectors() (all [][]float64) {
	for _, u := range slices.Concat(f.directions, f.others) {
		all = append(all, u.Vector)
	}
	return all
}

// scaled returns the sample standardised by variances. It overwrites the scratch memory.
func (s sample) scaled(variances []float64) sample {
	unit := make([]float64, len(variances))
	for i, v := range variances {
		unit[i] = math.Sqrt(v)
	}
	out := s
	out.x, out.g = make([][]float64, len(s.x)), make([][]float64, len(s.x))
	if out.scratch == nil {
		out.scratch = make([][]float64, len(s.x))
	}
	s.inRanges(len(s.x), func(from, to int) {
		dim := len(unit)
		for n := from; n < to; n++ {
			if out.scratch[n] == nil {
				out.scratch[n] = make([]float64, 3*dim) // the last third is for sums
			}
			x, g := out.scratch[n][:dim], out.scratch[n][dim:2*dim]
			position, gradient := s.x[n], s.g[n]
			for i, u := range unit {
				x[i], g[i] = position[i]/u, gradient[i]*u
			}
			out.x[n], out.g[n] = x, g
		}
	})
	return out
}

// sums returns x + g for each row of a result of scaled.
func (s sample) sums() [][]float64 {
	out := make([][]float64, len(s.x))
	s.inRanges(len(out), func(from, to int) {
		for n := from; n < to; n++ {
			out[n] = s.scratch[n][2*len(s.x[n]):]
			copy(out[n], s.x[n])
			numeric.AddScaled(out[n], 1, s.g[n])
		}
	})
	return out
}

// whitened returns the sample whitened by a metric.
func (s sample) whitened(f lowRankFit) sample {
	out := s.scaled(f.variances)
	s.inRanges(len(out.x), func(from, to int) {
		for n := from; n < to; n++ {
			for _, u := range f.directions {
				by := math.Sqrt(u.Variance)
				numeric.AddScaled(out.x[n], float64((1/by-1)*numeric.Dot4(u.Vector, out.x[n])), u.Vector)
				numeric.AddScaled(out.g[n], float64((by-1)*numeric.Dot4(u.Vector, out.g[n])), u.Vector)
			}
		}
	})
	return out
}

// ratios returns √(var(draws) / var(gradients)) for each coordinate, or the element of others where that is out of
// range.
func (s sample) ratios(others []float64) []float64 {
	x, g := make([]float64, len(others)), make([]float64, len(others))
	s.inRanges(len(others), func(from, to int) {
		copy(x[from:], sumsOfSquares(s.x, from, to))
		copy(g[from:], sumsOfSquares(s.g, from, to))
	})
	for i := range x {
		if x[i] = math.Sqrt(x[i] / g[i]); !(x[i] >= minVariance && x[i] <= maxVariance) {
			x[i] = others[i]
		}
	}
	return x
}

// sumsOfSquares returns those of a range of columns.
func sumsOfSquares(rows [][]float64, from, to int) []float64 {
	out := make([]float64, to-from)
	for _, row := range rows {
		for i, v := range row[from:to] {
			out[i] += float64(v * v)
		}
	}
	return out
}

// rescaled refits the variances of a metric to its directions.
func (s sample) rescaled(f lowRankFit) []float64 {
	out := s.whitened(f).ratios(slices.Repeat([]float64{1}, len(f.variances)))
	for i, v := range f.variances {
		out[i] = min(max(out[i]*v, minVariance), maxVariance)
	}
	return out
}

// directions returns the best metric with the variances of f and up to most directions. After scaling by the right
// variances, a draw and its gradient sum to zero except along directions that are wider or narrower. Those are
// therefore among the principal components of the sums, found by one step of subspace iteration from the directions of
// f. Within that subspace the metric is that of denseGradients.
func (s sample) directions(f lowRankFit, most int) (lowRankFit, bool) {
	dim := len(f.variances)
	r := min(maxRank, len(s.x)/drawsPerDirection, dim)
	if dim <= maxDenseDim {
		r = min(r, smallModelRank)
	}
	s = s.scaled(f.variances)
	sums := s.sums()
	basis := f.vectors()
	for k := len(basis); k < r; k++ {
		basis = append(basis, sums[k*len(sums)/r])
	}
	if basis = orthonormal(s.powerStep(basis, sums)); len(basis) == 0 {
		return f, false
	}
	r = len(basis)
	mean, values, vectors := decomposedMean(s.projected(s.x, basis), s.projected(s.g, basis), r)
	if mean == nil {
		return f, false
	}
	found := lowRankFit{variances: f.variances, others: make([]Direction, r)}
	s.inRanges(r, func(from, to int) {
		for k := from; k < to; k++ {
			u := Direction{values[k], make([]float64, dim)}
			for j, b := range basis {
				numeric.AddScaled(u.Vector, vectors[j*r+k], b)
			}
			found.others[k] = u
		}
	})
	return found.truncated(most), true
}

// powerStep multiplies each vector by RᵀR, where R is the matrix of rows.
func (s sample) powerStep(vectors, rows [][]float64) [][]float64 {
	out := make([][]float64, len(vectors))
	s.inRanges(len(vectors), func(from, to int) {
		for k := from; k < to; k++ {
			out[k] = make([]float64, len(vectors[k]))
		}
		for _, row := range rows { // which may not fit in the cache together
			for k := from; k < to; k++ {
				numeric.AddScaled(out[k], numeric.Dot4(row, vectors[k]), row)
			}
		}
	})
	return out
}

// orthonormal orthonormalises the vectors in place and drops those that are linearly dependent. Source: Gram–Schmidt
// with reorthogonalisation, as in Giraud et al. (2005).
func orthonormal(vectors [][]float64) (out [][]float64) {
	for _, v := range vectors {
		before := numeric.Dot4(v, v)
		for range 2 {
			for _, b := range out {
				numeric.AddScaled(v, -numeric.Dot4(b, v), b)
			}
		}
		if left := numeric.Dot4(v, v); isFinite(before) && left > float64(before*0x1p-80) {
			length := math.Sqrt(left)
			for i := range v {
				v[i] /= length
			}
			out = append(out, v)
		}
	}
	return out
}

// coordinates returns the products of each row with the vectors of a basis.
func (s sample) coordinates(rows, basis [][]float64) [][]float64 {
	out := make([][]float64, len(rows))
	s.inRanges(len(rows), func(from, to int) {
		for n := from; n < to; n++ {
			out[n] = make([]float64, len(basis))
			for k, b := range basis {
				out[n][k] = numeric.Dot4(rows[n], b)
			}
		}
	})
	return out
}

// projected returns the covariance of the rows in a basis, regularised as in Moments.scaled.
func (s sample) projected(rows, basis [][]float64) []float64 {
	r, n := len(basis), float64(len(rows))
	out := make([]float64, r*r)
	for _, along := range s.coordinates(rows, basis) {
		for k, a := range along {
			numeric.AddScaled(out[k*r:k*r+r], a/n, along)
		}
	}
	for k := range r {
		out[k*(r+1)] += 1 / n
	}
	return out
}

// steps returns the element of allSteps for the given number of directions.
func (s sample) steps(f lowRankFit, directions int) float64 { return s.allSteps(f)[directions] }

// allSteps predicts the number of leapfrog steps per trajectory, up to a constant, for the metric with 0, 1, … of its
// directions: the largest standard deviation times the fourth root of the sum of squared curvatures. Source: Langmore
// et al. (2019), arXiv 1905.09813.
func (s sample) allSteps(f lowRankFit) []float64 {
	s = s.scaled(f.variances)
	all := slices.Concat(f.directions, f.others)
	variances := func(rows [][]float64) (along []float64, rest float64) {
		along = make([]float64, len(all))
		for n, products := range s.coordinates(rows, f.vectors()) {
			rest += numeric.Dot4(rows[n], rows[n])
			for k, x := range products {
				along[k], rest = along[k]+float64(x*x)/float64(len(rows)), rest-float64(x*x)
			}
		}
		if len(all) == len(f.variances) {
			return along, 0
		}
		return along, rest / float64(len(rows)*(len(f.variances)-len(all)))
	}
	wide, wideRest := variances(s.x)
	steep, steepRest := variances(s.g)
	out := make([]float64, len(f.directions)+1)
	for k := range out {
		if k > 0 {
			wide[k-1], steep[k-1] = wide[k-1]/all[k-1].Variance, steep[k-1]*all[k-1].Variance
		}
		curvatures := numeric.Dot4(steep, steep) + float64(float64(steepRest*steepRest)*float64(len(f.variances)-len(all)))
		out[k] = math.Sqrt(max(slices.Max(wide), wideRest) * math.Sqrt(curvatures))
	}
	return out
}

// fisherDivergence is the function of that name for a low-rank-plus-diagonal metric.
func (s sample) fisherDivergence(f lowRankFit) (float64, bool) {
	s = s.whitened(f)
	sum := 0.0
	for n := range s.x {
		numeric.AddScaled(s.x[n], 1, s.g[n])
		sum += numeric.Dot4(s.x[n], s.x[n])
	}
	return sum / float64(len(s.x)), len(s.x) > 0
}
