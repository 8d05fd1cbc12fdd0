// Package linalg provides linear algebra beyond the Cholesky factorisation: LU, linear systems, determinants, QR,
// eigendecompositions, the SVD and the matrix exponential.
//
// Matrix functions use the last two axes and are differentiable. All but Eigen treat leading axes as batch axes. They
// are built from the operations of package tensor, so all engines give bit-identical results.
package linalg
