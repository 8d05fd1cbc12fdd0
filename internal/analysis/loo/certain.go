package loo

import (
	"math"
	"slices"
)

// Observations that have the probability 1 in every draw, such as times that are censored before the first event.

// acceptCertain gives such observations the Pareto k of 0. Their importance ratios are all equal, which has no tail to fit
// and so counts as +Inf, although leaving them out changes nothing.
func (e *Estimate) acceptCertain() {
	const rounding = 1e-12
	for i, k := range e.LOO.ParetoK {
		if math.IsInf(k, 1) && math.Abs(e.LOO.Pointwise[i]) < rounding && math.Abs(e.WAIC.Pointwise[i]) < rounding {
			e.LOO.ParetoK[i] = 0
		}
	}
	e.LOO.Unreliable = slices.ContainsFunc(e.LOO.ParetoK, func(k float64) bool { return !(k <= e.LOO.GoodK) })
}
