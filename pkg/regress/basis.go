package regress

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Powers returns x, x², … as the columns of a matrix.
func Powers(x tensor.Value, degree int) tensor.Value {
	columns, power := []any{x}, x
	for range degree - 1 {
		power = power.Mul(x)
		columns = append(columns, power)
	}
	return tensor.Stack(1, columns...)
}

// Recurrence returns the coefficients of the three-term recurrence with which Poly is orthonormal over x (Kennedy &
// Gentle 1980, p. 343). x must have more distinct values than the degree.
func Recurrence(x []float64, degree int) (centres, squares []float64) {
	before, p := make([]float64, len(x)), slices.Repeat([]float64{1}, len(x))
	for k := 0; ; k++ {
		square, moment := 0.0, 0.0
		for i, v := range p {
			square, moment = square+float64(v*v), moment+float64(x[i]*v*v)
		}
		if squares = append(squares, square); k == degree {
			return centres, squares
		}
		centres = append(centres, moment/square)
		for i := range p {
			before[i], p[i] = p[i], float64((x[i]-centres[k])*p[i])-float64(square/squares[max(0, k-1)]*before[i])
		}
	}
}

// Poly returns the orthogonal polynomials of x from degree 1 up, with shape [rows, len(centres)], as R's poly does.
// Recurrence computes centres and squares.
func Poly(x tensor.Value, centres, squares []float64) tensor.Value {
	var columns []any
	before, p := tensor.Lift(0.0), tensor.Lift(1.0)
	for k, centre := range centres {
		before, p = p, x.Sub(centre).Mul(p).Sub(before.Mul(squares[k]/squares[max(0, k-1)]))
		columns = append(columns, p.Div(math.Sqrt(squares[k+1])))
	}
	return tensor.Stack(1, columns...)
}

// BSpline returns the B-spline basis of the given degree at x, with shape [rows, len(knots) + degree - 1]. The knots
// must increase. The first and last are the boundary knots, beyond which the outer polynomials are extrapolated. R's bs
// is this basis without its first column.
func BSpline(x tensor.Value, degree int, knots []float64) tensor.Value {
	n := len(knots)
	if degree < 0 || n < 2 || !slices.IsSorted(knots) || knots[0] == knots[1] || knots[n-2] == knots[n-1] {
		tensor.Fail("regress.BSpline", "degree %d with knots %v: want both boundaries, and increasing knots between them",
			degree, knots)
	}
	x = x.ExpandDims(1)
	low, high := slices.Clone(knots[:n-1]), slices.Clone(knots[1:])
	low[0], high[n-2] = math.Inf(-1), math.Inf(1)
	b := x.Ge(low).And(x.Lt(high)).Float()
	for d := 1; d <= degree; d++ { // the Cox-de Boor recursion
		m := n + d - 2
		from, inverse := make([]float64, m), make([]float64, m)
		for j := range m {
			if from[j] = knots[max(0, j-d+1)]; knots[min(n-1, j+1)] > from[j] {
				inverse[j] = 1 / (knots[min(n-1, j+1)] - from[j])
			}
		}
		up := b.Mul(x.Sub(from).Mul(inverse))
		b = b.Sub(up).Pad(0.0, []int{0, 0}, []int{0, 1}).Add(up.Pad(0.0, []int{0, 1}, []int{0, 0}))
	}
	return b
}

// linearTails returns cubic B-splines that are extrapolated linearly beyond the boundary knots.
func linearTails(x tensor.Value, knots []float64) tensor.Value {
	n := len(knots)
	left, right := make([]float64, n+2), make([]float64, n+2) // slopes at the boundaries
	left[1], right[n+1] = 3/(knots[1]-knots[0]), 3/(knots[n-1]-knots[n-2])
	left[0], right[n] = -left[1], -right[n+1]
	below, above := x.Sub(knots[0]).Min(0.0).ExpandDims(1), x.Sub(knots[n-1]).Max(0.0).ExpandDims(1)
	return BSpline(x.Clamp(knots[0], knots[n-1]), 3, knots).Add(below.Mul(left)).Add(above.Mul(right))
}

// NaturalSpline returns the natural cubic spline basis of R's ns, with shape [rows, len(knots) - 1]. The splines are
// linear beyond the boundary knots and 0 at the first one.
func NaturalSpline(x tensor.Value, knots []float64) tensor.Value {
	b := linearTails(x, knots)
	n := len(knots)
	m := n + 2
	left, right := make([]float64, m), make([]float64, m) // second derivatives at the boundaries
	bend := func(near, far float64) (outer, middle, inner float64) {
		outer, inner = 6/(near*near), 6/(near*far)
		return outer, -outer - inner, inner
	}
	left[0], left[1], left[2] = bend(knots[1]-knots[0], knots[min(2, n-1)]-knots[0])
	right[m-1], right[m-2], right[m-3] = bend(knots[n-1]-knots[n-2], knots[n-1]-knots[max(0, n-3)])
	// Two Householder reflections rotate these constraints onto the first two axes. The other axes then span the
	// splines whose second derivatives vanish at the boundaries.
	first := householder(left[1:], 0)
	second := householder(first(right[1:]), 1)
	weights := make([]float64, m-3, m*(m-3))
	for j := range m - 1 {
		axis := make([]float64, m-1)
		axis[j] = 1
		weights = append(weights, second(first(axis))[2:]...)
	}
	return b.MatMul(tensor.Lift(weights).Reshape(m, m-3))
}

// householder returns the Householder reflection that zeroes the elements of x after the k-th, with LINPACK's sign.
func householder(x []float64, k int) func([]float64) []float64 {
	v := append(make([]float64, k), x[k:]...)
	length := math.Sqrt(numeric.Dot(v, v))
	if v[k] < 0 {
		length = -length
	}
	v[k] += length
	return func(y []float64) []float64 {
		out, along := slices.Clone(y), 2*numeric.Dot(v, y)/numeric.Dot(v, v)
		for i := range out {
			out[i] -= float64(along * v[i])
		}
		return out
	}
}

// Smooth returns the penalised part of a cubic P-spline with k ≥ 4 basis functions, with shape [rows, k - 2]; the
// linear part is left out. With standard normal coefficients its slope is a random walk (Eilers & Marx 1996; as a mixed
// model in Wood 2017, section 5.8), and its mean square on [low, high] is about 1. Outside that interval it is linear.
// The columns are nearly orthogonal on the interval, the smoothest first. The knots are evenly spaced, so prefer
// SmoothAtKnots if x is skewed or has outliers.
func Smooth(x tensor.Value, low, high float64, k int) tensor.Value {
	if k < 4 || !(low < high) {
		tensor.Fail("regress.Smooth", "%d functions from %v to %v: want at least 4, and the lower bound first", k, low,
			high)
	}
	knots := make([]float64, k-2)
	for i := range knots {
		knots[i] = float64(i) / float64(k-3)
	}
	at := func(j int) float64 { return knots[min(max(j-3, 0), k-3)] }
	// Greville abscissae; square roots of the basis functions' integrals
	place, root, line := make([]float64, k), make([]float64, k), make([]float64, k)
	for j := range k {
		place[j], root[j] = (at(j+1)+at(j+2)+at(j+3))/3, math.Sqrt((at(j+4)-at(j))/4)
		line[j] = root[j] * (place[j] - 0.5)
	}
	kinks, total := make([][]float64, k-2), 0.0
	for i := range kinks {
		kink := make([]float64, k)
		for j := range k {
			kink[j] = root[j] * math.Max(0, place[j]-place[i+1]) * math.Sqrt(place[i+2]-place[i])
		}
		level, slope := numeric.Dot(kink, root)/numeric.Dot(root, root), numeric.Dot(kink, line)/numeric.Dot(line, line)
		for j := range k {
			kink[j] -= float64(level*root[j]) + float64(slope*line[j])
		}
		kinks[i], total = kink, total+numeric.Dot(kink, kink)
	}
	orthogonalise(kinks)
	var weights []float64
	for j := range k {
		for _, kink := range kinks {
			weights = append(weights, kink[j]/root[j]/math.Sqrt(total))
		}
	}
	return linearTails(x.Sub(low).Div(high-low), knots).MatMul(tensor.Lift(weights).Reshape(k, k-2))
}

// orthogonalise applies one-sided Jacobi rotations (Hestenes 1958) until the vectors are orthogonal, and sorts them by
// decreasing length. Rotations keep independent normal coefficients independent.
func orthogonalise(vectors [][]float64) {
	const sweeps = 12 // convergence is quadratic
	for range sweeps {
		for i, a := range vectors {
			for _, b := range vectors[:i] {
				both := numeric.Dot(a, b)
				if both == 0 {
					continue
				}
				z := (numeric.Dot(b, b) - numeric.Dot(a, a)) / (2 * both)
				t := math.Copysign(1, z) / (math.Abs(z) + math.Sqrt(1+float64(z*z)))
				cos := 1 / math.Sqrt(1+float64(t*t))
				for j := range a {
					a[j], b[j] = cos*(a[j]-float64(t*b[j])), cos*(b[j]+float64(t*a[j]))
				}
			}
		}
	}
	slices.SortStableFunc(vectors, func(a, b []float64) int { return int(math.Copysign(1, numeric.Dot(b, b)-numeric.Dot(a, a))) })
}
