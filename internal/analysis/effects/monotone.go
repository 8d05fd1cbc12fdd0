package effects

import (
	"math"
	"slices"
)

// The numerical inverse of a monotone function. It is tabulated on the widest interval around the data on which it is
// strictly monotone, and inverted by bisection. That needs no algebra, so sqrt(y) + sqrt(y + 1) is as easy as sqrt(y).

const (
	// The table has subdivisions points between two of so many quantiles of the data. Both bound the work.
	tableQuantiles, subdivisions = 64, 16
	// nearEnd places one more point beside each end of a segment, where it shows a flat step or a turning point.
	nearEnd = 1.0 / 1024
	// extensions is how often a step beyond the data is doubled or halved: enough for 30 orders of magnitude.
	extensions = 200
	// Bisection narrows a bracket to this fraction of its width and of its ends' magnitude. Linear interpolation then
	// squares that error.
	narrowing = 0x1p-26
	// maxBisections ends the search for an argument of 0, and allows for a bracket of 30 orders of magnitude.
	maxBisections = 126
	// roundoff is the relative difference that a chain of floating-point operations may account for.
	roundoff = 1e-9
)

// monotone is a strictly monotone function with a table of its values.
type monotone struct {
	apply func([]float64) []float64
	sign  float64   // 1 if it increases, and -1 if it decreases
	x, y  []float64 // y is sign · apply(x), so both ascend
	datum int       // the index in x of a value of the data
	// below and above are the inverses of values beyond the table: the end of the domain, such as 0 for a square root, or
	// NaN past an asymptote.
	below, above float64
}

// newMonotone returns nil unless a function is strictly monotone over the range of the data.
func newMonotone(apply func([]float64) []float64, data []float64) *monotone {
	data = slices.Compact(slices.Sorted(slices.Values(data)))
	if len(data) < 2 {
		return nil
	}
	low, high := data[0], data[len(data)-1]
	ends := apply([]float64{low, high})
	m := &monotone{apply: apply, sign: math.Copysign(1, ends[1]-ends[0])}
	within, span := []float64{low}, high-low
	for k := 1; k <= tableQuantiles; k++ {
		from, to := within[len(within)-1], data[(len(data)-1)*k/tableQuantiles]
		if to-from > roundoff*span {
			points, ok := m.segment(from, to)
			if !ok {
				return nil
			}
			within = append(within, points...)
		}
	}
	var before, after []float64
	before, m.below = m.extend(low, -span)
	after, m.above = m.extend(high, span)
	slices.Reverse(before)
	m.x, m.datum = slices.Concat(before, within, after), len(before)
	m.y = m.ascending(m.x)
	return m
}

// ascending returns sign · apply(x).
func (m *monotone) ascending(x []float64) []float64 {
	out := make([]float64, len(x))
	for i, y := range m.apply(x) {
		out[i] = m.sign * y
	}
	return out
}

// segment returns points after from and up to to, and whether the function is finite and strictly monotone on them.
func (m *monotone) segment(from, to float64) ([]float64, bool) {
	width := to - from
	x := []float64{from, from + float64(nearEnd*width)}
	for k := 1; k < subdivisions; k++ {
		x = append(x, from+float64(float64(k)/subdivisions*width))
	}
	x = append(x, to-float64(nearEnd*width), to)
	y, direction := m.ascending(x), math.Copysign(1, width)
	for i := 1; i < len(y); i++ {
		if math.IsInf(y[i], 0) || !((y[i]-y[i-1])*direction > 0) {
			return nil, false
		}
	}
	return x[1:], true
}

// extend returns points beyond an end of the data, as far as the function stays monotone, and the inverse of the values
// that it doesn't reach there. span is the range of the data, with the sign of the direction.
func (m *monotone) extend(end, span float64) (points []float64, beyond float64) {
	step := span
	for range extensions {
		if end*(end+step) < 0 { // most domains end at 0, which is thus found exactly
			step = -end
		}
		more, ok := m.segment(end, end+step)
		if !ok {
			step /= 2
			continue
		}
		points, end = append(points, more...), end+step
		step = math.Copysign(max(math.Abs(step), math.Abs(end)), span)
	}
	far := end + math.Copysign(max(math.Abs(span), math.Abs(end)), span)
	if y := m.ascending([]float64{end, far}); (y[1]-y[0])*span >= 0 {
		return points, math.NaN()
	}
	return points, end
}

// brackets returns narrow intervals around the arguments of the values that lie between the table's.
func (m *monotone) brackets(values []float64) (low, high []float64) {
	n, last := len(values), len(m.x)-1
	low, high = make([]float64, n), make([]float64, n)
	middle, width, open := make([]float64, n), make([]float64, n), make([]bool, n)
	for i, v := range values {
		k, tabulated := slices.BinarySearch(m.y, m.sign*v)
		open[i] = !tabulated && 1 <= k && k <= last
		k = min(max(k, 1), last)
		low[i], high[i] = m.x[k-1], m.x[k]
		width[i] = high[i] - low[i]
	}
	for step := 0; step < maxBisections && slices.Contains(open, true); step++ {
		for i := range middle {
			middle[i] = (low[i] + high[i]) / 2
		}
		for i, y := range m.ascending(middle) {
			switch {
			case !open[i]:
				continue
			case y < m.sign*values[i]:
				low[i] = middle[i]
			default:
				high[i] = middle[i]
			}
			open[i] = high[i]-low[i] > narrowing*min(width[i], math.Abs(middle[i]))
		}
	}
	return low, high
}

// invert replaces values of the function with their arguments.
func (m *monotone) invert(values []float64) {
	last := len(m.x) - 1
	low, high := m.brackets(values)
	atLow, atHigh := m.ascending(low), m.ascending(high)
	for i, v := range values {
		switch y := float64(m.sign * v); {
		case y < m.y[0]:
			values[i] = m.below
		case y > m.y[last]:
			values[i] = m.above
		case y == atLow[i]:
			values[i] = low[i]
		case y == atHigh[i]:
			values[i] = high[i]
		default:
			values[i] = low[i] + float64((y-atLow[i])/(atHigh[i]-atLow[i])*(high[i]-low[i]))
		}
	}
}

// line is the function intercept + slope · x.
type line struct{ intercept, slope float64 }

// lineIn returns the function as a line in f(x), or nil if it is none.
func (m *monotone) lineIn(f func(float64) float64) *line {
	last := len(m.x) - 1
	slope := (m.y[last] - m.y[0]) / (f(m.x[last]) - f(m.x[0]))
	intercept := m.y[m.datum] - float64(slope*f(m.x[m.datum]))
	for i, x := range m.x {
		size := math.Abs(m.y[i]) + math.Abs(m.y[m.datum]) + math.Abs(intercept)
		if !(math.Abs(intercept+float64(slope*f(x))-m.y[i]) <= roundoff*size) {
			return nil
		}
	}
	return &line{intercept: m.sign * intercept, slope: m.sign * slope}
}
