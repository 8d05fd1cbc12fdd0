package dataset

// Sums without rounding, so that moments depend neither on the order of the rows nor on their division into parts.

import (
	"math"
	"math/big"
	"math/bits"
)

const (
	mantissaBits = 52
	exponents    = 1 << 11
	unitExponent = -1074 // every float64 is a multiple of this power of 2
)

// exactSums holds the number of some finite values, their sum in units of 2^unitExponent, and the sum of their squares
// in the square of that unit. The integers are immutable, and nil if Count is 0.
type exactSums struct {
	Count   int      `json:"count"`
	Sum     *big.Int `json:"sum,omitempty"`
	Squares *big.Int `json:"squares,omitempty"`
}

func (s exactSums) plus(t exactSums) exactSums {
	switch {
	case s.Count == 0:
		return t
	case t.Count == 0:
		return s
	}
	return exactSums{Count: s.Count + t.Count, Sum: new(big.Int).Add(s.Sum, t.Sum), Squares: new(big.Int).Add(s.Squares, t.Squares)}
}

// moments returns the mean and the sum of squared deviations from it, both correctly rounded.
func (s exactSums) moments() (mean, squares float64) {
	if s.Count <= 0 || s.Sum == nil || s.Squares == nil {
		return 0, 0
	}
	n := big.NewInt(int64(s.Count))
	mean, _ = new(big.Rat).SetFrac(s.Sum, new(big.Int).Lsh(n, -unitExponent)).Float64()
	deviations := new(big.Int).Mul(n, s.Squares)
	deviations.Sub(deviations, new(big.Int).Mul(s.Sum, s.Sum))
	squares, _ = new(big.Rat).SetFrac(deviations, new(big.Int).Lsh(n, -2*unitExponent)).Float64()
	return mean, squares
}

// accumulator is a large superaccumulator (Neal 2015, arXiv:1505.05571): it adds mantissas as integers, in one bin for
// each sign and exponent.
type accumulator struct {
	count int
	bins  [2 * exponents]struct {
		sum     [2]uint64 // the least significant word first
		squares [3]uint64
	}
}

// add adds x, which must be finite.
func (a *accumulator) add(x float64) {
	word := math.Float64bits(x)
	index, mantissa := word>>mantissaBits, word&(1<<mantissaBits-1)
	if index%exponents != 0 {
		mantissa |= 1 << mantissaBits
	}
	bin := &a.bins[index]
	var carry uint64
	bin.sum[0], carry = bits.Add64(bin.sum[0], mantissa, 0)
	bin.sum[1] += carry
	high, low := bits.Mul64(mantissa, mantissa)
	bin.squares[0], carry = bits.Add64(bin.squares[0], low, 0)
	bin.squares[1], carry = bits.Add64(bin.squares[1], high, carry)
	bin.squares[2] += carry
	a.count++
}

func (a *accumulator) sums() exactSums {
	if a.count == 0 {
		return exactSums{}
	}
	s := exactSums{Count: a.count, Sum: new(big.Int), Squares: new(big.Int)}
	for index := range a.bins {
		bin := &a.bins[index]
		if bin.sum == [2]uint64{} {
			continue
		}
		shift := uint(max(index%exponents, 1) - 1)
		sum := shifted(bin.sum[:], shift)
		if index >= exponents {
			sum.Neg(sum)
		}
		s.Sum.Add(s.Sum, sum)
		s.Squares.Add(s.Squares, shifted(bin.squares[:], 2*shift))
	}
	return s
}

// shifted returns the integer with the given words, times 2^shift.
func shifted(words []uint64, shift uint) *big.Int {
	out := new(big.Int)
	for i, word := range words {
		x := new(big.Int).SetUint64(word)
		out.Add(out, x.Lsh(x, shift+64*uint(i)))
	}
	return out
}
