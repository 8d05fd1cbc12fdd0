// Package diag computes MCMC diagnostics and posterior summaries: R-hat, effective sample size (ESS), Monte Carlo
// standard error (MCSE), highest posterior density intervals (HPDI), E-BFMI, PSIS-LOO, WAIC and power-scaling
// sensitivity.
//
// This package is part of drey's implementation, and not meant for users.
//
// The draws of one parameter are a [][]float64 indexed [chain][draw]. No function modifies them, and they may be in
// constrained or unconstrained space. Chains of unequal length and probabilities outside [0, 1] are programming errors
// and cause a panic.
//
// Edge cases follow ArviZ. A result is NaN if it cannot be estimated: with fewer than four draws per chain (R-hat, ESS,
// MCSE), fewer than two chains (R-hat), or a NaN among the draws (everything). For constant draws R-hat is NaN and ESS
// is the number of draws. An infinite draw makes moment-based results NaN and leaves rank-based ones finite.
//
// R-hat, ESS and MCSE follow Vehtari, Gelman, Simpson, Carpenter and Bürkner (2021), "Rank-normalization, folding, and
// localization: an improved R-hat for assessing convergence of MCMC", Bayesian Analysis 16(2), cited below as Vehtari
// et al. (2021).
package diag

import (
	"fmt"
	"math"
)

// Thresholds beyond which a run should not be trusted as it stands.
const (
	// MaxRHat is the largest rank-normalised R-hat of a run that has mixed: Vehtari et al. (2021), section 4.
	MaxRHat = 1.01
	// MinESSPerChain is the smallest bulk or tail ESS per chain at which ESS and R-hat are themselves reliable: Vehtari
	// et al. (2021), section 4, "400 with four chains".
	MinESSPerChain = 100
	// MinEBFMI is the smallest E-BFMI of a chain whose momentum refreshment keeps up with the energy's marginal
	// distribution: Betancourt (2016), "Diagnosing suboptimal cotangent disintegrations in Hamiltonian Monte Carlo",
	// with the bound that Stan's documentation settled on.
	MinEBFMI = 0.3
)

// minDraws is the minimum chain length for R-hat, ESS and MCSE: each split half needs a variance.
const minDraws = 4

// shape returns the number of chains and of draws in each, and panics if the chains' lengths differ.
func shape(draws [][]float64) (chains, n int) {
	if len(draws) == 0 {
		return 0, 0
	}
	n = len(draws[0])
	for c, chain := range draws {
		if len(chain) != n {
			panic(fmt.Sprintf("diag: chain %d has %d draws, chain 0 has %d", c, len(chain), n))
		}
	}
	return len(draws), n
}

// checkProbability panics unless prob is in [0, 1].
func checkProbability(prob float64) {
	if !(prob >= 0 && prob <= 1) {
		panic(fmt.Sprintf("diag: probability %v is outside [0, 1]", prob))
	}
}

// mean returns the arithmetic mean of x, NaN where x is empty. The second pass makes the mean of equal values that
// value to the bit, so that a constant chain has exactly zero variance.
func mean(x []float64) float64 {
	sum := 0.0
	for _, v := range x {
		sum += v
	}
	m := sum / float64(len(x))
	if math.IsInf(m, 0) || math.IsNaN(m) {
		return m
	}
	rest := 0.0
	for _, v := range x {
		rest += v - m
	}
	return m + rest/float64(len(x))
}

// variance returns the variance of x about its mean m with divisor len(x)−1, or NaN for fewer than two values. It
// avoids fused multiply-add, because warmup decisions depend on the result.
func variance(x []float64, m float64) float64 {
	if len(x) < 2 {
		return math.NaN()
	}
	sum := 0.0
	for _, v := range x {
		sum += float64((v - m) * (v - m))
	}
	return sum / float64(len(x)-1)
}

// rowMoments returns the mean and the variance (divisor length−1) of each row.
func rowMoments(rows [][]float64) (means, variances []float64) {
	means, variances = make([]float64, len(rows)), make([]float64, len(rows))
	for i, row := range rows {
		means[i] = mean(row)
		variances[i] = variance(row, means[i])
	}
	return means, variances
}
