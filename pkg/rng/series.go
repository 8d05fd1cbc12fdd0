package rng

import (
	"github.com/drey-sampler/drey/internal/compiler/expand"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Series is an indexed sequence of random 64-bit words, for kernels whose steps are cheaper than Philox: a word takes a
// sixth of the operations. The words come from SplitMix64 (Steele, Lea & Flood 2014, "Fast splittable pseudorandom
// number generators"), seeded with an output of the same generator.
type Series struct{ seed tensor.Value }

// Series returns the key's series. Its seed is the key's seed folded, as by Fold, first with 1<<32 | purpose<<24 |
// leaf, an index that no other fold uses, and then with chain<<32 | draw.
func (k Key) Series() Series {
	place := k.Chain.Convert(tensor.U64).Shl(32).Or(k.Draw.Convert(tensor.U64))
	return Series{k.Seed}.Part(tensor.In(k.Seed, k.purposeWord()).Convert(tensor.U64).Or(uint64(1 << 32))).Part(place)
}

// Part returns an independent series for each integer n ≥ 0. Its seed is word n, which must not be used for anything
// else.
func (s Series) Part(n tensor.Value) Series { return Series{s.WordAt(n)} }

// Fold is Part for an index that is known at trace time.
func (s Series) Fold(n int) Series { return Series{s.Word(n)} }

// Word returns word n ≥ 0, u64[].
func (s Series) Word(n int) tensor.Value { return Key{Seed: s.seed}.Fold(n).Seed }

// WordAt is Word for a traced index.
func (s Series) WordAt(n tensor.Value) tensor.Value { return Key{Seed: s.seed}.FoldAt(n).Seed }

// UniformAt is Uniform for a traced index.
func (s Series) UniformAt(n tensor.Value) tensor.Value { return uniformOf(s.WordAt(n)) }

// Uniform returns a number in (0, 1) of the trace's float type, from word n.
func (s Series) Uniform(n int) tensor.Value { return uniformOf(s.Word(n)) }

// Uniforms returns uniform numbers in (0, 1) from words 0, 1, …, in row-major order.
func (s Series) Uniforms(shape ...int) tensor.Value {
	return uniformOf(s.words(0, tensor.NumElements(shape))).Reshape(shape...)
}

// Normals returns standard normal numbers of the trace's float type. The first half of the words supply the u of
// Key.Normal and the second half the v. The first half of the results use the cosine.
func (s Series) Normals(shape ...int) tensor.Value {
	n := tensor.NumElements(shape)
	half := (n + 1) / 2
	if n > 2 {
		half += half % 2 // fill whole SIMD vectors
	}
	a, b := expand.NormalPair(uniformOf(s.words(0, half)), uniformOf(s.words(half, half)))
	return tensor.Concat(0, a, b).Slice(0, 0, n).Reshape(shape...)
}

// mostListed is the largest number of words whose offsets from the seed are stored as program constants. Loops over
// constants use the widest SIMD vectors, whereas loops over a counter do not.
const mostListed = 1024

// words returns n consecutive words starting at index first, as u64[n].
func (s Series) words(first, n int) tensor.Value {
	if n <= 2*scalarBlocks {
		each := make([]any, n)
		for i := range each {
			each[i] = s.Word(first + i)
		}
		return tensor.Stack(0, each...)
	}
	steps := tensor.Iota(tensor.U64, 0, n).Add(uint64(first + 1)).Mul(uint64(goldenGamma))
	if n <= mostListed {
		listed := tensor.NewArray(tensor.U64, []int{n})
		for i := range listed.Bits {
			listed.Bits[i] = uint64(first+1+i) * uint64(goldenGamma)
		}
		steps = tensor.In(s.seed, listed)
	}
	return Key{}.mixed(s.seed.Add(steps)).Seed
}

// uniformOf returns numbers on the grid of Uniform53 or Uniform24, from the upper bits of words.
func uniformOf(words tensor.Value) tensor.Value {
	if tensor.FloatType(words) == tensor.F32 {
		return Uniform24(words.Shr(32).Convert(tensor.U32))
	}
	return words.Shr(12).Or(uint64(oneBits64)).Bitcast(tensor.F64).Sub(below64)
}

// Below returns two uniform integers, i32[] in [0, m) and [0, n), from the two halves of a word. Each value's
// probability is biased by at most 2^-32.
func Below(word tensor.Value, m, n int) (a, b tensor.Value) {
	scaled := func(half tensor.Value, n int) tensor.Value { return half.Mul(uint64(n)).Shr(32).Convert(tensor.I32) }
	return scaled(word.Shr(32), m), scaled(word.And(uint64(mask32)), n)
}
