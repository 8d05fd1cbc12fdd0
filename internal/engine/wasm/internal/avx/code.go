// Package avx writes long loops of a program as machine code, on the vectors of 256 bits that processors with AVX2 have. Such loops have the same
// order of operations as the module's own, and so the same bits.
package avx

import (
	"encoding/binary"
	"runtime"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// longRows is the number of rows after which a loop that is alone comes back.
const longRows = 512

// Stage is an item of a pipeline as machine code.
type Stage interface {
	write(m *machine, count int) // the code for count rows from that in register First on
	begins() []numbers           // what memory has before the first block
}

// numbers are n numbers that are the same.
type numbers struct {
	at, n int
	bits  uint64
	words bool // they have 32 bits, not 64
}

// Memory has the room and the constants of the code.
type Memory struct {
	Alloc func(bytes int) int   // returns the address of memory that is aligned to 32 bytes
	Quad  func(bits uint64) int // returns the address of a constant in four lanes
}

// machine writes the machine code of a pipeline.
type machine struct {
	*native.Assembler
	memory Memory
	failed bool // there is no machine code for something
	ahead  *ahead
}

// Code is machine code for all rows, which is loaded when the module is compiled.
type Code struct {
	Bytes       []byte
	Routine     bool      // the module's own machine code can call it
	begins      []numbers // what memory has before the first block
	loaded      *native.Code
	rows, block int // in all, and those that the code does at a time
	limit       int // address of the row before which the code comes back, where there are several blocks
	last        int // where the code begins for the rows behind the last whole block
	cost        int // of a block, in operations on one element
}

// Compile returns code that runs stages over rows, nil if there is none for something. A loop that is alone has its own rows. All of it is so much
// work, in operations on one element; from long on it is worth a call that comes back to Go.
func Compile(stages []Stage, rows, work, long int, m Memory) *Code {
	stages = joinScatters(stages)
	block := schedule.ShortRows
	alone := loopOf(stages[0])
	if alone != nil && len(stages) == 1 {
		rows, block = alone.l.Dims[0], longRows
		switch _, folds := stages[0].(*Fold); {
		case folds && work < long: // it has no sums to hand on, so that the module's own code can call it
			block = rows
		case len(alone.l.Dims) > 1: // rows of any length
			block = max(1, min(block, rows*pause/work))
		}
	}
	c := &Code{rows: rows, Routine: alone != nil && work < long && rows <= block}
	if c.Routine {
		alone.routine = true
	}
	next := aheadOf(stages)
	if next != nil {
		block = min(block, next.block())
	}
	c.block = min(rows, block)
	c.cost = work/max(1, rows/c.block) + 1
	if !c.write(stages, &machine{Assembler: &native.Assembler{}, memory: m, ahead: next}) {
		return nil
	}
	for _, s := range stages {
		c.begins = append(c.begins, s.begins()...)
	}
	return c
}

// write writes code for blocks of rows, and for those that are left over. It reports false if there is none for something.
func (c *Code) write(stages []Stage, m *machine) bool {
	for _, s := range stages {
		s.write(m, c.block)
	}
	if c.rows >= 2*c.block {
		c.limit = m.memory.Alloc(8)
		m.AddInt(native.First, c.block)
		m.WhileBelow(native.First, native.At(native.Memory, c.limit), 0)
	}
	m.Return()
	c.last, m.ahead = m.Here(), nil
	if c.rows%c.block > 0 {
		for _, s := range stages {
			s.write(m, c.rows%c.block)
		}
		m.Return()
	}
	c.Bytes = m.Code
	return !m.failed
}

// pause is the work after which others get their turn: some 200 µs.
const pause = 2_000_000

// Load makes the code ready to run.
func (c *Code) Load() (err error) {
	c.loaded, err = native.Load(c.Bytes)
	return err
}

// Close frees the code.
func (c *Code) Close() error {
	if c.loaded == nil {
		return nil
	}
	err := c.loaded.Close()
	c.loaded = nil
	return err
}

// Run runs the code on a session's memory.
func (c *Code) Run(mem []byte) {
	for _, x := range c.begins {
		for i := range x.n {
			if x.words {
				binary.LittleEndian.PutUint32(mem[x.at+4*i:], uint32(x.bits))
			} else {
				binary.LittleEndian.PutUint64(mem[x.at+8*i:], x.bits)
			}
		}
	}
	whole, turn := c.rows/c.block*c.block, max(1, pause/c.cost)*c.block
	for row := 0; row < whole; row += turn {
		if row > 0 {
			runtime.Gosched()
		}
		if c.limit > 0 {
			binary.LittleEndian.PutUint64(mem[c.limit:], uint64(min(row+turn, whole)))
		}
		c.loaded.Run(0, mem, row)
	}
	if whole < c.rows {
		c.loaded.Run(c.last, mem, whole)
	}
}

// loopOf returns the loop that a stage is, nil for others.
func loopOf(s Stage) *Loop {
	switch s := s.(type) {
	case *Loop:
		return s
	case *Fold:
		return &s.Loop
	}
	return nil
}

// blockStart points r at the current block of an array with the given bytes per row, apart from the array's address.
// short says that memory has only one block of it.
func (m *machine) blockStart(r native.Reg, stride int, short bool) {
	if short {
		m.Move(r, native.Memory)
		return
	}
	m.Times(r, native.First, stride)
	m.Add(r, native.Memory)
}

// constant returns the place of a constant in four lanes.
func (m *machine) constant(bits uint64) native.Operand {
	return native.At(native.Memory, m.memory.Quad(bits))
}

// loadFirst loads the first n of four doubles, and sets the other lanes to 0. What follows an array in memory can be integers,
// whose bits are subnormal doubles. Intel's processors take over a hundred cycles to multiply one, even in a lane that is dropped.
func (m *machine) loadFirst(r native.Reg, from native.Operand, n int) {
	if n == 4 {
		m.Load(r, from)
		return
	}
	m.V(native.XorPD, r, r, native.Register(r))
	m.V(native.BlendPD, r, r, from, 1<<n-1)
}
