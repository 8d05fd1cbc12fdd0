package module

import (
	"math"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// vectorElement writes one elementwise operation on a vector; truth values are masks.
func (l *nest) vectorElement(n *tensor.Node, push func(i int)) {
	a := l.e.a
	d := n.In[0].DType()
	switch n.Op {
	case tensor.OpSelect:
		l.choose(push)
		return
	case tensor.OpConvert:
		push(0)
		if d == tensor.Bool {
			l.oneWhere(n.DType)
		}
		return
	case tensor.OpBitcast:
		push(0)
		return
	case tensor.OpIsFinite:
		push(0)
		a.simd(simdOf(tensor.OpAbs, d))
		l.constant(tensor.EncodeFloat(d, math.Inf(1)))
		a.simd(simdOf(tensor.OpLt, d))
		return
	case tensor.OpShl, tensor.OpShr:
		l.shift(n, d, push)
		return
	}
	if d == tensor.Bool && (n.Op == tensor.OpEq || n.Op == tensor.OpNe) {
		push(0)
		push(1)
		a.simd(vXor)
		if n.Op == tensor.OpEq {
			a.simd(vNot)
		}
		return
	}
	// Where one operand of a minimum or maximum is a constant that is neither NaN nor zero, only the other one can be NaN, and zeros need no
	// ordering: "c if it is strictly beyond x, else x" is the same.
	if c := l.ClampConstant(n); c >= 0 && n.DType.IsFloat() {
		push(1 - c)
		push(c)
		a.simd(simdOf(n.Op, d))
		return
	}
	a.operate(n.Op, d, push)
}

// oneWhere makes ones and zeros of dtype d of the mask on the stack.
func (l *nest) oneWhere(d tensor.DType) {
	one := uint64(1)
	if d.IsFloat() {
		one = tensor.EncodeFloat(d, 1)
	}
	l.constant(one)
	l.e.a.simd(vAnd)
}

// constant pushes a constant in all lanes.
func (l *nest) constant(bits uint64) {
	if l.Lanes == 4 {
		bits = bits<<32 | bits&math.MaxUint32
	}
	l.e.v128c(bits)
}

// shift writes a shift of all lanes by one scalar count.
func (l *nest) shift(n *tensor.Node, d tensor.DType, push func(i int)) {
	a := l.e.a
	push(0)
	l.e.push(l.e.p.View(n.In[1]).Root)
	if l.Lanes == 4 {
		op := map[tensor.Op]int{tensor.OpShl: vI32Shl, tensor.OpShr: vI32ShrU}[n.Op]
		if n.Op == tensor.OpShr && d.IsSigned() {
			op = vI32ShrS
		}
		a.simd(op)
		return
	}
	a.op(opI32WrapI64)
	switch {
	case n.Op == tensor.OpShl:
		a.simd(vI64Shl)
	case d.IsSigned():
		a.simd(vI64ShrS)
	default:
		a.simd(vI64ShrU)
	}
}

// reduce adds the current unit to a reduction.
func (l *nest) reduce(p *pointers, n *tensor.Node, at, index int) {
	a := l.e.a
	for _, s := range l.Sums {
		if s.Node != n {
			continue
		}
		lane := l.lanesOf(s)[index%4/l.Lanes]
		a.get(lane)
		switch {
		case l.vector:
			l.operand(p, n, 0, at)
			a.simd(simdOf(tensor.OpAdd, n.DType))
		case l.Lanes > 1: // the other lanes get +0, which changes none: they began with +0, so that none is -0
			l.e.v128c(0)
			l.operand(p, n, 0, at)
			a.simd(l.floats().replace)
			a.op(byte(index % l.Lanes))
			a.simd(simdOf(tensor.OpAdd, n.DType))
		default:
			l.operand(p, n, 0, at)
			l.e.add(n.DType)
		}
		a.set(lane)
		return
	}
	for _, m := range l.Folds {
		if m.Node == n {
			l.fold(p, m, at)
		}
	}
}

// fold combines the current unit with an accumulator in memory.
func (l *nest) fold(p *pointers, m *schedule.Fold, at int) {
	a := l.e.a
	st := m.Acc.Strides[len(l.Dims)-1]
	ptr := p.of(m.Acc)
	off := m.Acc.Addr + at*st
	a.get(ptr)
	if l.vector {
		a.operate(foldOp(m.Node.Op), m.Node.DType, func(i int) {
			if i == 1 {
				l.operand(p, m.Node, 0, at)
				return
			}
			a.get(ptr)
			a.simdMem(vLoad, off)
		})
		a.simdMem(vStore, off)
		return
	}
	a.get(ptr)
	a.load(m.Node.DType, off)
	acc := a.newLocal(typeOf(m.Node.DType))
	a.set(acc)
	l.operand(p, m.Node, 0, at)
	x := a.newLocal(typeOf(m.Node.DType))
	a.set(x)
	l.e.combine(foldOp(m.Node.Op), m.Node.DType, acc, x)
	a.store(m.Node.DType, off)
}

// foldOp is the elementwise operation that a reduction repeats.
func foldOp(op tensor.Op) tensor.Op {
	switch op {
	case tensor.OpReduceSum:
		return tensor.OpAdd
	case tensor.OpReduceProd:
		return tensor.OpMul
	case tensor.OpReduceMin:
		return tensor.OpMin
	case tensor.OpReduceMax:
		return tensor.OpMax
	case tensor.OpReduceAny:
		return tensor.OpOr
	}
	return tensor.OpAnd
}

// combine pushes op applied to two locals of dtype d.
func (e *writer) combine(op tensor.Op, d tensor.DType, x, y local) {
	proto := tensor.Zeros(d)
	n := &tensor.Node{Op: op, DType: d, In: []tensor.Value{proto, proto}}
	e.element(n, func(i int) {
		if i == 0 {
			e.a.get(x)
		} else {
			e.a.get(y)
		}
	})
}

// total pushes the sum of the lanes of a sum.
func (l *nest) total(s *schedule.LaneSum) {
	lanes := l.lanesOf(s)
	switch l.Lanes {
	case 1:
		l.e.joinFour(s.Node.DType, func(k int) { l.e.a.get(lanes[k]) })
	case 2:
		l.e.joinPairs(lanes, l.e.a.newLocal(tV128))
	default:
		l.e.joinLanes(singles, lanes)
	}
}

// finish turns sums over the whole domain into scalars, and keeps accumulated scalars at hand.
func (l *nest) finish() {
	e := l.e
	for _, s := range l.Sums {
		if !s.Full {
			continue
		}
		v := s.Node.Results()[0]
		x := e.a.newLocal(typeOf(s.Node.DType))
		l.total(s)
		e.a.set(x)
		e.remember(v, x)
		e.spill(v, x)
	}
}
