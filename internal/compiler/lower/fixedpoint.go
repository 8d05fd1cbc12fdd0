package lower

// This file sums rows by target in fixed-point arithmetic. Integer additions are associative, so a GPU's atomic ones give
// the same bits in any order. Source: Demmel & Nguyen (2013), "Fast reproducible floating-point summation", where the
// largest term likewise fixes the unit before the terms are rounded to it.

import (
	"github.com/drey-sampler/drey/internal/compiler/scattermax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The layout of an f64. A number with the biased exponent e is less than 2^(e - bias + 1).
const (
	fractionBits      = 52
	bias              = 1023
	nonFiniteExponent = 2047
)

const (
	// sumBits is the size of the largest sum: an i64 without its sign, and a bit for terms that are rounded up.
	sumBits = 62
	// rowsPerAccumulator is the mean number of rows from which a target gets another accumulator, since atomic
	// operations on one address wait for each other.
	rowsPerAccumulator = 256
	// mostAccumulators of a target keep all of a GPU's cache slices busy.
	mostAccumulators = 1024
)

// fixedPointSums returns the sums [targets, …] of the rows [n, …] of each target. Rows whose index is none are left out.
//
// Each element of the result has its own unit, at which its k terms keep 61 - log₂ k bits of the largest. That is no
// less accurate than adding them one by one in f64, however the targets differ in size. Infinities and NaN give what
// they give in floating point. Terms are rounded to multiples of 2^-1022 at best.
func fixedPointSums(rows, idx tensor.Value, targets int) tensor.Value {
	n := idx.Dim(0)
	copies := min(n/rowsPerAccumulator/targets, mostAccumulators)
	if copies < 2 {
		return accumulate(rows, idx, targets).Convert(rows.DType())
	}
	turn := tensor.In(idx, tensor.Iota(tensor.I32, 0, n)).Rem(copies)
	spread := tensor.Select(idx.Ge(0).And(idx.Lt(targets)), turn.Mul(targets).Add(idx), -1)
	partial := accumulate(rows, spread, copies*targets)
	return partial.Reshape(append([]int{copies, targets}, rows.Shape()[1:]...)...).Sum(0).Convert(rows.DType())
}

// accumulate is fixedPointSums with one accumulator for each target, and a result in f64.
func accumulate(rows, idx tensor.Value, targets int) tensor.Value {
	terms := rows.Convert(tensor.F64)
	shape := append([]int{targets}, rows.Shape()[1:]...)
	zeros := func(d tensor.DType, shape ...int) tensor.Value { return tensor.In(terms, tensor.Zeros(d, shape...)) }

	// The counts depend on the index alone, and so leave a sampler's loop.
	counts := zeros(tensor.I32, targets).ScatterAdd(0, idx, tensor.ZerosLike(idx).Add(1))
	countBits := exponentOf(counts.Max(1).Convert(tensor.F64)).Sub(bias-1).BroadcastInDim(shape, []int{0})
	largest := scattermax.Of(zeros(tensor.I32, shape...), idx, exponentOf(terms))
	scale := countBits.Add(largest).Neg().Add(sumBits + bias - 1).Min(bias - 1) // the unit is 2^-scale

	// A sum that is not finite counts its infinite terms instead: upward ones in its low half, downward ones in the high.
	const notFinite, half = -bias, 32
	scale = tensor.Select(largest.Eq(nonFiniteExponent), notFinite, scale)
	ofRow := scale.Take(idx, 0)
	up, down := infinities(terms)
	infinite := up.Convert(tensor.I64).Or(down.Convert(tensor.I64).Shl(half))
	whole := tensor.Select(ofRow.Eq(notFinite), infinite, terms.Mul(powerOfTwo(ofRow)).Round().Convert(tensor.I64))

	sums := zeros(tensor.I64, shape...).ScatterAdd(0, idx, whole)
	infinite = tensor.Select(scale.Eq(notFinite), sums, 0)
	finite := sums.Convert(tensor.F64).Mul(powerOfTwo(scale.Neg()))
	return withInfinities(finite, infinite.Shl(half).Ne(0), infinite.Shr(half).Ne(0))
}

// exponentOf returns the biased exponents, i32, of f64 numbers.
func exponentOf(x tensor.Value) tensor.Value {
	return x.Bitcast(tensor.U64).Shr(fractionBits).Convert(tensor.I32).And(nonFiniteExponent)
}

// powerOfTwo returns 2^k in f64, for k, i32, from -1022 to 1023.
func powerOfTwo(k tensor.Value) tensor.Value {
	return k.Add(bias).Convert(tensor.U64).Shl(fractionBits).Bitcast(tensor.F64)
}
