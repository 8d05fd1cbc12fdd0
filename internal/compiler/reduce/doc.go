// Package reduce makes log densities cheaper to evaluate. It replaces sums over data rows by sufficient statistics, and
// hoists invariant computations out of the sampler's inner loop.
//
// This package is part of drey's implementation, and not meant for users.
//
// # Sufficient statistics
//
// Run decomposes each sum over rows into addends of three kinds:
//
//	quadratic  the square of a linear predictor, as in a normal likelihood
//	linear     a data column times parameters
//	other      any other function of one row
//
// A quadratic addend becomes |R(φ - φ̂) + k|² + ρ², where R is the triangular factor of a Householder QR decomposition
// of the design matrix (Golub & Van Loan 2013, Matrix Computations), φ̂ is close to the least-squares solution, and k
// is the rotated residual there. Unlike XᵀX, this does not square the condition number. Group-level parameters (random
// effects) give R one small block per group. A linear addend needs one sum of the data per parameter. Any other addend
// is evaluated once per distinct row and weighted by its frequency.
//
// Scatter-adds, which arise when a discrete variable is marginalized, are also evaluated once per distinct row, and
// then once per distinct target.
//
// A sum is rewritten as a whole, and only if that is clearly cheaper; otherwise its bits do not change. Precomputation
// uses only + - × ÷ √ in a fixed order and the operations of package eval, so it gives the same bits on every machine.
//
// # Sparse matrices
//
// Run also replaces the product of a stored matrix by a lookup for each of a row's few unusual elements.
//
// # Hoisting
//
// The Hoist functions are forms of loop-invariant code motion. They differ in what is invariant:
//
//	HoistData   expensive functions of known data
//	HoistRows   expensive per-row functions of data supplied later
//	HoistSums   sufficient statistics of data supplied later
//	HoistFixed  sufficient statistics of the data and of the parameters that a Gibbs update holds fixed
//
// # Layout
//
// Arrange sorts the rows that remain by a grouping factor, and splits them into parts that several cores can sum.
//
// # Separating the likelihood
//
// CutRows splits a log density into a sum over rows and a remainder, so that the rows can be sharded, subsampled or
// approximated. Its sum over a shard looks splines up by their pieces, instead of multiplying their bases.
//
// In this package a Value is fixed if it does not depend on the position, and varying otherwise.
package reduce
