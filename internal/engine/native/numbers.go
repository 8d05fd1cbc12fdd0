package native

import "math"

// write writes an instruction.
func (m *machine) write(i *instruction) {
	switch {
	case i.op == opNothing:
	case i.op >= opNothing:
		m.own(i)
	case i.op >= truncate:
		m.truncate(i)
	case i.op == vStore || i.op >= 0x36 && i.op <= 0x3a:
		m.keep(i)
	case i.op >= vector+0x11 && i.op <= vector+0x22:
		m.oneLane(i)
	case i.op >= vector:
		m.allLanes(i)
	case i.op >= opWrap:
		m.convert(i)
	case i.op >= opF32Abs:
		m.floats(i)
	default:
		m.integers(i)
	}
}

// own writes an instruction that WebAssembly doesn't have.
func (m *machine) own(i *instruction) {
	switch i.op {
	case opMove:
		m.copyValue(i)
	case opTruth:
		condition := m.flags(i)
		d := m.def(i, noReg)
		m.integer([]byte{0x0f, 0x90 | condition}, false, 0, Register(d)) // its lowest byte
		m.integer([]byte{0x0f, 0xb6}, false, d, Register(d))
	case opSelect:
		m.choice(i)
	case opJump:
		m.jump(i.target)
	case opJumpIf:
		m.jumpIf(i)
	case opReturn:
		m.integer([]byte{0xc7}, false, 0, At(Memory, Mailbox))
		m.int32(0)
		m.Return()
	case opCall:
		m.call(i)
	case opCopy, opFill:
		m.copyBytes(i)
	}
}

// copyValue writes dst = a register, a number or what memory has.
func (m *machine) copyValue(i *instruction) {
	o := i.in[0]
	if o.kind == isNumber {
		d := m.def(i, noReg)
		switch {
		case o.n == 0:
			m.integer([]byte{0x33}, false, d, Register(d))
		case o.n == int64(uint32(o.n)) || o.load == typeI32:
			m.bytes(0x40|byte(d>>3), 0xb8|byte(d&7))
			m.int32(int(int32(o.n)))
		default:
			m.bytes(0x48|byte(d>>3), 0xb8|byte(d&7))
			m.int32(int(int32(o.n)))
			m.int32(int(int32(o.n >> 32)))
		}
		return
	}
	if o.kind == inMemory && o.v == noValue && o.load == vLoad && int(o.n) == m.f.Constant(0, 0) {
		d := m.def(i, noReg)
		m.V(pd(0xef), d, d, Register(d))
		return
	}
	from := m.place(o)
	wish := noReg
	if !from.Mem {
		wish = from.Reg
	}
	m.release(i)
	d := m.def(i, wish)
	switch {
	case !from.Mem && from.Reg == d:
	case !m.isVector(i.dst):
		code, wide := []byte{0x8b}, true
		if o.kind == inMemory {
			wide = o.load == opI64Load
			if o.load == opI32Load8 {
				code = []byte{0x0f, 0xb6}
			}
		}
		m.integer(code, wide, d, from)
	case !from.Mem:
		m.V(ps(0x28), d, 0, from)
	default:
		m.V(loading(o, m.types[i.dst]), d, 0, from)
	}
}

// loading returns the instruction that brings an operand of type t from memory into a vector register.
func loading(o operand, t byte) Instruction {
	if o.kind == inMemory {
		switch o.load {
		case vLoadSplat32:
			return p38(0x18)
		case vLoad64:
			return LoadSD
		}
		t = loaded(int(o.load))
	}
	switch t {
	case typeF32:
		return Instruction{0x10, 1, 2, 0, 0}
	case typeF64:
		return LoadSD
	}
	return ps(0x10)
}

// keep stores.
func (m *machine) keep(i *instruction) {
	x := i.in[1]
	to := m.place(i.in[0])
	if x.kind == isNumber {
		m.release(i)
		switch i.op {
		case 0x3a:
			m.integer([]byte{0xc6}, false, 0, to)
			m.bytes(byte(x.n))
			return
		default:
			m.integer([]byte{0xc7}, i.op == 0x37, 0, to)
			m.int32(int(int32(x.n)))
		}
		return
	}
	r := m.reg(x)
	m.release(i)
	switch i.op {
	case 0x36, 0x37:
		m.integer([]byte{0x89}, i.op == 0x37, r, to)
	case 0x3a:
		m.integer([]byte{0x88}, false, r, to)
	case 0x38:
		m.V(Instruction{0x11, 1, 2, 0, 0}, r, 0, to)
	case opF64Store:
		m.V(storeSD, r, 0, to)
	default:
		m.V(ps(0x11), r, 0, to)
	}
}

// integerCode has the opcodes of instructions on integers, their numbers with a constant, by distance from addition.
var integerCode = map[int]struct{ opcode, constant byte }{
	0: {0x03, 0}, 1: {0x2b, 5}, 7: {0x23, 4}, 8: {0x0b, 1}, 9: {0x33, 6},
}

func (m *machine) integers(i *instruction) {
	op, wide := i.op-opI32Add, false
	if i.op >= opI64Count {
		op, wide = i.op-opI64Add, true
	}
	switch {
	case op < 0:
		y := m.place(i.in[0])
		m.release(i)
		d := m.def(i, noReg)
		m.bytes(0xf3)
		m.integer([]byte{0x0f, 0xb8}, wide, d, y)
	case op >= 3 && op <= 6:
		m.divide(i, op-3, wide)
	case op >= 10:
		m.shift(i, op-10, wide)
	default:
		m.twoAddress(i, op, wide)
	}
}

// constant writes an instruction with a number, in the shorter form if it fits.
func (m *machine) constant(code byte, wide bool, d Reg, n int64) {
	if n == int64(int8(n)) {
		m.integer([]byte{0x83}, wide, Reg(code), Register(d))
		m.bytes(byte(n))
		return
	}
	m.integer([]byte{0x81}, wide, Reg(code), Register(d))
	m.int32(int(int32(n)))
}

// reads reports whether an operand has a register of integers in it.
func (o Operand) reads(r Reg) bool {
	if !o.Mem {
		return o.Reg == r
	}
	return o.Indexed && o.Index == r
}

// twoAddress writes an operation whose result takes the place of the first operand.
func (m *machine) twoAddress(i *instruction, op int, wide bool) {
	x, y := m.reg(i.in[0]), i.in[1]
	code := integerCode[op]
	if y.kind == isNumber {
		m.release(i)
		d := m.def(i, x)
		if op == 2 {
			m.integer([]byte{0x69}, wide, d, Register(x))
			m.int32(int(int32(y.n)))
			return
		}
		if d != x {
			m.integer([]byte{0x8b}, wide, d, Register(x))
		}
		m.constant(code.constant, wide, d, y.n)
		return
	}
	p := m.place(y)
	m.release(i)
	d := m.def(i, x)
	to := d
	switch {
	case d == x:
	case p == Register(d) && op != 1:
		p = Register(x)
	case p.reads(d):
		to = AX
		m.integer([]byte{0x8b}, wide, to, Register(x))
	default:
		m.integer([]byte{0x8b}, wide, to, Register(x))
	}
	if op == 2 {
		m.integer([]byte{0x0f, 0xaf}, wide, to, p)
	} else {
		m.integer([]byte{code.opcode}, wide, to, p)
	}
	if to != d {
		m.integer([]byte{0x8b}, wide, d, Register(to))
	}
}

// shift writes a shift to the left, or to the right with the sign or without.
func (m *machine) shift(i *instruction, way int, wide bool) {
	x := m.reg(i.in[0])
	w := byte(0)
	if wide {
		w = 1
	}
	if n := i.in[1]; n.kind == isNumber {
		m.release(i)
		d := m.def(i, x)
		if d != x {
			m.integer([]byte{0x8b}, wide, d, Register(x))
		}
		m.integer([]byte{0xc1}, wide, []Reg{4, 7, 5}[way], Register(d))
		m.bytes(byte(n.n) & 63)
		return
	}
	n := m.reg(i.in[1])
	m.release(i)
	m.V(Instruction{0xf7, 2, []byte{1, 2, 3}[way], w, 0}, m.def(i, x), n, Register(x))
}

// divide writes a quotient or remainder, with signs or without.
func (m *machine) divide(i *instruction, op int, wide bool) {
	x, y := m.reg(i.in[0]), m.reg(i.in[1])
	m.release(i)
	m.integer([]byte{0x8b}, wide, AX, Register(x))
	if op%2 == 0 { // with signs: that of AX fills DX
		if wide {
			m.bytes(0x48)
		}
		m.bytes(0x99)
	} else {
		m.integer([]byte{0x33}, false, DX, Register(DX))
	}
	m.integer([]byte{0xf7}, wide, Reg(7-op%2), Register(y))
	m.integer([]byte{0x8b}, wide, m.def(i, noReg), Register(Reg(op/2)*DX))
}

// signFree are the bits of a number without its sign.
func signFree(t byte) uint64 {
	if t == typeF32 {
		return math.MaxInt32
	}
	return math.MaxInt64
}
