package surrogate

import (
	"math"
	"slices"
)

// apart returns a place where values that are alike are no longer so; nil where none are. Components of a mixture begin alike and have the same gradient, so
// that Newton's steps keep them alike, and what they find is a mountain pass between the peaks.
func (f *fit) apart(at *place) []float64 {
	const alike = 1e-6
	var out []float64
	for i, x := range at.x {
		before, all := 0, 0
		for j, y := range at.x {
			if math.Abs(x-y) <= alike*(1+math.Abs(x)) {
				if all++; j < i {
					before++
				}
			}
		}
		curve := math.Abs(at.rows.Hessian[i*f.n+i])
		if all == 1 || curve == 0 {
			continue
		}
		if out == nil {
			out = slices.Clone(at.x)
		}
		// From the first to the last by as much as a row tells: less would not leave the pass, which may be flat.
		out[i] += float64(math.Sqrt(float64(f.count)/curve) * (float64(before)/float64(all-1) - 0.5))
	}
	return out
}
