package native

import "encoding/binary"

// WebAssembly's instructions by number, as far as the compiler asks for them by name. Those on vectors have 0x100 more.
const (
	opI32Load  = 0x28
	opI64Load  = 0x29
	opF32Load  = 0x2a
	opF64Load  = 0x2b
	opI32Load8 = 0x2d
	opF64Store = 0x39
	opI32Eqz   = 0x45
	opI32Eq    = 0x46
	opI32Ne    = 0x47
	opI64Eqz   = 0x50
	opI64Eq    = 0x51
	opF32Eq    = 0x5b
	opF64Eq    = 0x61
	opI32Count = 0x69
	opI32Add   = 0x6a
	opI64Count = 0x7b
	opI64Add   = 0x7c
	opF32Abs   = 0x8b
	opF64Abs   = 0x99
	opWrap     = 0xa7
	opExtendS  = 0xac
	opExtendU  = 0xad
	opConvert  = 0xb2
	opI32Bits  = 0xbc

	vector       = 0x100
	vLoad        = vector + 0x00
	vLoadSplat32 = vector + 0x09
	vStore       = vector + 0x0b
	vLoad64      = vector + 0x5d
	replaceF64   = vector + 0x22

	truncate = 0x200 // and the numbers after the prefix 0xfc
)

// loaded returns the type that a load gives.
func loaded(op int) byte {
	switch op {
	case opI64Load:
		return typeI64
	case opF32Load:
		return typeF32
	case opF64Load:
		return typeF64
	case vLoad, vLoadSplat32, vLoad64:
		return typeV128
	}
	return typeI32
}

// whole reports whether what a load gives can be an operand of another instruction.
func whole(load int) bool {
	return load == opI32Load || load == opI64Load || load == opF32Load || load == opF64Load || load == vLoad
}

// ordinal returns the place of a comparison among those of its type, and the type.
func ordinal(op int) (int, byte) {
	switch {
	case op >= opF64Eq:
		return op - opF64Eq, typeF64
	case op >= opF32Eq:
		return op - opF32Eq, typeF32
	case op >= opI64Eq:
		return op - opI64Eq, typeI64
	}
	return op - opI32Eq, typeI32
}

// scalar reads an instruction on numbers.
func (r *reader) scalar(op int) {
	switch {
	case op == opI32Eqz || op == opI64Eqz:
		e := r.pop()
		if e.test != nil {
			t := *e.test
			t.not = !t.not
			r.stack = append(r.stack, entry{test: &t})
			return
		}
		r.stack = append(r.stack, entry{test: &test{op: op + 1, x: r.register(e), y: number32(0)}})
	case op < opI32Count-2:
		y, x := r.pop(), r.pop()
		r.stack = append(r.stack, entry{test: &test{op: op, x: r.register(x), y: r.operand(y)}})
	case op >= opWrap:
		r.conversion(op)
	default:
		r.arithmetic(op)
	}
}

// operand returns an entry as an instruction takes it that reads memory.
func (r *reader) operand(e entry) operand {
	if e.test != nil || e.kind == inMemory && !whole(int(e.load)) || e.kind == isNumber && int64(int32(e.n)) != e.n {
		return r.register(e)
	}
	return e.operand
}

func (r *reader) arithmetic(op int) {
	t, first := byte(typeI32), opI32Count
	switch {
	case op >= opF64Abs:
		t, first = typeF64, opF64Abs
	case op >= opF32Abs:
		t, first = typeF32, opF32Abs
	case op >= opI64Count:
		t, first = typeI64, opI64Count
	}
	single := op-first < 1
	if t == typeF64 || t == typeF32 {
		single = op-first < 7
	}
	if single {
		r.result(t, instruction{op: op, in: [4]operand{r.register(r.pop())}})
		return
	}
	r.binary(t, op, commutes(op))
}

// commutes reports whether an operation on numbers gives the same for its operands in the other order.
func commutes(op int) bool {
	switch op {
	case 0x6a, 0x6c, 0x71, 0x72, 0x73, 0x7c, 0x7e, 0x83, 0x84, 0x85, 0x92, 0x94, 0xa0, 0xa2:
		return true
	}
	return false
}

// binary reads an operation on two operands, the second of which may stay in memory.
func (r *reader) binary(t byte, op int, commutes bool) {
	y, x := r.pop(), r.pop()
	if commutes && x.test == nil && x.kind != inRegister && (y.test != nil || y.kind == inRegister) {
		x, y = y, x
	}
	a := r.register(x)
	r.result(t, instruction{op: op, in: [4]operand{a, r.operand(y)}})
}

func (r *reader) conversion(op int) {
	e := r.pop()
	t := byte(typeF64)
	switch {
	case op == opExtendU: // registers with an i32 have zeros above it
		r.push(r.register(e))
		return
	case op == opWrap && e.kind == isNumber && e.test == nil:
		r.push(number32(int64(int32(e.n))))
		return
	case op == opWrap || op == opI32Bits:
		t = typeI32
	case op == opExtendS || op == opI32Bits+1:
		t = typeI64
	case op < opConvert || op == opConvert+3 || op == opConvert+8:
		unsupported("instruction %#x", op)
	case op <= 0xb6 || op == 0xbe:
		t = typeF32
	}
	r.result(t, instruction{op: op, in: [4]operand{r.register(e)}})
}

// bulk reads an instruction after the prefix 0xfc.
func (r *reader) bulk(op int) {
	switch {
	case op < 8:
		t := byte(typeI32)
		if op >= 4 {
			t = typeI64
		}
		r.result(t, instruction{op: truncate + op, in: [4]operand{r.register(r.pop())}})
		return
	case op == 10:
		r.at += 2
	case op == 11:
		r.at++
	default:
		unsupported("instruction 0xfc %d", op)
	}
	n, from, to := r.pop(), r.pop(), r.pop()
	if op == 11 && (from.kind != isNumber || from.n != 0) {
		unsupported("memory filled with a number")
	}
	i := instruction{op: opCopy, dst: noValue, in: [4]operand{0: r.address(to, vLoad, 0), 2: n.operand}}
	if n.test != nil || n.kind != isNumber {
		i.in[2] = r.register(n)
	}
	if op == 11 {
		i.op = opFill
	} else {
		i.in[1] = r.address(from, vLoad, 0)
	}
	r.settle(reads)
	r.emit(i)
}

// vector reads an instruction on vectors.
func (r *reader) vector(op int) {
	op += vector
	switch {
	case op == vLoad || op == vLoadSplat32 || op == vLoad64:
		r.uleb()
		offset := r.uleb()
		r.push(r.address(r.pop(), op, offset))
	case op == vStore:
		r.uleb()
		r.store(op, r.uleb())
	case op == vector+0x0c:
		b := r.f.Code[r.at:]
		r.at += 16
		r.push(operand{kind: inMemory, load: vLoad, v: noValue, n: int64(r.f.Constant(binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])))})
	case op >= vector+0x11 && op <= vector+0x14: // the same in all lanes
		r.result(typeV128, instruction{op: op, in: [4]operand{r.register(r.pop())}})
	case op >= vector+0x1b && op <= vector+0x22:
		r.lane(op)
	default:
		r.lanes(op)
	}
}

// lane reads an instruction on one lane of a vector.
func (r *reader) lane(op int) {
	k := int(r.f.Code[r.at])
	r.at++
	types := []byte{typeI32, typeI32, typeI64, typeI64, typeF32, typeF32, typeF64, typeF64}
	i := op - vector - 0x1b
	if op == vector+0x21 && k == 0 {
		r.result(typeF64, instruction{op: opMove, in: [4]operand{r.register(r.pop())}})
		return
	}
	if i%2 == 0 {
		r.result(types[i], instruction{op: op, target: k, in: [4]operand{r.register(r.pop())}})
		return
	}
	y, x := r.pop(), r.pop()
	b := y.operand
	if y.test != nil || y.kind == isNumber || y.kind == inMemory && !whole(int(y.load)) || k == 0 {
		b = r.register(y)
	}
	a := r.register(x)
	if c := r.cur().code; op == replaceF64 && k == 1 && len(c) > 0 && b.kind == inRegister {
		if last := &c[len(c)-1]; last.op == op && last.target == 0 && last.dst == a.v && last.in[1] == b && int(a.v) >= len(r.f.Locals) {
			*last = instruction{op: vector + 0x14, dst: a.v, in: [4]operand{b}} // both lanes
			r.push(a)
			return
		}
	}
	r.result(typeV128, instruction{op: op, target: k, in: [4]operand{a, b}})
}

// lanes reads an instruction on all lanes.
func (r *reader) lanes(op int) {
	switch o := vectorOperations[op-vector]; o.form {
	case oneVector:
		x := r.pop()
		if o.with != 0 {
			x = entry{operand: r.register(x)}
		}
		r.result(typeV128, instruction{op: op, in: [4]operand{r.operand(x)}})
	case shifted:
		y, x := r.pop(), r.pop()
		a := r.register(x)
		n := y.operand
		if y.test != nil || y.kind != isNumber {
			n = r.register(y)
		}
		r.result(typeV128, instruction{op: op, in: [4]operand{a, n}})
	case twoVectors, sameVectors, otherVectors, unsigned:
		if o.form == otherVectors { // the second operand comes first in the processor's instruction
			y, x := r.pop(), r.pop()
			r.stack = append(r.stack, y, x)
		}
		r.binary(typeV128, op, o.form == sameVectors)
	default:
		unsupported("vector instruction %#x", op-vector)
	}
}
