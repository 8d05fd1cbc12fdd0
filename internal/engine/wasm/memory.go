package wasm

import (
	"context"

	"github.com/tetratelabs/wazero/experimental"
)

// largeMemory is the size, in bytes, from which on a session's memory comes from the system, if it can. It goes back when the session is
// closed. In Go's heap it would stay until the next collection, and put that off until the heap has grown by as much again.
const largeMemory = 4 << 20

// withMemory returns a context in which a module gets so much memory, and what to hold on to as long as the memory may be in use; nil where
// it is Go's.
func withMemory(ctx context.Context, bytes int) (context.Context, any) {
	if bytes < largeMemory {
		return ctx, nil
	}
	m := fromSystem(bytes)
	if m == nil {
		return ctx, nil
	}
	return experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(uint64, uint64) experimental.LinearMemory { return m })), m
}
