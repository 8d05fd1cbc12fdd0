package diag

import (
	"fmt"
	"math"
)

// RHat returns the rank-normalised split R-hat of draws [chain][draw], as Stan's posterior package and ArviZ's "rank"
// have it (Vehtari et al. 2021, section 4). It is the larger of the bulk R-hat, which sees chains that differ in location,
// and the folded one, which sees those that differ in scale. Where only the folded value is NaN (all draws equally far
// from their median, or an infinite median) it is the bulk one.
func RHat(draws [][]float64) float64 {
	p := newPool(draws)
	return largerRHat(p.rhatBulk(), p.rhatFolded())
}

// SplitGelmanRubin returns the R-hat of the chains' halves, without ranks, as NumPyro's split_gelman_rubin: it sees a
// trend within chains, and is defined for one chain. NaN for fewer than four draws.
func SplitGelmanRubin(draws [][]float64) float64 {
	chains, n := shape(draws)
	if chains < 1 || n < minDraws {
		return math.NaN()
	}
	p := newPool(draws)
	return potentialScaleReduction(p.halves(p.measured))
}

// NestedRHatOf returns the nested R-hat of chains grouped, in order, into superchains of equal size: Margossian, Hoffman,
// Sountsov, Riou-Durand, Vehtari and Gelman (2024), "Nested R-hat: assessing the convergence of Markov chain Monte Carlo
// when running many short chains", Bayesian Analysis. It takes the means and variances (divisor n − 1) of equal-length
// chains; chainVariances is nil for chains of one draw. NaN for fewer than two superchains. It panics unless superchains
// is positive and divides the number of chains.
func NestedRHatOf(chainMeans, chainVariances []float64, superchains int) float64 {
	if superchains < 1 || len(chainMeans)%superchains != 0 {
		panic(fmt.Sprintf("diag: %d chains do not make %d superchains of equal size", len(chainMeans), superchains))
	}
	if superchains < 2 || len(chainMeans) == 0 {
		return math.NaN()
	}
	each := len(chainMeans) / superchains
	means := make([]float64, superchains)
	within := 0.0
	for k := range means {
		group := chainMeans[k*each : (k+1)*each]
		means[k] = mean(group)
		if each > 1 {
			within += variance(group, means[k])
		}
		if chainVariances != nil {
			within += mean(chainVariances[k*each : (k+1)*each])
		}
	}
	between := variance(means, mean(means))
	return math.Sqrt(1 + between/(within/float64(superchains)))
}

// potentialScaleReduction returns sqrt(((n−1)/n·W + B/n)/W) for rows of n draws, W the mean of the rows' variances and
// B/n the variance of their means: Vehtari et al. (2021), section 3.1. +Inf where each row is constant but not all
// are equal, NaN where all are.
func potentialScaleReduction(rows [][]float64) float64 {
	means, variances := rowMoments(rows)
	return scaleReduction(means, variances, float64(len(rows[0])))
}

// scaleReduction is potentialScaleReduction from the rows' means and variances.
func scaleReduction(means, variances []float64, n float64) float64 {
	within := mean(variances)
	between := variance(means, mean(means))
	return math.Sqrt(between/within + (n-1)/n)
}

// largerRHat returns folded where it is the larger, else bulk: also where folded alone is NaN.
func largerRHat(bulk, folded float64) float64 {
	if folded > bulk {
		return folded
	}
	return bulk
}

func (p *pool) rhatBulk() float64 {
	if !p.estimable(2) {
		return math.NaN()
	}
	return p.rhatOf(p.bulkScores())
}

func (p *pool) rhatFolded() float64 {
	if !p.estimable(2) {
		return math.NaN()
	}
	return p.rhatOfFolded()
}

// rhatOfFolded is like rhatFolded but also accepts a single chain.
func (p *pool) rhatOfFolded() float64 {
	z, ok := p.foldedScores()
	if !ok {
		return math.NaN()
	}
	return p.rhatOf(z)
}

// rhatOf returns the R-hat of x, laid out as p.flat, over the split chains.
func (p *pool) rhatOf(x []float64) float64 {
	p.correlogram.load(p.halves(x))
	return p.correlogram.rhat()
}
