package diag

import "math"

// ManyChains diagnoses chains that are too short for R-hat. Consecutive chains form at least two superchains, each of
// at least two chains with a common initial point.
//
// rhat is NestedRHatOf minus its chance component: even at stationarity, the variance of a superchain's mean is that of
// its chains' means divided by their number. ess is the effective sample size of the mean, estimated from the variance
// of the independent superchain means.
func ManyChains(draws [][]float64, superchains int) (rhat, ess float64) {
	chains, n := shape(draws)
	means, variances := rowMoments(inUnit(draws))
	each := chains / superchains
	centres := make([]float64, superchains)
	among, within := 0.0, 0.0
	for k := range centres {
		group := means[k*each : (k+1)*each]
		centres[k] = mean(group)
		among += variance(group, centres[k]) / float64(superchains)
	}
	if n > 1 {
		within = mean(variances) * float64(n-1) / float64(n)
	}
	between, total := variance(centres, mean(centres)), among+within
	start := math.Max(0, between-among/float64(each))
	return math.Sqrt(1 + start/total), float64(superchains) * (total + start) / between
}
