package native

// A block with one way in goes on with the registers as they are there. Where ways come together, values have their places in memory, and a register
// is kept if all ways have the same value in it. A loop that has no other inside begins each turn with the same values in the same registers.

// enter installs a state at the beginning of block b.
func (m *machine) enter(b *block, s state) {
	for _, v := range m.holds {
		if v != noValue {
			m.where[v] = noReg
		}
	}
	m.state = emptyState()
	for r, v := range s.holds {
		if v != noValue && b.liveIn.has(m.shared[v]) {
			m.put(v, Reg(r), s.newer>>r&1 != 0)
		}
	}
}

// common returns what the ends of all ways share.
func common(states []state) state {
	s := states[0]
	for _, o := range states[1:] {
		for r := range s.holds {
			if s.holds[r] != o.holds[r] {
				s.holds[r] = noValue
			}
		}
		s.newer |= o.newer
	}
	return s
}

// joins reports whether ways come together at a block.
func (b *block) joins() bool { return b.entries > 1 }

// leave writes what has to happen on the way to block b, and returns what is in registers then.
func (m *machine) leave(b *block) state {
	s := m.state
	if !b.joins() {
		return s
	}
	for r, v := range s.holds {
		if v == noValue || !b.liveIn.has(m.shared[v]) || s.newer>>r&1 == 0 {
			continue
		}
		if b.loop >= 0 && b.keeps(v) {
			continue
		}
		m.store(Reg(r), v)
		s.newer &^= 1 << r
	}
	if b.loop >= 0 {
		m.arrange(s, *b.home)
		return *b.home
	}
	return s
}

// keeps reports whether the turns of a loop begin with v in a register that may be newer than its place.
func (b *block) keeps(v value) bool {
	for r, w := range b.home.holds {
		if w == v {
			return b.home.newer>>r&1 != 0
		}
	}
	return false
}

// quiet reports whether nothing has to happen on the way to block b.
func (m *machine) quiet(b *block) bool {
	if !b.joins() {
		return true
	}
	for r, v := range m.holds {
		if v != noValue && b.liveIn.has(m.shared[v]) && m.newer>>r&1 != 0 && (b.loop < 0 || !b.keeps(v)) {
			return false
		}
	}
	if b.loop >= 0 {
		for r, v := range b.home.holds {
			if v != noValue && m.holds[r] != v {
				return false
			}
		}
	}
	return true
}

// arrange brings values into the registers that a loop begins with.
func (m *machine) arrange(from, to state) {
	at := map[value]Reg{}
	for r, v := range from.holds {
		if v != noValue {
			at[v] = Reg(r)
		}
	}
	pending := map[Reg]Reg{} // target: source
	var fetched []Reg
	for r, v := range to.holds {
		switch source, ok := at[v]; {
		case v == noValue || ok && source == Reg(r):
		case ok:
			pending[Reg(r)] = source
		default:
			fetched = append(fetched, Reg(r))
		}
	}
	for len(pending) > 0 {
		if !m.moveFree(pending) { // a ring: one goes aside
			for r := Reg(0); r < 32; r++ {
				if source, ok := pending[r]; ok {
					aside := AX
					if source >= 16 {
						aside = scratchV + 16
					}
					m.move(aside, source)
					pending[r] = aside
					break
				}
			}
		}
	}
	for _, r := range fetched {
		m.fetch(r, to.holds[r])
	}
}

// moveFree makes a move to a register that no other move reads, in the order of registers.
func (m *machine) moveFree(pending map[Reg]Reg) bool {
	for r := Reg(0); r < 32; r++ {
		source, ok := pending[r]
		if !ok {
			continue
		}
		read := false
		for _, s := range pending {
			read = read || s == r
		}
		if !read {
			m.move(r, source)
			delete(pending, r)
			return true
		}
	}
	return false
}

// move copies a register of either kind.
func (m *machine) move(to, from Reg) {
	if to < 16 {
		m.Move(to, from)
		return
	}
	m.V(ps(0x28), to-16, 0, Register(from-16))
}

// At most so many values stay in registers from turn to turn of a loop.
const (
	loopIntegers = 7
	loopVectors  = 9
)

// choose decides what the turns of a loop that begins at block k begin with.
func (m *machine) choose(k int) {
	b := m.blocks[k]
	home := emptyState()
	b.home = &home
	if !b.innermost {
		return
	}
	count, written := map[value]int{}, map[value]bool{}
	var order []value
	for _, c := range m.blocks[k : b.loop+1] {
		code := m.instructions(c)
		for i := range code {
			code[i].values(func(o *operand) {
				if b.liveIn.has(m.shared[o.v]) {
					if count[o.v]++; count[o.v] == 1 {
						order = append(order, o.v)
					}
				}
			})
			if d := code[i].dst; d != noValue {
				written[d] = true
			}
		}
		if len(code) > 0 && code[len(code)-1].op == opCall {
			return
		}
	}
	left := [2]int{loopIntegers, loopVectors}
	for len(order) > 0 {
		best := 0
		weight := func(v value) int {
			if written[v] {
				return count[v] + 2
			}
			return count[v]
		}
		for i, v := range order {
			if weight(v) > weight(order[best]) {
				best = i
			}
		}
		v := order[best]
		order = append(order[:best], order[best+1:]...)
		kind := 0
		if m.isVector(v) {
			kind = 1
		}
		if left[kind] == 0 {
			continue
		}
		left[kind]--
		m.settleIn(b, v, written[v])
	}
}

// settleIn finds a register for a value that a loop keeps: that which has it now, if any.
func (m *machine) settleIn(b *block, v value, written bool) {
	now := m.where[v]
	newer := written || now != noReg && m.newer>>now&1 != 0
	if now == noReg || b.home.holds[now] != noValue {
		among := uint32(integerRegs)
		if m.isVector(v) {
			among = vectorRegs
		}
		now = noReg
		for r := Reg(0); r < 32 && now == noReg; r++ {
			if among>>r&1 != 0 && b.home.holds[r] == noValue && (m.holds[r] == noValue || !b.liveIn.has(m.shared[m.holds[r]])) {
				now = r
			}
		}
		for r := Reg(0); r < 32 && now == noReg; r++ {
			if among>>r&1 != 0 && b.home.holds[r] == noValue {
				now = r
			}
		}
	}
	b.home.holds[now] = v
	if newer {
		b.home.newer |= 1 << now
	}
}
