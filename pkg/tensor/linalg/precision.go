package linalg

import "github.com/drey-sampler/drey/pkg/tensor"

// rounding returns the unit roundoff of the dtype of x.
func rounding(x tensor.Value) float64 {
	if x.DType() != tensor.F64 {
		return 0x1p-24
	}
	return 0x1p-53
}

// smallestNormal returns the smallest positive normal number of the dtype of x.
func smallestNormal(x tensor.Value) float64 {
	if x.DType() != tensor.F64 {
		return 0x1p-126
	}
	return 0x1p-1022
}

// powerOfTwoBelow rounds a positive normal number down to a power of 2, by clearing its fraction.
func powerOfTwoBelow(x tensor.Value) tensor.Value {
	if x.DType() != tensor.F64 {
		return x.Bitcast(tensor.I32).Shr(23).Shl(23).Bitcast(tensor.F32)
	}
	return x.Bitcast(tensor.I64).Shr(52).Shl(52).Bitcast(tensor.F64)
}
