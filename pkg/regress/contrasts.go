package regress

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Treatment applies treatment contrasts (R's contr.treatment) along an axis of b. It returns the effects of all levels
// of the factor: 0 for the reference level, and b for the others.
func Treatment(b tensor.Value, axis, reference int) tensor.Value {
	shape := slices.Clone(b.Shape())
	n := shape[axis]
	shape[axis] = 1
	zero := tensor.In(b, tensor.Full(0.0, shape...))
	switch reference {
	case 0:
		return tensor.Concat(axis, zero, b)
	case n:
		return tensor.Concat(axis, b, zero)
	}
	return tensor.Concat(axis, b.Slice(axis, 0, reference), zero, b.Slice(axis, reference, n))
}

// Sum applies sum-to-zero contrasts (R's contr.sum): the effect of the last level is minus the sum of b.
func Sum(b tensor.Value, axis int) tensor.Value {
	return tensor.Concat(axis, b, b.Sum(axis).Neg().ExpandDims(axis))
}

// Helmert applies Helmert contrasts (R's contr.helmert), which compare each level with the mean of the earlier ones.
func Helmert(b tensor.Value, axis int) tensor.Value {
	n := b.Dim(axis)
	weights := make([]float64, n*(n+1))
	for j := range n {
		for level := range j + 1 {
			weights[j*(n+1)+level] = -1
		}
		weights[j*(n+1)+j+1] = float64(j + 1)
	}
	last := b.Rank() - 1
	return b.SwapAxes(axis, last).MatMul(tensor.Lift(weights).Reshape(n, n+1)).SwapAxes(axis, last)
}

// TensorProduct returns the row-wise Kronecker product of two bases, which is the basis of their interaction.
func TensorProduct(a, b tensor.Value) tensor.Value {
	return a.ExpandDims(2).Mul(b.ExpandDims(1)).Reshape(a.Dim(0), a.Dim(1)*b.Dim(1))
}
