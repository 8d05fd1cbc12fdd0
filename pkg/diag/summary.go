package diag

import "math"

// Summary describes the draws of one parameter.
type Summary struct {
	Mean, SD, Median  float64 // of all draws; SD has divisor S−1
	QLow, QHigh       float64 // quantiles at (1−prob)/2 and 1−(1−prob)/2
	HPDILow, HPDIHigh float64 // the ends of HPDI at prob
	MCSEMean, MCSESD  float64 // Monte Carlo standard errors of Mean and SD
	ESSBulk, ESSTail  float64
	RHat              float64 // the larger of the bulk and the folded R-hat
}

// Workspace holds reusable buffers for summarising many parameters, and caches what depends only on the number of
// draws. The zero value is ready to use. It is not safe for concurrent use.
type Workspace struct {
	Brief bool // skip MCSESD, which takes an eighth of the time, and report it as NaN
	// Columns is the number of scalar quantities in the run. If it is positive, Summarise and Meet give more than
	// FewChains chains an R-hat and an ESS that hold for short chains too. That R-hat leaves out the variance between
	// chains that stationary chains have by chance, in the worst of so many columns. It is at least 1, and +Inf if some
	// chains never move. The standard estimates are kept where they pass with MinESSPerChain for every chain.
	Columns int

	pool       pool
	wholeRanks scores    // of all draws; those of the pool omit the middle draw of an odd number
	histogram  histogram // of the draws that were last screened
}

// Summarise returns the Summary of draws [chain][draw] with intervals of probability prob. Each field is what the
// function of its name returns; the draws are copied and sorted once for all of them. Without draws every field is NaN.
// It panics unless prob is in [0, 1].
func Summarise(draws [][]float64, prob float64) Summary { return new(Workspace).Summarise(draws, prob) }

// Summarise is like the function Summarise but reuses w's buffers.
func (w *Workspace) Summarise(draws [][]float64, prob float64) Summary {
	checkProbability(prob)
	p := &w.pool
	p.load(draws)
	nan := math.NaN()
	s := Summary{Median: nan, QLow: nan, QHigh: nan, MCSEMean: nan, MCSESD: nan, ESSBulk: nan, ESSTail: nan, RHat: nan}
	m := quickMean(p.measured)
	s.Mean, s.SD = m/p.unit, p.sd(m)
	if p.hasNaN {
		p.sortValues()
	} else {
		p.rank()
		s.Median = quantileOfSorted(p.sorted, 0.5)
		s.QLow = quantileOfSorted(p.sorted, (1-prob)/2)
		s.QHigh = quantileOfSorted(p.sorted, 1-float64((1-prob)/2))
	}
	s.HPDILow, s.HPDIHigh = hpdiOfSorted(p.sorted, prob)
	if !p.estimable(1) {
		return s
	}
	ess := p.essHalves
	if !w.manyChains() {
		s.ESSTail = p.essTail()
		s.ESSBulk = p.essHalves(p.bulkScores())
		if p.chains > 1 {
			s.RHat = largerRHat(p.correlogram.rhat(), p.rhatOfFolded())
		}
	} else if !w.diagnoseMany(&s) {
		ess = p.essPooled
	}
	s.MCSEMean = s.SD / math.Sqrt(ess(p.measured))
	if !w.Brief {
		s.MCSESD = p.mcseSD(m, ess)
	}
	return s
}
