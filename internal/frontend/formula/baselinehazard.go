package formula

import "slices"

// The baseline hazard of family cox.

// baselineHazard declares the weights of the five M-splines in Cox's baseline hazard, and returns them with the knots,
// which are those of brms.
func (b *builder) baselineHazard(o *response) (weights, knots expr) {
	times := slices.Sorted(slices.Values(o.column.numbers))
	first, last := times[0], times[len(times)-1]
	if first == last {
		fail(o.node.at, "%s is %v in all rows: there is nothing to explain", o.node, first)
	}
	beyond, median := (last-first)/50, (times[(len(times)-1)/2]+times[len(times)/2])/2
	weights = b.simplex(o.prefix+"sbhaz", "weights of the M-splines in the baseline hazard", 5)
	return weights, sliceLiteral([]float64{max(0, first-beyond), median, last + beyond})
}
