package native

// integerConditions are the processor's names of comparisons: =, ≠, <, < without sign, and so on.
var integerConditions = [...]byte{4, 5, 12, 2, 15, 7, 14, 6, 13, 3}

// flags compares the last two operands of an instruction and returns the condition that then holds if the test does. It ends their use, and that of
// the others.
func (m *machine) flags(i *instruction) byte {
	c := m.compare(i)
	m.release(i)
	return c
}

func (m *machine) compare(i *instruction) byte {
	k, t := ordinal(i.test)
	x, y := m.reg(i.in[2]), i.in[3]
	not := byte(0)
	if i.not {
		not = 1
	}
	if t == typeI32 || t == typeI64 {
		wide := t == typeI64
		switch {
		case y.kind != isNumber:
			m.integer([]byte{0x3b}, wide, x, m.place(y))
		case y.n == 0:
			m.integer([]byte{0x85}, wide, x, Register(x))
		default:
			m.constant(7, wide, x, y.n)
		}
		return integerConditions[k] ^ not
	}
	prefix, p := byte(1), m.place(y)
	if t == typeF32 {
		prefix = 0
	}
	compare := Instruction{0x2e, 1, prefix, 0, 0}
	switch k {
	case 0, 1: // flags can't tell numbers that differ from NaN in one condition
		m.V(Instruction{0xc2, 1, 3 - t&1, 0, 0}, scratchV, x, p, floatPredicates[k])
		m.V(Instruction{0x7e, 1, 1, 0, 0}, scratchV, 0, Register(AX))
		m.integer([]byte{0x85}, false, AX, Register(AX))
		return 5 ^ not
	case 3, 5:
		m.V(compare, x, 0, p)
	default:
		if p.Mem {
			load := LoadSD
			if t == typeF32 {
				load = Instruction{0x10, 1, 2, 0, 0}
			}
			m.V(load, scratchV, 0, p)
			p = Register(scratchV)
		}
		m.V(compare, p.Reg, 0, Register(x))
	}
	if k < 4 {
		return 7 ^ not
	}
	return 3 ^ not
}

// choice writes dst = the first operand if the test holds, else the second. Floats are chosen by a jump: most choices always go the same way, and a
// processor that guesses it needs not wait for the test.
func (m *machine) choice(i *instruction) {
	if !m.isVector(i.dst) {
		m.chooseInteger(i)
		return
	}
	a, b := m.place(i.in[0]), m.reg(i.in[1])
	condition := m.flags(i)
	d := m.def(i, b)
	t := m.types[i.dst]
	if a == Register(d) && d != b {
		a, b = Register(b), d
		condition ^= 1
	}
	if d != b {
		m.V(ps(0x28), d, 0, Register(b))
	}
	skip := m.Assembler.jump(0x0f, 0x80|condition^1)
	if a.Mem {
		m.V(loading(operand{}, t), d, 0, a)
	} else {
		m.V(ps(0x28), d, 0, a)
	}
	m.Land(skip)
}

func (m *machine) chooseInteger(i *instruction) {
	a, b := m.place(i.in[0]), m.reg(i.in[1])
	wide := i.in[0].load != opI32Load
	condition := m.flags(i)
	d := m.def(i, b)
	to := d
	if d != b && a.reads(d) {
		to = AX
	}
	if to != b {
		m.integer([]byte{0x8b}, true, to, Register(b))
	}
	m.integer([]byte{0x0f, 0x40 | condition}, wide, to, a)
	if to != d {
		m.integer([]byte{0x8b}, true, d, Register(to))
	}
}
