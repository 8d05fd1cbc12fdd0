package xla

import (
	"github.com/drey-sampler/drey/internal/compiler/expand"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// manyLogarithms is the array size from which a logarithm is worth the time to compile some forty instructions.
const manyLogarithms = 4096

// vectorisedLogarithms replaces the f64 logarithms of large arrays by polynomials, which LLVM vectorises. XLA's compiler for
// CPUs calls the C library for each element instead.
func vectorisedLogarithms(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if n.DType != tensor.F64 || tensor.NumElements(n.Shape) < manyLogarithms {
		return nil, false
	}
	switch n.Op {
	case tensor.OpLog, tensor.OpLog1p:
		return expand.Rule(n, in)
	case tensor.OpSoftplus:
		return []tensor.Value{in[0].Max(0.0).Add(expand.Unary(tensor.OpLog1p, expOfNegative(in[0])))}, true
	case tensor.OpLogAddExp:
		x, y := in[0], in[1]
		difference := tensor.Select(x.Eq(y), 0.0, x.Sub(y)) // also of equal infinities
		return []tensor.Value{x.Max(y).Add(expand.Unary(tensor.OpLog1p, expOfNegative(difference)))}, true
	case tensor.OpSigmoid: // the derivative of softplus, with which it then shares the exponential
		e := expOfNegative(in[0])
		return []tensor.Value{tensor.Select(in[0].Lt(0.0), e, 1.0).Div(e.Add(1.0))}, true
	}
	return nil, false
}

// expOfNegative returns exp(−|x|). XLA vectorises its own exponential and computes it once, whereas it would repeat a
// polynomial in every kernel that uses the result.
func expOfNegative(x tensor.Value) tensor.Value { return x.Abs().Neg().Exp() }
