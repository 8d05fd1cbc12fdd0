package reduce

import "math"

// householderQR accumulates the triangular factor R of a matrix A, with RᵀR = AᵀA, by Householder reflections, one
// buffer of rows at a time: Golub & Van Loan (2013), Matrix Computations, algorithm 5.1.1 and section 6.5.3.
type householderQR struct {
	width int
	r     []float64   // width × width, row-major; zero below the diagonal
	rows  [][]float64 // the buffer, by column
	full  int         // number of buffered rows
}

// bufferRows is small enough for a core's cache, and large enough that R is rounded rarely.
const bufferRows = 1024

func newHouseholderQR(width int) *householderQR {
	t := &householderQR{width: width, r: make([]float64, width*width), rows: make([][]float64, width)}
	return t
}

// clear resets t to an empty matrix.
func (t *householderQR) clear() {
	clear(t.r)
	t.full = 0
}

// add adds a row, whose element k is row(k).
func (t *householderQR) add(row func(k int) float64) {
	if t.full == bufferRows {
		t.flush()
	}
	for k := range t.rows {
		t.rows[k] = append(t.rows[k][:t.full], row(k))
	}
	t.full++
}

// flush updates R with the buffered rows and empties the buffer.
func (t *householderQR) flush() {
	for j := range t.width {
		x, r := t.rows[j][:t.full], t.r[j*t.width:]
		below := dot(x, x)
		if below == 0 {
			continue
		}
		norm := math.Sqrt(float64(r[j]*r[j]) + below)
		if r[j] > 0 {
			norm = -norm // avoids cancellation below
		}
		first := r[j] - norm
		half := (float64(first*first) + below) / 2
		for k := j + 1; k < t.width; k++ {
			y := t.rows[k][:t.full]
			f := (float64(first*r[k]) + dot(x, y)) / half
			r[k] -= float64(f * first)
			for i, v := range x {
				y[i] -= float64(f * v)
			}
		}
		r[j] = norm
	}
	t.full = 0
}

// at returns an element of R. The buffer must have been flushed.
func (t *householderQR) at(i, j int) float64 { return t.r[i*t.width+j] }

// dot returns the inner product of two vectors of equal length, using four accumulators.
func dot(x, y []float64) float64 {
	var a, b, c, d float64
	for len(x) >= 4 && len(y) >= 4 {
		a += float64(x[0] * y[0])
		b += float64(x[1] * y[1])
		c += float64(x[2] * y[2])
		d += float64(x[3] * y[3])
		x, y = x[4:], y[4:]
	}
	for i := range x {
		a += float64(x[i] * y[i])
	}
	return (a + c) + (b + d)
}

// compensatedSum is a sum with twice the precision of a float64: Ogita, Rump & Oishi (2005), SIAM Journal on Scientific
// Computing 26, algorithms 3.1 to 5.3.
type compensatedSum struct{ high, low float64 }

func (s *compensatedSum) add(x float64) {
	sum := s.high + x
	back := sum - s.high
	s.low += (s.high - (sum - back)) + (x - back)
	s.high = sum
}

// addProduct adds x·y without rounding it. It avoids math.FMA, which is a hundred times slower on CPUs that lack the
// instruction.
func (s *compensatedSum) addProduct(x, y float64) {
	p := float64(x * y)
	x1, x2 := split(x)
	y1, y2 := split(y)
	rest := float64(x2*y2) - (((p - float64(x1*y1)) - float64(x2*y1)) - float64(x1*y2))
	s.add(p)
	if rest == rest { // NaN if the factors are too large to split
		s.low += rest
	}
}

// value returns the sum. If that is not finite, the error term is NaN and is ignored.
func (s *compensatedSum) value() float64 {
	if isNaNOrInf(s.high) {
		return s.high
	}
	return s.high + s.low
}

// split returns two numbers of at most 26 significant bits whose sum is x.
func split(x float64) (high, low float64) {
	c := float64(0x8000001 * x)
	high = c - (c - x)
	return high, x - high
}

func isNaNOrInf(x float64) bool { return math.IsNaN(x) || math.IsInf(x, 0) }
