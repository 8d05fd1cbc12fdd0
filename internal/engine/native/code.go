//go:build amd64 && (linux || darwin || freebsd || windows)

package native

import (
	"fmt"
	"sync"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// Code is machine code that can run.
type Code struct{ mapped []byte }

// Load returns code as the Assembler writes it, in memory of its own.
func Load(code []byte) (*Code, error) {
	m, err := mapWritable(len(code))
	if err != nil {
		return nil, fmt.Errorf("native: memory for %d bytes of code: %w", len(code), err)
	}
	copy(m, code)
	if err := makeExecutable(m); err != nil {
		_ = unmap(m)
		return nil, fmt.Errorf("native: code in memory: %w", err)
	}
	return &Code{m}, nil
}

// Close frees the code.
func (c *Code) Close() error { return unmap(c.mapped) }

// Run runs the code from byte at on, with the address of memory in register Memory, and first in First.
func (c *Code) Run(at int, memory []byte, first int) {
	enter(unsafe.Pointer(&c.mapped[at]), unsafe.Pointer(&memory[0]), first)
}

//go:noescape
func enter(code, memory unsafe.Pointer, first int)

// Assembles reports whether code of the Assembler runs here: the processor has AVX2 and what came with it, and the system lets a process make memory
// executable.
var Assembles = sync.OnceValue(func() bool {
	if !cpu.X86.HasAVX2 || !cpu.X86.HasBMI2 || !cpu.X86.HasPOPCNT {
		return false
	}
	var a Assembler
	a.Return()
	c, err := Load(a.Code)
	return err == nil && c.Close() == nil
})
