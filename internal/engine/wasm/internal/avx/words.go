package avx

import (
	"math"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has what loops of eight 32-bit elements do otherwise than those of doubles. schedule.Plan.HasWordCode lists their
// operations. Doubles enter such a loop only from memory, and leave it only to memory, through a conversion.

// half is the number of words in 128 bits.
const half = 4

// gatherWords returns a register with the words at places 0 … 7, as many as there are.
func (b *body) gatherWords(place func(k int) native.Operand) native.Reg {
	fill := func(first int) native.Reg {
		r := b.room()
		b.V(vmovssLoad, r, 0, place(first))
		for k := first + 1; k < min(first+half, b.count); k++ {
			b.V(vinsertps, r, r, place(k), byte(k-first)<<4)
		}
		return r
	}
	r := fill(0)
	if b.count > half {
		b.V(native.Insert128, r, r, native.Register(fill(half)), 1)
	}
	return r
}

// eachHalf calls f for each half of x that has elements: with a register that has them first, the index of the first, and their number.
func (b *body) eachHalf(x native.Reg, f func(r native.Reg, first, count int)) {
	f(x, 0, min(half, b.count))
	if b.count > half {
		upper := b.room()
		b.UpperHalf(upper, x)
		f(upper, half, b.count-half)
	}
}

// storeWords stores as many words as there are.
func (b *body) storeWords(to native.Operand, x native.Reg) {
	if b.count == words.per {
		b.Store(to, x)
		return
	}
	b.eachHalf(x, func(r native.Reg, first, count int) {
		if count == half {
			b.V(vmovupsStore.Half(), r, 0, moved(to, 4*first))
			return
		}
		for k := range count {
			b.V(vextractps, r, 0, moved(to, 4*(first+k)), byte(k))
		}
	})
}

// moved returns the place some bytes after another.
func moved(o native.Operand, bytes int) native.Operand {
	o.Disp += bytes
	return o
}

// storeWidened stores the words in x, which have dtype from, as doubles.
func (b *body) storeWidened(to native.Operand, x native.Reg, from tensor.DType) {
	widen := vcvtdq2pd
	if from == tensor.F32 {
		widen = vcvtps2pd
	}
	wide := b.room()
	b.eachHalf(x, func(r native.Reg, first, count int) {
		b.V(widen, wide, 0, native.Register(r))
		b.StoreFirst(moved(to, 8*first), wide, count)
	})
}

// convertWords returns a register with the result of a conversion from or to words. One to doubles is left to storeWidened.
func (b *body) convertWords(n *tensor.Node) native.Reg {
	from := n.In[0].DType()
	switch {
	case from == tensor.F64:
		return b.narrowed(b.l.Leaves[n.In[0]].Acc, n.DType)
	case from == tensor.I32 && n.DType == tensor.F32:
		return b.unary(vcvtdq2ps, n)
	case from == tensor.F32 && n.DType == tensor.I32:
		x := b.reg(b.operand(n, 0))
		r, tooHigh := b.room(), b.room()
		b.V(vcmpps, tooHigh, x, b.constant(words.bitsOf(1<<31)), comparisons[tensor.OpGe])
		b.V(vcmpps, r, x, native.Register(x), comparisons[tensor.OpEq])
		b.V(native.AndPD, r, r, native.Register(x)) // NaN gives 0
		b.V(vcvttps2dq, r, 0, native.Register(r))   // the least integer where out of range
		b.V(native.XorPD, r, r, native.Register(tooHigh))
		return r
	}
	return b.copied(n)
}

// narrowed returns a register with the doubles of an access, converted to F32 or I32.
func (b *body) narrowed(a schedule.Access, to tensor.DType) native.Reg {
	convert := func(first int) native.Reg {
		x := b.place(a, first)
		if inner(a) != 8 {
			x = native.Register(b.gatherDoubles(min(half, b.count-first), func(k int) native.Operand { return b.place(a, first+k) }))
		}
		r := b.room()
		if to == tensor.F32 {
			b.V(vcvtpd2ps, r, 0, x)
			return r
		}
		y := b.reg(x)
		b.V(native.ComparePD, r, y, native.Register(y), comparisons[tensor.OpEq])
		b.V(native.AndPD, r, r, native.Register(y)) // NaN gives 0
		b.V(native.MinPD, r, r, b.machine.constant(math.Float64bits(math.MaxInt32)))
		b.V(vcvttpd2dq, r, 0, native.Register(r)) // the least integer where too low
		return r
	}
	r := convert(0)
	if b.count > half {
		b.V(native.Insert128, r, r, native.Register(convert(half)), 1)
	}
	return r
}

// wordInstruction returns the instruction of an operation on two 32-bit integers that 64-bit ones lack.
func wordInstruction(op tensor.Op, d tensor.DType) (_ native.Instruction, ok bool) {
	switch {
	case op == tensor.OpMul:
		return vpmulld, true
	case op == tensor.OpMin && d.IsSigned():
		return vpminsd, true
	case op == tensor.OpMin:
		return vpminud, true
	case op == tensor.OpMax && d.IsSigned():
		return vpmaxsd, true
	case op == tensor.OpMax:
		return vpmaxud, true
	}
	return native.Instruction{}, false
}

// shiftWords writes dst = x shifted by k bits, as n does.
func (b *body) shiftWords(n *tensor.Node, dst, x native.Reg, k int) {
	const left, logical, arithmetic = 6, 2, 4
	way := native.Reg(logical)
	switch {
	case n.Op == tensor.OpShl:
		way = left
	case n.DType.IsSigned():
		way = arithmetic
	}
	b.V(vpshiftd, way, dst, native.Register(x), byte(k))
}

// addWords adds the elements of x to the four lanes of a sum, in order.
func (b *body) addWords(sum, x native.Reg) {
	b.eachHalf(x, func(r native.Reg, _, count int) {
		if count == half {
			b.V(vaddps.Half(), sum, sum, native.Register(r))
			return
		}
		t := b.room()
		b.V(vaddps.Half(), t, sum, native.Register(r))
		b.V(vblendps.Half(), sum, sum, native.Register(t), 1<<count-1)
	})
}

// totalOfWords writes dst = (l0+l2)+(l1+l3) of the lanes in x, and changes x.
func (m *machine) totalOfWords(dst, x native.Reg) {
	m.V(native.HighPair, dst, x, native.Register(x))
	m.V(vaddps.Half(), dst, x, native.Register(dst))
	m.V(vmovshdup, x, 0, native.Register(dst))
	m.V(vaddss, dst, dst, native.Register(x))
}

// isFlat reports whether a loop of words over rows finds all its elements one after the other, so that a vector need not end with a row.
func (b *body) isFlat() bool {
	l := b.l
	if b.f != words || len(l.Dims) != 2 || len(l.Sums)+len(l.Folds) > 0 {
		return false
	}
	for _, a := range l.Accesses {
		if a.Strides[0] != inner(*a)*l.Dims[1] {
			return false
		}
	}
	return true
}
