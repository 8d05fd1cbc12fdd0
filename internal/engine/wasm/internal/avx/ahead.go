package avx

import (
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// ahead is a matrix too large for a core's caches, of which the loops of a pipeline bring the next block: between their instructions, which wait for each
// other, there is time to read. The product with it then finds its rows next to the core.
type ahead struct {
	addr, stride int // of the first row, and from row to row
	loops        int // that share the lines of a block
	written      int // of them
}

// Of such a matrix the nearest cache has a block and the next one.
const (
	aheadBytes = 8 << 10 // of a block
	aheadRows  = 8       // at least
)

// aheadOf returns the matrix of the first product of a pipeline, nil if it is small, or has long rows, or no loop can bring it.
func aheadOf(stages []Stage) *ahead {
	dot, ok := stages[0].(*Dot)
	if !ok || dot.InOrder || !dot.large() || dot.StepA > aheadBytes/aheadRows {
		return nil
	}
	a := &ahead{addr: dot.A, stride: dot.StepA}
	for _, s := range stages {
		switch s := s.(type) {
		case *Loop:
			if len(s.l.Dims) == 1 {
				a.loops++
			}
		case *Dot:
			if s.InOrder {
				a.loops++
			}
		}
	}
	if a.loops == 0 {
		return nil
	}
	return a
}

// block returns the rows of a block.
func (a *ahead) block() int { return aheadBytes / a.stride &^ (aheadRows - 1) }

// fetching is the part of one loop in that.
type fetching struct {
	reg   native.Reg // with the address of what comes next; 0 if there is none
	bytes int        // for a unit: a vector, or a row
	lines int        // that the current turn has had
}

// fetching returns the next loop's part, over count rows, of which a unit has some.
func (m *machine) fetching(reg native.Reg, count, unit int) fetching {
	a := m.ahead
	if a == nil {
		return fetching{}
	}
	part := count * a.stride / a.loops
	m.Times(reg, native.First, a.stride)
	m.Add(reg, native.Memory)
	m.AddInt(reg, a.addr+count*a.stride+a.written*part)
	a.written++
	return fetching{reg: reg, bytes: part * unit / count}
}

// fetch writes what is due when so many of all instructions of a turn are written.
func (m *machine) fetch(f *fetching, units, written, all int) {
	if f.reg == 0 {
		return
	}
	for lines := (units*f.bytes + schedule.CacheLine - 1) / schedule.CacheLine; f.lines*all < lines*written; f.lines++ {
		m.Fetch(native.At(f.reg, schedule.CacheLine*f.lines))
	}
}

// goAhead ends a turn.
func (m *machine) goAhead(f *fetching, units int) {
	if f.reg != 0 {
		m.AddInt(f.reg, units*f.bytes)
		f.lines = 0
	}
}

// Columns with at least prefetchFrom rows do not stay in a core's own caches, and the CPU's prefetcher stops at every
// page boundary. So a loop in a pipeline requests the block that is prefetchRows ahead.
const (
	prefetchFrom = 16 << 10
	prefetchRows = 256
)

// prefetchColumns prefetches a later block of count rows of each column that a loop with one dimension reads.
func (b *body) prefetchColumns(count int) {
	if !b.s.within || b.l.Dims[0] < prefetchFrom {
		return
	}
	done := map[int]bool{}
	for _, f := range b.l.Operands {
		a := f.Acc
		if f.Scalar.IsValid() || a.Short || inner(a) != natural(a) || done[a.Addr] {
			continue
		}
		done[a.Addr] = true
		for at := 0; at < count*inner(a); at += schedule.CacheLine {
			b.Fetch(native.At(b.pointers[keyOf(a)].reg, a.Addr+prefetchRows*inner(a)+at))
		}
	}
}
