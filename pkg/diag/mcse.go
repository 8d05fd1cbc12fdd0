package diag

import "math"

// MCSEMean returns the Monte Carlo standard error of the mean: sd/√ESSMean.
func MCSEMean(draws [][]float64) float64 {
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.sd(quickMean(p.measured)) / math.Sqrt(p.essHalves(p.measured))
}

// MCSESD returns the Monte Carlo standard error of the standard deviation, by the delta method from the squared
// distances from the mean: √(Var(d²)/(4·E(d²)·ESS(d²))), Vehtari et al. (2021), section 4. NaN where all draws are equal.
func MCSESD(draws [][]float64) float64 {
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.mcseSD(quickMean(p.measured), p.essHalves)
}

// sd returns the standard deviation of the draws; m is the mean of p.measured.
func (p *pool) sd(m float64) float64 {
	if len(p.measured) < 2 {
		return math.NaN()
	}
	return math.Sqrt(squaredDistances(p.measured, m)/float64(len(p.measured)-1)) / p.unit
}

// mcseSD computes MCSESD with an estimator of the ESS; m is the mean of p.measured.
func (p *pool) mcseSD(m float64, ess func(x []float64) float64) float64 {
	squares := p.squares(m)
	expected := quickMean(squares)
	spread := squaredDistances(squares, expected) / float64(len(squares))
	return math.Sqrt(spread/ess(squares)/expected/4) / p.unit
}
