package plan

import "math"

// This file bounds the cost of an attempt to fit a transport map. docs/adr/0062-laplace-transport.md has the measurements.

const (
	// An attempt that fails may take attemptShare of the gradients of the NUTS run that follows.
	attemptShare = 0.1
	// A transition of NUTS takes about nutsStepsFactor·∛D gradients in D dimensions, and at most nutsMaxSteps. That fits
	// the 19 measured with about 100 parameters, and the 31 to 63 of the benchmark's posteriors with thousands.
	nutsStepsFactor, nutsMaxSteps = 4, 63
	// An attempt may always take about negligibleSeconds.
	negligibleSeconds = 1
	// A gradient takes about boundShare of its static bound. The fit adds fitSeconds, and fitElementSeconds per parameter.
	boundShare, fitSeconds, fitElementSeconds = 0.25, 15e-6, 5e-8
)

// mapBudget returns the most gradients that a failed attempt to fit a transport map may take. transitions are those of all
// chains, warmup included. gradientSeconds is the static upper bound on a gradient's time; 0 if it is unknown.
func mapBudget(transitions float64, dimension int, gradientSeconds float64) int {
	d := float64(dimension)
	budget := attemptShare * transitions * min(math.Round(nutsStepsFactor*math.Cbrt(d)), nutsMaxSteps)
	if gradientSeconds > 0 {
		budget = max(budget, negligibleSeconds/(float64(boundShare*gradientSeconds)+fitSeconds+float64(fitElementSeconds*d)))
	}
	return int(min(max(budget, 1), math.MaxInt32)) // 0 would mean no budget
}
