package native

import "slices"

// A value is in a register, in its place in memory, or in both. Registers of integers have numbers below 16, those of vectors from 16 on. Those that
// are not among the free ones here serve single instructions.
const (
	noReg    Reg = 0xff
	scratchV Reg = 14
	scratchW Reg = 15

	integerRegs = 1<<CX | 1<<BX | 1<<First | 0xff00
	vectorRegs  = 0x3fff << 16
)

// state says which values are in registers, and which of these are newer there than in memory.
type state struct {
	holds [32]value
	newer uint32
}

// machine writes the code of a function.
type machine struct {
	Assembler
	f      *Function
	types  []byte
	blocks []*block
	labels []int

	unpacked []instruction // see instructions

	shared  []int32 // numbers of the values that blocks begin with, -1 for others
	b       *block
	next    []int32 // see soon
	known   []bool
	touched []value

	state
	where  []Reg   // of each value
	slot   []int32 // of each value in memory, -1 for none
	spare  [2][]int32
	frame  int32
	locked uint32

	freed []value // whose places are free after the instruction
	jumps []patch
	calls []patch // of routines
	stubs []stub
}

// patch is a jump to a block that is not written yet.
type patch struct{ at, to int }

// stub is what happens on a way that only some take.
type stub struct {
	at, to int
	from   state
}

func newMachine(f *Function, r *reader) *machine {
	n := len(r.types)
	m := &machine{
		f: f, types: r.types, blocks: r.blocks, labels: r.labels, next: slices.Repeat([]int32{never}, n), known: make([]bool, n),
		where: slices.Repeat([]Reg{noReg}, n), slot: slices.Repeat([]int32{-1}, n),
	}
	m.state = emptyState()
	return m
}

func emptyState() (s state) {
	for i := range s.holds {
		s.holds[i] = noValue
	}
	return s
}

// isVector reports whether a value belongs into vector registers.
func (m *machine) isVector(v value) bool { return m.types[v] != typeI32 && m.types[v] != typeI64 }

// home returns the place of a value in memory.
func (m *machine) home(v value) Operand {
	if m.slot[v] < 0 {
		size, kind := int32(8), 0
		if m.types[v] == typeV128 {
			size, kind = 16, 1
		}
		if s := m.spare[kind]; len(s) > 0 && m.shared[v] < 0 {
			m.slot[v], m.spare[kind] = s[len(s)-1], s[:len(s)-1]
		} else {
			m.frame = (m.frame + size - 1) &^ (size - 1)
			m.slot[v] = m.frame
			m.frame += size
		}
	}
	return Operand{Mem: true, Base: Memory, Disp: int(m.slot[v]), slot: true}
}

// forget frees the place of a value that nobody needs any more, unless other blocks have the value too.
func (m *machine) forget(v value) {
	if r := m.where[v]; r != noReg {
		m.holds[r], m.where[v] = noValue, noReg
	}
	if m.slot[v] >= 0 && m.shared[v] < 0 {
		m.freed = append(m.freed, v)
	}
}

// settle makes the places free that the last instruction read for the last time.
func (m *machine) settle() {
	for _, v := range m.freed {
		kind := 0
		if m.types[v] == typeV128 {
			kind = 1
		}
		if m.slot[v] >= 0 && m.next[v] == never {
			m.spare[kind], m.slot[v] = append(m.spare[kind], m.slot[v]), -1
		}
	}
	m.freed = m.freed[:0]
}

// store writes register r to the place of value v.
func (m *machine) store(r Reg, v value) {
	switch {
	case r < 16:
		m.integer([]byte{0x89}, true, r, m.home(v))
	case m.types[v] == typeV128:
		m.V(ps(0x11), r-16, 0, m.home(v))
	default:
		m.V(storeSD, r-16, 0, m.home(v))
	}
}

// fetch reads value v from its place into register r.
func (m *machine) fetch(r Reg, v value) {
	switch {
	case r < 16:
		m.integer([]byte{0x8b}, true, r, m.home(v))
	case m.types[v] == typeV128:
		m.V(ps(0x10), r-16, 0, m.home(v))
	default:
		m.V(LoadSD, r-16, 0, m.home(v))
	}
}

// take returns a register for a value or for one instruction: the one wished for if it is free, a free one, or that of the value needed last.
func (m *machine) take(vectors bool, wish Reg) Reg {
	among := uint32(integerRegs)
	if vectors {
		among = vectorRegs
	}
	if wish != noReg && among>>wish&1 != 0 && m.holds[wish] == noValue {
		return wish
	}
	best, latest := noReg, int32(-1)
	for r := Reg(0); r < 32; r++ {
		if among>>r&1 == 0 || m.locked>>r&1 != 0 {
			continue
		}
		v := m.holds[r]
		if v == noValue {
			return r
		}
		n := m.soon(v)
		if n == later && m.newer>>r&1 != 0 {
			n-- // which takes a store
		}
		if n > latest {
			best, latest = r, n
		}
	}
	v := m.holds[best]
	if m.newer>>best&1 != 0 && latest != never {
		m.store(best, v)
	}
	m.holds[best], m.where[v] = noValue, noReg
	return best
}

func (m *machine) put(v value, r Reg, newer bool) {
	m.holds[r], m.where[v] = v, r
	m.newer &^= 1 << r
	if newer {
		m.newer |= 1 << r
	}
}

// reg returns the register of an operand, which stays there until the instruction is written.
func (m *machine) reg(o operand) Reg {
	if o.kind == inMemory {
		return m.load(o)
	}
	r := m.where[o.v]
	if r == noReg {
		r = m.take(m.isVector(o.v), noReg)
		m.fetch(r, o.v)
		m.put(o.v, r, false)
	}
	m.locked |= 1 << r
	return r & 15
}

// load brings what memory has into a register that no value has.
func (m *machine) load(o operand) Reg {
	from := m.place(o)
	t := loaded(int(o.load))
	vectors := t != typeI32 && t != typeI64
	r := m.take(vectors, noReg)
	m.locked |= 1 << r
	if vectors {
		m.V(loading(o, t), r&15, 0, from)
	} else {
		m.integer([]byte{0x8b}, t == typeI64, r, from)
	}
	return r & 15
}

// place returns an operand where it is: a register, or memory.
func (m *machine) place(o operand) Operand {
	switch {
	case o.kind == inMemory:
		p := At(Memory, int(o.n))
		if o.v != noValue {
			p = p.By(m.reg(operand{v: o.v}), 1)
		}
		return p
	case m.where[o.v] != noReg || o.next < later:
		return Register(m.reg(o))
	}
	return m.home(o.v)
}

// release ends the use of an instruction's operands. Their registers keep what they have until it is written.
func (m *machine) release(i *instruction) {
	m.locked = 0
	i.values(func(o *operand) {
		m.next[o.v] = o.next
		if o.next == never {
			m.forget(o.v)
		}
	})
}

// def returns a register for the result, the wished one if it can. Operands may have it: only the last instruction may write to it.
func (m *machine) def(i *instruction, wish Reg) Reg {
	v := i.dst
	vectors := m.isVector(v)
	if vectors && wish != noReg {
		wish += 16
	}
	r := m.where[v]
	if r == noReg {
		r = m.take(vectors, wish)
	}
	m.next[v] = i.dstNext
	m.put(v, r, true)
	return r & 15
}
