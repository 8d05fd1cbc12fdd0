package wasm

import (
	"runtime"
	"syscall"

	"github.com/tetratelabs/wazero/experimental"
)

// mapped is memory of the system's.
type mapped struct{ bytes []byte }

// fromSystem returns zeros; nil if the system has none.
func fromSystem(bytes int) experimental.LinearMemory {
	b, err := syscall.Mmap(-1, 0, bytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		return nil
	}
	_ = syscall.Madvise(b, syscall.MADV_HUGEPAGE) // large data have more small pages than the processor remembers
	m := &mapped{b}
	runtime.AddCleanup(m, func(b []byte) { _ = syscall.Munmap(b) }, b)
	return m
}

// Reallocate returns the memory, whose size never changes.
func (m *mapped) Reallocate(size uint64) []byte {
	if size > uint64(len(m.bytes)) {
		return nil
	}
	return m.bytes[:size]
}

// Free gives the memory back. Its addresses stay until nobody holds m: who still used them would end the process.
func (m *mapped) Free() { _ = syscall.Madvise(m.bytes, syscall.MADV_DONTNEED) }
