package avx

import (
	"math"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// bits has the operations that are the same for elements of any size.
var bits = map[tensor.Op]native.Instruction{tensor.OpAnd: native.AndPD, tensor.OpOr: native.OrPD, tensor.OpXor: native.XorPD}

// Immediates of ComparePD and RoundPD: comparisons are quiet, and false of NaN but for "not equal".
var (
	comparisons = map[tensor.Op]byte{tensor.OpEq: 0, tensor.OpNe: 4, tensor.OpLt: 0x11, tensor.OpLe: 0x12, tensor.OpGe: 0x1d, tensor.OpGt: 0x1e}
	roundings   = map[tensor.Op]byte{tensor.OpRound: 8, tensor.OpFloor: 9, tensor.OpCeil: 10, tensor.OpTrunc: 11}
)

// element returns a register with the result of an elementwise operation; truth values are masks.
func (b *body) element(n *tensor.Node) native.Reg {
	d := n.In[0].DType()
	switch n.Op {
	case tensor.OpSelect:
		mask, no := b.reg(b.operand(n, 0)), b.reg(b.operand(n, 2))
		yes := b.operand(n, 1)
		r := b.result()
		if b.f == words {
			b.V(vblendvps, r, no, yes, byte(mask)<<4)
		} else {
			b.Select(r, no, yes, mask)
		}
		return r
	case tensor.OpConvert:
		if d != tensor.Bool && b.f == words {
			return b.convertWords(n)
		}
		if d != tensor.Bool {
			return b.copied(n)
		}
		one := uint64(1)
		if n.DType.IsFloat() {
			one = b.f.bitsOf(1)
		}
		return b.with(native.AndPD, n, one)
	case tensor.OpBitcast:
		return b.copied(n)
	case tensor.OpShl, tensor.OpShr:
		return b.shift(n, d)
	}
	switch {
	case d.IsFloat():
		return b.float(n)
	case d == tensor.Bool:
		return b.truth(n)
	}
	return b.int(n, d)
}

// result returns a register for the result of the current instruction's last step: one of an operand that nobody needs any more, if there is any.
func (b *body) result() native.Reg {
	for r, v := range b.held {
		if v != nil && v.after(b.now) < 0 {
			b.held[r], v.reg = nil, -1
			b.locked[r] = true
			return native.Reg(r)
		}
	}
	return b.room()
}

// copied returns a register with n's operand.
func (b *body) copied(n *tensor.Node) native.Reg {
	x := b.operand(n, 0)
	r := b.result()
	if x.Mem || x.Reg != r {
		b.Load(r, x)
	}
	return r
}

// with returns a register with x op a constant, x being n's operand.
func (b *body) with(op native.Instruction, n *tensor.Node, c uint64) native.Reg {
	x := b.reg(b.operand(n, 0))
	r := b.result()
	b.V(op, r, x, b.constant(c))
	return r
}

// unary returns a register with op of n's operand.
func (b *body) unary(op native.Instruction, n *tensor.Node, immediate ...byte) native.Reg {
	x := b.operand(n, 0)
	r := b.result()
	b.V(op, r, 0, x, immediate...)
	return r
}

// binary returns a register with x op y.
func (b *body) binary(op native.Instruction, x, y native.Operand, commutes bool, immediate ...byte) native.Reg {
	if commutes && x.Mem {
		x, y = y, x
	}
	first := b.reg(x)
	r := first
	if !x.Mem { // else it was loaded for this
		r = b.result()
	}
	b.V(op, r, first, y, immediate...)
	return r
}

func (b *body) float(n *tensor.Node) native.Reg {
	switch n.Op {
	case tensor.OpNeg:
		return b.with(native.XorPD, n, b.f.sign())
	case tensor.OpAbs:
		return b.with(native.AndPD, n, b.f.sign()-1)
	case tensor.OpIsFinite:
		r := b.with(native.AndPD, n, b.f.sign()-1)
		b.V(b.f.compare, r, r, b.constant(b.f.bitsOf(math.Inf(1))), comparisons[tensor.OpLt])
		return r
	case tensor.OpSqrt:
		return b.unary(b.f.sqrt, n)
	}
	if way, ok := roundings[n.Op]; ok {
		return b.unary(b.f.round, n, way)
	}
	x, y := b.operand(n, 0), b.operand(n, 1)
	switch n.Op {
	case tensor.OpAdd:
		return b.binary(b.f.add, x, y, true)
	case tensor.OpSub:
		return b.binary(b.f.sub, x, y, false)
	case tensor.OpMul:
		return b.binary(b.f.mul, x, y, true)
	case tensor.OpDiv:
		return b.binary(b.f.div, x, y, false)
	}
	if predicate, ok := comparisons[n.Op]; ok {
		return b.binary(b.f.compare, x, y, false, predicate)
	}
	if n.Op != tensor.OpMin && n.Op != tensor.OpMax {
		b.failed = true
		return 0
	}
	op := b.f.min
	if n.Op == tensor.OpMax {
		op = b.f.max
	}
	switch b.l.ClampConstant(n) { // where one operand is neither NaN nor zero, the processor's own instruction will do
	case 0:
		return b.binary(op, x, y, false)
	case 1:
		return b.binary(op, y, x, false)
	}
	return b.extreme(op, x, y)
}

// extreme returns a register with the smaller or larger of x and y; -0 is less than +0, and NaN wins. The processor's own instruction gives the second
// operand where either is NaN or both are zero.
func (b *body) extreme(op native.Instruction, x, y native.Operand) native.Reg {
	first, second := b.reg(x), b.reg(y)
	r, t := b.room(), b.room()
	b.V(op, r, first, native.Register(second))
	b.V(op, t, second, native.Register(first))
	if op == b.f.min {
		b.V(native.OrPD, r, r, native.Register(t))
		return r
	}
	b.V(native.XorPD, t, r, native.Register(t)) // the sign where zeros differ, anything where one is NaN
	b.V(native.OrPD, r, r, native.Register(t))
	b.V(b.f.sub, r, r, native.Register(t))
	return r
}

func (b *body) truth(n *tensor.Node) native.Reg {
	if n.Op == tensor.OpNot {
		return b.with(native.XorPD, n, math.MaxUint64)
	}
	x, y := b.operand(n, 0), b.operand(n, 1)
	if op, ok := bits[n.Op]; ok {
		return b.binary(op, x, y, true)
	}
	if n.Op != tensor.OpEq && n.Op != tensor.OpNe {
		b.failed = true
		return 0
	}
	r := b.binary(native.XorPD, x, y, true)
	if n.Op == tensor.OpEq {
		b.V(native.XorPD, r, r, b.constant(math.MaxUint64))
	}
	return r
}

func (b *body) int(n *tensor.Node, d tensor.DType) native.Reg {
	switch n.Op {
	case tensor.OpNot:
		return b.with(native.XorPD, n, math.MaxUint64)
	case tensor.OpNeg:
		return b.binary(b.f.subInt, b.constant(0), b.operand(n, 0), false)
	}
	if n.Op == tensor.OpAbs && d == tensor.I32 {
		return b.unary(vpabsd, n)
	}
	if !n.Op.IsBinary() {
		b.failed = true
		return 0
	}
	x, y := b.operand(n, 0), b.operand(n, 1)
	if op, ok := wordInstruction(n.Op, d); ok && b.f == words {
		return b.binary(op, x, y, true)
	}
	if op, ok := bits[n.Op]; ok {
		return b.binary(op, x, y, true)
	}
	r := native.Reg(0)
	switch {
	case n.Op == tensor.OpAdd:
		return b.binary(b.f.addInt, x, y, true)
	case n.Op == tensor.OpSub:
		return b.binary(b.f.subInt, x, y, false)
	case n.Op == tensor.OpMul:
		return b.product(b.reg(x), b.reg(y))
	case n.Op == tensor.OpEq, n.Op == tensor.OpNe:
		r = b.binary(b.f.equal, x, y, true)
	case !d.IsSigned():
		b.failed = true
	case n.Op == tensor.OpGt, n.Op == tensor.OpLe:
		r = b.binary(b.f.greater, x, y, false)
	case n.Op == tensor.OpLt, n.Op == tensor.OpGe:
		r = b.binary(b.f.greater, y, x, false)
	default:
		b.failed = true
	}
	if n.Op == tensor.OpNe || n.Op == tensor.OpLe || n.Op == tensor.OpGe {
		b.V(native.XorPD, r, r, b.constant(math.MaxUint64))
	}
	return r
}

// product returns a register with the lower 64 bits of x·y, from products of halves.
func (b *body) product(x, y native.Reg) native.Reg {
	r, t := b.room(), b.room()
	b.ShiftRight(r, x, 32)
	b.V(native.MulLowQ, r, r, native.Register(y))
	b.ShiftRight(t, y, 32)
	b.V(native.MulLowQ, t, t, native.Register(x))
	b.V(native.AddQ, r, r, native.Register(t))
	b.ShiftLeft(r, r, 32)
	b.V(native.MulLowQ, t, x, native.Register(y))
	b.V(native.AddQ, r, r, native.Register(t))
	return r
}

// shift returns a register with n's operand shifted by a constant.
func (b *body) shift(n *tensor.Node, d tensor.DType) native.Reg {
	by := b.l.Plan.View(n.In[1]).Root
	if !schedule.IsConstant(by) {
		b.failed = true
		return 0
	}
	k := int(schedule.Mask(by) % uint64(8*b.f.size))
	x := b.reg(b.operand(n, 0))
	r := b.result()
	if b.f == words {
		b.shiftWords(n, r, x, k)
		return r
	}
	if n.Op == tensor.OpShl {
		b.ShiftLeft(r, x, k)
		return r
	}
	b.ShiftRight(r, x, k)
	if d.IsSigned() && k > 0 { // the sign, which is now bit 63-k, goes into those above it
		s := b.constant(doubles.sign() >> k)
		b.V(native.XorPD, r, r, s)
		b.V(native.SubQ, r, r, s)
	}
	return r
}
