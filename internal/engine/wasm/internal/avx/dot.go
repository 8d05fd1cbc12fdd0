package avx

import "github.com/drey-sampler/drey/internal/engine/native"

// Dot is a matrix-vector product as machine code: the lanes of eight rows in registers, or a stretch of the running sum.
type Dot struct {
	InOrder      bool // products are added in index order: rows of b, scaled by elements of a
	A, B, Out    int  // addresses; without InOrder a is the matrix
	StepA, StepB int  // bytes from row to row
	Rows, Width  int  // of the matrix
	Short        bool // memory has only a block of the vector that goes with the rows: a with InOrder, else the result
}

func (s *Dot) begins() []numbers {
	if s.InOrder {
		return []numbers{{at: s.Out, n: s.Width}}
	}
	return nil
}

func (s *Dot) write(m *machine, count int) {
	if s.InOrder {
		s.running(m, count)
		return
	}
	const tile = 8
	rows, out := pointerRegs[0], pointerRegs[1]
	m.blockStart(rows, s.StepA, false)
	m.blockStart(out, 8, s.Short)
	if count >= tile {
		m.Zero(native.DX)
		top := m.Here()
		s.tile(m, rows, out, tile)
		m.AddInt(rows, tile*s.StepA)
		m.AddInt(out, 8*tile)
		m.AddInt(native.DX, tile)
		m.While(native.DX, count/tile*tile, top)
	}
	if count%tile > 0 {
		s.tile(m, rows, out, count%tile)
	}
}

// A processor guesses what comes next from a few rows that are read in turn, not from eight. So it is told, as far ahead as memory takes to answer,
// where the matrix doesn't fit into a core's own caches.
const (
	fetchAhead = 3 << 10
	fetchFrom  = 256 << 10
)

func (s *Dot) large() bool { return s.Rows*s.StepA >= fetchFrom }

// tile writes the sums of up to eight rows: register i has the lanes of row i.
func (s *Dot) tile(m *machine, rows, out native.Reg, count int) {
	const y, t = 8, 9
	ahead := pointerRegs[2]
	fetches := s.large() && count == 8 && m.ahead == nil // they take the cache lines of four elements of eight rows
	if fetches {
		m.Address(ahead, native.At(rows, s.A+fetchAhead))
	}
	for i := range native.Reg(count) {
		m.V(native.XorPD, i, i, native.Register(i))
	}
	products := func(keep int) {
		m.loadFirst(y, native.At(native.Memory, s.B).By(native.CX, 8), keep)
		if fetches {
			for line := range 4 {
				m.Fetch(native.At(ahead, 64*line))
			}
			m.AddInt(ahead, 256)
		}
		for i := range count {
			x := native.Reg(i)
			m.V(native.MulPD, t, y, native.At(rows, s.A+i*s.StepA).By(native.CX, 8))
			if keep == 4 {
				m.V(native.AddPD, x, x, native.Register(t))
				continue
			}
			m.V(native.AddPD, t, x, native.Register(t))
			m.V(native.BlendPD, x, x, native.Register(t), 1<<keep-1)
		}
	}
	m.Zero(native.CX)
	n := s.Width
	if n >= 4 {
		top := m.Here()
		products(4)
		m.AddInt(native.CX, 4)
		m.While(native.CX, n&^3, top)
	}
	if n%4 > 0 {
		products(n % 4)
	}
	done := 0
	for ; done+4 <= count; done += 4 {
		m.totals(native.Reg(done), y, t)
		m.Store(native.At(out, s.Out+8*done), native.Reg(done))
	}
	for ; done < count; done++ {
		m.total(y, native.Reg(done))
		m.StoreFirst(native.At(out, s.Out+8*done), y, 1)
	}
}

// totals puts the sums of the lanes in x, x+1, x+2 and x+3 into x.
func (m *machine) totals(x, t, u native.Reg) {
	for i := range native.Reg(2) { // l0+l2 and l1+l3 of rows i and i+2
		m.V(native.Permute128, t, x+i, native.Register(x+i+2), 0x21)
		m.V(native.BlendPD, x+i, x+i, native.Register(x+i+2), 12)
		m.V(native.AddPD, x+i, x+i, native.Register(t))
	}
	m.V(native.UnpackLowPD, t, x, native.Register(x+1))
	m.V(native.UnpackHighPD, u, x, native.Register(x+1))
	m.V(native.AddPD, x, t, native.Register(u))
}

// running writes sums in index order: as many columns as there are registers for them, over all rows, then the next ones.
func (s *Dot) running(m *machine, count int) {
	const most, scale, t = 14, 14, 15
	width := s.Width
	vectors := (width + 3) / 4
	scales, rows := pointerRegs[0], pointerRegs[1]
	for from := 0; from < vectors; from += most {
		n := native.Reg(min(most, vectors-from))
		at := func(base native.Reg, addr int, i native.Reg) native.Operand {
			return native.At(base, addr+32*(from+int(i)))
		}
		m.blockStart(scales, s.StepA, s.Short)
		m.blockStart(rows, s.StepB, false)
		for i := range n {
			m.Load(i, at(native.Memory, s.Out, i))
		}
		var f fetching // the first stretch has all of it
		if from == 0 {
			f = m.fetching(pointerRegs[2], count, 1)
		}
		m.Zero(native.DX)
		top := m.Here()
		m.V(native.BroadcastSD, scale, 0, native.At(scales, s.A))
		for i := range n {
			m.V(native.MulPD, t, scale, at(rows, s.B, i))
			m.V(native.AddPD, i, i, native.Register(t))
			m.fetch(&f, 1, int(i)+1, int(n))
		}
		m.goAhead(&f, 1)
		m.AddInt(scales, s.StepA)
		m.AddInt(rows, s.StepB)
		m.AddInt(native.DX, 1)
		m.While(native.DX, count, top)
		for i := range n {
			m.StoreFirst(at(native.Memory, s.Out, i), i, min(4, width-4*(from+int(i))))
		}
	}
}
