package vec

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Matrix returns the f64 array with the given rows, of which there must be at least one.
func Matrix(rows [][]float64) *tensor.Array {
	return tensor.ArrayOf(tensor.F64, []int{len(rows), len(rows[0])}, slices.Concat(rows...))
}

// Vector returns x as an f64 array.
func Vector(x []float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, []int{len(x)}, x) }

// Integers returns x as an i32 array.
func Integers[T int | int32](x []T) *tensor.Array {
	values := make([]float64, len(x))
	for i, v := range x {
		values[i] = float64(v)
	}
	return tensor.ArrayOf(tensor.I32, []int{len(x)}, values)
}
