package adapt

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// lowRankDiagonal is the low-rank-plus-diagonal mass matrix, the counterpart of denseGradients for high dimensions:
// variances, plus a few directions in which the posterior is much wider or narrower than the variances predict. Its
// factor is S·(I + Σ (√λ − 1)·u·uᵀ), where S holds the standard deviations and the directions u are orthonormal, so a
// product costs O(D) per direction. Source: Seyboldt, Carlson & Carpenter (2026), arXiv 2603.18845, section 3.
type lowRankDiagonal struct{ denseGradients }

var _ hostMetric = lowRankDiagonal{}

const (
	// maxRank is the largest number of directions. Each slows a leapfrog step of the cheapest models by a tenth.
	maxRank = 32
	// recentDraws is how many of a window's last draws and gradients a chain keeps; a covariance would take D² numbers.
	recentDraws = 64
	// recentChains is how many chains, from the first, report those draws. More would add little.
	recentChains = 8
)

// MaxDirections is the number of rows of Directions.Vectors.
const MaxDirections = maxRank

// FitLowRankParallel returns the low-rank-plus-diagonal metric for centred draws and their gradients, one per row, given
// the variances of the diagonal one. It returns those, and no directions, if a correction is not worth its cost.
//
// ranges must divide [0, n) into ranges, call task for each, possibly at once, and wait for all. If it is nil, there is
// one range. The bits of the result don't depend on it.
func FitLowRankParallel(ranges func(n int, task func(from, to int)), positions, gradients [][]float64, variances []float64) ([]float64, []Direction) {
	if found, ok := (sample{x: positions, g: gradients, ranges: ranges}).fitLowRank(variances); ok {
		return found.variances, found.directions
	}
	return variances, nil
}

// Directions is the low-rank part of a metric inside a chain's program.
type Directions struct {
	Count   tensor.Value // i32[], number of directions in use
	Stretch tensor.Value // f[R], √λ − 1
	Vectors tensor.Value // f[R, D]
}

// noDirections returns empty Directions for positions like position, f[D].
func noDirections(position tensor.Value) Directions {
	zeros := func(d tensor.DType, shape ...int) tensor.Value { return tensor.In(position, tensor.Zeros(d, shape...)) }
	return Directions{zeros(tensor.I32), zeros(position.DType(), maxRank), zeros(position.DType(), maxRank, position.Dim(0))}
}

// stretch returns (I + Σ (√λ − 1)·u·uᵀ)·x.
func (d Directions) stretch(x tensor.Value) tensor.Value {
	type turn struct{ K, X tensor.Value }
	return tensor.While(turn{tensor.ZerosLike(d.Count), x},
		func(t turn) tensor.Value { return t.K.Lt(d.Count) },
		func(t turn) turn {
			u := d.Vectors.Row(t.K)
			return turn{t.K.Add(1), t.X.Add(u.Mul(u.Mul(t.X).Sum().Mul(d.Stretch.Row(t.K))))}
		}).X
}

// lowRankFactor adds a low-rank correction to another factor.
type lowRankFactor struct {
	FactorOperator
	by Directions
}

func (m lowRankFactor) Velocity(u tensor.Value) tensor.Value {
	return m.FactorOperator.Velocity(m.by.stretch(u))
}
func (m lowRankFactor) Whiten(g tensor.Value) tensor.Value {
	return m.by.stretch(m.FactorOperator.Whiten(g))
}

// diagonalFactor is the operator of a factor f[D].
type diagonalFactor struct{ factor tensor.Value }

func (m diagonalFactor) Velocity(u tensor.Value) tensor.Value { return m.factor.Mul(u) }
func (m diagonalFactor) Whiten(g tensor.Value) tensor.Value   { return m.factor.Mul(g) }

// RecentDraws is a ring buffer of a window's last positions and gradients, f[recentDraws, D] each. Draw n is in row n
// mod recentDraws.
type RecentDraws struct{ Positions, Gradients tensor.Value }

func noRecent(position tensor.Value) RecentDraws {
	none := tensor.In(position, tensor.Zeros(position.DType(), recentDraws, position.Dim(0)))
	return RecentDraws{none, none}
}

// with stores a draw; before, f[], is the number of draws that precede it.
func (r RecentDraws) with(before, position, gradient tensor.Value) RecentDraws {
	row := before.Convert(tensor.I32).Rem(recentDraws)
	return RecentDraws{r.Positions.SetRow(row, position), r.Gradients.SetRow(row, gradient)}
}

// SetRecentDraws copies the filled rows of a RecentDraws into the report. Only the first few chains report them; for
// the others the functions are not called.
func (r *Report) SetRecentDraws(positions, gradients func() []float64) {
	if r.Chain < recentChains {
		n := min(int(r.Positions.Count), recentDraws) * r.dimension()
		r.RecentPositions, r.RecentGradients = positions()[:n], gradients()[:n]
	}
}

// Direction is an eigenpair of the low-rank part of a metric.
type Direction struct {
	Variance float64   // λ, relative to the metric's variances
	Vector   []float64 // a unit vector
}

// PackDirections returns the elements of Directions.Stretch and Directions.Vectors for positions of length dim.
func PackDirections(all []Direction, dim int) (stretch, vectors []float64) {
	stretch, vectors = make([]float64, maxRank), make([]float64, maxRank*dim)
	for k, u := range all {
		stretch[k] = math.Sqrt(u.Variance) - 1
		copy(vectors[k*dim:], u.Vector)
	}
	return stretch, vectors
}

// improve adds to a diagonal metric the directions that are worth their cost, and refits the variances to them.
func (lowRankDiagonal) improve(v *pooledStats, d *Decision) {
	d.Directions = nil
	all := recentSample(v.arrived())
	if found, ok := all.fitLowRank(all.ratios(d.InverseMass)); ok {
		d.InverseMass, d.Directions = found.variances, found.directions
	}
	inflateVariances(v, d)
}

// converged does not require as many draws as dimensions: a low-rank estimate needs fewer.
func (lowRankDiagonal) converged(v *pooledStats, d *Decision, chains int) bool {
	return chainsAgree(v, d, chains)
}

// recentSample returns the recent draws in the reports, centred on their chains' means.
func recentSample(reports []Report) sample {
	var s sample
	about := func(rows [][]float64, x, mean []float64) [][]float64 {
		for ; len(x) > 0; x = x[len(mean):] {
			row := make([]float64, len(mean))
			for i, m := range mean {
				row[i] = x[i] - m
			}
			rows = append(rows, row)
		}
		return rows
	}
	for i := range reports {
		r := &reports[i]
		s.x, s.g = about(s.x, r.RecentPositions, r.Positions.Mean), about(s.g, r.RecentGradients, r.Gradients.Mean)
	}
	return s
}
