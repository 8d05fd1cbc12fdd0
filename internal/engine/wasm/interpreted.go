package wasm

import (
	"context"
	"sync"

	"github.com/tetratelabs/wazero"

	"github.com/drey-sampler/drey/internal/engine/native"
)

// Interpreted reports whether programs are interpreted here, a hundred times slower than they run as machine code: wazero compiles for
// amd64 and arm64 alone, and only where the system lets a process make memory executable.
var Interpreted = sync.OnceValue(func() (interpreted bool) {
	if native.Assembles() { // which implies both, and is quicker to find out
		return false
	}
	defer func() {
		if recover() != nil { // what wazero does where it was told to compile and can't
			interpreted = true
		}
	}()
	ctx := context.Background()
	r := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfigCompiler())
	defer r.Close(ctx)
	// A module with one function that does nothing.
	m, err := r.CompileModule(ctx, []byte("\x00asm\x01\x00\x00\x00\x01\x04\x01\x60\x00\x00\x03\x02\x01\x00\x0a\x04\x01\x02\x00\x0b"))
	if err != nil {
		return true
	}
	return m.Close(ctx) != nil
})
