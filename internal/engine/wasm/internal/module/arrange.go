package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// A processor begins what stands at most some 250 instructions ahead. Where a long piece of straight code waits for one number after
// another, what it could do meanwhile has to stand that near. So the statements of such code are written in the order in which a
// processor would begin them that sees all of them. None computes anything else than before.

// atOnce is about the number of instructions that a processor begins in a cycle.
const atOnce = 4

// A block is ordered in windows, to keep the cost linear. One ends at windowStatements statements, or when
// Limits.Pending memory accesses are pending. Both are well beyond what a CPU looks ahead.
const windowStatements = 8192

// arranger writes code in its new order.
type arranger struct {
	reader
	out      []byte
	limits   schedule.Limits
	constant func(address int) bool // whether static memory there stays as it is
	block    []statement            // those of the current block that are not written yet
	work     int                    // instructions of the whole block
	steps    int                    // comparisons of memory accesses

	// By local: the statement of the block that wrote it last, that proved its bounds, -1 for none, and those that have read it since.
	written, proved []int
	read            [][]int

	// Buffers that all windows share.
	after [][]edge
	due   [][]int
	seen  []seenAccess
}

// arrange returns the code of a function in a better order, and the comparisons that it took. Short blocks stay.
func arrange(a *asm, limits schedule.Limits, constant func(address int) bool) (code []byte, steps int) {
	n := len(a.types)
	s := &arranger{
		reader: reader{code: a.code, base: int(a.base), version: make([]int, n)}, constant: constant, limits: limits, out: make([]byte, 0, len(a.code)),
		written: make([]int, n), proved: make([]int, n), read: make([][]int, n),
	}
	for i := range n {
		s.written[i], s.proved[i] = -1, -1
	}
	looping := false // the block is the first one of a loop
	from := 0        // where it begins
	for s.at < len(s.code) {
		x := s.next()
		if !x.fixed {
			s.add(x)
			continue
		}
		s.flush(from, x.from, looping && s.control == 0x0d && s.target == 0) // a loop of one block is in order: its turns wait for each other
		s.write(x)
		from = x.to
		if s.control != 0 {
			looping = s.control == 0x03
		}
	}
	s.flush(from, len(s.code), false)
	return s.out, s.steps
}

func (s *arranger) write(x statement) { s.out = append(s.out, s.code[x.from:x.to]...) }

// add appends a statement to the block. It orders full windows at once, so that a long block is never held whole.
func (s *arranger) add(x statement) {
	s.block, s.work = append(s.block, x), s.work+x.work
	if len(s.block) == 2*windowStatements {
		s.orderAllBut(windowStatements)
	}
}

// flush finishes the block code[from:to], as it is or in its new order.
func (s *arranger) flush(from, to int, asIs bool) {
	if asIs || s.work < s.limits.Block {
		s.out = append(s.out[:from], s.code[from:to]...) // ordering keeps the length of the code
	} else {
		s.orderAllBut(0)
	}
	s.block, s.work = s.block[:0], 0
}

// orderAllBut writes windows of the block until at most n statements are left.
func (s *arranger) orderAllBut(n int) {
	b := s.block
	for len(b) > n {
		b = b[s.order(b[:min(len(b), windowStatements)]):]
	}
	s.block = append(s.block[:0], b...)
}

// order writes the statements of the first window of b when what they need is there, the first ones first. It returns
// their number.
func (s *arranger) order(b []statement) int {
	after, open := s.edges(b)
	b = b[:len(open)]
	start := make([]int, len(b)) // the earliest cycle
	due := s.due[:0]             // by cycle
	wait := func(i int) {
		for len(due) <= start[i] {
			due = appendEmpty(due)
		}
		due[start[i]] = append(due[start[i]], i)
	}
	for i, n := range open {
		if n == 0 {
			wait(i)
		}
	}
	var ready []int // ascending
	for cycle, begun, done := 0, 0, 0; done < len(b); {
		if cycle < len(due) {
			for _, i := range due[cycle] {
				at, _ := slices.BinarySearch(ready, i)
				ready = slices.Insert(ready, at, i)
			}
			due[cycle] = due[cycle][:0]
		}
		if len(ready) == 0 || begun >= atOnce {
			cycle, begun = cycle+1, max(0, begun-atOnce)
			continue
		}
		i := ready[0]
		ready = ready[1:]
		s.write(b[i])
		done++
		begun += max(1, b[i].work)
		for _, e := range after[i] {
			start[e.to] = max(start[e.to], cycle+e.latency)
			if open[e.to]--; open[e.to] == 0 {
				wait(e.to)
			}
		}
	}
	s.due = due
	return len(b)
}

// appendEmpty appends an empty list, which reuses the memory of the one that was there before.
func appendEmpty[T any](lists [][]T) [][]T {
	n := len(lists)
	lists = slices.Grow(lists, 1)[:n+1]
	lists[n] = lists[n][:0]
	return lists
}

// edge says that a statement follows another after so many cycles.
type edge struct{ to, latency int }

// edges returns what follows each statement of the first window of b, and how many each one follows.
func (s *arranger) edges(b []statement) (after [][]edge, open []int) {
	after = s.after[:0]
	add := func(from, to, latency int) {
		if from >= 0 && from != to {
			after[from] = append(after[from], edge{to, latency})
			open[to]++
		}
	}
	m := memoryOrder{b: b, add: add, seen: s.seen[:0]}
	for i, x := range b {
		if len(m.seen) >= s.limits.Pending {
			b = b[:i]
			break
		}
		after, open = appendEmpty(after), append(open, 0)
		s.orderLocals(b, i, add)
		for _, a := range x.accesses {
			if a.base >= 0 {
				add(s.proved[a.base], i, 0)
			}
			if a.store || a.base != s.base || !s.constant(a.offset) {
				s.steps += len(m.seen)
				m.access(a, i)
			}
		}
	}
	for _, x := range b {
		for _, l := range append(x.reads, x.writes...) {
			s.written[l], s.proved[l], s.read[l] = -1, -1, s.read[l][:0]
		}
	}
	s.after, s.seen = after, m.seen
	return after, open
}

// orderLocals lets statement i follow those that write what it reads, and those that use what it writes.
func (s *arranger) orderLocals(b []statement, i int, add func(from, to, latency int)) {
	for _, l := range b[i].reads {
		if w := s.written[l]; w >= 0 {
			add(w, i, b[w].latency)
		}
		if l != s.base { // which no statement of a block writes
			s.read[l] = append(s.read[l], i)
		}
	}
	for _, l := range b[i].writes {
		add(s.written[l], i, 0)
		for _, r := range s.read[l] {
			add(r, i, 0)
		}
		s.written[l], s.read[l] = i, s.read[l][:0]
	}
	if p := b[i].proof; p >= 0 {
		s.proved[p] = i
	}
}

// memoryOrder keeps accesses to the same bytes in order.
type memoryOrder struct {
	b    []statement
	add  func(from, to, latency int)
	seen []seenAccess
}

type seenAccess struct {
	memoryAccess
	by int
}

func (m *memoryOrder) access(a memoryAccess, i int) {
	kept := m.seen[:0]
	for _, x := range m.seen {
		conflict := (x.store || a.store) && x.overlaps(a)
		if conflict && x.by != i {
			latency := 0
			if x.store && !a.store {
				latency = m.b[x.by].latency + latencyForward
			}
			m.add(x.by, i, latency)
		}
		if !conflict || !a.store || !a.covers(x.memoryAccess) { // else what follows x follows the new store
			kept = append(kept, x)
		}
	}
	m.seen = append(kept, seenAccess{a, i})
}
