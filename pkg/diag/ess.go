package diag

import "math"

// constantSpread is the coefficient of variation below which draws count as constant: the decimal resolution of a
// float64. ArviZ uses the same number as an absolute range, and so mistakes small-scale draws for a constant.
const constantSpread = 1e-15

// Tail probabilities whose quantiles' ESS make the tail ESS: Vehtari et al. (2021), section 4.
const (
	tailLow  = 0.05
	tailHigh = 0.95
)

// ESSBulk returns the effective sample size of the normal scores of the split draws: the efficiency in the bulk of the
// distribution, defined even without moments. Like every ESS here it is at most S·log10(S), S all draws.
func ESSBulk(draws [][]float64) float64 {
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.essHalves(p.bulkScores())
}

// ESSTail returns the smaller of the effective sample sizes of the 5 % and 95 % quantiles.
func ESSTail(draws [][]float64) float64 {
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.essTail()
}

// ESSMean returns the effective sample size of the mean: of the split draws themselves.
func ESSMean(draws [][]float64) float64 {
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.essHalves(p.measured)
}

func (p *pool) essTail() float64 { return min(p.essQuantile(tailLow), p.essQuantile(tailHigh)) }

func (p *pool) essQuantile(prob float64) float64 {
	return p.essWithin(p.flat, math.Inf(-1), p.quantile(prob))
}

// essHalves returns the effective sample size of x, laid out as p.flat, over the split chains.
func (p *pool) essHalves(x []float64) float64 { return p.correlogram.ess(p.halves(x)) }

// essWithin returns the effective sample size over the split chains of the indicator that an element of x, laid out as p.flat, is
// at least low and at most high.
func (p *pool) essWithin(x []float64, low, high float64) float64 {
	rows := p.halves(x)
	p.bits.within(rows, low, high)
	far := false // whether the indicator is loaded into the correlogram
	variance, half := p.bits.autocovariance(0), 0.0
	p.means = p.bits.means(p.means)
	return essOf(p.means, len(rows[0]), func(lag int) float64 {
		if !far && lag < mostCounted {
			found := p.bits.autocovariance(lag)
			if lag == guessedAt/2 {
				half = found / variance
			}
			if lag != guessedAt || reach(lag, half, found/variance) < mostCounted/2 {
				return found
			}
		}
		if !far {
			far = p.correlogram.load(p.bits.numbers())
		}
		return p.correlogram.lag(lag)
	})
}

// squares returns the squared deviations of p.measured from its mean m, in the same layout. The next call overwrites
// the result.
func (p *pool) squares(m float64) []float64 {
	p.values = sized(p.values, len(p.measured))
	for i, v := range p.measured {
		p.values[i] = (v - m) * (v - m)
	}
	return p.values
}

// ess returns the effective sample size of rows taken as chains, as essOf does; NaN where an element is NaN or infinite.
func (g *correlogram) ess(rows [][]float64) float64 {
	if !g.load(rows) {
		return math.NaN()
	}
	return g.essOfLoaded()
}

// essOfLoaded is ess of the rows that were loaded, which are finite.
func (g *correlogram) essOfLoaded() float64 { return essOf(g.means, g.draws, g.lag) }

// essOf returns the effective sample size S/τ for chains of n draws, S in total, given their means and their average
// autocovariance function. τ uses the multi-chain autocorrelation estimate (Vehtari et al. 2021, section 3.2). The
// result is S for constant draws. It is capped at S·log10(S), because antithetic chains have τ near zero, where it is
// poorly estimated.
func essOf(means []float64, n int, autocovariance func(lag int) float64) float64 {
	return essBy(integratedTime, means, n, autocovariance)
}

// timeEstimator is integratedTime, or a bound on it.
type timeEstimator func(rho func(lag int) float64, n int) float64

// essBy is essOf with an estimator of τ.
func essBy(timeOf timeEstimator, means []float64, n int, autocovariance func(lag int) float64) float64 {
	size, draws := float64(len(means)*n), float64(n)
	first, m := autocovariance(0), mean(means)
	within, total := first*draws/(draws-1), first
	if len(means) > 1 {
		total += variance(means, m)
	}
	if !(total > constantSpread*m*constantSpread*m) {
		return size
	}
	time := timeOf(func(lag int) float64 { return 1 - (within-autocovariance(lag))/total }, n)
	return size / max(time, 1/math.Log10(size))
}

// integratedTime returns the integrated autocorrelation time 1 + 2·Σρ(lag) of a chain of n draws with autocorrelation
// rho, truncated and smoothed by Geyer's (1992, section 3.3) initial positive and initial monotone sequences of the
// sums Γ(k) = ρ(2k) + ρ(2k+1). The first term beyond the cut, ρ(2K), is added once where it is positive: it improves the
// estimate for antithetic chains (Vehtari et al. 2021, section 3.2). rho is asked for lags 1 … n−1 only.
func integratedTime(rho func(lag int) float64, n int) float64 {
	even, odd := 1.0, rho(1)
	time := -1.0
	smallest := math.Inf(1)
	for lag := 2; lag < n-2 && even+odd > 0; lag += 2 {
		smallest = min(smallest, even+odd)
		time += 2 * smallest
		even, odd = rho(lag), rho(lag+1)
	}
	if even > 0 || even+odd >= 0 {
		time += even
	}
	return time
}
