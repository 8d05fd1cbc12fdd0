package summary

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Thresholds for the surrogate kernel. Below minAccepted, its one pass over the data per draw gains less than the ten
// or so passes of NUTS.
const (
	minAccepted = 0.2
	maxParetoK  = 0.7 // Vehtari et al. (2024), section 3
)

// maxLikelihoodVariance is the variance of the estimated log likelihood above which chains mix poorly: Dang et al.
// (2019), section 5.
const maxLikelihoodVariance = 2.0

// negligibleBias is the shift of a mean, in posterior standard deviations, that equals its Monte Carlo error at an ESS of
// 400.
const negligibleBias = 0.05

// minReweighted is the number of checked draws whose spread is known to within a factor of about two.
const minReweighted = 8

// hasNegligibleBias reports whether reweighting with the full data finds no bias that matters.
func hasNegligibleBias(s *results.Summary) bool {
	c := s.Subsampling
	if c.Reweighted < minReweighted || !(max(c.Variance, c.Spread*c.Spread) <= maxLikelihoodVariance) {
		return false
	}
	if c.Spread <= negligibleBias { // it bounds every shift, by the Cauchy-Schwarz inequality, whatever the Pareto k
		return true
	}
	// Weights that are mere noise shift the means too. The largest such shift exceeds this bound in under 1 % of runs.
	noise := c.Spread * math.Sqrt(2*math.Log(200*float64(max(1, len(s.Parameters))))/float64(c.Reweighted))
	// The estimator's own noise gives lognormal weights, whose Pareto k is often overestimated from so few.
	isNoise := c.Spread*c.Spread <= 2*c.Variance
	return (isNoise || c.ParetoK <= maxParetoK) && c.Shift <= max(negligibleBias, noise)
}

// subsamplingWarning reports the bias of draws made with a subsampled likelihood, unless it is negligible.
func subsamplingWarning(s *results.Summary) string {
	c := s.Subsampling
	if c == nil || c.Reweighted == 0 || hasNegligibleBias(s) {
		return ""
	}
	more := ""
	if c.Variance > maxLikelihoodVariance {
		more = fmt.Sprintf(" The variance of the estimated log likelihood is %.2g, and should be about 1: %s.", c.Variance, subsampleRemedy(s.Style, s.Run, c.Variance))
	}
	if c.ParetoK > maxParetoK || math.IsNaN(c.Shift) {
		if more == "" {
			more = s.Style.Sprintf(" Compare with --kernel surrogate, whose draws are exact.")
		}
		return fmt.Sprintf("The draws are approximate, and reweighting %s with the full data gives no reliable estimate of the bias.%s", Count(c.Reweighted, "draw"), more)
	}
	return fmt.Sprintf("The draws are approximate: reweighting %s with the full data shifts no mean by more than %.2g sd.%s", Count(c.Reweighted, "draw"), c.Shift, more)
}

// subsampleRemedy suggests the subsample size that brings the variance, which is inversely proportional to it, to about
// 1. If that takes all rows, it suggests NUTS: the surrogate kernel would propose from the same poor Taylor expansion.
func subsampleRemedy(style message.Style, run *store.Run, variance float64) string {
	plate, size, _ := strings.Cut(run.Settings.Subsample, "=")
	m, err := strconv.Atoi(size)
	if err != nil {
		return style.Sprintf("use a larger subsample (--subsample), or --kernel nuts, which reads all data")
	}
	need := float64(m) * variance
	unit := math.Pow(10, math.Floor(math.Log10(need))-1)
	need = math.Ceil(need/unit) * unit
	if all := run.SubsampleOf; all > 0 && need >= float64(all) || need >= 1e9 {
		return style.Sprintf("use --kernel nuts, which reads all data")
	}
	return style.Sprintf("use a larger subsample (--subsample %s=%.0f), or --kernel nuts, which reads all data", plate, need)
}

// surrogateWarning warns that the surrogate likelihood approximates the true one poorly.
func surrogateWarning(s *results.Summary) string {
	c := s.Surrogate
	switch {
	case c == nil:
	case c.Accepted < minAccepted:
		return s.Style.Sprintf("Only %.2g %% of the surrogate's proposals were accepted, so many draws are repeated: use --kernel nuts.", 100*c.Accepted)
	case c.ParetoK > maxParetoK:
		return s.Style.Sprintf("The surrogate likelihood may miss part of the posterior (Pareto k %.2f, above %g): compare with --kernel nuts.", c.ParetoK, maxParetoK)
	}
	return ""
}

// drawbackWarning repeats the plan's warning about the kernel. The draws may not show it: chains that never enter the region
// where the expansion fails have good diagnostics.
func drawbackWarning(s *results.Summary) string {
	if s.Run.Plan == nil {
		return ""
	}
	return s.Run.Plan.Drawback
}
