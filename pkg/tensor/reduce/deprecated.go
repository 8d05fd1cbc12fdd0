package reduce

import "github.com/drey-sampler/drey/pkg/tensor"

// Still is the former name of HoistFixed.
//
// Deprecated: Use [HoistFixed].
func Still(f *tensor.Func, moves []bool) (before, rest *tensor.Func, err error) {
	return HoistFixed(f, moves)
}

// Ahead is the former name of HoistSums.
//
// Deprecated: Use [HoistSums].
func Ahead(f *tensor.Func) (before, rest *tensor.Func, err error) { return HoistSums(f) }

// Beforehand is the former name of HoistRows.
//
// Deprecated: Use [HoistRows].
func Beforehand(f *tensor.Func, last int) (before, rest *tensor.Func, err error) {
	return HoistRows(f, last)
}

// Once is the former name of HoistData.
//
// Deprecated: Use [HoistData].
func Once(f *tensor.Func, data func(param int) *tensor.Array) (*tensor.Func, []*tensor.Array, error) {
	return HoistData(f, data)
}

// Constants is the former name of LiftConstants.
//
// Deprecated: Use [LiftConstants].
func Constants(f *tensor.Func) (*tensor.Func, []*tensor.Array, error) { return LiftConstants(f) }
