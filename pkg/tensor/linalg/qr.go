package linalg

import "github.com/drey-sampler/drey/pkg/tensor"

// reflected returns (I - v·vᵀ)·a.
func reflected(v, a tensor.Value) tensor.Value {
	v = v.ExpandDims(-1)
	return a.Sub(v.Mul(v.Mul(a).Sum(-2).ExpandDims(-2)))
}

// householder reduces a to an upper triangular r by Householder reflections: Golub & Van Loan (2013), algorithm 5.2.1.
// It also returns the reflection vectors, one per column, stacked along a new first axis.
func householder(a tensor.Value) (r, reflections tensor.Value) {
	m, n := a.Dim(-2), a.Dim(-1)
	k := min(m, n)
	rows, columns := tensor.Iota(tensor.I32, 0, m), tensor.Iota(tensor.I32, 0, n)
	last, v := tensor.ScanN([]tensor.Value{a}, []tensor.Value{tensor.In(a, tensor.Iota(tensor.I32, 0, k))}, k, false, func(c, at []tensor.Value) (_, _ []tensor.Value) {
		diagonal := at[0].Eq(rows)
		x := tensor.Select(at[0].Le(rows), tensor.Select(at[0].Eq(columns), c[0], 0.0).Sum(-1), 0.0)
		length, first := x.Square().Sum(-1).Sqrt().ExpandDims(-1), tensor.Select(diagonal, x, 0.0).Sum(-1).ExpandDims(-1)
		v := x.Add(tensor.Select(diagonal, tensor.Select(first.Lt(0.0), length.Neg(), length), 0.0))
		v = tensor.Select(length.Eq(0.0), 0.0, v.Div(length.Mul(length.Add(first.Abs())).Sqrt()))
		return []tensor.Value{reflected(v, c[0])}, []tensor.Value{v}
	})
	return transposed(transposed(last[0]).Tril(0)), v[0]
}

// QR returns the decomposition a = q·r of m × n matrices, where q has orthonormal columns and r is upper triangular
// with a non-negative diagonal. q has min(m, n) columns, or m if full is set.
func QR(a tensor.Value, full bool) (q, r tensor.Value) {
	m, k := a.Dim(-2), min(a.Dim(-2), a.Dim(-1))
	columns := k
	if full {
		columns = m
	}
	r, v := householder(a)
	last, _ := tensor.ScanN([]tensor.Value{eye(a, m, columns)}, []tensor.Value{v}, k, true, func(c, v []tensor.Value) (_, _ []tensor.Value) {
		return []tensor.Value{reflected(v[0], c[0])}, nil
	})
	r = r.Slice(-2, 0, columns)
	sign := tensor.Select(r.Mul(eye(a, columns, a.Dim(-1))).Sum(-1).Lt(0.0), -1.0, 1.0).Convert(a.DType())
	return last[0].Mul(sign.ExpandDims(-2)), r.Mul(sign.ExpandDims(-1))
}
