package reduce

import "github.com/drey-sampler/drey/pkg/tensor"

// ArrangeSmall is Arrange with limits so low that a few rows are sorted and split.
func ArrangeSmall(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	return arrange(f, data, layoutLimits{rows: 2, step: 1})
}
