package native

import (
	"fmt"
	"slices"
)

// Function is a function in WebAssembly as package wasm writes it: without parameters and results, and with blocks that leave nothing on the
// stack. It may call function 0, which takes four i32.
type Function struct {
	Code   []byte // after the declaration of locals
	Locals []byte // value types
	Zero   int    // the local that is always zero
	// Alloc returns the address of so many bytes in the memory that the function works on; Constant that of 16 bytes of these bits.
	Alloc    func(bytes int) int
	Constant func(low, high uint64) int
	// Routines has machine code for calls by their first operand. It begins as Code.Run says, at row 0. Other calls go to the host.
	Routines map[int][]byte
	// Fixed reports whether what an address has never changes.
	Fixed func(address int) bool
	// MaxBlock, if positive, makes a long function compile in less memory: straight code is split into blocks of about
	// so many instructions, which are stored compactly. Results do not depend on it.
	MaxBlock int
}

// Mailbox is where a function and its host speak about calls, in the memory: five u32, which are where to go on, 0 after the end, and the operands.
const Mailbox = 32

// value is a local of the function, or a number on WebAssembly's stack.
type value int32

const noValue value = -1

// Types of values, of WebAssembly's.
const (
	typeI32  = 0x7f
	typeI64  = 0x7e
	typeF32  = 0x7d
	typeF64  = 0x7c
	typeV128 = 0x7b
)

type operandKind uint8

const (
	noOperand operandKind = iota
	inRegister
	isNumber
	inMemory // at v + n, v being noValue for an address that is known
)

// operand is what an instruction reads.
type operand struct {
	kind operandKind
	load uint16 // of memory: the instruction that loads it
	v    value
	n    int64
	next int32 // the next use of v in the block
}

// instruction computes one value, or does one thing. Its number is WebAssembly's, from 0x100 on of vectors, from 0x300 on its own.
type instruction struct {
	op      int
	dst     value
	dstNext int32
	in      [4]operand
	test    int  // the comparison of the last two operands that decides
	not     bool // it decides the other way round
	target  int  // label of a jump, number of a lane
}

// Instructions of our own.
const (
	opNothing = 0x300 + iota
	opMove
	opSelect
	opTruth // the outcome of a comparison
	opJump
	opJumpIf
	opReturn
	opCall
	opCopy
	opFill
)

// bail leaves the compiler: package wasm has another way to run the function.
type bail struct{ error }

func unsupported(format string, args ...any) { panic(bail{fmt.Errorf("native: "+format, args...)}) }

// Compile returns machine code that does what the function does. It starts at byte 0, and after a call where Mailbox says. There is none for what
// package wasm doesn't write. The code checks no bounds: that package keeps indices within arrays.
func (f *Function) Compile() (code []byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			b, ok := r.(bail)
			if !ok {
				panic(r)
			}
			code, err = nil, b.error
		}
	}()
	r := &reader{f: f, types: slices.Clone(f.Locals)}
	r.read()
	m := newMachine(f, r)
	m.compile()
	return m.Code, nil
}
