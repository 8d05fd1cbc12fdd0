package stablehlo

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// squeezedDot returns a dot-general, computed without its axes of length 1. PyTensor and convolutions write vectors as
// matrices of one column, which would miss the engines' fast forms for matrix-vector products. If nothing is left to
// contract, the result is an elementwise product, which can be fused with its uses.
func squeezedDot(x, y tensor.Value, d *tensor.DotDims) tensor.Value {
	a, b := dotOperand{x, d.BatchA, d.ContractA}, dotOperand{y, d.BatchB, d.ContractB}
	if !slices.Equal(a.dims(a.batch), b.dims(b.batch)) || !slices.Equal(a.dims(a.contract), b.dims(b.contract)) {
		return tensor.DotGeneral(x, y, d.BatchA, d.ContractA, d.BatchB, d.ContractB) // reports the mismatch
	}
	shape := slices.Concat(a.dims(a.batch), a.dims(a.free()), b.dims(b.free()))
	a, b = a.squeezed(), b.squeezed()
	if len(a.contract) == 0 && x.DType().IsFloat() {
		return a.spread(0, len(b.free())).Mul(b.spread(len(a.free()), 0)).Reshape(shape...)
	}
	return tensor.DotGeneral(a.x, b.x, a.batch, a.contract, b.batch, b.contract).Reshape(shape...)
}

// dotOperand is an operand of a dot-general with the roles of its axes.
type dotOperand struct {
	x               tensor.Value
	batch, contract []int
}

// free returns the other axes.
func (o dotOperand) free() []int {
	return slices.DeleteFunc(axesRange(0, o.x.Rank()), func(axis int) bool {
		return slices.Contains(o.batch, axis) || slices.Contains(o.contract, axis)
	})
}

func (o dotOperand) dims(axes []int) (dims []int) {
	for _, axis := range axes {
		dims = append(dims, o.x.Dim(axis))
	}
	return dims
}

func (o dotOperand) squeezed() dotOperand {
	kept := slices.DeleteFunc(axesRange(0, o.x.Rank()), func(axis int) bool { return o.x.Dim(axis) == 1 })
	renumber := func(axes []int) (out []int) {
		for _, axis := range axes {
			if i := slices.Index(kept, axis); i >= 0 {
				out = append(out, i)
			}
		}
		return out
	}
	return dotOperand{o.x.Reshape(o.dims(kept)...), renumber(o.batch), renumber(o.contract)}
}

// spread returns an operand without contracted axes in the order of the result, with axes of length 1 before and after
// its free ones.
func (o dotOperand) spread(before, after int) tensor.Value {
	one := []int{1}
	shape := slices.Concat(o.dims(o.batch), slices.Repeat(one, before), o.dims(o.free()), slices.Repeat(one, after))
	return o.x.Transpose(slices.Concat(o.batch, o.free())...).Reshape(shape...)
}
