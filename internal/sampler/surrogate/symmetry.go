package surrogate

import (
	"math"
	"slices"
)

// breakSymmetry returns a point in which equal values are pulled apart, or nil if no values are equal. Mixture
// components start equal and have equal gradients, so Newton's method keeps them equal and converges to a saddle point
// between the modes.
func (f *optimizer) breakSymmetry(at *iterate) []float64 {
	const alike = 1e-6
	var out []float64
	diagonal := at.rows.Hessian.diagonal()
	for _, i := range f.prior.dense { // among thousands of levels, some are equal by chance
		x, before, all := at.x[i], 0, 0
		for _, j := range f.prior.dense {
			if math.Abs(x-at.x[j]) <= alike*(1+math.Abs(x)) {
				if all++; j < i {
					before++
				}
			}
		}
		curve := math.Abs(diagonal[i])
		if all == 1 || curve == 0 {
			continue
		}
		if out == nil {
			out = slices.Clone(at.x)
		}
		// Spread the values over the standard deviation implied by one row. Less might not escape a flat saddle.
		out[i] += float64(math.Sqrt(float64(f.count)/curve) * (float64(before)/float64(all-1) - 0.5))
	}
	return out
}
