package rng

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/expand"
)

// Series is random words by their numbers, for kernels whose steps cost less than Philox does: a word takes a sixth of the operations. They are those of
// SplitMix64 (Steele, Lea & Flood 2014, "Fast splittable pseudorandom number generators"), from a seed that is a word of the same generator.
type Series struct{ seed tensor.Value }

// Series returns that of the key. Its seed is Fold's of the key's seed, by 1<<32 | purpose<<24 | leaf, which no other part has, and then by
// chain<<32 | draw.
func (k Key) Series() Series {
	place := k.Chain.Convert(tensor.U64).Shl(32).Or(k.Draw.Convert(tensor.U64))
	return Series{k.Seed}.Part(tensor.In(k.Seed, k.purposeWord()).Convert(tensor.U64).Or(uint64(1 << 32))).Part(place)
}

// Part returns an independent series for each whole number ≥ 0. Its seed is the word of that number, which is not to be used besides.
func (s Series) Part(n tensor.Value) Series { return Series{s.WordAt(n)} }

// Fold is Part for a number that is known.
func (s Series) Fold(n int) Series { return Series{s.Word(n)} }

// Word returns word n ≥ 0, u64[].
func (s Series) Word(n int) tensor.Value { return Key{Seed: s.seed}.Fold(n).Seed }

// WordAt is Word for a number that the program computes.
func (s Series) WordAt(n tensor.Value) tensor.Value { return Key{Seed: s.seed}.FoldAt(n).Seed }

// UniformAt is Uniform for such a number.
func (s Series) UniformAt(n tensor.Value) tensor.Value { return uniformOf(s.WordAt(n)) }

// Uniform returns a number in (0, 1) of the trace's float type, from word n.
func (s Series) Uniform(n int) tensor.Value { return uniformOf(s.Word(n)) }

// Uniforms returns such numbers from the words 0, 1, … in row-major order.
func (s Series) Uniforms(shape ...int) tensor.Value {
	return uniformOf(s.words(0, tensor.NumElements(shape))).Reshape(shape...)
}

// Normals returns standard normal numbers of the trace's float type. The first half of the words are the u of Key.Normal and the second half the v; the
// first half of the numbers are those with the cosine.
func (s Series) Normals(shape ...int) tensor.Value {
	n := tensor.NumElements(shape)
	half := (n + 1) / 2
	if n > 2 {
		half += half % 2 // whole vectors
	}
	a, b := expand.NormalPair(uniformOf(s.words(0, half)), uniformOf(s.words(half, half)))
	return tensor.Concat(0, a, b).Slice(0, 0, n).Reshape(shape...)
}

// mostListed is the most words whose steps from the seed are constants of the program: loops over these have the widest vectors, and loops that count have not.
const mostListed = 1024

// words returns n of them from first on, u64[n].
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

// Below returns two whole numbers, i32[] in [0, m) and [0, n), from the halves of a word. No number's probability is off by more than 2^-32.
func Below(word tensor.Value, m, n int) (a, b tensor.Value) {
	scaled := func(half tensor.Value, n int) tensor.Value { return half.Mul(uint64(n)).Shr(32).Convert(tensor.I32) }
	return scaled(word.Shr(32), m), scaled(word.And(uint64(mask32)), n)
}
