package linalg

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Eigen returns the unordered eigenvalues of a single square matrix, and its eigenvectors as columns. Each eigenvector
// has unit length, and a fixed weighted sum of its elements is positive. Derivatives require distinct eigenvalues. The
// cost is O(n⁴), so it is meant for matrices with a few dozen rows.
func Eigen(a Complex) (values, vectors Complex) {
	if mustBeSquare("Eigen", a.Re); a.Re.Rank() != 2 {
		tensor.Fail("Eigen", "%s is not one matrix", a.Re)
	}
	out := tensor.CustomJVP("eigen", []tensor.Value{a.Re, a.Im}, func(a []tensor.Value) []tensor.Value {
		u, t := schur(Complex{a[0], a[1]})
		vectors := u.MatMul(triangularVectors(t))
		return []tensor.Value{t.Re.Diagonal(), t.Im.Diagonal(), vectors.Re, vectors.Im}
	}, func(_, out, da []tensor.Value) []tensor.Value { // Giles (2008), "Collected matrix derivative results", 3.1
		values, vectors := Complex{out[0], out[1]}, Complex{out[2], out[3]}
		n := out[0].Dim(0)
		change := vectors.Solve(Real(eye(out[2], n, n))).MatMul(Complex{da[0], da[1]}).MatMul(vectors)
		gap := values.Each(func(x tensor.Value) tensor.Value { return x.ExpandDims(-2).Sub(x.ExpandDims(-1)) })
		moved := vectors.MatMul(change.Mul(gap.Conj().Scale(tensor.Select(gap.Norm().Eq(0.0), 0.0, gap.Norm().Reciprocal()))))
		return []tensor.Value{change.Re.Diagonal(), change.Im.Diagonal(), moved.Re, moved.Im}
	})
	vectors = Complex{out[2], out[3]}
	weights := tensor.In(out[2], tensor.Iota(tensor.I32, 0, a.Re.Dim(0), 1)).Convert(out[2].DType()).Add(math.Pi)
	sum := vectors.Each(func(x tensor.Value) tensor.Value { return x.Div(weights).Sum(0) })
	return Complex{out[0], out[1]}, vectors.Mul(sum.Conj()).Scale(sum.Norm().Mul(vectors.Norm().Sum(0)).Rsqrt())
}

// mostShifts limits the QR iterations per eigenvalue. About eight are typical.
const mostShifts = 200

// schur returns the Schur decomposition a = u·t·uᴴ, with u unitary and t upper triangular, by shifted QR iteration:
// Golub & Van Loan (2013), 7.5. The shift is the last diagonal element, perturbed by a fraction of the residual of its
// row in a rotating direction, so that real and cyclic matrices do not stall. t is NaN if the iteration does not
// converge.
func schur(a Complex) (u, t Complex) {
	type state struct {
		U, T       Complex
		Last, Step tensor.Value // Last is the last row that has not converged
	}
	n := a.Re.Dim(0)
	one, places := eye(a.Re, n, n), tensor.In(a.Re, tensor.Iota(tensor.I32, 0, n))
	negligible := a.Norm().Sum().Sqrt().Mul(4 * float64(n) * rounding(a.Re))
	end := tensor.While(state{Real(one), a, tensor.In(a.Re, int32(n-1)), tensor.In(a.Re, int32(0))}, func(s state) tensor.Value {
		return s.Last.Gt(0).And(s.Step.Lt(mostShifts * n))
	}, func(s state) state {
		row := s.T.Each(func(x tensor.Value) tensor.Value { return x.At(s.Last) })
		left := tensor.Select(places.Lt(s.Last), row.Norm(), 0.0).Sum().Sqrt()
		shift := row.Each(func(x tensor.Value) tensor.Value { return x.At(s.Last) }).Add(Polar(left.Mul(0.1), s.Step.Convert(left.DType()).Add(1.0)))
		done := left.Le(negligible)
		open := places.Le(s.Last).And(places.ExpandDims(-1).Le(s.Last)).And(done.Not())
		shifted := s.T.Sub(shift.Scale(one))
		q := Complex{tensor.Select(open, shifted.Re, one), tensor.Select(open, shifted.Im, 0.0)}.Unitary()
		return state{s.U.MatMul(q), q.Adjoint().MatMul(s.T).MatMul(q), tensor.Select(done, s.Last.Sub(1), s.Last), s.Step.Add(1)}
	})
	return end.U, end.T.Scale(tensor.Select(end.Last.Gt(0), math.NaN(), places.ExpandDims(-1).Le(places).Convert(one.DType())))
}

// triangularVectors returns the eigenvectors of an upper triangular matrix. Vector k has 1 at position k, and the
// elements above it solve the first k rows.
func triangularVectors(t Complex) Complex {
	n := t.Re.Dim(0)
	one := eye(t.Re, n, n)
	above := tensor.In(one, tensor.Iota(tensor.I32, 0, n, 1)).Lt(tensor.In(one, tensor.Iota(tensor.I32, 0, n, 1, 1)))
	shifted := t.Each(func(x tensor.Value) tensor.Value { return x.Sub(x.Diagonal().Reshape(n, 1, 1).Mul(one)) })
	least := t.Norm().Sum().Sqrt().Mul(rounding(one)).Max(1e-30) // replaces the zero gap between equal eigenvalues
	shifted.Re = tensor.Select(shifted.Norm().Lt(least.Square()).And(one.Gt(0.0)), least, shifted.Re)
	systems := Complex{tensor.Select(above, shifted.Re, one), tensor.Select(above, shifted.Im, 0.0)}
	return systems.Solve(Real(one.Reshape(n, n, 1))).Each(func(x tensor.Value) tensor.Value { return transposed(x.Reshape(n, n)) })
}
