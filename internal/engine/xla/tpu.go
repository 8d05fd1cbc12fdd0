package xla

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// A TPU has no 64-bit types. Its compiler rewrites an f64 as the sum of two f32 numbers, which has the range of f32,
// about 48 significant bits and no IEEE bit pattern, and it refuses instructions that it cannot rewrite. This file
// replaces them by arithmetic that is right in both representations.

// The range of normal numbers on a TPU.
const (
	tpuSmallest = 0x1p-126
	tpuLargest  = math.MaxFloat32
)

// The layout of an IEEE f64.
const (
	fractionBits = 52
	exponentBias = 1023
	bitsOfOne    = exponentBias << fractionBits
	bitsOf2p52   = (exponentBias + fractionBits) << fractionBits
)

// forTPU replaces the instructions that a TPU lacks.
func forTPU(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	var out tensor.Value
	switch {
	case n.Op == tensor.OpConst && n.DType == tensor.F64:
		out = withinRange(n.Attr.Array)
	case n.Op == tensor.OpSub && n.DType == tensor.F64:
		out = cancelledExponent(in[0], in[1])
	case n.Op == tensor.OpDot && n.DType.IsInt() && n.DType.Bits() == 64:
		tensor.Fail("dot", "a TPU cannot multiply matrices of 64-bit integers: convert them to floats or to i32")
	}
	return []tensor.Value{out}, out.IsValid()
}

// withoutBitcasts replaces the casts between f64 and its bits that remain after forTPU.
func withoutBitcasts(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	switch {
	case n.Op != tensor.OpBitcast || n.DType == in[0].DType():
	case n.DType == tensor.F64:
		return []tensor.Value{fromBits(in[0].Convert(tensor.U64))}, true
	case in[0].DType() == tensor.F64:
		return []tensor.Value{toBits(in[0]).Convert(n.DType)}, true
	}
	return nil, false
}

// uniformBits is the resolution of uniform numbers. They are multiples of 2^-45, so 1 - u is exact in 48 bits and never 0.
const uniformBits = 44

// cancelledExponent computes x - y for two idioms that need all 53 bits of an f64 because the leading ones cancel, and
// returns an absent Value for anything else. One makes a uniform number in (0, 1) from a fraction j (package rng), and
// the other a float from a small integer j (package expand).
func cancelledExponent(x, y tensor.Value) tensor.Value {
	if j, ok := fractionOf(x, bitsOfOne); ok && isSplat(y, math.Float64bits(1-0x1p-53)) {
		return fromInteger(j.Shr(fractionBits - uniformBits)).Add(0.5).Mul(1.0 / (1 << uniformBits))
	}
	if j, ok := fractionOf(y, bitsOf2p52); ok {
		if c, ok := splat(x); ok {
			return tensor.Lift(math.Float64frombits(c) - 0x1p52).Sub(fromInteger(j))
		}
	}
	return tensor.Value{}
}

// fractionOf returns j if v is the f64 with the bits j | exponent.
func fractionOf(v tensor.Value, exponent uint64) (j tensor.Value, ok bool) {
	if cast := v.Node(); cast.Op == tensor.OpBitcast && cast.In[0].DType() == tensor.U64 {
		if or := cast.In[0].Node(); or.Op == tensor.OpOr {
			for i, operand := range or.In {
				if isSplat(operand, exponent) {
					return or.In[1-i], true
				}
			}
		}
	}
	return tensor.Value{}, false
}

// splat returns the bits of a constant whose elements are all equal.
func splat(v tensor.Value) (bits uint64, ok bool) {
	n := v.Node()
	for n.Op == tensor.OpBroadcast || n.Op == tensor.OpReshape {
		n = n.In[0].Node()
	}
	if n.Op != tensor.OpConst || n.Attr.Array == nil || len(n.Attr.Array.Bits) == 0 {
		return 0, false
	}
	all := n.Attr.Array.Bits
	return all[0], slices.Min(all) == slices.Max(all)
}

func isSplat(v tensor.Value, bits uint64) bool {
	got, ok := splat(v)
	return ok && got == bits
}

// halfFraction is half the bits of a fraction. Integers and floats are converted in two such parts, as i32.
const halfFraction = fractionBits / 2

// fromInteger converts a u64 below 2^52 to f64.
func fromInteger(j tensor.Value) tensor.Value {
	part := func(v tensor.Value) tensor.Value { return v.Convert(tensor.I32).Convert(tensor.F64) }
	return part(j.Shr(halfFraction)).Mul(float64(1 << halfFraction)).Add(part(j.And(uint64(1<<halfFraction - 1))))
}

// The layout of an f32, whose bits a TPU does have.
const (
	fractionBits32 = 23
	exponentBias32 = 127
	topExponent32  = 255 // of infinities and NaN
)

// powerOfTwo returns the f64 with a biased f32 exponent, i32: 0 for 0 and infinity for topExponent32.
func powerOfTwo(exponent tensor.Value) tensor.Value {
	return exponent.Shl(fractionBits32).Bitcast(tensor.F32).Convert(tensor.F64)
}

// fromBits returns the f64 with the given bits, u64. Numbers outside a TPU's range become zero or infinite.
func fromBits(bits tensor.Value) tensor.Value {
	const top = 2*exponentBias + 1
	exponent := bits.Shr(fractionBits).Convert(tensor.I32).And(top)
	fraction := bits.And(uint64(1<<fractionBits - 1))
	scale := powerOfTwo(exponent.Sub(exponentBias-exponentBias32).Clamp(0, topExponent32))
	x := fromInteger(fraction).Mul(1.0 / (1 << fractionBits)).Add(1.0).Mul(scale)
	x = tensor.Select(exponent.Eq(top).And(fraction.Ne(0)), math.NaN(), x)
	return tensor.Select(bits.Shr(63).Ne(0), x.Neg(), x)
}

// toBits returns the bits, u64, of an f64. Numbers outside a TPU's range count as zero or infinite.
func toBits(x tensor.Value) tensor.Value {
	single, size := x.Convert(tensor.F32).Bitcast(tensor.I32), x.Abs()
	exponent := single.Shr(fractionBits32).And(topExponent32)
	special := exponent.Eq(topExponent32)
	exponent = tensor.Select(size.Lt(powerOfTwo(exponent)), exponent.Sub(1), exponent) // the conversion rounded up
	scaled := size.Div(powerOfTwo(exponent.Max(1))).Sub(1.0).Mul(float64(1 << halfFraction))
	high := scaled.Floor()
	part := func(v tensor.Value) tensor.Value { return v.Convert(tensor.I32).Convert(tensor.U64) }
	bits := exponent.Add(exponentBias - exponentBias32).Convert(tensor.U64).Shl(fractionBits).
		Add(part(high).Shl(halfFraction)).Add(part(scaled.Sub(high).Mul(float64(1 << halfFraction))))
	bits = tensor.Select(exponent.Le(0), uint64(0), bits)
	bits = tensor.Select(special, math.Float64bits(math.Inf(1)), bits)
	bits = tensor.Select(x.IsNaN(), math.Float64bits(math.NaN()), bits)
	return tensor.Select(single.Lt(0), bits.Or(uint64(1<<63)), bits)
}

// withinRange returns a constant whose finite, non-zero elements are clamped to a TPU's range, so that a bound such as
// the smallest positive number stays one. It returns an absent Value if none is outside.
func withinRange(a *tensor.Array) tensor.Value {
	bits := slices.Clone(a.Bits)
	for i, b := range bits {
		if x := math.Float64frombits(b); x != 0 && !math.IsInf(x, 0) && !math.IsNaN(x) {
			bits[i] = math.Float64bits(math.Copysign(min(max(math.Abs(x), tpuSmallest), tpuLargest), x))
		}
	}
	if slices.Equal(bits, a.Bits) {
		return tensor.Value{}
	}
	return tensor.Lift(&tensor.Array{DType: a.DType, Shape: a.Shape, Bits: bits})
}
