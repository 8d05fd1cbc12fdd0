package linalg

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the symmetric QR algorithm: Golub & Van Loan (2013), 8.3. The positions that its loops write don't
// depend on the matrix, so that it vectorises along a batch.

// sweepsPerRow limits the QR sweeps, as in LAPACK's dsteqr. About two are typical.
const sweepsPerRow = 30

// tridiagonal is a symmetric matrix in the form Basisᵀ·T·Basis, with T tridiagonal and Basis orthogonal.
type tridiagonal struct {
	Diagonal tensor.Value // [n]
	Off      tensor.Value // [n]: element i is T[i][i-1], and element 0 is zero
	Basis    tensor.Value // [n, n]
}

// tridiagonalQR is an eigenMethod. Its results are NaN if the iteration does not converge.
func tridiagonalQR(a tensor.Value) (values, vectors tensor.Value) {
	t, converged := tridiagonalise(a).diagonalised()
	return tensor.Select(converged, t.Diagonal, math.NaN()), tensor.Select(converged, transposed(t.Basis), math.NaN())
}

// tridiagonalise reduces a by Householder reflections I - v·vᵀ (algorithm 8.3.1).
func tridiagonalise(a tensor.Value) tridiagonal {
	type state struct{ Matrix, Basis, Off tensor.Value }
	n := a.Dim(0)
	i := indices(a, n)
	start := state{Matrix: a, Basis: eye(a, n, n), Off: tensor.ZerosLike(a.At(0))}
	end, _ := tensor.Scan(start, i.Slice(0, 1, n), func(s state, k tensor.Value) (state, struct{}) {
		row := s.Matrix.Row(k.Sub(1))
		head, tail := row.Row(k), tensor.Select(i.Gt(k), row, 0.0)
		squares := tail.Dot(tail)
		length := head.Square().Add(squares).Sqrt()
		isReduced := squares.Le(smallestNormal(a) / rounding(a))
		off := tensor.Select(isReduced, head, tensor.Select(head.Lt(0.0), length, length.Neg()))
		factor := tensor.Select(isReduced, 0.0, length.Mul(length.Add(head.Abs())).Sqrt().Reciprocal())
		v := tensor.Select(i.Eq(k), head.Sub(off), tail).Mul(factor)
		p := s.Matrix.Dot(v)
		w := p.Sub(v.Mul(p.Dot(v).Mul(0.5)))
		return state{
			Matrix: s.Matrix.Sub(v.Outer(w).Add(w.Outer(v))),
			Basis:  s.Basis.Sub(s.Basis.Dot(v).Outer(v)),
			Off:    s.Off.SetRow(k, off),
		}, struct{}{}
	})
	return tridiagonal{Diagonal: end.Matrix.Diagonal(), Off: end.Off, Basis: transposed(end.Basis)}
}

// diagonalised deflates the eigenvalues from the last to the first (algorithm 8.3.3).
func (t tridiagonal) diagonalised() (_ tridiagonal, converged tensor.Value) {
	type state struct {
		T      tridiagonal
		Sweeps tensor.Value
	}
	n := t.Off.Dim(0)
	rows := indices(t.Off, n).Slice(0, 1, n).Reverse(0)
	start := state{T: t, Sweeps: tensor.In(t.Off, int32(0))}
	end, _ := tensor.Scan(start, rows, func(s state, last tensor.Value) (state, struct{}) {
		return tensor.While(s, func(s state) tensor.Value {
			return isCoupled(s.T.corner(last)).And(s.Sweeps.Lt(sweepsPerRow * n))
		}, func(s state) state {
			return state{T: s.T.sweep(last), Sweeps: s.Sweeps.Add(1)}
		}), struct{}{}
	})
	return end.T, end.Sweeps.Lt(sweepsPerRow * n)
}

// corner returns the elements of the 2 × 2 block that ends at a row.
func (t tridiagonal) corner(row tensor.Value) (above, off, below tensor.Value) {
	return t.Diagonal.Row(row.Sub(1)), t.Off.Row(row), t.Diagonal.Row(row)
}

// isCoupled reports whether an off-diagonal element matters beside its diagonal neighbours, by the test of dsteqr. NaN
// does not, and so ends the iteration.
func isCoupled(above, off, below tensor.Value) tensor.Value {
	eps := rounding(off)
	return off.Square().Gt(above.Mul(below).Abs().Mul(eps * eps).Add(smallestNormal(off)))
}

// blockStart returns the first row of the unreduced block that ends at the row last.
func (t tridiagonal) blockStart(last tensor.Value) tensor.Value {
	n := t.Off.Dim(0)
	rows := indices(t.Off, n).Slice(0, 1, n)
	coupled := isCoupled(t.Diagonal.Slice(0, 0, n-1), t.Off.Slice(0, 1, n), t.Diagonal.Slice(0, 1, n))
	return tensor.Select(coupled.Or(rows.Ge(last)), 0, rows).MaxOver(0)
}

// wilkinsonShift returns the eigenvalue of a 2 × 2 block that is nearer to its last element.
func wilkinsonShift(above, off, below tensor.Value) tensor.Value {
	half := above.Sub(below).Mul(0.5)
	root := half.Square().Add(off.Square()).Sqrt()
	return below.Sub(off.Square().Div(half.Add(tensor.Select(half.Lt(0.0), root.Neg(), root))))
}

// sweep makes one implicit QR step on the unreduced block that ends at the row last, with the recurrence and the names
// of dsteqr. The rotations outside that block are the identity.
func (t tridiagonal) sweep(last tensor.Value) tridiagonal {
	type state struct {
		T              tridiagonal
		Cosines, Sines tensor.Value
		I, C, S, G, P  tensor.Value
	}
	first := t.blockStart(last)
	shifted := t.Diagonal.Row(first).Sub(wilkinsonShift(t.corner(last)))
	zero := tensor.ZerosLike(shifted)
	start := state{T: t, I: tensor.In(last, int32(0)), C: zero.Add(1.0), S: zero.Add(1.0), G: shifted, P: zero}
	start.Sines = zero.BroadcastTo(t.Off.Dim(0) - 1)
	start.Cosines = start.Sines.Add(1.0)
	end := tensor.While(start, func(x state) tensor.Value { return x.I.Lt(last) }, func(x state) state {
		inside := x.I.Ge(first)
		above, off, below := x.T.corner(x.I.Add(1))
		b := x.C.Mul(off)
		c, s, length := givens(tensor.Select(inside, x.G, 1.0), tensor.Select(inside, x.S.Mul(off), 0.0))
		g := above.Sub(x.P)
		r := below.Sub(g).Mul(s).Add(c.Mul(b.Add(b)))
		p := s.Mul(r)
		before := tensor.Select(inside, tensor.Select(x.I.Eq(first), 0.0, length), x.T.Off.Row(x.I))
		return state{
			T: tridiagonal{
				Diagonal: x.T.Diagonal.SetRow(x.I, g.Add(p)),
				Off:      x.T.Off.SetRow(x.I, before),
				Basis:    x.T.Basis,
			},
			Cosines: x.Cosines.SetRow(x.I, c),
			Sines:   x.Sines.SetRow(x.I, s),
			I:       x.I.Add(1),
			C:       c,
			S:       tensor.Select(inside, s, 1.0),
			G:       tensor.Select(inside, c.Mul(r).Sub(b), shifted),
			P:       p,
		}
	})
	t = end.T
	t.Diagonal = t.Diagonal.SetRow(last, t.Diagonal.Row(last).Sub(end.P))
	t.Off = t.Off.SetRow(last, end.G)
	t.Basis = rotateRows(t.Basis, end.Cosines, end.Sines)
	return t
}

// givens returns the rotation that takes (x, y) to (length, 0). It scales them, since their squares may underflow.
func givens(x, y tensor.Value) (cos, sin, length tensor.Value) {
	size := x.Abs().Add(y.Abs())
	x = tensor.Select(size.Eq(0.0), 1.0, x.Div(size))
	y = tensor.Select(size.Eq(0.0), 0.0, y.Div(size))
	root := x.Square().Add(y.Square()).Sqrt()
	return x.Div(root), y.Div(root), root.Mul(size)
}

// rotateRows applies rotation i to the rows i and i+1 of a, for i = 0, …, n-2 in turn. Updating a in place would
// copy it for each rotation in package eval, which decomposes a model's data.
func rotateRows(a, cosines, sines tensor.Value) tensor.Value {
	type step struct{ Row, Cos, Sin tensor.Value }
	steps := step{Row: a.Slice(0, 1, a.Dim(0)), Cos: cosines, Sin: sines}
	last, rows := tensor.Scan(a.At(0), steps, func(x tensor.Value, s step) (next, finished tensor.Value) {
		return s.Row.Mul(s.Cos).Sub(x.Mul(s.Sin)), x.Mul(s.Cos).Add(s.Row.Mul(s.Sin))
	})
	return tensor.Concat(0, rows, last.ExpandDims(0))
}
