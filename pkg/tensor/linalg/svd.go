package linalg

import "github.com/drey-sampler/drey/pkg/tensor"

// SVD returns the thin singular value decomposition a = u·diag(values)·vᵀ, with min(m, n) values in descending order.
// Their errors are about the rounding error of the largest.
func SVD(a tensor.Value) (u, values, v tensor.Value) {
	if a.Dim(-2) < a.Dim(-1) {
		v, values, u = SVD(transposed(a))
		return u, values, v
	}
	// The eigenvectors of aᵀa don't separate singular values below 10⁻⁸ times the largest. In their basis, however, the
	// columns of a are graded, so a second pass loses nothing by squaring. It supplies the derivatives, too.
	_, basis := SymmetricEigen(transposed(a).MatMul(a).StopGradient())
	graded := a.MatMul(basis)
	_, v = symmetricEigen("graded_eigen", transposed(graded).MatMul(graded), jacobi)
	v = withFixedSigns(basis.MatMul(v)).Reverse(-1)
	u, r := QR(a.MatMul(v), false)
	return u, r.Diagonal(), v
}
