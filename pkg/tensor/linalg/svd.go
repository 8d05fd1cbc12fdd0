package linalg

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// SVD returns the thin singular value decomposition a = u·diag(values)·vᵀ, with min(m, n) values in descending order.
// Their errors are about the rounding error of the largest.
func SVD(a tensor.Value) (u, values, v tensor.Value) {
	if a.Dim(-2) < a.Dim(-1) {
		v, values, u = SVD(transposed(a))
		return u, values, v
	}
	if a.Size() == 0 {
		v = eye(a, a.Dim(-1), a.Dim(-1))
		return a, v.Diagonal(), v
	}
	out := tensor.CustomJVP("svd", []tensor.Value{a}, func(a []tensor.Value) []tensor.Value { return singularParts(a[0]) }, svdJVP)
	return out[0], out[1], out[2]
}

// singularParts returns the results of SVD for matrices that are not wide.
func singularParts(a tensor.Value) []tensor.Value {
	scale := safeScale(a)
	a = a.Div(perMatrix(scale))

	// The eigenvectors of aᵀa don't separate singular values below 10⁻⁸ times the largest. In their basis, however, the
	// columns of a are graded, so a second pass loses nothing by squaring.
	_, basis := SymmetricEigen(gram(a))
	graded := a.MatMul(basis)
	turn := smallRotations(gram(graded))
	graded, basis = graded.Add(graded.MatMul(turn)), basis.Add(basis.MatMul(turn))
	_, v := symmetricEigen("graded_eigen", withoutNoise(gram(graded), a.Dim(-2)), jacobi)
	v = withFixedSigns(basis.MatMul(v)).Reverse(-1)
	u, r := QR(a.MatMul(v), false)
	return []tensor.Value{u, r.Diagonal().Mul(scale.ExpandDims(-1)), v}
}

func gram(a tensor.Value) tensor.Value { return transposed(a).MatMul(a) }

// smallRotations returns the antisymmetric matrix of those Jacobi rotations of g that are small enough to be made at once, to
// first order. Unless singular values are tiny or close, that leaves none for Jacobi's method, whose sweeps are far slower.
// Source: Ogita & Aishima (2018), "Iterative refinement for symmetric eigenvalue decomposition".
func smallRotations(g tensor.Value) tensor.Value {
	g = symmetricPart(g)
	gap := g.Diagonal().ExpandDims(-2).Sub(g.Diagonal().ExpandDims(-1))
	limit := math.Sqrt(rounding(g) / float64(g.Dim(-1)))
	return tensor.Select(g.Abs().Lt(gap.Abs().Mul(limit)), g.Div(gap), 0.0)
}

// withoutNoise clears the elements of a Gram matrix that are within the rounding error of its inner products, which have some
// terms. That is the test of LAPACK's dgesvj.
func withoutNoise(g tensor.Value, terms int) tensor.Value {
	length := g.Diagonal().Sqrt()
	noise := length.ExpandDims(-1).Mul(length.ExpandDims(-2)).Mul(float64(terms) * rounding(g))
	return tensor.Select(g.Abs().Lt(noise), 0.0, g)
}

// svdJVP is first-order perturbation: Townsend (2016), "Differentiating the singular value decomposition". As for eigenvectors,
// it omits the rotation that both factors make within a repeated value.
func svdJVP(_, out, da []tensor.Value) []tensor.Value {
	u, values, v := out[0], out[1], out[2]
	image := da[0].MatMul(v)
	change := transposed(u).MatMul(image)
	across, down := values.ExpandDims(-2), values.ExpandDims(-1)
	noise := perMatrix(values.MaxOver(-1)).Mul(16 * float64(u.Dim(-2)) * rounding(values)) // exceeds the values' errors
	over := func(x tensor.Value, least any) tensor.Value {
		isZero := x.Abs().Le(least)
		return tensor.Select(isZero, 0.0, tensor.Select(isZero, 1.0, x).Reciprocal())
	}
	together := change.Add(transposed(change)).Mul(over(across.Sub(down), noise)).Mul(0.5)
	apart := change.Sub(transposed(change)).Mul(over(across.Add(down), 0.0)).Mul(0.5)
	du := u.MatMul(together.Add(apart))
	if u.Dim(-2) > u.Dim(-1) {
		du = du.Add(image.Sub(u.MatMul(change)).Mul(over(across, 0.0)))
	}
	return []tensor.Value{du, change.Diagonal(), v.MatMul(together.Sub(apart))}
}
