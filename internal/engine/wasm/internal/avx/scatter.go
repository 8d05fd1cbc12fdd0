package avx

import (
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Scatter adds numbers into a vector, in index order. The indices are all in range, and what the host notes of them says how.
type Scatter struct {
	DType       tensor.DType // F64, or F32 if Sums is 0
	Out         int          // address of the vector
	Updates     int          // address
	Indices     int          // address, of i32s
	Kind, Masks int          // addresses of what the host notes of the indices
	Quads       int          // address of their QuadLimit
	Sums        int          // address of the sums up to each row, 0 where short runs are not summed with masks
	Carry       int          // address of the sum of the run so far, where runs are short
	Short       bool         // memory has only a block of the updates
}

func (s *Scatter) format() *format { return formatOf(s.DType) }

// Kinds of indices.
const (
	RandomIndices = iota
	LongRuns
	ShortRuns // each index has one run, and all are in range
)

func (s *Scatter) begins() []numbers { return []numbers{{at: s.Carry, n: 1}} }

// Registers: updates, indices and masks of the block, the index of a row, that of the run so far.
const (
	scatterUpdates = native.BX
	scatterIndices = native.Reg(8)
	scatterMasks   = native.Reg(9)
	scatterRow     = native.AX
	scatterRun     = native.DX
)

func (s *Scatter) write(m *machine, count int) {
	m.blockStart(scatterUpdates, s.format().size, s.Short)
	m.blockStart(scatterIndices, 4, false)
	other := m.SkipIf(native.First, native.GreaterEqual, native.At(native.Memory, s.Quads))
	s.inQuads(m, count)
	end := m.Skip()
	m.Land(other)
	s.byKind(m, count)
	m.Land(end)
}

// byKind writes the code for each kind of indices.
func (s *Scatter) byKind(m *machine, count int) {
	m.LoadInt32(native.AX, native.At(native.Memory, s.Kind))
	random := m.SkipIfInt(native.AX, native.Equal, RandomIndices)
	done := -1
	if s.Sums != 0 {
		long := m.SkipIfInt(native.AX, native.Equal, LongRuns)
		s.masked(m, count)
		done = m.Skip()
		m.Land(long)
	}
	s.inRuns(m, count)
	over := m.Skip()
	m.Land(random)
	s.unchecked(m, count)
	m.Land(over)
	if done >= 0 {
		m.Land(done)
	}
}

// each writes a loop over count rows.
func (s *Scatter) each(m *machine, count int, row func(index, update native.Operand)) {
	m.Zero(native.CX)
	top := m.Here()
	row(native.At(scatterIndices, s.Indices).By(native.CX, 4), native.At(scatterUpdates, s.Updates).By(native.CX, s.format().size))
	m.AddInt(native.CX, 1)
	m.While(native.CX, count, top)
}

// unchecked adds every update in memory. It is unrolled: the loop would take a third of the instructions.
func (s *Scatter) unchecked(m *machine, count int) {
	to := native.At(native.Memory, s.Out).By(scatterRow, s.format().size)
	s.pointAtBlock(m)
	for i := range count {
		m.LoadInt32(scatterRow, blockIndex(i))
		m.V(s.format().loadOne, 0, 0, to)
		m.V(s.format().addOne, 0, 0, s.blockUpdate(i))
		m.storeOne(s.format(), to, 0)
	}
}

// pointAtBlock moves the pointers for blockIndex and blockUpdate, whose displacements then fit in a byte.
func (s *Scatter) pointAtBlock(m *machine) {
	m.AddInt(scatterIndices, s.Indices)
	m.AddInt(scatterUpdates, s.Updates+128)
}

func blockIndex(row int) native.Operand { return native.At(scatterIndices, 4*row) }

func (s *Scatter) blockUpdate(row int) native.Operand {
	return native.At(scatterUpdates, s.format().size*row-128)
}

// inRuns keeps the sum of the current index in a register; all indices are in range.
func (s *Scatter) inRuns(m *machine, count int) {
	to := native.At(native.Memory, s.Out).By(scatterRun, s.format().size)
	m.LoadInt32(scatterRun, native.At(scatterIndices, s.Indices))
	m.V(s.format().loadOne, 0, 0, to)
	s.each(m, count, func(index, update native.Operand) {
		same := m.SkipIf(scatterRun, native.Equal, index)
		m.storeOne(s.format(), to, 0)
		m.LoadInt32(scatterRun, index)
		m.V(s.format().loadOne, 0, 0, to)
		m.Land(same)
		m.V(s.format().addOne, 0, 0, update)
	})
	m.storeOne(s.format(), to, 0)
}

// masked notes the sum of the run up to each row.
func (s *Scatter) masked(m *machine, count int) {
	carry := native.At(native.Memory, s.Carry)
	m.V(native.LoadSD, 0, 0, carry)
	m.blockStart(scatterMasks, 8, false)
	s.each(m, count, func(_, update native.Operand) {
		row := func(addr int) native.Operand {
			return native.At(scatterMasks, addr).By(native.CX, 8)
		}
		m.V(native.LoadSD, 1, 0, row(s.Masks))
		m.V(native.AndPD, 0, 0, native.Register(1))
		m.V(s.format().addOne, 0, 0, update)
		m.StoreFirst(row(s.Sums), 0, 1)
	})
	m.StoreFirst(carry, 0, 1)
}
