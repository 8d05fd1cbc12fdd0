package avx

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the stages that take whole rows of a few vectors. They add them up in index order, by an index or with
// weights, or put them side by side.

// Rows describes an array whose rows lie one after the other.
type Rows struct {
	DType tensor.DType // F64 or F32
	Addr  int
	Width int  // elements of a row, a multiple of four; or one in a RowScatter
	Short bool // memory has only a block of the rows
}

// piece is a part of a row that one register holds: 256 bits, or the 128 bits that may be left of words.
type piece struct {
	offset                int // in bytes
	load, store, add, mul native.Instruction
}

func (r Rows) bytes() int { return r.Width * r.DType.Size() }

func (r Rows) pieces() (all []piece) {
	f := formatOf(r.DType)
	for at := 0; at < r.bytes(); at += 32 {
		p := piece{offset: at, load: vmovupsLoad, store: vmovupsStore, add: f.add, mul: f.mul}
		if r.bytes()-at < 32 {
			p.load, p.store, p.add, p.mul = p.load.Half(), p.store.Half(), p.add.Half(), p.mul.Half()
		}
		all = append(all, p)
	}
	return all
}

// rowsInTurn is the number of rows that a turn of these loops takes: those of the lanes of a sum.
const rowsInTurn = 4

// eachRow writes a loop over count rows. row writes the i-th row from the pointers on, and advance moves them by some rows.
func (m *machine) eachRow(count int, row func(i int), advance func(rows int)) {
	if count >= rowsInTurn {
		m.Zero(native.DX)
		top := m.Here()
		for i := range rowsInTurn {
			row(i)
		}
		advance(rowsInTurn)
		m.AddInt(native.DX, 1)
		m.While(native.DX, count/rowsInTurn, top)
	}
	for i := range count % rowsInTurn {
		row(i)
	}
}

// RowScatter adds rows into those of a matrix, or single numbers into a vector. Indices out of range are dropped.
type RowScatter struct {
	Updates     Rows
	Out, Length int // address of the matrix, and its rows
	Indices     int // address, of i32s
}

// RowScatters are scatters with alike updates, in one loop. Each waits for its own stores wherever an index comes back soon,
// and the others fill that time.
type RowScatters []RowScatter

// joinScatters returns the stages with scatters moved into later ones that are alike. No stage reads their results.
func joinScatters(stages []Stage) (out []Stage) {
	for _, stage := range stages {
		if s, ok := stage.(RowScatters); ok {
			if before := slices.IndexFunc(out, s.canJoin); before >= 0 {
				stage = slices.Concat(out[before].(RowScatters), s)
				out = slices.Delete(out, before, before+1)
			}
		}
		out = append(out, stage)
	}
	return out
}

// mostJoined is a resource bound on the code of one loop. A spline and three factors, for which joining gains a tenth, are within it.
const mostJoined = 8

// canJoin reports whether another stage has room for these scatters, and can share its pointer to the updates.
func (all RowScatters) canJoin(stage Stage) bool {
	others, ok := stage.(RowScatters)
	if !ok || len(others)+len(all) > mostJoined {
		return false
	}
	a, b := all[0].Updates, others[0].Updates
	return a.bytes() == b.bytes() && a.Short == b.Short
}

func (RowScatters) begins() []numbers { return nil }

func (all RowScatters) write(m *machine, count int) {
	bytes := all[0].Updates.bytes()
	m.blockStart(scatterUpdates, bytes, all[0].Updates.Short)
	m.blockStart(scatterIndices, 4, false)
	m.eachRow(count, func(i int) {
		for rest := all; len(rest) > 0; {
			first := rest[0]
			m.LoadInt32(scatterRow, native.At(scatterIndices, first.Indices+4*i))
			outside := m.SkipIfInt(scatterRow, native.GreaterEqual, first.Length)
			m.Times(scatterRow, scatterRow, bytes)
			for ; len(rest) > 0 && rest[0].Indices == first.Indices && rest[0].Length == first.Length; rest = rest[1:] {
				rest[0].addRow(m, i)
			}
			m.Land(outside)
		}
	}, func(rows int) {
		m.AddInt(scatterUpdates, rows*bytes)
		m.AddInt(scatterIndices, rows*4)
	})
}

// addRow adds the i-th row from the pointer on to the one whose offset is in scatterRow.
func (s RowScatter) addRow(m *machine, i int) {
	u := s.Updates
	to := native.At(native.Memory, s.Out).By(scatterRow, 1)
	from := native.At(scatterUpdates, u.Addr+i*u.bytes())
	if f := formatOf(u.DType); u.Width == 1 {
		m.V(f.loadOne, 0, 0, to)
		m.V(f.addOne, 0, 0, from)
		m.storeOne(f, to, 0)
		return
	}
	for _, p := range u.pieces() {
		m.V(p.load, 0, 0, moved(to, p.offset))
		m.V(p.add, 0, 0, moved(from, p.offset))
		m.V(p.store, 0, 0, moved(to, p.offset))
	}
}

// Stacking puts the rows of some arrays side by side.
type Stacking struct {
	Parts []Rows
	Out   Rows
}

func (s *Stacking) begins() []numbers { return nil }

func (s *Stacking) write(m *machine, count int) {
	from, to := pointerRegs[0], pointerRegs[1]
	at := s.Out.Addr
	for _, part := range s.Parts {
		m.blockStart(from, part.bytes(), part.Short)
		m.blockStart(to, s.Out.bytes(), s.Out.Short)
		m.eachRow(count, func(i int) {
			for _, p := range part.pieces() {
				m.V(p.load, 0, 0, native.At(from, part.Addr+i*part.bytes()+p.offset))
				m.V(p.store, 0, 0, native.At(to, at+i*s.Out.bytes()+p.offset))
			}
		}, func(rows int) {
			m.AddInt(from, rows*part.bytes())
			m.AddInt(to, rows*s.Out.bytes())
		})
		at += part.bytes()
	}
}

// LaneSums adds row i of a packed array to row i mod 4 of a matrix, which stays in registers.
type LaneSums struct {
	Updates Rows
	Out     int // address
}

func (s *LaneSums) begins() []numbers { return nil }

func (s *LaneSums) write(m *machine, count int) {
	u, pieces := s.Updates, s.Updates.pieces()
	ofLane := func(lane int, f func(p piece, sum native.Reg, offset int)) {
		for k, p := range pieces {
			f(p, native.Reg(lane*len(pieces)+k), lane*u.bytes()+p.offset)
		}
	}
	m.blockStart(scatterUpdates, u.bytes(), u.Short)
	for lane := range rowsInTurn {
		ofLane(lane, func(p piece, sum native.Reg, offset int) { m.V(p.load, sum, 0, native.At(native.Memory, s.Out+offset)) })
	}
	m.eachRow(count, func(lane int) {
		ofLane(lane, func(p piece, sum native.Reg, offset int) {
			m.V(p.add, sum, sum, native.At(scatterUpdates, u.Addr+offset))
		})
	}, func(rows int) { m.AddInt(scatterUpdates, rows*u.bytes()) })
	for lane := range rowsInTurn {
		ofLane(lane, func(p piece, sum native.Reg, offset int) {
			m.V(p.store, sum, 0, native.At(native.Memory, s.Out+offset))
		})
	}
}

// WeightedSums is the product aᵀ·b of a matrix and a packed array: row k of the result adds up the rows of b, weighted by column k of a.
type WeightedSums struct {
	A, Columns   int  // address of the matrix, and its columns
	Down, Across int  // its strides, in bytes
	Short        bool // memory has only a block of its rows
	B            Rows
	Out          int // address
}

func (s *WeightedSums) begins() []numbers {
	return []numbers{{at: s.Out, n: s.Columns * s.B.bytes() / 8}}
}

// write takes as many columns as there are registers for their sums, over all rows, and then the next ones.
func (s *WeightedSums) write(m *machine, count int) {
	const sums, row, weight, product = 12, 12, 14, 15 // registers: how many, then the first of each
	weights, rows := pointerRegs[0], pointerRegs[1]
	pieces := s.B.pieces()
	most := sums / len(pieces)
	tiles := (s.Columns + most - 1) / most
	for tile := range tiles {
		from, to := s.Columns*tile/tiles, s.Columns*(tile+1)/tiles
		sum := func(column, k int) native.Reg { return native.Reg((column-from)*len(pieces) + k) }
		eachSum := func(f func(p piece, r native.Reg, at native.Operand)) {
			for column := from; column < to; column++ {
				for k, p := range pieces {
					f(p, sum(column, k), native.At(native.Memory, s.Out+column*s.B.bytes()+p.offset))
				}
			}
		}
		m.blockStart(weights, s.Down, s.Short)
		m.blockStart(rows, s.B.bytes(), s.B.Short)
		eachSum(func(p piece, r native.Reg, at native.Operand) { m.V(p.load, r, 0, at) })
		m.Zero(native.DX)
		top := m.Here()
		for k, p := range pieces {
			m.V(p.load, row+native.Reg(k), 0, native.At(rows, s.B.Addr+p.offset))
		}
		for column := from; column < to; column++ {
			m.V(formatOf(s.B.DType).broadcast, weight, 0, native.At(weights, s.A+column*s.Across))
			for k, p := range pieces {
				m.V(p.mul, product, weight, native.Register(row+native.Reg(k)))
				m.V(p.add, sum(column, k), sum(column, k), native.Register(product))
			}
		}
		m.AddInt(weights, s.Down)
		m.AddInt(rows, s.B.bytes())
		m.AddInt(native.DX, 1)
		m.While(native.DX, count, top)
		eachSum(func(p piece, r native.Reg, at native.Operand) { m.V(p.store, r, 0, at) })
	}
}
