package module

import "github.com/drey-sampler/drey/pkg/tensor"

// On amd64 wazero 1.12 makes several instructions of some of WebAssembly's, and changes registers in them that it may have stored for lack of
// others: it reads them again as they were before. After a few loops it lacks registers nearly always. So what takes more than one such step is
// written here in instructions that take one.

// inverse has comparisons that are the opposite of a simpler one.
var inverse = map[int]int{vI64Ne: vI64Eq, vI64LeS: vI64GtS, vI64GeS: vI64LtS, vI32Ne: vI32Eq, vI32LtU: vI32GeU, vI32GtU: vI32LeU}

// operate writes an operation that simdOp has: push(i) pushes operand i.
func (a *asm) operate(op tensor.Op, d tensor.DType, push func(i int)) {
	if d.IsFloat() && (op == tensor.OpMin || op == tensor.OpMax) {
		a.extreme(op, d, push)
		return
	}
	push(0)
	if op.IsBinary() {
		push(1)
	}
	code := simdOf(op, d)
	if simple, ok := inverse[code]; ok {
		a.simd(simple)
		code = vNot
	}
	a.simd(code)
}

// held pushes an operand once and keeps it in a local.
func (a *asm) held(push func(i int), i int) local {
	x := a.newLocal(tV128)
	push(i)
	a.set(x)
	return x
}

// choose writes a selection: y ^ (x^y)&mask.
func (l *nest) choose(push func(i int)) {
	a := l.e.a
	y := a.held(push, 2)
	a.get(y)
	push(1)
	a.get(y)
	a.simd(vXor)
	push(0)
	a.simd(vAnd)
	a.simd(vXor)
}

// extreme writes a minimum or maximum of floats. Of equal numbers both orders give both: their bits together are -0 for the minimum, and
// what they share is +0 for the maximum. NaN or any number is NaN; for the maximum it is added.
func (a *asm) extreme(op tensor.Op, d tensor.DType, push func(i int)) {
	x, y := a.held(push, 0), a.held(push, 1)
	both := func(code int, x, y local) {
		a.get(x)
		a.get(y)
		a.simd(code)
	}
	both(simdOf(op, d), x, y)
	both(simdOf(op, d), y, x)
	if op == tensor.OpMin {
		a.simd(vOr)
		return
	}
	a.simd(vAnd)
	for _, v := range []local{x, y} {
		both(simdOf(tensor.OpNe, d), v, v)
		a.simd(vOr)
	}
}

// fromU64 turns a u64 on the stack into a float: halves of numbers that are too large for an i64, with an odd last bit where one is lost.
func (e *writer) fromU64(to tensor.DType) {
	a := e.a
	x := a.newLocal(tI64)
	a.set(x)
	signed := byte(opF32CvtI32S + 2)
	times := byte(opF64Mul - f32Distance)
	if to == tensor.F64 {
		signed, times = opF64CvtI32S+2, opF64Mul
	}
	a.get(x)
	a.op(signed)
	for _, op := range []byte{opI64ShrU, opI64And} {
		a.get(x)
		a.i64c(1)
		a.op(op)
	}
	a.op(opI64Or)
	a.op(signed)
	e.constant(to, tensor.EncodeFloat(to, 2))
	a.op(times)
	a.get(x)
	a.i64c(0)
	a.op(opI64GeS)
	a.sel()
}
