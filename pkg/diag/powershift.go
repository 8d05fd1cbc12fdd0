package diag

import "math"

// PowerShift returns the derivative of a quantity's posterior mean with respect to the power of a density component
// (the prior or the likelihood), at power 1 and in posterior standard deviations. logs holds the log component at each
// draw. The derivative is the covariance of the two (Kallioinen et al. 2024), so it needs neither importance weights
// nor sorting. It is 0 for a constant, and NaN if a draw or a log value is not finite.
func PowerShift(draws, logs []float64) float64 { return mean(shiftTerms(draws, logs)) }

// PowerShiftMCSE returns the Monte Carlo standard error of PowerShift, for draws in the order of their chains.
func PowerShiftMCSE(draws, logs []float64) float64 {
	terms := shiftTerms(draws, logs)
	sd := math.Sqrt(variance(terms, mean(terms)))
	if sd == 0 {
		return 0
	}
	return sd / math.Sqrt(ESSMean([][]float64{terms}))
}

// shiftTerms returns the terms whose mean is PowerShift.
func shiftTerms(draws, logs []float64) []float64 {
	terms := make([]float64, len(draws))
	centre := mean(draws)
	sd := math.Sqrt(variance(draws, centre))
	if sd == 0 {
		return terms
	}
	level := mean(logs)
	for i, x := range draws {
		terms[i] = (x - centre) / sd * (logs[i] - level)
	}
	return terms
}
