package kernels

import "github.com/drey-sampler/drey/pkg/tensor"

// Metric is a Euclidean metric, given by a factor F such that F·Fᵀ is the inverse mass matrix. Factor is f[D], the
// square roots of a diagonal, or f[D, D], a lower triangular Cholesky factor.
type Metric struct {
	Factor tensor.Value
	Form   FactorOperator // if not nil, applies a factor with any other structure
}

// FactorOperator applies the factor of a structured metric, such as a low-rank-plus-diagonal one.
type FactorOperator interface {
	Velocity(u tensor.Value) tensor.Value // F·u
	Whiten(g tensor.Value) tensor.Value   // Fᵀ·g
}

// IsDense reports whether the factor is a matrix.
func (m Metric) IsDense() bool { return m.Factor.Rank() == 2 }

// velocity returns F·u, the rate of change of the position, for a whitened momentum u f[D].
func (m Metric) velocity(u tensor.Value) tensor.Value {
	if m.Form != nil {
		return m.Form.Velocity(u)
	}
	if m.IsDense() {
		return m.Factor.MatMul(u)
	}
	return m.Factor.Mul(u)
}

// whiten returns Fᵀ·g, the rate of change of the whitened momentum, for the gradient g f[D] of the log density.
func (m Metric) whiten(g tensor.Value) tensor.Value {
	if m.Form != nil {
		return m.Form.Whiten(g)
	}
	if m.IsDense() {
		return g.MatMul(m.Factor)
	}
	return m.Factor.Mul(g)
}
