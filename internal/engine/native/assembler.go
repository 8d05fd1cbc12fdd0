package native

import "encoding/binary"

// Reg is a register of amd64, by its number: of integers or of vectors.
type Reg uint8

// Registers of integers. Code has the address of a session's memory in Memory and its first row in First when it begins; SP, BP are not to be changed.
const (
	AX Reg = iota
	CX
	DX
	BX
	SP
	BP
	First
	Memory
)

// Operand is a vector register, or a place in memory: Base + Index·Scale + Disp.
type Operand struct {
	Mem, Indexed bool
	Reg          Reg // if not in memory
	Base, Index  Reg
	Scale        int // 1, 2, 4 or 8
	Disp         int
	slot         bool // Disp counts from where a function keeps its values
}

// Register returns a register as an operand.
func Register(r Reg) Operand { return Operand{Reg: r} }

// At returns the place disp bytes from the address in base.
func At(base Reg, disp int) Operand { return Operand{Mem: true, Base: base, Disp: disp} }

// By returns the place with an index in a register.
func (o Operand) By(index Reg, scale int) Operand {
	o.Indexed, o.Index, o.Scale = true, index, scale
	return o
}

// Instruction is a vector instruction of AVX or AVX2 in the encoding of Intel's manual: VEX.L.pp.map.W opcode.
type Instruction struct{ opcode, table, prefix, wide, long byte }

// VEX returns the instruction VEX.256.pp.map.W0 opcode.
func VEX(pp, table, opcode byte) Instruction { return Instruction{opcode, table, pp, 0, 1} }

// Half returns the instruction on 128 bits. It clears the upper half of its result.
func (i Instruction) Half() Instruction {
	i.long = 0
	return i
}

// Instructions on vectors of four doubles or 64-bit integers.
var (
	LoadPD       = Instruction{0x10, 1, 1, 0, 1}
	storePD      = Instruction{0x11, 1, 1, 0, 1}
	SqrtPD       = Instruction{0x51, 1, 1, 0, 1}
	AndPD        = Instruction{0x54, 1, 1, 0, 1}
	AndNotPD     = Instruction{0x55, 1, 1, 0, 1}
	OrPD         = Instruction{0x56, 1, 1, 0, 1}
	XorPD        = Instruction{0x57, 1, 1, 0, 1}
	AddPD        = Instruction{0x58, 1, 1, 0, 1}
	MulPD        = Instruction{0x59, 1, 1, 0, 1}
	SubPD        = Instruction{0x5c, 1, 1, 0, 1}
	MinPD        = Instruction{0x5d, 1, 1, 0, 1}
	DivPD        = Instruction{0x5e, 1, 1, 0, 1}
	MaxPD        = Instruction{0x5f, 1, 1, 0, 1}
	UnpackLowPD  = Instruction{0x14, 1, 1, 0, 1}
	UnpackHighPD = Instruction{0x15, 1, 1, 0, 1}
	ComparePD    = Instruction{0xc2, 1, 1, 0, 1} // immediate: the predicate
	RoundPD      = Instruction{0x09, 3, 1, 0, 1} // immediate: the way
	BlendPD      = Instruction{0x0d, 3, 1, 0, 1} // immediate: elements of the second operand
	selectPD     = Instruction{0x4b, 3, 1, 0, 1}
	Permute128   = Instruction{0x06, 3, 1, 0, 1} // immediate: halves
	Insert128    = Instruction{0x18, 3, 1, 0, 1} // immediate: the half
	extract128   = Instruction{0x19, 3, 1, 0, 1}
	BroadcastSD  = Instruction{0x19, 2, 1, 0, 1}
	AddQ         = Instruction{0xd4, 1, 1, 0, 1}
	SubQ         = Instruction{0xfb, 1, 1, 0, 1}
	MulLowQ      = Instruction{0xf4, 1, 1, 0, 1} // of the lower 32 bits
	EqualQ       = Instruction{0x29, 2, 1, 0, 1}
	GreaterQ     = Instruction{0x37, 2, 1, 0, 1}
	shiftQ       = Instruction{0x73, 1, 1, 0, 1}
	Broadcast128 = Instruction{0x1a, 2, 1, 0, 1}
	Spread       = Instruction{0x01, 3, 1, 1, 1} // immediate: for each lane, two bits with the lane it gets
	WidenBytes   = Instruction{0x32, 2, 1, 0, 1} // four bytes to 64 bits each
)

// Instructions on one double, or two.
var (
	LoadSD     = Instruction{0x10, 1, 3, 0, 0}
	storeSD    = Instruction{0x11, 1, 3, 0, 0}
	AddSD      = Instruction{0x58, 1, 3, 0, 0}
	LoadHighPD = Instruction{0x16, 1, 1, 0, 0} // beside the lower half of the first operand
	storeHigh  = Instruction{0x17, 1, 1, 0, 0}
	AddPair    = Instruction{0x58, 1, 1, 0, 0}
	HighPair   = Instruction{0x15, 1, 1, 0, 0} // the upper halves of both operands
	moveMask   = Instruction{0x50, 1, 1, 0, 1}
)

// Assembler writes machine code for amd64.
type Assembler struct {
	Code  []byte
	slots []int // where the code has the Disp of a slot
}

func (a *Assembler) bytes(b ...byte) { a.Code = append(a.Code, b...) }

func (a *Assembler) int32(v int) { a.Code = binary.LittleEndian.AppendUint32(a.Code, uint32(int32(v))) }

// place writes the bytes that name a register or a place in memory, and reg.
func (a *Assembler) place(reg Reg, o Operand) {
	if !o.Mem {
		a.bytes(0xc0 | byte(reg&7)<<3 | byte(o.Reg&7))
		return
	}
	mode := byte(0x80)
	if o.Disp >= -128 && o.Disp < 128 && !o.slot {
		mode = 0x40
	}
	if !o.Indexed && o.Base&7 != SP {
		a.bytes(mode | byte(reg&7)<<3 | byte(o.Base&7))
	} else {
		index, scale := byte(4), byte(0) // none
		if o.Indexed {
			index = byte(o.Index & 7)
			scale = map[int]byte{1: 0, 2: 1, 4: 2, 8: 3}[o.Scale]
		}
		a.bytes(mode|byte(reg&7)<<3|4, scale<<6|index<<3|byte(o.Base&7))
	}
	if mode == 0x40 {
		a.bytes(byte(int8(o.Disp)))
		return
	}
	if o.slot {
		a.slots = append(a.slots, len(a.Code))
	}
	a.int32(o.Disp)
}

// high returns bits 3 of the index and of the base or register of an operand.
func (o Operand) high() (index, base byte) {
	if !o.Mem {
		return 0, byte(o.Reg >> 3)
	}
	if o.Indexed {
		index = byte(o.Index >> 3)
	}
	return index, byte(o.Base >> 3)
}

// V writes dst = x op y, with an immediate if the instruction has one. Instructions of one operand leave x out: it is 0.
func (a *Assembler) V(i Instruction, dst, x Reg, y Operand, immediate ...byte) {
	index, base := y.high()
	if i.table == 1 && i.wide == 0 && index == 0 && base == 0 {
		a.bytes(0xc5, (^byte(dst>>3)&1)<<7|(^byte(x)&15)<<3|i.long<<2|i.prefix, i.opcode)
		a.place(dst, y)
		a.bytes(immediate...)
		return
	}
	a.bytes(0xc4, (^byte(dst>>3)&1)<<7|(^index&1)<<6|(^base&1)<<5|i.table, i.wide<<7|(^byte(x)&15)<<3|i.long<<2|i.prefix, i.opcode)
	a.place(dst, y)
	a.bytes(immediate...)
}

// Load writes dst = four doubles.
func (a *Assembler) Load(dst Reg, from Operand) { a.V(LoadPD, dst, 0, from) }

// Store stores four doubles.
func (a *Assembler) Store(to Operand, x Reg) { a.V(storePD, x, 0, to) }

// StoreFirst stores the first n of four doubles, which may change x.
func (a *Assembler) StoreFirst(to Operand, x Reg, n int) {
	if n == 4 {
		a.Store(to, x)
		return
	}
	a.V(storeSD, x, 0, to)
	if n > 1 {
		to.Disp += 8
		a.V(storeHigh, x, 0, to)
	}
	if n > 2 {
		to.Disp += 8
		a.V(extract128, x, 0, Register(x), 1)
		a.V(storeSD, x, 0, to)
	}
}

// UpperHalf puts the upper half of x into the lower half of dst.
func (a *Assembler) UpperHalf(dst, x Reg) { a.V(extract128, x, 0, Register(dst), 1) }

// Select writes dst = y where the mask is set, else x.
func (a *Assembler) Select(dst, x Reg, y Operand, mask Reg) {
	a.V(selectPD, dst, x, y, byte(mask)<<4)
}

// ShiftLeft writes dst = x << n in each lane.
func (a *Assembler) ShiftLeft(dst, x Reg, n int) { a.V(shiftQ, 6, dst, Register(x), byte(n)) }

// ShiftRight writes dst = x >> n in each lane, without the sign.
func (a *Assembler) ShiftRight(dst, x Reg, n int) { a.V(shiftQ, 2, dst, Register(x), byte(n)) }

// Signs writes the signs of the four lanes of x into the lowest bits of dst.
func (a *Assembler) Signs(dst, x Reg) { a.V(moveMask, dst, 0, Register(x)) }

// integer writes an instruction on integers.
func (a *Assembler) integer(opcode []byte, wide bool, reg Reg, o Operand) {
	index, base := o.high()
	rex := 0x40 | byte(reg>>3)<<2 | index<<1 | base
	if wide {
		rex |= 8
	}
	a.bytes(rex)
	a.bytes(opcode...)
	a.place(reg, o)
}

// LoadInt32 writes dst = the 32 bits in memory, and zeros above them.
func (a *Assembler) LoadInt32(dst Reg, from Operand) { a.integer([]byte{0x8b}, false, dst, from) }

// StoreInt32 stores 32 bits.
func (a *Assembler) StoreInt32(to Operand, x Reg) { a.integer([]byte{0x89}, false, x, to) }

// Move writes dst = x.
func (a *Assembler) Move(dst, x Reg) { a.integer([]byte{0x8b}, true, dst, Register(x)) }

// Zero writes dst = 0.
func (a *Assembler) Zero(dst Reg) { a.integer([]byte{0x33}, false, dst, Register(dst)) }

// Add writes dst += x.
func (a *Assembler) Add(dst, x Reg) { a.integer([]byte{0x03}, true, dst, Register(x)) }

// AddInt writes dst += n.
func (a *Assembler) AddInt(dst Reg, n int) {
	a.integer([]byte{0x81}, true, 0, Register(dst))
	a.int32(n)
}

// Times writes dst = x·n.
func (a *Assembler) Times(dst, x Reg, n int) {
	a.integer([]byte{0x69}, true, dst, Register(x))
	a.int32(n)
}

// And32 writes dst &= n in the lower 32 bits.
func (a *Assembler) And32(dst Reg, n int) {
	a.integer([]byte{0x81}, false, 4, Register(dst))
	a.int32(n)
}

// StoreBytes stores the lowest n of the four lower bytes of x, and changes x.
func (a *Assembler) StoreBytes(to Operand, x Reg, n int) {
	if n == 4 {
		a.StoreInt32(to, x)
		return
	}
	for range n {
		a.integer([]byte{0x88}, false, x, to)
		a.integer([]byte{0xc1}, false, 5, Register(x))
		a.bytes(8)
		to.Disp++
	}
}

// Address writes dst = the address of a place in memory.
func (a *Assembler) Address(dst Reg, o Operand) { a.integer([]byte{0x8d}, true, dst, o) }

// Fetch brings a line of memory into the caches. Any address will do.
func (a *Assembler) Fetch(o Operand) { a.integer([]byte{0x0f, 0x18}, false, 1, o) }

// Here returns the place that While goes back to.
func (a *Assembler) Here() int { return len(a.Code) }

// While goes back to a place while x < n.
func (a *Assembler) While(x Reg, n, back int) {
	a.integer([]byte{0x81}, true, 7, Register(x))
	a.int32(n)
	a.bytes(0x0f, 0x8c)
	a.int32(back - len(a.Code) - 4)
}

// WhileBelow goes back to a place while x is less than 64 bits in memory, both signed.
func (a *Assembler) WhileBelow(x Reg, limit Operand, back int) {
	a.integer([]byte{0x3b}, true, x, limit)
	a.bytes(0x0f, 0x8c)
	a.int32(back - len(a.Code) - 4)
}

// Conditions of SkipIf, of integers without sign.
const (
	Equal        = 4
	NotEqual     = 5
	GreaterEqual = 3
)

// SkipIf compares the lower 32 bits of x with an operand and goes to where Land is called with what it returns, if the condition holds.
func (a *Assembler) SkipIf(x Reg, condition byte, y Operand) int {
	a.integer([]byte{0x3b}, false, x, y)
	return a.jump(0x0f, 0x80|condition)
}

// SkipIfInt is SkipIf with a number.
func (a *Assembler) SkipIfInt(x Reg, condition byte, n int) int {
	a.integer([]byte{0x81}, false, 7, Register(x))
	a.int32(n)
	return a.jump(0x0f, 0x80|condition)
}

// Skip goes to where Land is called with what it returns.
func (a *Assembler) Skip() int { return a.jump(0xe9) }

func (a *Assembler) jump(opcode ...byte) int {
	a.bytes(opcode...)
	a.int32(0)
	return len(a.Code)
}

// Land is where a skip goes to.
func (a *Assembler) Land(skip int) {
	binary.LittleEndian.PutUint32(a.Code[skip-4:], uint32(len(a.Code)-skip))
}

// Return ends the code.
func (a *Assembler) Return() { a.bytes(0xc3) }
