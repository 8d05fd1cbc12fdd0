package native

import "math"

// floats writes arithmetic on a float.
func (m *machine) floats(i *instruction) {
	t, op, prefix := byte(typeF32), i.op-opF32Abs, byte(2)
	if i.op >= opF64Abs {
		t, op, prefix = typeF64, i.op-opF64Abs, 3
	}
	x := m.reg(i.in[0])
	switch {
	case op < 2: // absolute value, negative
		m.release(i)
		mask, code := signFree(t), byte(0x54)
		if op == 1 {
			mask, code = signFree(t)+1, 0x57
		}
		m.V(ps(code), m.def(i, x), x, At(Memory, m.f.Constant(mask, 0)))
	case op < 6: // up, down, toward zero, to the nearest
		m.release(i)
		m.V(Instruction{0x0a + prefix - 2, 3, 1, 0, 0}, m.def(i, x), x, Register(x), []byte{10, 9, 11, 8}[op-2])
	case op == 6:
		m.release(i)
		m.V(Instruction{0x51, 1, prefix, 0, 0}, m.def(i, x), x, Register(x))
	case op < 11:
		y := m.place(i.in[1])
		m.release(i)
		m.V(Instruction{[]byte{0x58, 0x5c, 0x59, 0x5e}[op-7], 1, prefix, 0, 0}, m.def(i, x), x, y)
	case op < 13:
		m.extreme(i, op == 12, x, prefix)
	default:
		unsupported("instruction %#x", i.op)
	}
}

// extreme writes a minimum or maximum. Of equal numbers both orders give both: their bits together are -0 for the minimum, and what they share is +0
// for the maximum. NaN or any number is NaN; for the maximum it is added.
func (m *machine) extreme(i *instruction, largest bool, x Reg, prefix byte) {
	y := m.reg(i.in[1])
	m.release(i)
	code := byte(0x5d)
	if largest {
		code = 0x5f
	}
	m.V(Instruction{code, 1, prefix, 0, 0}, scratchV, x, Register(y))
	m.V(Instruction{code, 1, prefix, 0, 0}, scratchW, y, Register(x))
	if !largest {
		m.V(ps(0x56), m.def(i, x), scratchV, Register(scratchW))
		return
	}
	m.V(ps(0x54), scratchV, scratchV, Register(scratchW))
	m.V(Instruction{0xc2, 1, prefix, 0, 0}, scratchW, x, Register(y), 3)
	m.V(ps(0x56), m.def(i, x), scratchV, Register(scratchW))
}

// convert writes a conversion between types of numbers.
func (m *machine) convert(i *instruction) {
	x := m.reg(i.in[0])
	m.release(i)
	bitsOf := func(w byte) { m.V(Instruction{0x7e, 1, 1, w, 0}, x, 0, Register(m.def(i, noReg))) }
	fromBits := func(w byte) { m.V(Instruction{0x6e, 1, 1, w, 0}, m.def(i, noReg), 0, Register(x)) }
	number := func(prefix, w byte) {
		m.V(ps(0x57), scratchV, scratchV, Register(scratchV))
		m.V(Instruction{0x2a, 1, prefix, w, 0}, m.def(i, noReg), scratchV, Register(x))
	}
	switch i.op {
	case opWrap:
		m.integer([]byte{0x8b}, false, m.def(i, noReg), Register(x))
	case opExtendS:
		m.integer([]byte{0x63}, true, m.def(i, noReg), Register(x))
	case 0xb2:
		number(2, 0)
	case 0xb3, 0xb4: // an i32 without sign has zeros above it
		number(2, 1)
	case 0xb6:
		m.V(Instruction{0x5a, 1, 3, 0, 0}, m.def(i, x), x, Register(x))
	case 0xb7:
		number(3, 0)
	case 0xb8, 0xb9:
		number(3, 1)
	case 0xbb:
		m.V(Instruction{0x5a, 1, 2, 0, 0}, m.def(i, x), x, Register(x))
	case 0xbc:
		bitsOf(0)
	case 0xbd:
		bitsOf(1)
	case 0xbe:
		fromBits(0)
	case 0xbf:
		fromBits(1)
	default:
		unsupported("instruction %#x", i.op)
	}
}

// truncate turns a float into an integer: NaN into 0, and what is out of its range into the nearest one that it has.
func (m *machine) truncate(i *instruction) {
	op := i.op - truncate
	x := m.reg(i.in[0])
	m.release(i)
	if op&2 == 0 { // an f32
		m.V(Instruction{0x5a, 1, 2, 0, 0}, scratchV, x, Register(x))
		x = scratchV
	}
	number := func(f float64) Operand { return At(Memory, m.f.Constant(math.Float64bits(f), 0)) }
	low, high := 0.0, float64(math.MaxUint32)
	if op%2 == 0 {
		low, high = math.MinInt32, math.MaxInt32
	}
	if op >= 4 {
		high = math.Ldexp(1, 64)
		if op%2 == 0 {
			low, high = math.MinInt64, math.Ldexp(1, 63)
		}
	}
	m.V(Instruction{0xc2, 1, 3, 0, 0}, scratchW, x, Register(x), 7) // where it is no NaN
	m.V(ps(0x54), scratchV, x, Register(scratchW))
	m.V(Instruction{0x5f, 1, 3, 0, 0}, scratchV, scratchV, number(low))
	m.V(Instruction{0x5d, 1, 3, 0, 0}, scratchV, scratchV, number(high))
	toInteger := Instruction{0x2c, 1, 3, 1, 0}
	switch {
	case op < 4:
		m.V(toInteger, AX, 0, Register(scratchV))
		m.integer([]byte{0x8b}, false, m.def(i, noReg), Register(AX))
		return
	case op%2 == 0: // 2^63 gives -2^63, one more than which is -(2^63-1): all bits change
		m.V(toInteger, AX, 0, Register(scratchV))
		m.V(Instruction{0xc2, 1, 3, 0, 0}, scratchV, scratchV, number(high), 0)
		m.V(Instruction{0x7e, 1, 1, 1, 0}, scratchV, 0, Register(DX))
		m.integer([]byte{0x33}, true, AX, Register(DX))
	default:
		m.truncateLarge(number)
	}
	m.integer([]byte{0x8b}, true, m.def(i, noReg), Register(AX))
}

// truncateLarge writes AX = the u64 of a float from 0 to 2^64, of which the last one gives the largest number.
func (m *machine) truncateLarge(number func(float64) Operand) {
	toInteger := Instruction{0x2c, 1, 3, 1, 0}
	half := math.Ldexp(1, 63)
	m.V(toInteger, AX, 0, Register(scratchV)) // right below 2^63
	m.V(Instruction{0x2e, 1, 1, 0, 0}, scratchV, 0, number(half))
	small := m.Assembler.jump(0x0f, 0x82)
	m.V(Instruction{0xc2, 1, 3, 0, 0}, scratchW, scratchV, number(2*half), 0)
	m.V(Instruction{0x7e, 1, 1, 1, 0}, scratchW, 0, Register(DX))
	m.V(Instruction{0x5c, 1, 3, 0, 0}, scratchV, scratchV, number(half))
	m.V(toInteger, AX, 0, Register(scratchV))
	m.bytes(0x48, 0x0f, 0xba, 0xf8, 63) // btc: the highest bit changes
	m.integer([]byte{0x0b}, true, AX, Register(DX))
	m.Land(small)
}
