// Package native has machine code for work on arrays that takes long, as the processor at hand does it best. All forms of a function add in the
// order that package tensor/eval defines, and none fuses a product with a sum: they give the same bits.
//
// This package is part of drey's implementation, and not meant for users.
package native

// Kernels are the functions in one form. Matrices lie row by row.
type Kernels struct {
	// Name says what the processor must have.
	Name string
	// Cholesky factors the n × n matrix a into l. The elements of a above the diagonal are not read, those of l are +0.
	Cholesky func(l, a []float64, n int)
	// CholeskyVJP turns ct, the cotangent of the n × n factor l, into f, that of the matrix that l comes from. Elements above the diagonal are not read,
	// those of f are +0. There are AdjointRoom(n) elements of scratch.
	CholeskyVJP func(f, l, ct []float64, n int, scratch []float64)
	// Solve takes x to the solution of l·x' = x, SolveTransposed to that of lᵀ·x' = x, where l is n × n. Its elements above the diagonal are not read.
	Solve, SolveTransposed func(x, l []float64, n int)
	// Multiply makes a product of matrices that lie in mem.
	Multiply func(mem []float64, p Product)
	// Substitute solves a triangular system with many right-hand sides that lies in mem.
	Substitute func(mem []float64, s System)
}

// Portable returns the functions in Go.
func Portable() *Kernels {
	return &Kernels{"portable", cholesky, choleskyVJP, solve, solveTransposed, multiply, substitute}
}

// AdjointRoom returns how many elements CholeskyVJP wants beside a matrix of n rows.
func AdjointRoom(n int) int { return 3 * (n + 4) }
