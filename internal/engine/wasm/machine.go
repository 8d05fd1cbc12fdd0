package wasm

import (
	"encoding/binary"

	"github.com/drey-sampler/drey/internal/engine/native"
)

// onlyMachineCode makes a program fail that package native has no code for. Tests set it: elsewhere such a program runs as WebAssembly.
var onlyMachineCode = false

// newMachineSession returns a session without WebAssembly.
func (x *Executable) newMachineSession() *session {
	s := &session{x: x, fuel: firstFuel}
	if x.bytes >= largeMemory {
		if m := fromSystem(x.bytes); m != nil {
			s.held, s.mem = m, m.Reallocate(uint64(x.bytes))
		}
	}
	if s.mem == nil {
		s.mem = x.zeros()
	}
	for _, d := range x.initial {
		d.CopyTo(s.mem)
	}
	return s
}

// zeros returns memory for a session. That of a closed one is still in the caches, and no work for the garbage collector.
func (x *Executable) zeros() []byte {
	if mem, ok := x.spare.Get().(*[]byte); ok {
		clear(*mem)
		return *mem
	}
	return make([]byte, x.bytes)
}

// runMachine runs the machine code, which comes back for each call of a Call.
func (s *session) runMachine() error {
	for at := 0; ; {
		s.x.machine.Run(at, s.mem, 0)
		word := func(i int) int { return int(binary.LittleEndian.Uint32(s.mem[native.Mailbox+4*i:])) }
		if at = word(0); at == 0 {
			return nil
		}
		if err := s.serve(word(1), [3]int{word(2), word(3), word(4)}); err != nil {
			return err
		}
	}
}

// free gives memory of the system's back, and keeps little of Go's for the next session.
func (s *session) free() {
	if m, ok := s.held.(interface{ Free() }); ok {
		m.Free()
	} else if mem := s.mem; mem != nil && len(mem) < largeMemory {
		s.mem = nil
		s.x.spare.Put(&mem)
	}
}
