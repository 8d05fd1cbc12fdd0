package dist

import "github.com/drey-sampler/drey/pkg/tensor"

// Alternative bijectors onto lower Cholesky factors, and bijectors from matrices to their factors.
var (
	// SoftplusLowerCholeskyTransform is LowerCholeskyTransform with log(1 + exp u) instead of exp u on the diagonal.
	SoftplusLowerCholeskyTransform Bijector = softplusCholesky{}
	// ScaledUnitLowerCholeskyTransform maps n(n+1)/2 numbers to a unit lower triangular matrix with row i multiplied by
	// log(1 + exp u_i). The input holds the entries below the diagonal, row by row, then the u_i.
	ScaledUnitLowerCholeskyTransform Bijector = softplusCholesky{scaled: true}
	// CholeskyTransform maps positive definite matrices to their Cholesky factors.
	CholeskyTransform Bijector = factorOf{Positive: true}
	// CorrMatrixCholeskyTransform maps correlation matrices to their Cholesky factors.
	CorrMatrixCholeskyTransform Bijector = factorOf{}
)

// SoftplusPositive is the same set as Positive, and SoftplusLowerCholesky and ScaledUnitLowerCholesky are the same set
// as LowerCholesky. They differ only in the bijector that maps unconstrained space onto the set.
var (
	SoftplusPositive        Constraint = by{Positive, SoftplusTransform}
	SoftplusLowerCholesky   Constraint = by{LowerCholesky, SoftplusLowerCholeskyTransform}
	ScaledUnitLowerCholesky Constraint = by{LowerCholesky, ScaledUnitLowerCholeskyTransform}
)

// by is a constraint with a custom bijector.
type by struct {
	Constraint
	bijector Bijector
}

func (c by) Bijector() Bijector { return c.bijector }

type softplusCholesky struct {
	lowerCholesky
	scaled bool
}

func (t softplusCholesky) parts(u tensor.Value) (below, diagonal tensor.Value, n int) {
	size := u.Dim(-1)
	n = order(size)
	return u.Slice(-1, 0, size-n), u.Slice(-1, size-n, size), n
}

func (t softplusCholesky) Forward(u tensor.Value) tensor.Value {
	below, diagonal, n := t.parts(u)
	d := diagonal.Softplus().ExpandDims(-1)
	lower := strictlyLower(below, n)
	if t.scaled {
		lower = lower.Mul(d)
	}
	return tensor.Select(onDiagonal(n), d, lower)
}

func (t softplusCholesky) Inverse(x tensor.Value) tensor.Value {
	d := x.Diagonal()
	if t.scaled {
		x = x.Div(d.ExpandDims(-1))
	}
	return tensor.Concat(-1, fromStrictlyLower(x), SoftplusTransform.Inverse(d))
}

// LogAbsDetJacobian includes, in the scaled form, the i entries of row i that are multiplied by its diagonal.
func (t softplusCholesky) LogAbsDetJacobian(u, _ tensor.Value) tensor.Value {
	_, diagonal, n := t.parts(u)
	j := diagonal.Neg().Softplus().Neg()
	if t.scaled {
		rows := make([]float64, n)
		for i := range rows {
			rows[i] = float64(i)
		}
		j = j.Add(diagonal.Softplus().Log().Mul(rows))
	}
	return j.Sum(-1)
}

// factorOf is the inverse of L → L·Lᵀ. Positive selects positive definite matrices, whose diagonal is free, instead of
// correlation matrices.
type factorOf struct{ Positive bool }

func (factorOf) DomainDim() int                   { return 2 }
func (factorOf) CodomainDim() int                 { return 2 }
func (factorOf) ConstrainedShape(u []int) []int   { return append([]int{}, u...) }
func (factorOf) UnconstrainedShape(x []int) []int { return append([]int{}, x...) }
func (t factorOf) Image(Constraint) Constraint {
	if t.Positive {
		return LowerCholesky
	}
	return CorrCholesky
}
func (factorOf) Forward(u tensor.Value) tensor.Value { return u.Cholesky() }
func (factorOf) Inverse(x tensor.Value) tensor.Value { return x.MatMul(x.SwapAxes(-1, -2)) }
func (t factorOf) LogAbsDetJacobian(_, x tensor.Value) tensor.Value {
	return outerJacobian(x, t.Positive).Neg()
}
