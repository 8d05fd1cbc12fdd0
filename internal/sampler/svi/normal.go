package svi

import (
	"math"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Delta is a point mass. Its log density is taken to be 0.
type Delta struct{ Dim int }

// Size returns the number of parameters: the point.
func (g Delta) Size() int { return g.Dim }

// Init returns the origin.
func (g Delta) Init(k rng.Key, _ float64) tensor.Value { return filled(k.Seed, 0, g.Dim) }

// Draw returns the point.
func (g Delta) Draw(params, _ tensor.Value) (position, logDensity tensor.Value) {
	return params, filled(params, 0)
}

// Score returns 0.
func (g Delta) Score(params, _ tensor.Value) tensor.Value { return tensor.ZerosLike(params) }

// Normal is the mean-field normal guide. Source: Kucukelbir, Tran, Ranganath, Gelman & Blei (2017), "Automatic
// differentiation variational inference", section 2.4.
type Normal struct{ Dim int }

// Size returns the number of parameters: the means, then the log scales.
func (g Normal) Size() int { return 2 * g.Dim }

// Init returns the parameters of Normal(0, scale).
func (g Normal) Init(k rng.Key, scale float64) tensor.Value {
	return ravel(filled(k.Seed, 0, g.Dim), filled(k.Seed, scale, g.Dim).Log())
}

func (g Normal) parts(params tensor.Value) (loc, logScale tensor.Value, rest *reader) {
	r := &reader{from: params}
	return r.next(g.Dim), r.next(g.Dim), r
}

// Draw returns loc + scale·noise.
func (g Normal) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	return g.transform(params, noise, stdNormalLogDensity(noise))
}

// transform shifts and scales a draw and adjusts its log density. It is the last layer of every guide whose parameters
// start with Normal's.
func (g Normal) transform(params, draw, before tensor.Value) (position, logDensity tensor.Value) {
	loc, logScale, _ := g.parts(params)
	return loc.Add(logScale.Exp().Mul(draw)), before.Sub(logScale.Sum())
}

// Score returns −noise/scale.
func (g Normal) Score(params, noise tensor.Value) tensor.Value {
	_, logScale, _ := g.parts(params)
	return noise.Div(logScale.Exp()).Neg()
}

// Multivariate is the full-rank normal guide. Its Cholesky factor is diag(scale) times a unit lower triangular matrix.
type Multivariate struct{ Dim int }

// Size returns the number of parameters: Normal's, then a square matrix of which only the strict lower triangle is
// used.
func (g Multivariate) Size() int { return g.Dim * (2 + g.Dim) }

func (g Multivariate) arrays() [][]int { return [][]int{{2 * g.Dim}, {g.Dim, g.Dim}} }

// Init returns the parameters of Normal(0, scale).
func (g Multivariate) Init(k rng.Key, scale float64) tensor.Value {
	return ravel(Normal(g).Init(k, scale), filled(k.Seed, 0, g.Dim, g.Dim))
}

// strictLower returns the strict lower triangle. The optimiser moves all elements at the same rate, so they are divided
// by √D to make a row change as fast as one scale.
func (g Multivariate) strictLower(params tensor.Value) tensor.Value {
	_, _, r := Normal(g).parts(params)
	return r.next(g.Dim, g.Dim).Tril(-1).Mul(1 / math.Sqrt(float64(g.Dim)))
}

// Draw returns loc + scale·(L noise).
func (g Multivariate) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	return Normal(g).transform(params, noise.Add(matVec(g.strictLower(params), noise)), stdNormalLogDensity(noise))
}

// Score returns −L⁻ᵀ noise/scale.
func (g Multivariate) Score(params, noise tensor.Value) tensor.Value {
	return Normal(g).Score(params, solveLower(g.strictLower(params).Add(tensor.Eye(g.Dim)), noise, true))
}

// LowRank is a normal guide with a low-rank-plus-diagonal covariance. Its square root is diag(scale)(I + U Uᵀ), which
// needs only D noise variables. The family is from Ong, Nott & Smith (2018), "Gaussian variational approximation with a
// factor covariance structure".
type LowRank struct{ Dim, Rank int }

// Size returns the number of parameters: Normal's, then Uᵀ.
func (g LowRank) Size() int { return g.Dim * (2 + g.Rank) }

func (g LowRank) arrays() [][]int { return [][]int{{2 * g.Dim}, {g.Rank, g.Dim}} }

// Init returns parameters that approximate Normal(0, scale). U must not be 0, where its gradient vanishes.
func (g LowRank) Init(k rng.Key, scale float64) tensor.Value {
	return ravel(Normal{g.Dim}.Init(k, scale), k.Normal(g.Rank, g.Dim).Mul(0.3/math.Sqrt(float64(g.Dim))))
}

// parts returns Uᵀ and the Cholesky factor of I + UᵀU.
func (g LowRank) parts(params tensor.Value) (rows, factor tensor.Value) {
	_, _, r := Normal{g.Dim}.parts(params)
	rows = r.next(g.Rank, g.Dim)
	return rows, rows.MatMul(rows.Transpose()).Add(tensor.Eye(g.Rank)).Cholesky()
}

// Draw returns loc + scale·(I + U Uᵀ) noise.
func (g LowRank) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	rows, factor := g.parts(params)
	return Normal{g.Dim}.transform(params, noise.Add(matVec(rows, noise).MatMul(rows)), stdNormalLogDensity(noise).Sub(factor.Diagonal().Log().Sum().Mul(2)))
}

// Score returns −(I + U Uᵀ)⁻¹ noise/scale, by Woodbury's identity.
func (g LowRank) Score(params, noise tensor.Value) tensor.Value {
	rows, factor := g.parts(params)
	inner := solveLower(factor, solveLower(factor, matVec(rows, noise), false), true)
	return Normal{g.Dim}.Score(params, noise.Sub(inner.MatMul(rows)))
}
