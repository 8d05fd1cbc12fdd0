package diag

import "math"

// Rescaling limits. Beyond 2^±mostExponent, the fourth powers in the MCSE of a standard deviation risk overflow or
// underflow. mostShift keeps the scale factor itself representable.
const (
	mostExponent = 128
	mostShift    = 1000
)

// unitOf returns the power of two that scales the largest finite magnitude in rows to about 1, or 1 if fourth powers
// are safe without it. All moments are computed from the scaled draws. The scaling is exact, so diagnostics do not
// depend on the unit.
func unitOf(rows [][]float64) float64 {
	largest := 0.0
	for _, row := range rows {
		for _, v := range row {
			if a := math.Abs(v); a > largest && a <= math.MaxFloat64 {
				largest = a
			}
		}
	}
	return unitFor(largest)
}

// unitFor is unitOf, given the largest finite magnitude.
func unitFor(largest float64) float64 {
	_, exponent := math.Frexp(largest)
	if largest == 0 || -mostExponent <= exponent && exponent <= mostExponent {
		return 1
	}
	return math.Ldexp(1, min(max(-exponent, -mostShift), mostShift))
}

// inUnit returns rows scaled by unitOf(rows), or rows itself if the factor is 1.
func inUnit(rows [][]float64) [][]float64 {
	unit := unitOf(rows)
	if unit == 1 {
		return rows
	}
	scaled := make([][]float64, len(rows))
	for i, row := range rows {
		scaled[i] = make([]float64, len(row))
		for k, v := range row {
			scaled[i][k] = v * unit
		}
	}
	return scaled
}
