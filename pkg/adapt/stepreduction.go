package adapt

import "math"

// Constants of StepSizeReduction.
const (
	toleratedShare     = 0.01 // divergence rate at which the rejection rate is halved
	ignoredDivergences = 2    // divergences to ignore: the step size oscillates in warmup, and is sometimes too large
	sharePrior         = 100  // pseudo-count of transitions without a divergence, so that short windows weigh little
)

// StepSizeReduction returns the factor for the adapted step size after divergences late in warmup, which show that a
// step size that suits most of the posterior is too large for part of it. The rejection rate is roughly proportional to
// the squared step size, and the factor reduces it by 1 + share/toleratedShare; docs/adr/0015-target-acceptance.md has
// the reasons. The result is bitwise reproducible.
func StepSizeReduction(divergences, transitions int64) float64 {
	share := float64(max(0, divergences-ignoredDivergences)) / float64(transitions+sharePrior)
	return 1 / math.Sqrt(1+share/toleratedShare)
}
