package native

import "encoding/binary"

// This file stores the instructions of a long function compactly. An instruction takes 136 bytes, and an operation of a
// program may become hundreds of them. So such a function has blocks of bounded length, which are packed into about
// 20 bytes per instruction, and each pass unpacks one block at a time.

// endBlock finishes the current block, and returns its buffer for the next one.
func (r *reader) endBlock(falls bool) []instruction {
	b := r.cur()
	b.falls = falls
	if n := len(b.code); n > 0 && (b.code[n-1].op == opJump || b.code[n-1].op == opJumpIf) {
		b.jump = b.code[n-1].target
	}
	code := b.code
	if r.f.MaxBlock == 0 {
		b.code = append([]instruction(nil), code...)
		return code[:0]
	}
	r.packed = pack(r.packed[:0], code)
	b.code, b.packed = nil, append([]byte(nil), r.packed...)
	return code[:0]
}

// instructions returns those of a block. They are valid until the next call, and changes need update to last longer.
func (m *machine) instructions(b *block) []instruction {
	if b.packed == nil {
		return b.code
	}
	m.unpacked = unpack(m.unpacked[:0], b.packed)
	return m.unpacked
}

// update keeps the changes to what machine.instructions has returned.
func (b *block) update(code []instruction) {
	if b.packed != nil {
		b.packed = pack(b.packed[:0], code)
	}
}

// A packed instruction begins with a byte that says which fields follow. Bit k stands for operand k.
const (
	hasTest = 1 << (4 + iota)
	hasNot
	hasTarget
)

// pack appends instructions to b as varints, without their next uses.
func pack(b []byte, code []instruction) []byte {
	for k := range code {
		i, flags := &code[k], len(b)
		b = appendVarints(append(b, 0), int64(i.op), int64(i.dst))
		for k, o := range i.in {
			if o != (operand{}) {
				b[flags] |= 1 << k
				b = appendVarints(b, int64(o.load)<<2|int64(o.kind), int64(o.v), o.n)
			}
		}
		if i.test != 0 {
			b[flags] |= hasTest
			b = appendVarints(b, int64(i.test))
		}
		if i.not {
			b[flags] |= hasNot
		}
		if i.target != 0 {
			b[flags] |= hasTarget
			b = appendVarints(b, int64(i.target))
		}
	}
	return b
}

func appendVarints(b []byte, numbers ...int64) []byte {
	for _, x := range numbers {
		b = binary.AppendVarint(b, x)
	}
	return b
}

// unpack appends the instructions that pack has written to code.
func unpack(code []instruction, b []byte) []instruction {
	at := 0
	next := func() int64 {
		x, n := binary.Varint(b[at:])
		at += n
		return x
	}
	for at < len(b) {
		flags := b[at]
		at++
		code = append(code, instruction{})
		i := &code[len(code)-1]
		i.op, i.dst, i.not = int(next()), value(next()), flags&hasNot != 0
		for k := range i.in {
			if flags>>k&1 != 0 {
				o, head := &i.in[k], next()
				o.kind, o.load, o.v, o.n = operandKind(head&3), uint16(head>>2), value(next()), next()
			}
		}
		if flags&hasTest != 0 {
			i.test = int(next())
		}
		if flags&hasTarget != 0 {
			i.target = int(next())
		}
	}
	return code
}
