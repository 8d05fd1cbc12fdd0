package schedule

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// withoutNegligible returns the matrices that a Cholesky factorisation reads, as eval.NegligibleRoot defines them.
func withoutNegligible(a tensor.Value) tensor.Value {
	root := eval.NegligibleRoot(a.DType(), a.Dim(-1))
	if root == 0 {
		return a
	}
	r := a.Diagonal().Sqrt().Mul(root)
	return tensor.Select(a.Abs().Lt(r.ExpandDims(-1).Mul(r.ExpandDims(-2))), 0.0, a)
}
