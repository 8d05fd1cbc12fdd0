package native

import (
	"encoding/binary"
	"slices"
)

// call calls a routine or the host. Registers are lost.
func (m *machine) call(i *instruction) {
	routine := -1
	if o := i.in[0]; o.kind == isNumber && m.f.Routines[int(o.n)] != nil {
		routine = int(o.n)
	} else {
		m.tellHost(i)
	}
	m.release(i)
	for r, v := range m.holds {
		if v == noValue {
			continue
		}
		if m.newer>>r&1 != 0 && m.soon(v) != never {
			m.store(Reg(r), v)
		}
		m.holds[r], m.where[v] = noValue, noReg
	}
	if routine >= 0 {
		m.Zero(First)
		m.calls = append(m.calls, patch{m.Assembler.jump(0xe8), routine})
		return
	}
	m.integer([]byte{0xc7}, false, 0, At(Memory, Mailbox))
	at := len(m.Code)
	m.int32(0)
	m.Return()
	binary.LittleEndian.PutUint32(m.Code[at:], uint32(len(m.Code)))
}

// tellHost puts the operands of a call where the host finds them. It does a piece of work and goes on behind the call.
func (m *machine) tellHost(i *instruction) {
	for k, o := range i.in {
		at := At(Memory, Mailbox+4+4*k)
		if o.kind == isNumber {
			m.integer([]byte{0xc7}, false, 0, at)
			m.int32(int(int32(o.n)))
		} else {
			m.integer([]byte{0x89}, false, m.reg(o), at)
			m.locked = 0
		}
	}
}

// routines writes those that are called.
func (m *machine) routines() {
	at := map[int]int{}
	for _, c := range m.calls {
		if _, ok := at[c.to]; !ok {
			at[c.to] = len(m.Code)
			m.bytes(m.f.Routines[c.to]...)
		}
		binary.LittleEndian.PutUint32(m.Code[c.at-4:], uint32(at[c.to]-c.at))
	}
}

// copyBytes copies or clears memory: 32 bytes at a time, and the rest in pieces.
func (m *machine) copyBytes(i *instruction) {
	if i.in[2].kind != isNumber {
		m.copyMany(i)
		return
	}
	n := int(i.in[2].n)
	to, from := m.place(i.in[0]), Operand{}
	if i.op == opCopy {
		from = m.place(i.in[1])
	}
	at := m.take(false, noReg)
	m.release(i)
	m.Address(AX, to)
	if i.op == opFill {
		m.V(pd(0xef), scratchV, scratchV, Register(scratchV))
		m.forward(at, n, i.op == opFill)
		return
	}
	m.Address(DX, from)
	back := 0
	if i.in[0].v != noValue || i.in[1].v != noValue || i.in[0].n > i.in[1].n && i.in[0].n < i.in[1].n+int64(n) {
		m.Move(at, AX)
		m.integer([]byte{0x2b}, true, at, Register(DX))
		m.integer([]byte{0x81}, true, 7, Register(at))
		m.int32(n)
		back = m.Assembler.jump(0x0f, 0x82)
	}
	m.forward(at, n, i.op == opFill)
	if back > 0 {
		end := m.Skip()
		m.Land(back)
		m.backward(at, n)
		m.Land(end)
	}
}

// part is a piece of a copy: its first byte, and how many it has.
type part struct{ at, size int }

// parts returns what is left of n bytes after pieces of 32.
func parts(n int) []part {
	var out []part
	at := n &^ 31
	for _, size := range []int{16, 8, 4, 2, 1} {
		if n&size != 0 {
			out = append(out, part{at, size})
			at += size
		}
	}
	return out
}

// straightCopy is the most bytes that are copied without a loop.
const straightCopy = 256

// forward copies n bytes from DX to AX, or clears them, the first ones first.
func (m *machine) forward(index Reg, n int, clear bool) {
	done := 0
	if n > straightCopy {
		done = n &^ 127
		m.Zero(index)
		top := m.Here()
		for at := 0; at < 128; at += 32 {
			m.wide(index, at, clear)
		}
		m.AddInt(index, 128)
		m.While(index, done, top)
	}
	for ; done+32 <= n; done += 32 {
		m.wide(noReg, done, clear)
	}
	for _, p := range parts(n) {
		m.piece(index, p, clear)
	}
}

// backward copies n bytes from DX to AX, the last ones first.
func (m *machine) backward(index Reg, n int) {
	for _, p := range slices.Backward(parts(n)) {
		m.piece(index, p, false)
	}
	if n < 32 {
		return
	}
	m.Zero(index)
	m.AddInt(index, n&^31)
	top := m.Here()
	m.AddInt(index, -32)
	m.wide(index, 0, false)
	m.integer([]byte{0x85}, true, index, Register(index))
	m.bytes(0x0f, 0x85)
	m.int32(top - len(m.Code) - 4)
}

// wide copies or clears 32 bytes.
func (m *machine) wide(index Reg, at int, clear bool) {
	to, from := At(AX, at), At(DX, at)
	if index != noReg {
		to, from = to.By(index, 1), from.By(index, 1)
	}
	if !clear {
		m.Load(scratchV, from)
	}
	m.Store(to, scratchV)
}

// piece copies or clears a piece with the help of a register.
func (m *machine) piece(help Reg, p part, clear bool) {
	to, from := At(AX, p.at), At(DX, p.at)
	if p.size == 16 {
		if !clear {
			m.V(ps(0x10), scratchV, 0, from)
		}
		m.V(ps(0x11), scratchV, 0, to)
		return
	}
	if clear {
		m.Zero(help)
	}
	load, store := []byte{0x8b}, []byte{0x89}
	switch p.size {
	case 1:
		load, store = []byte{0x0f, 0xb6}, []byte{0x88}
	case 2:
		load = []byte{0x0f, 0xb7}
	}
	if !clear {
		m.integer(load, p.size == 8, help, from)
	}
	if p.size == 2 {
		m.bytes(0x66)
	}
	m.integer(store, p.size == 8, help, to)
}

// copyMany is copyBytes for a number of bytes in a register.
func (m *machine) copyMany(i *instruction) {
	clear := i.op == opFill
	n := m.reg(i.in[2])
	m.Address(AX, m.place(i.in[0]))
	if !clear {
		m.Address(DX, m.place(i.in[1]))
	}
	at, help := m.take(false, noReg), noReg
	m.locked |= 1 << at
	help = m.take(false, noReg)
	m.release(i)
	back := 0
	if clear {
		m.V(pd(0xef), scratchV, scratchV, Register(scratchV))
	} else {
		m.Move(at, AX)
		m.integer([]byte{0x2b}, true, at, Register(DX))
		m.integer([]byte{0x3b}, true, at, Register(n))
		back = m.Assembler.jump(0x0f, 0x82)
	}
	m.Zero(at)
	for _, size := range []int{32, 8, 1} {
		top := m.Here()
		m.Address(help, At(at, size))
		m.integer([]byte{0x3b}, true, help, Register(n))
		end := m.Assembler.jump(0x0f, 0x87)
		m.some(at, help, size, clear)
		m.AddInt(at, size)
		m.goBack(top)
		m.Land(end)
	}
	if clear {
		return
	}
	end := m.Skip()
	m.Land(back)
	m.Move(at, n)
	top := m.Here()
	m.integer([]byte{0x85}, true, at, Register(at))
	done := m.Assembler.jump(0x0f, 0x84)
	m.AddInt(at, -1)
	m.some(at, help, 1, false)
	m.goBack(top)
	m.Land(done)
	m.Land(end)
}

// some copies or clears 32, 8 or 1 bytes behind an index.
func (m *machine) some(index, help Reg, size int, clear bool) {
	if size == 32 {
		m.wide(index, 0, clear)
		return
	}
	load, store := []byte{0x8b}, []byte{0x89}
	if size == 1 {
		load, store = []byte{0x0f, 0xb6}, []byte{0x88}
	}
	if clear {
		m.Zero(help)
	} else {
		m.integer(load, size == 8, help, At(DX, 0).By(index, 1))
	}
	m.integer(store, size == 8, help, At(AX, 0).By(index, 1))
}

func (m *machine) goBack(to int) {
	m.bytes(0xe9)
	m.int32(to - len(m.Code) - 4)
}
