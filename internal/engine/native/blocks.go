package native

import "slices"

// Uses of a value after an instruction: at one of its block, in later blocks, or none.
const (
	later = 1 << 30
	never = 1<<31 - 1
)

// values calls f with the values that an instruction reads.
func (i *instruction) values(f func(o *operand)) {
	for k := range i.in {
		if o := &i.in[k]; o.kind == inRegister || o.kind == inMemory && o.v != noValue {
			f(o)
		}
	}
}

// ways returns the blocks that follow block k.
func (m *machine) ways(k int) []int {
	b := m.blocks[k]
	var out []int
	if b.falls {
		out = append(out, k+1)
	}
	if b.jump >= 0 {
		out = append(out, m.labels[b.jump])
	}
	return out
}

// reach counts the ways into each block that runs at all, and finds the loops.
func (m *machine) reach() {
	m.blocks[0].entries = 1
	for k, b := range m.blocks {
		if b.entries == 0 {
			continue
		}
		for _, to := range m.ways(k) {
			m.blocks[to].entries++
			if to <= k {
				m.blocks[to].loop = k
			}
		}
	}
	inner := len(m.blocks)
	for k, b := range slices.Backward(m.blocks) {
		if b.loop >= 0 {
			b.innermost = inner > b.loop
			inner = k
		}
	}
}

// fuse lets instructions that ask for a truth value compare by themselves, where nobody else wants to know and the operands are still there.
func (m *machine) fuse() {
	uses := make([]int32, len(m.types))
	for _, b := range m.blocks {
		code := m.instructions(b)
		for i := range code {
			code[i].values(func(o *operand) { uses[o.v]++ })
		}
	}
	written, truth := make([]int32, len(m.types)), make([]int32, len(m.types)) // places of the last ones, counted over all blocks
	at, begin, stored := int32(0), int32(0), int32(0)
	for _, b := range m.blocks {
		begin = at
		code, changed := m.instructions(b), false
		for k := range code {
			at++
			i := &code[k]
			if v := i.in[2].v; i.test == opI32Ne && i.in[2].kind == inRegister && i.in[3] == number32(0) && truth[v] > begin && uses[v] == 1 {
				from := &code[truth[v]-begin-1]
				same := true
				from.values(func(o *operand) { same = same && written[o.v] < truth[v] && (o.kind != inMemory || stored < truth[v]) })
				if same && (from.in[3].kind != inMemory || stored < truth[v] || m.f.Fixed(int(from.in[3].n))) {
					i.in[2], i.in[3], i.test, i.not = from.in[2], from.in[3], from.test, i.not != from.not
					*from, changed = instruction{op: opNothing, dst: noValue}, true
				}
			}
			if i.dst != noValue {
				written[i.dst], truth[i.dst] = at, 0
				if i.op == opTruth {
					truth[i.dst] = at
				}
			} else if i.op != opJump && i.op != opJumpIf && i.op != opNothing {
				stored = at
			}
		}
		if changed {
			b.update(code)
		}
	}
}

// live finds out which values each block begins with. Only those that a block reads before it writes them have numbers in m.shared.
func (m *machine) live() {
	m.shared = slices.Repeat([]int32{-1}, len(m.types))
	written := make([]int32, len(m.types)) // by which block, + 1
	n := int32(0)
	for k, b := range m.blocks {
		code := m.instructions(b)
		for i := range code {
			code[i].values(func(o *operand) {
				if written[o.v] != int32(k+1) && m.shared[o.v] < 0 {
					m.shared[o.v] = n
					n++
				}
			})
			if d := code[i].dst; d != noValue {
				written[d] = int32(k + 1)
			}
		}
	}
	for first, changed := true, true; changed; first = false {
		changed = false
		for k, b := range slices.Backward(m.blocks) {
			var out *set
			for _, to := range m.ways(k) {
				out = out.union(m.blocks[to].liveIn)
			}
			if !first && b.liveOut.includes(out) {
				continue
			}
			b.liveOut = out
			if in := m.liveBefore(b); first || !b.liveIn.includes(in) {
				b.liveIn, changed = in, true
			}
		}
	}
}

// liveBefore returns the values that a block begins with, given those that it ends with.
func (m *machine) liveBefore(b *block) *set {
	live, code := b.liveOut, m.instructions(b)
	for k := len(code) - 1; k >= 0; k-- {
		i := &code[k]
		if i.dst != noValue {
			live = live.with(m.shared[i.dst], false)
		}
		i.values(func(o *operand) { live = live.with(m.shared[o.v], true) })
	}
	return live
}

// uses notes the next use of each value that a block reads or writes, and drops what nobody needs.
func (m *machine) uses(b *block, code []instruction) {
	m.b = b
	for _, v := range m.touched {
		m.next[v], m.known[v] = never, false
	}
	m.touched = m.touched[:0]
	note := func(v value, at int32) {
		m.next[v] = at
		if !m.known[v] {
			m.known[v] = true
			m.touched = append(m.touched, v)
		}
	}
	for k := len(code) - 1; k >= 0; k-- {
		i := &code[k]
		if i.dst != noValue {
			if i.dstNext = m.soon(i.dst); i.dstNext == never {
				*i = instruction{op: opNothing, dst: noValue}
				continue
			}
			note(i.dst, never)
		}
		i.values(func(o *operand) { o.next = m.soon(o.v) })
		i.values(func(o *operand) { note(o.v, int32(k)) })
	}
}

// soon returns when a value is read next, from where the block has come to.
func (m *machine) soon(v value) int32 {
	switch {
	case m.known[v]:
		return m.next[v]
	case m.b.liveOut.has(m.shared[v]):
		return later
	}
	return never
}
