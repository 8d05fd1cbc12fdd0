package native

// form says how a vector instruction of WebAssembly becomes one of the processor.
type form uint8

const (
	noForm       form = iota
	oneVector         // one operand
	twoVectors        // two, in the same order
	sameVectors       // two in any order
	otherVectors      // two in the other order
	shifted           // a vector and a number
	unsigned          // a comparison of u32s
)

// vectorOperation is how the processor does a vector instruction of WebAssembly.
type vectorOperation struct {
	form      form
	i         Instruction
	immediate int  // -1 for none
	opposite  bool // it gives the opposite of a mask
	with      uint64
}

func ps(opcode byte) Instruction { return Instruction{opcode, 1, 0, 0, 0} }
func pd(opcode byte) Instruction { return Instruction{opcode, 1, 1, 0, 0} }
func p38(opcode byte) Instruction {
	return Instruction{opcode, 2, 1, 0, 0}
}

const (
	signs32 = 0x8000000080000000
	sign64  = 1 << 63
)

// vectorOperations has the instructions by WebAssembly's number. With stands for a vector of these bits as the second operand.
var vectorOperations = func() map[int]vectorOperation {
	t := map[int]vectorOperation{
		0x37: {sameVectors, pd(0x76), -1, false, 0}, 0x38: {sameVectors, pd(0x76), -1, true, 0},
		0x39: {otherVectors, pd(0x66), -1, false, 0}, 0x3b: {twoVectors, pd(0x66), -1, false, 0},
		0x3d: {twoVectors, pd(0x66), -1, true, 0}, 0x3f: {otherVectors, pd(0x66), -1, true, 0},
		0x4d: {oneVector, pd(0xef), -1, false, 1<<64 - 1}, 0x4e: {sameVectors, pd(0xdb), -1, false, 0}, 0x4f: {otherVectors, pd(0xdf), -1, false, 0},
		0x50: {sameVectors, pd(0xeb), -1, false, 0}, 0x51: {sameVectors, pd(0xef), -1, false, 0},
		0xa0: {oneVector, p38(0x1e), -1, false, 0}, 0xae: {sameVectors, pd(0xfe), -1, false, 0}, 0xb1: {twoVectors, pd(0xfa), -1, false, 0},
		0xb5: {sameVectors, p38(0x40), -1, false, 0}, 0xce: {sameVectors, pd(0xd4), -1, false, 0}, 0xd1: {twoVectors, pd(0xfb), -1, false, 0},
		0xd6: {sameVectors, p38(0x29), -1, false, 0}, 0xd7: {sameVectors, p38(0x29), -1, true, 0},
		0xd8: {otherVectors, p38(0x37), -1, false, 0}, 0xd9: {twoVectors, p38(0x37), -1, false, 0},
		0xda: {twoVectors, p38(0x37), -1, true, 0}, 0xdb: {otherVectors, p38(0x37), -1, true, 0},
		0xe0: {oneVector, ps(0x54), -1, false, ^uint64(signs32)}, 0xe1: {oneVector, ps(0x57), -1, false, signs32}, 0xe3: {oneVector, ps(0x51), -1, false, 0},
		0xe4: {sameVectors, ps(0x58), -1, false, 0}, 0xe5: {twoVectors, ps(0x5c), -1, false, 0}, 0xe6: {sameVectors, ps(0x59), -1, false, 0},
		0xe7: {twoVectors, ps(0x5e), -1, false, 0}, 0xea: {otherVectors, ps(0x5d), -1, false, 0}, 0xeb: {otherVectors, ps(0x5f), -1, false, 0},
		0xec: {oneVector, pd(0x54), -1, false, ^uint64(sign64)}, 0xed: {oneVector, pd(0x57), -1, false, sign64}, 0xef: {oneVector, pd(0x51), -1, false, 0},
		0xf0: {sameVectors, pd(0x58), -1, false, 0}, 0xf1: {twoVectors, pd(0x5c), -1, false, 0}, 0xf2: {sameVectors, pd(0x59), -1, false, 0},
		0xf3: {twoVectors, pd(0x5e), -1, false, 0}, 0xf6: {otherVectors, pd(0x5d), -1, false, 0}, 0xf7: {otherVectors, pd(0x5f), -1, false, 0},
		0xa1: {oneVector, pd(0xfa), -1, false, 0}, 0xc1: {oneVector, pd(0xfb), -1, false, 0}, // from zero
	}
	for k, predicate := range floatPredicates {
		t[0x41+k] = vectorOperation{twoVectors, ps(0xc2), int(predicate), false, 0}
		t[0x47+k] = vectorOperation{twoVectors, pd(0xc2), int(predicate), false, 0}
	}
	for k, op := range []struct{ f32, f64 int }{{0x6a, 0x94}, {0x68, 0x75}, {0x67, 0x74}, {0x69, 0x7a}} { // nearest, down, up, toward zero
		t[op.f32] = vectorOperation{oneVector, Instruction{0x08, 3, 1, 0, 0}, 8 + k, false, 0}
		t[op.f64] = vectorOperation{oneVector, Instruction{0x09, 3, 1, 0, 0}, 8 + k, false, 0}
	}
	for op := range unsignedVectors {
		t[op] = vectorOperation{form: unsigned}
	}
	for _, op := range []int{0xab, 0xac, 0xad, 0xcb, 0xcc, 0xcd} {
		t[op] = vectorOperation{form: shifted}
	}
	return t
}()

// floatPredicates are those of the processor's comparisons, in the order of WebAssembly's: =, ≠, <, >, ≤, ≥.
var floatPredicates = [...]byte{0, 4, 0x11, 0x1e, 0x12, 0x1d}

// unsignedVectors are comparisons of u32s: the larger or smaller one of both is the first.
var unsignedVectors = map[int]struct {
	opcode   byte
	opposite bool
}{0x3a: {0x3f, true}, 0x3c: {0x3b, true}, 0x3e: {0x3b, false}, 0x40: {0x3f, false}}

// allLanes writes an instruction on all lanes.
func (m *machine) allLanes(i *instruction) {
	o := vectorOperations[i.op-vector]
	switch {
	case o.form == shifted:
		m.shiftLanes(i)
		return
	case o.form == unsigned:
		m.unsignedLanes(i)
		return
	case o.form == oneVector && o.with != 0:
		x := m.reg(i.in[0])
		m.release(i)
		m.V(o.i, m.def(i, x), x, At(Memory, m.f.Constant(o.with, o.with)))
		return
	case i.op == vector+0xa1 || i.op == vector+0xc1:
		y := m.place(i.in[0])
		m.release(i)
		m.V(pd(0xef), scratchV, scratchV, Register(scratchV))
		m.V(o.i, m.def(i, noReg), scratchV, y)
		return
	}
	var immediate []byte
	if o.immediate >= 0 {
		immediate = []byte{byte(o.immediate)}
	}
	x, y := Reg(0), Operand{}
	if o.form == oneVector {
		y = m.place(i.in[0])
	} else {
		x, y = m.reg(i.in[0]), m.place(i.in[1])
	}
	m.release(i)
	d := m.def(i, x)
	if !o.opposite {
		m.V(o.i, d, x, y, immediate...)
		return
	}
	m.V(o.i, scratchV, x, y, immediate...)
	m.V(pd(0xef), d, scratchV, At(Memory, m.f.Constant(1<<64-1, 1<<64-1)))
}

// shiftLanes shifts all lanes by a number.
func (m *machine) shiftLanes(i *instruction) {
	op, bitsOf := i.op-vector, 64
	if op < 0xc0 {
		bitsOf = 32
	}
	group, way := byte(0x73), map[int]byte{0xab: 6, 0xac: 4, 0xad: 2, 0xcb: 6, 0xcc: 2, 0xcd: 2}[op]
	opcode := map[int]byte{0xab: 0xf2, 0xac: 0xe2, 0xad: 0xd2, 0xcb: 0xf3, 0xcc: 0xd3, 0xcd: 0xd3}[op]
	if bitsOf == 32 {
		group = 0x72
	}
	x := m.reg(i.in[0])
	if n := i.in[1]; n.kind == isNumber {
		m.release(i)
		d := m.def(i, x)
		k := byte(int(n.n) & (bitsOf - 1))
		m.V(pd(group), Reg(way), d, Register(x), k)
		if op == 0xcc { // the sign is spread by hand
			s := At(Memory, m.f.Constant(sign64>>k, sign64>>k))
			m.V(pd(0xef), d, d, s)
			m.V(pd(0xfb), d, d, s)
		}
		return
	}
	n := m.reg(i.in[1])
	m.release(i)
	m.integer([]byte{0x8b}, false, AX, Register(n))
	m.And32(AX, bitsOf-1)
	m.V(Instruction{0x6e, 1, 1, 0, 0}, scratchV, 0, Register(AX))
	d := m.def(i, x)
	if op != 0xcc {
		m.V(pd(opcode), d, x, Register(scratchV))
		return
	}
	// (x >> n ^ s) - s with the sign bit shifted alike in s.
	m.V(Instruction{0x10, 1, 1, 0, 0}, scratchW, 0, At(Memory, m.f.Constant(sign64, sign64)))
	m.V(pd(0xd3), scratchW, scratchW, Register(scratchV))
	m.V(pd(0xd3), d, x, Register(scratchV))
	m.V(pd(0xef), d, d, Register(scratchW))
	m.V(pd(0xfb), d, d, Register(scratchW))
}

// unsignedLanes compares u32s.
func (m *machine) unsignedLanes(i *instruction) {
	o := unsignedVectors[i.op-vector]
	x, y := m.reg(i.in[0]), m.reg(i.in[1])
	m.release(i)
	m.V(p38(o.opcode), scratchV, x, Register(y))
	d := m.def(i, x)
	if !o.opposite {
		m.V(pd(0x76), d, scratchV, Register(x))
		return
	}
	m.V(pd(0x76), scratchV, scratchV, Register(x))
	m.V(pd(0xef), d, scratchV, At(Memory, m.f.Constant(1<<64-1, 1<<64-1)))
}

// oneLane writes an instruction that takes a number out of a vector, or puts it there or everywhere.
func (m *machine) oneLane(i *instruction) {
	k := byte(i.target)
	x := m.reg(i.in[0])
	switch i.op - vector {
	case 0x11, 0x12: // integers everywhere
		m.release(i)
		w := byte(i.op - vector - 0x11)
		m.V(Instruction{0x6e, 1, 1, w, 0}, scratchV, 0, Register(x))
		m.V(p38(0x58+w), m.def(i, noReg), 0, Register(scratchV))
	case 0x13:
		m.release(i)
		m.V(p38(0x18), m.def(i, x), 0, Register(x))
	case 0x14:
		m.release(i)
		m.V(Instruction{0x12, 1, 3, 0, 0}, m.def(i, x), 0, Register(x))
	case 0x1b, 0x1d: // integers out
		m.release(i)
		w := byte(i.op-vector-0x1b) / 2
		m.V(Instruction{0x16, 3, 1, w, 0}, x, 0, Register(m.def(i, noReg)), k)
	case 0x1f:
		m.release(i)
		m.V(ps(0xc6), m.def(i, x), x, Register(x), k*0x55)
	case 0x21:
		m.release(i)
		m.V(Instruction{0x05, 3, 1, 0, 0}, m.def(i, x), 0, Register(x), k) // vpermilpd
	default:
		m.replaceLane(i, x, k)
	}
}

func (m *machine) replaceLane(i *instruction, x Reg, k byte) {
	y := Operand{}
	if k == 0 { // from memory it would clear the other lane
		y = Register(m.reg(i.in[1]))
	} else {
		y = m.place(i.in[1])
	}
	m.release(i)
	d := m.def(i, x)
	switch i.op - vector {
	case 0x1c, 0x1e:
		m.V(Instruction{0x22, 3, 1, byte(i.op-vector-0x1c) / 2, 0}, d, x, y, k)
	case 0x20:
		m.V(Instruction{0x21, 3, 1, 0, 0}, d, x, y, k<<4)
	case 0x22:
		switch {
		case k == 0:
			m.V(Instruction{0x10, 1, 3, 0, 0}, d, x, y)
		case y.Mem:
			m.V(LoadHighPD, d, x, y)
		default:
			m.V(pd(0x14), d, x, y)
		}
	default:
		unsupported("vector instruction %#x", i.op-vector)
	}
}
