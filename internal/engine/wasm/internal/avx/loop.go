package avx

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Loop is a fused loop of up to maxDims dimensions as machine code. It has four elements in a vector, or eight if they are words.
type Loop struct {
	l      *schedule.Nest
	within bool                      // of a pipeline, where no result lies in place of an operand
	Places map[*schedule.Leaf]int    // of operands that all elements share, four times each
	Starts map[schedule.Local]int    // of offsets that the module works out
	Sums   map[*schedule.LaneSum]int // of the lanes
	// routine is code that the module's own machine code calls, once for all rows. It begins sums by itself, and spreads operands that all elements
	// share: what is stored in halves and read as a whole right away holds a processor up.
	routine bool
	Shared  []*schedule.Leaf // in their order
	Offsets []schedule.Local // in their order
	Quads   []Quads          // only of a loop with one dimension within a pipeline
}

// maxDims limits the depth of a nest. Each loop between the first and the last takes a register from the pointers.
const maxDims = 4

// NewLoop returns a loop and makes room for what it takes from the module, nil if there is no machine code for it.
func NewLoop(l *schedule.Nest, within bool, m Memory) *Loop {
	if len(l.Dims) > maxDims || within && len(l.Dims) > 2 || tensor.NumElements(l.Dims) == 0 {
		return nil
	}
	s := &Loop{l: l, within: within, Places: map[*schedule.Leaf]int{}, Starts: map[schedule.Local]int{}, Sums: map[*schedule.LaneSum]int{}}
	for _, f := range l.Operands {
		if _, done := s.Places[f]; !done && l.Shared(f) {
			s.Places[f] = m.Alloc(32)
			s.Shared = append(s.Shared, f)
		}
	}
	for _, x := range l.Accesses {
		if _, done := s.Starts[x.Dyn]; !done && x.Dyn != 0 {
			s.Starts[x.Dyn] = m.Alloc(4)
			s.Offsets = append(s.Offsets, x.Dyn)
		}
	}
	for _, x := range l.Sums {
		s.Sums[x] = m.Alloc(32)
	}
	return s
}

func (s *Loop) begins() []numbers {
	var out []numbers
	for _, x := range s.l.Sums {
		out = append(out, numbers{at: s.Sums[x], n: 4})
	}
	for _, f := range s.l.Folds {
		out = append(out, numbers{at: f.Acc.Addr, n: s.l.Plan.Elements(f.Node.Results()[0]), bits: schedule.Identity(f.Node), words: f.Node.DType == tensor.F32})
	}
	return out
}

// prepare begins a routine.
func (b *body) prepare() {
	for _, f := range b.s.Shared {
		at := native.At(native.Memory, b.s.Places[f])
		b.V(native.Broadcast128, 0, 0, at)
		b.Store(at, 0)
	}
	for _, x := range b.l.Sums {
		if x.Full {
			r := b.sums[x] // 0 for those without a register
			b.V(native.XorPD, r, r, native.Register(r))
			b.Store(native.At(native.Memory, b.s.Sums[x]), r)
		}
	}
}

// pointer is a register with the address of the current row for all accesses that move alike.
type pointer struct {
	reg   native.Reg
	outer []int // the strides of all dimensions but the last, in bytes
	walks int   // bytes from element to element, where the index register can't count them
}

// pointerRegs are those that pointers take.
var pointerRegs = []native.Reg{native.BX, 8, 9, 10, 11, 12, 13, 14, 15}

// natural returns the stride with which an access moves as the index register does.
func natural(a schedule.Access) int { return a.DType.Size() }

func inner(a schedule.Access) int { return a.Strides[len(a.Strides)-1] }

// keyOf names what accesses with one pointer have in common.
func keyOf(a schedule.Access) string {
	p := pointerOf(a)
	return fmt.Sprint(a.Dyn, a.Short, p.outer, p.walks, len(a.Strides) == 1 && p.walks == 0, a.Strides[0])
}

func pointerOf(a schedule.Access) pointer {
	p := pointer{outer: a.Strides[:len(a.Strides)-1]}
	if st := inner(a); st != 0 && st != natural(a) {
		p.walks = st
	}
	return p
}

// write writes the loop over count rows, or elements.
func (s *Loop) write(m *machine, count int) {
	b := &body{machine: m, f: doubles, s: s, l: s.l, pointers: map[string]*pointer{}}
	if s.l.Lanes == 4 {
		b.f = words
	}
	b.point()
	b.plan()
	b.reserveSums()
	if s.routine {
		b.prepare()
	}
	dims := slices.Clone(s.l.Dims)
	dims[0] = count
	if len(dims) == 1 {
		b.loadSums()
		b.prefetchColumns(count)
		if len(b.order) < len(pointerRegs) {
			b.next = b.fetching(pointerRegs[len(b.order)], count, b.f.per)
		}
		b.variants(count)
		b.storeSums()
		return
	}
	if b.flat = b.isFlat(); b.flat {
		b.row(count * dims[1])
		return
	}
	if b.isPacked() {
		b.packedRows(count)
		return
	}
	counters := append([]native.Reg{native.DX}, pointerRegs[len(b.order):]...)
	if len(counters) < len(dims)-1 {
		m.failed = true
		return
	}
	b.loadSums()
	b.withColumnSums(func() { b.level(0, dims, counters) })
	b.storeSums()
}

// level writes the loop over dimension k, which is not the last. Each iteration advances the pointers by its stride.
func (b *body) level(k int, dims []int, counters []native.Reg) {
	b.Zero(counters[k])
	top := b.Here()
	moved := func(p *pointer) int { return dims[k+1] * p.outer[k+1] }
	if k+2 < len(dims) {
		b.level(k+1, dims, counters)
	} else {
		b.clearRowSums()
		b.hoistMasks()
		walked := b.row(dims[k+1])
		b.rowTotals()
		moved = func(p *pointer) int { return walked * b.f.per * p.walks }
	}
	for _, p := range b.order {
		if step := p.outer[k] - moved(p); step != 0 {
			b.AddInt(p.reg, step)
		}
	}
	b.AddInt(counters[k], 1)
	b.While(counters[k], dims[k], top)
}

// point sets the pointers to the first row.
func (b *body) point() {
	for _, a := range b.l.Accesses {
		key := keyOf(*a)
		if b.pointers[key] != nil || a.Still() && a.Dyn == 0 {
			continue
		}
		if len(b.order) == len(pointerRegs) {
			b.failed = true
			continue
		}
		p := pointerOf(*a)
		p.reg = pointerRegs[len(b.order)]
		b.pointers[key] = &p
		b.order = append(b.order, &p)
		b.blockStart(p.reg, a.Strides[0], a.Short)
		if at, ok := b.s.Starts[a.Dyn]; ok {
			b.LoadInt32(native.AX, native.At(native.Memory, at))
			b.Add(p.reg, native.AX)
		}
	}
}

// place returns where the element is that an access has for lane k of the current vector.
func (b *body) place(a schedule.Access, k int) native.Operand {
	k += b.f.per * (b.vector + b.unit)
	p := b.pointers[keyOf(a)]
	if p == nil {
		return native.At(native.Memory, a.Addr)
	}
	if b.width > 0 {
		return native.At(p.reg, a.Addr+k/b.width*a.Strides[0]+k%b.width*inner(a))
	}
	o := native.At(p.reg, a.Addr+k*inner(a))
	if inner(a) != 0 && p.walks == 0 && !b.hasShortRows() {
		o = o.By(native.CX, inner(a))
	}
	return o
}

// inTurn is the number of instructions from which on two vectors are written in turn: long chains of dependent operations then fill each other's waits.
const inTurn = 20

// row writes the loop over n elements, a vector at a time, and returns how many vectors the pointers went on.
func (b *body) row(n int) int {
	b.Zero(native.CX)
	if b.hasShortRows() {
		b.eachVector(func(count int) { b.vectors(1, count) })
		return 0
	}
	vectors, done := n/b.f.per, 0
	if len(b.l.Nodes) >= inTurn && vectors > 1 {
		done = vectors &^ 1
		b.turns(2, 0, done)
	}
	if vectors > done {
		b.turns(1, done, vectors)
	}
	if left := n % b.f.per; left > 0 {
		b.vectors(1, left)
	}
	return vectors
}

// turns writes a loop over whole vectors, so many a turn.
func (b *body) turns(units, from, to int) {
	top := b.Here()
	b.vectors(units, b.f.per)
	for _, p := range b.order {
		if p.walks != 0 {
			b.AddInt(p.reg, units*b.f.per*p.walks)
		}
	}
	b.goAhead(&b.next, units)
	b.AddInt(native.CX, b.f.per*units)
	if to-from > units {
		b.While(native.CX, b.f.per*to, top)
	}
}

// sumRegs are those that sums take, as far as they go.
var sumRegs = []native.Reg{15, 14, 13, 12, 11, 10}

// reserveSums gives sums registers.
func (b *body) reserveSums() {
	b.sums = map[*schedule.LaneSum]native.Reg{}
	for i, x := range b.l.Sums {
		if i < len(sumRegs) {
			b.sums[x] = sumRegs[i]
			b.reserved[sumRegs[i]] = true
		}
	}
}

func (b *body) loadSums() {
	if b.s.routine {
		return
	}
	for x, r := range b.inOrder() {
		if x.Full {
			b.Load(r, native.At(native.Memory, b.s.Sums[x]))
		}
	}
}

func (b *body) storeSums() {
	for x, r := range b.inOrder() {
		if x.Full {
			b.Store(native.At(native.Memory, b.s.Sums[x]), r)
		}
	}
}

// inOrder yields the sums that have registers.
func (b *body) inOrder() func(func(*schedule.LaneSum, native.Reg) bool) {
	return func(yield func(*schedule.LaneSum, native.Reg) bool) {
		for _, x := range b.l.Sums {
			if r, ok := b.sums[x]; ok && !yield(x, r) {
				return
			}
		}
	}
}

// clearRowSums begins the sums of a row.
func (b *body) clearRowSums() {
	for _, x := range b.l.Sums {
		r, ok := b.sums[x]
		if x.Full {
			continue
		}
		if !ok {
			r = 0
		}
		b.V(native.XorPD, r, r, native.Register(r))
		if !ok {
			b.Store(native.At(native.Memory, b.s.Sums[x]), r)
		}
	}
}

// rowTotals stores the sums of a row.
func (b *body) rowTotals() {
	for _, x := range b.l.Sums {
		if x.Full {
			continue
		}
		r, ok := b.sums[x]
		if !ok {
			r = 0
			b.Load(r, native.At(native.Memory, b.s.Sums[x]))
		}
		if b.f == words {
			b.totalOfWords(1, r)
		} else {
			b.total(1, r)
		}
		b.storeOne(b.f, b.place(x.Store, 0), 1)
	}
}

// total writes dst = (l0+l2)+(l1+l3) of the lanes in x.
func (m *machine) total(dst, x native.Reg) {
	m.UpperHalf(dst, x)
	m.V(native.AddPair, dst, x, native.Register(dst))
	m.V(native.HighPair, x, dst, native.Register(dst))
	m.V(native.AddSD, dst, dst, native.Register(x))
}
