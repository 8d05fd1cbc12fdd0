package linalg

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// padeNorm is a norm up to which the Padé approximant of degree 7 and its derivative are exact to rounding:
	// Al-Mohy & Higham (2009), "Computing the Fréchet derivative of the matrix exponential".
	padeNorm = 0.75
	// mostSquarings bounds the rounding error, which each squaring doubles. It suffices for largestNorm.
	mostSquarings = 30
	largestNorm   = 1 << 29
	// unrolledRows is the size up to which products and elimination are elementwise operations, which vectorise along a
	// batch. Tuned on BenchmarkGradient.
	unrolledRows = 6
)

// Exp returns the matrix exponential of a, by scaling and squaring with a Padé approximant: Moler & Van Loan (2003),
// method 3. It is NaN if the norm of a exceeds 2²⁹.
func Exp(a tensor.Value) tensor.Value {
	mustBeSquare("Exp", a)
	if a.Size() == 0 {
		return a
	}
	return differentiable{
		name:  "exp",
		shape: a.Shape(),
		value: func(in []tensor.Value) tensor.Value { return eachMatrix(scaleAndSquare, in[0])[0] },
		jvp: func(in []tensor.Value, _ tensor.Value, tangents []tensor.Value) tensor.Value {
			return eachMatrix(frechet, in[0], tangents[0])[0]
		},
		// The adjoint of the Fréchet derivative L(A, ·) is C ↦ L(A, Cᵀ)ᵀ, so the squarings need no tape.
		vjp: func(in []tensor.Value, _, ct tensor.Value) []tensor.Value {
			adjoint := transposed(eachMatrix(frechet, in[0], transposed(ct))[0])
			return []tensor.Value{unlessDiscarded(adjoint, ct)}
		},
	}.call(a)
}

// frechet returns the derivative of the exponential at the matrix in[0] in the direction in[1].
func frechet(in []tensor.Value) []tensor.Value {
	return must(grad.JVP(traced("exp", scaleAndSquare, in[0]), 0)).Apply(in[0], in[1])[1:]
}

// scaleAndSquare returns the exponential of the matrix in[0].
func scaleAndSquare(in []tensor.Value) []tensor.Value {
	type state struct{ Power, Count tensor.Value }
	a := in[0]
	norm := a.StopGradient().Abs().Sum(1).MaxOver(0)
	inRange := norm.Le(float64(largestNorm))
	divisor := powerOfTwoBelow(norm.Mul(2 / padeNorm).Max(1.0))
	// The loop compares integers, so that it is not mistaken for a solver with a tolerance.
	squarings := tensor.Select(inRange, divisor, 1.0).Convert(tensor.I32).Sub(1).Popcount()
	scale := tensor.Select(inRange, divisor.Reciprocal(), math.NaN())
	start := state{Power: pade(a.Mul(scale)), Count: tensor.In(a, int32(0))}
	end := tensor.While(start, func(s state) tensor.Value {
		return s.Count.Lt(squarings).And(s.Count.Lt(mostSquarings))
	}, func(s state) state {
		return state{Power: product(s.Power, s.Power), Count: s.Count.Add(1)}
	})
	return []tensor.Value{end.Power}
}

// pade returns the diagonal Padé approximant of degree 7, p(-a)⁻¹·p(a). Coefficient k of p is (14-k)!/(k!·(7-k)!).
func pade(a tensor.Value) tensor.Value {
	one := eye(a, a.Dim(0), a.Dim(0))
	a2 := product(a, a)
	a4 := product(a2, a2)
	a6 := product(a4, a2)
	even := a6.Mul(56.0).Add(a4.Mul(25200.0)).Add(a2.Mul(1995840.0)).Add(one.Mul(17297280.0))
	odd := product(a, a6.Add(a4.Mul(1512.0)).Add(a2.Mul(277200.0)).Add(one.Mul(8648640.0)))
	// Adding the identity last rounds the diagonal only once.
	return solveDominant(even.Sub(odd), odd).Mul(2.0).Add(one)
}

// product multiplies two square matrices.
func product(a, b tensor.Value) tensor.Value {
	if a.Dim(0) > unrolledRows {
		return a.MatMul(b)
	}
	term := func(k int) tensor.Value { return a.Slice(1, k, k+1).Mul(b.Slice(0, k, k+1)) }
	sum := term(0)
	for k := 1; k < a.Dim(0); k++ {
		sum = sum.Add(term(k))
	}
	return sum
}

// solveDominant is Solve for one diagonally dominant matrix, for which Gauss–Jordan elimination needs no pivoting. The
// Padé denominator is one: relative to its constant term, the others have a norm below exp(padeNorm/2) - 1 < ½.
func solveDominant(a, b tensor.Value) tensor.Value {
	n := a.Dim(0)
	if n > unrolledRows {
		return Solve(a, b)
	}
	one := eye(a, n, n)
	for k := range n {
		column := a.Slice(1, k, k+1)
		factors := column.Div(column.At(k)).Mul(one.Slice(1, k, k+1).Sub(1.0))
		a = a.Add(factors.Mul(a.At(k)))
		b = b.Add(factors.Mul(b.At(k)))
	}
	return b.Div(a.Diagonal().ExpandDims(1))
}
