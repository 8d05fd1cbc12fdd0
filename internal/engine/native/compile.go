package native

import "encoding/binary"

// compile writes the code: blocks in their order, then what happens on ways that only some take.
func (m *machine) compile() {
	m.fuse()
	m.reach()
	m.live()
	for k, b := range m.blocks {
		if b.entries == 0 {
			continue
		}
		m.begin(k)
		code := m.instructions(b)
		m.uses(b, code)
		for i := range code {
			m.settle()
			m.write(&code[i])
		}
		b.code, b.packed = nil, nil
		if b.falls {
			m.fall(k + 1)
		}
	}
	for i := 0; i < len(m.stubs); i++ {
		s := m.stubs[i]
		b := m.blocks[s.to]
		m.Land(s.at)
		m.enter(b, s.from)
		m.leave(b)
		m.jumpTo(s.to)
	}
	for _, p := range m.jumps {
		binary.LittleEndian.PutUint32(m.Code[p.at-4:], uint32(m.blocks[p.to].at-p.at))
	}
	m.routines()
	frame := m.f.Alloc(int(m.frame) + 16)
	for _, at := range m.slots {
		binary.LittleEndian.PutUint32(m.Code[at:], binary.LittleEndian.Uint32(m.Code[at:])+uint32(frame))
	}
}

// begin starts block k with what its ways share.
func (m *machine) begin(k int) {
	b := m.blocks[k]
	switch {
	case k == 0:
	case b.loop >= 0:
		m.enter(b, *b.home)
	default:
		m.enter(b, common(b.states))
	}
	b.at, b.states = len(m.Code), nil
}

// arrive notes the state at the end of a way to b. A loop begins with its own.
func (b *block) arrive(s state) {
	if b.loop < 0 {
		b.states = append(b.states, s)
	}
}

// fall goes on to the next block.
func (m *machine) fall(k int) {
	b := m.blocks[k]
	if b.loop >= 0 {
		m.choose(k)
	}
	b.arrive(m.leave(b))
}

// jumpTo writes a jump to a block.
func (m *machine) jumpTo(k int) {
	m.jumps = append(m.jumps, patch{m.Skip(), k})
}

// jump leaves the block for another.
func (m *machine) jump(label int) {
	to := m.labels[label]
	b := m.blocks[to]
	b.arrive(m.leave(b))
	m.jumpTo(to)
}

// jumpIf leaves the block for another if a condition holds.
func (m *machine) jumpIf(i *instruction) {
	condition := m.flags(i)
	to := m.labels[i.target]
	b := m.blocks[to]
	at := m.Assembler.jump(0x0f, 0x80|condition)
	if m.quiet(b) {
		m.jumps = append(m.jumps, patch{at, to})
		b.arrive(m.state)
		return
	}
	m.stubs = append(m.stubs, stub{at, to, m.state})
	b.arrive(m.after(b))
}

// after returns what leave will.
func (m *machine) after(b *block) state {
	if b.loop >= 0 {
		return *b.home
	}
	s := m.state
	s.newer = 0
	return s
}
