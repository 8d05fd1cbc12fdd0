package regress

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The cubic regression splines of mgcv and their tensor products (Wood 2017, sections 5.3.1, 5.3.2 and 5.6.1).

// Margin is a cubic regression spline of one covariate, in the eigenbasis of its penalty, which is the integral of
// the squared second derivative.
type Margin struct {
	basis   tensor.Value // [rows, functions]; each function has the mean square 1 over the knots
	penalty []float64    // of each function: 0 in the null space, and the reciprocals of the others sum to 1
}

// CubicMargin returns mgcv's basis "cr": the natural cubic splines with at least 3 increasing knots. They are linear
// beyond the first and last knot.
func CubicMargin(x tensor.Value, knots []float64) Margin {
	requireKnots("regress.CubicMargin", knots, 3)
	k, middle := len(knots), 0.0
	for _, knot := range knots {
		middle += knot / float64(k)
	}
	line := make([]float64, k)
	for i, knot := range knots {
		line[i] = knot - middle
	}
	return newMargin(x, knots, false, [][]float64{slices.Repeat([]float64{1}, k), line})
}

// CyclicMargin returns mgcv's basis "cc": the periodic cubic splines with at least 4 increasing knots, of which the
// first and last are one period apart.
func CyclicMargin(x tensor.Value, knots []float64) Margin {
	requireKnots("regress.CyclicMargin", knots, 4)
	period := knots[len(knots)-1] - knots[0]
	x = x.Sub(x.Sub(knots[0]).Div(period).Floor().Mul(period))
	return newMargin(x, knots, true, [][]float64{slices.Repeat([]float64{1}, len(knots)-1)})
}

func requireKnots(function string, knots []float64, least int) {
	if len(knots) < least || !slices.IsSorted(knots) || len(slices.Compact(slices.Clone(knots))) < len(knots) {
		tensor.Fail(function, "knots %v: want at least %d, in increasing order", knots, least)
	}
}

// newMargin returns a spline basis whose first functions are the null space, given by their values at the knots.
func newMargin(x tensor.Value, knots []float64, cyclic bool, null [][]float64) Margin {
	k, n := len(knots), len(null[0])
	root, curvature := splinePenalty(knots, cyclic)
	orthogonalise(root) // now the eigenvectors of the penalty, times the square roots of their eigenvalues
	rough := root[:n-len(null)]
	slices.Reverse(rough)
	penalty, total := make([]float64, len(null)), 0.0
	for _, v := range rough {
		total += 1 / numeric.Dot(v, v)
	}
	for _, v := range rough {
		penalty = append(penalty, numeric.Dot(v, v)*total)
	}
	weights := make([]float64, 2*k*n) // the values of each function at the knots, then its second derivatives
	for j, v := range slices.Concat(null, rough) {
		scale := math.Sqrt(float64(n) / numeric.Dot(v, v))
		for i := range k {
			weights[i*n+j], weights[(k+i)*n+j] = v[i%n]*scale, numeric.Dot(curvature[i], v)*scale
		}
	}
	return Margin{interpolation(x, knots).MatMul(tensor.Lift(weights).Reshape(2*k, n)), penalty}
}

// splinePenalty returns a square root R of the penalty matrix, S = R'R, and the matrix that maps a spline's values at
// the knots to its second derivatives there. In Wood's notation these are L⁻¹D, with B = LL', and B⁻¹D.
func splinePenalty(knots []float64, cyclic bool) (root, curvature [][]float64) {
	k := len(knots)
	n, first, m := k, 1, k-2 // free values; the first knot with a free second derivative, and the number of those
	if cyclic {
		n, first, m = k-1, 0, k-1
	}
	l := make([][]float64, m)
	for r := range m {
		i := first + r
		before := (i + k - 2) % (k - 1)
		left, right := knots[before+1]-knots[before], knots[i+1]-knots[i]
		b, d := make([]float64, m), make([]float64, n)
		if b[r] = (left + right) / 3; r > 0 {
			b[r-1] = left / 6
		}
		if cyclic && r == m-1 {
			b[0] = right / 6
		}
		d[before], d[i], d[(i+1)%n] = 1/left, -1/left-1/right, 1/right
		for j := range r { // a row of the Cholesky factor, and of the forward substitution
			b[j] = (b[j] - numeric.Dot(b[:j], l[j])) / l[j][j]
			subtractMultiple(d, b[j], root[j])
		}
		b[r] = math.Sqrt(b[r] - numeric.Dot(b[:r], b))
		l[r], root = b, append(root, divided(d, b[r]))
	}
	curvature = slices.Repeat([][]float64{make([]float64, n)}, k)
	for r := m - 1; r >= 0; r-- {
		row := slices.Clone(root[r])
		for j := r + 1; j < m; j++ {
			subtractMultiple(row, l[j][r], curvature[first+j])
		}
		curvature[first+r] = divided(row, l[r][r])
	}
	if cyclic {
		curvature[k-1] = curvature[0]
	}
	return root, curvature
}

func subtractMultiple(x []float64, factor float64, y []float64) {
	for i := range x {
		x[i] -= float64(factor * y[i])
	}
}

func divided(x []float64, by float64) []float64 {
	for i := range x {
		x[i] /= by
	}
	return x
}

// interpolation returns the matrix, [rows, 2·len(knots)], that maps a cubic spline's values and second derivatives at
// the knots to its values at x. It extrapolates linearly.
func interpolation(x tensor.Value, knots []float64) tensor.Value {
	k := len(knots)
	low, high, width := slices.Clone(knots[:k-1]), slices.Clone(knots[1:]), make([]float64, k-1)
	for i := range width {
		width[i] = high[i] - low[i]
	}
	low[0], high[k-2] = math.Inf(-1), math.Inf(1)
	x = x.ExpandDims(1)
	in, t := x.Ge(low).And(x.Lt(high)).Float(), x.Sub(knots[:k-1]).Div(width)
	bend := func(t tensor.Value) tensor.Value { // t³ - t, continued by its tangents outside [0, 1]
		inside := t.Clamp(0.0, 1.0)
		square := inside.Square()
		return square.Sub(1.0).Mul(inside).Add(square.Mul(3.0).Sub(1.0).Mul(t.Sub(inside))).Mul(width).Mul(width).Div(6.0)
	}
	atKnots := func(left, right tensor.Value) tensor.Value {
		return left.Mul(in).Pad(0.0, []int{0, 0}, []int{0, 1}).Add(right.Mul(in).Pad(0.0, []int{0, 1}, []int{0, 0}))
	}
	rest := tensor.Sub(1.0, t)
	return tensor.Concat(1, atKnots(rest, t), atKnots(bend(rest), bend(t)))
}

// SmoothAtKnots returns the penalised part of a natural cubic spline with at least 3 increasing knots, with shape
// [rows, len(knots) - 2]; the linear part is left out. With standard normal coefficients its penalty is the integral of
// the squared second derivative, however uneven the knots are. Beyond the first and last knot it is linear.
//
// shares holds the positive share of the rows that lie near each knot. With those weights the columns are orthogonal to
// each other and to straight lines, the smoothest first (the Demmler-Reinsch basis). For even knots the mean square is
// about 1. Other knots get the penalty of as many even ones with the spacing around a typical row, so a distant knot does
// not change the prior of the curve among the rest.
func SmoothAtKnots(x tensor.Value, knots, shares []float64) tensor.Value {
	requireKnots("regress.SmoothAtKnots", knots, 3)
	k := len(knots)
	if len(shares) != k || !(slices.Min(shares) > 0) {
		tensor.Fail("regress.SmoothAtKnots", "shares %v: want a positive one for each of the %d knots", shares, k)
	}
	// In this unit the knots would span 1 if they were even, and no power of x's own unit can overflow.
	spacing := typicalSpacing(knots, shares)
	length := spacing * float64(k-1)
	unitKnots := make([]float64, k)
	for i, knot := range knots {
		unitKnots[i] = (knot - knots[k/2]) / length
	}
	root, curvature := splinePenalty(unitKnots, false)
	for _, row := range root {
		for i := range row {
			row[i] /= math.Sqrt(shares[i])
		}
	}
	orthogonalise(root) // now the eigenvectors of the weighted penalty, times the square roots of their eigenvalues
	slices.Reverse(root)
	// An integrated Wiener process on [0, 1] has the mean square 1/420 about its least squares line.
	scale := math.Sqrt(420)
	n, pieces := k-2, k+1
	table := make([]float64, 4*pieces*n) // [term of localCubics, piece, function]
	for j, values := range root {
		eigenvalue, bends := numeric.Dot(values, values), make([]float64, k)
		for i := range values {
			values[i] *= scale / (eigenvalue * math.Sqrt(shares[i]))
		}
		for i := range bends {
			bends[i] = numeric.Dot(curvature[i], values)
		}
		for piece, cubic := range naturalPieces(unitKnots, values, bends) {
			for term, coefficient := range cubic {
				table[(term*pieces+piece)*n+j] = coefficient
			}
		}
	}
	return localCubics(x, knots, spacing).MatMul(tensor.Lift(table).Reshape(4*pieces, n))
}

// naturalPieces returns the coefficients of localCubics for the natural spline with the given values and second
// derivatives at the knots.
func naturalPieces(knots, values, bends []float64) [][4]float64 {
	k := len(knots)
	out := make([][4]float64, k+1)
	for i := range k - 1 {
		width := knots[i+1] - knots[i]
		left, right := bends[i]*width*width/6, bends[i+1]*width*width/6
		out[i+1] = [4]float64{values[i], values[i+1], -float64(2*left) - right, -left - float64(2*right)}
	}
	// The outer pieces are the tangents at the ends.
	first, last := out[1], out[k-1]
	out[0] = [4]float64{first[0] - (first[1] - first[0] + first[2]), first[0]}
	out[k] = [4]float64{last[1], last[1] + (last[1] - last[0] - last[3])}
	return out
}

// localCubics returns s, t, s²t and st² in the piece that x lies in, and 0 in the others: [rows, 4·(len(knots) + 1)]. Between
// two knots t rises from 0 to 1, and s falls from 1 to 0. Each is measured from its own knot, which keeps the digits at both
// ends of a wide piece. An outer piece takes its neighbour's width. spacing is the width of a typical piece.
//
// Unlike interpolation it broadcasts no scalar to a matrix. Two splines with as many knots would share such a constant, and
// package reduce could then not look the second one up if its covariate is computed, as that of a cyclic spline is.
func localCubics(x tensor.Value, knots []float64, spacing float64) tensor.Value {
	k := len(knots)
	from := slices.Concat([]float64{knots[0] - (knots[1] - knots[0])}, knots)
	to := slices.Concat(knots, []float64{knots[k-1] + (knots[k-1] - knots[k-2])})
	width := make([]float64, k+1)
	for piece := range width {
		width[piece] = to[piece] - from[piece]
	}
	low, high := slices.Clone(from), slices.Clone(to)
	low[0], high[k] = math.Inf(-1), math.Inf(1)
	x = x.ExpandDims(1)
	inside := x.Ge(low).And(x.Lt(high))
	// A lookup merges knots within 8 rounding errors of the largest one, as all ages are in f32 beside a code of 99999999.
	// Pieces that are closed on the right give the same spline, which package reduce computes without a lookup.
	const fewestErrors = 16 * 8 // in a typical piece
	epsilon := 0x1p-52
	if x.DType() == tensor.F32 {
		epsilon = 0x1p-23
	}
	if spacing < fewestErrors*epsilon*max(-knots[0], knots[k-1]) {
		inside = x.Gt(low).And(x.Le(high))
	}
	in := inside.Float()
	s, t := tensor.Sub(to, x).Div(width).Mul(in), x.Sub(from).Div(width).Mul(in)
	both := s.Mul(t)
	return tensor.Concat(1, s, t, both.Mul(s), both.Mul(t))
}

// typicalSpacing returns the median distance between neighbouring knots, weighted by the shares of both.
func typicalSpacing(knots, shares []float64) float64 {
	type piece struct{ width, weight float64 }
	pieces, rest := make([]piece, len(knots)-1), 0.0
	for i := range pieces {
		pieces[i] = piece{width: knots[i+1] - knots[i], weight: shares[i] + shares[i+1]}
		rest += float64(pieces[i].weight / 2)
	}
	slices.SortStableFunc(pieces, func(a, b piece) int { return cmp.Compare(a.width, b.width) })
	i := 0
	for ; rest > pieces[i].weight; i++ {
		rest -= pieces[i].weight
	}
	return pieces[i].width
}

// Penalised is the penalised part of a smooth: Basis times coefficients that are independent and normal, with mean 0
// and the standard deviations of Scales.
type Penalised struct {
	basis     tensor.Value
	penalties [][]float64 // by margin, for each column of the basis
}

// TensorSmooth returns the penalised part of the tensor product of one or more margins: mgcv's te(), with one
// smoothing parameter for each margin. It leaves out the null space, which is the product of those of the margins: the
// constant, and for a CubicMargin also the covariate.
func TensorSmooth(first Margin, others ...Margin) Penalised {
	margins, product := append([]Margin{first}, others...), first.basis
	for _, m := range others {
		product = TensorProduct(product, m.basis)
	}
	penalties, each := make([][]float64, len(margins)), make([]float64, len(margins))
	var kept []int32
	for column := range product.Dim(1) {
		rest := column
		for i, m := range slices.Backward(margins) {
			each[i], rest = m.penalty[rest%len(m.penalty)], rest/len(m.penalty)
		}
		if slices.Max(each) == 0 {
			continue
		}
		kept = append(kept, int32(column))
		for i, penalty := range each {
			penalties[i] = append(penalties[i], penalty)
		}
	}
	return Penalised{product.Take(kept, 1), penalties}
}

// Basis returns the basis functions, with shape [rows, functions].
func (p Penalised) Basis() tensor.Value { return p.basis }

// Scales returns the prior standard deviations of the coefficients, along a new last axis. It takes one standard
// deviation for each margin, the inverse square root of its smoothing parameter. With a single margin that is the root
// mean square of the smooth at the knots.
func (p Penalised) Scales(sds ...tensor.Value) tensor.Value {
	if len(sds) != len(p.penalties) {
		tensor.Fail("regress.Penalised.Scales", "%d standard deviations for %d margins", len(sds), len(p.penalties))
	}
	precision := tensor.Lift(0.0)
	for i, sd := range sds {
		precision = sd.ExpandDims(-1).Square().Reciprocal().Mul(p.penalties[i]).Add(precision)
	}
	return precision.Rsqrt()
}
