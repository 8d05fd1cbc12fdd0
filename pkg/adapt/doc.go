// Package adapt implements warmup: step size adaptation and estimation of the mass matrix (the metric).
//
// This package is part of drey's implementation, and not meant for users.
//
// The step size is tuned by dual averaging toward a target acceptance rate (Hoffman & Gelman 2014, section 3.2): see
// [DualAveraging]. The inverse mass matrix is estimated in a sequence of growing windows, as in Stan: see [Schedule].
// It is either the sample variance or covariance of the draws, accumulated by [Welford]'s algorithm, or the matrix that
// minimises the Fisher divergence to a normal distribution, which also uses the gradients (Seyboldt, Carlson &
// Carpenter 2026, arXiv 2603.18845). [MetricKind] lists the diagonal, dense and low-rank-plus-diagonal estimators.
//
// Chains adapt independently ([Adaptation.Update]) or together (cross-chain or pooled warmup). In pooled warmup each
// chain sends a [Report] at the end of a window and waits. [Pooling.Decide] merges the reports into a [Decision], with
// one step size and one mass matrix for all chains, and ends warmup early if the chains have converged.
//
// Code that runs inside a chain is traced: it works on structs of tensor.Values and is compiled with the kernel. Code
// that runs on the host, between windows, uses only +, −, ×, ÷ and √ in a fixed order. Warmup is therefore bitwise
// reproducible on every machine.
package adapt
