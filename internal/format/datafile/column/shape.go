package column

// This file has the shapes of columns, and the places of their elements.

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// SizeIs reports whether an array of the given shape has n elements.
func SizeIs(shape []int, n int) bool {
	size := 1
	for _, d := range shape {
		if d < 0 || d > 0 && size > (1<<50)/d {
			return false
		}
		size *= d
	}
	return size == n
}

// RowPlace returns a function that names the elements of a column in messages. Rows count from before+1.
func RowPlace(name string, shape []int, before int) func(int) string {
	per := tensor.NumElements(shape[1:])
	return func(i int) string {
		return fmt.Sprintf("column %s, row %d%s", name, before+i/per+1, Index(shape[1:], i%per))
	}
}

// MaxAxes limits the nesting depth of arrays.
const MaxAxes = 32

// FortranIndex maps a row-major position to a column-major one.
func FortranIndex(shape []int) func(int) int {
	return func(i int) int {
		out, stride := 0, 1
		for _, d := range shape {
			stride *= d
		}
		for k := len(shape) - 1; k >= 0; k-- {
			stride /= shape[k]
			out += i % shape[k] * stride
			i /= shape[k]
		}
		return out
	}
}

// Rows returns the number of rows of the first usable column.
func (cs Columns) Rows() int {
	for i := range cs {
		if c := cs[i].Known(); c.Err == nil && len(c.Shape) > 0 {
			return c.Shape[0]
		}
	}
	return 0
}
