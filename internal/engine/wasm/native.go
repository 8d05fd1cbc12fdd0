package wasm

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/module"
)

// WebAssembly has vectors of 128 bits, most processors of today have 256. So the module calls back for long work for which package native has
// machine code. That has the same order of operations, and so the same bits: a program may take either way.

// kernels returns the machine code that programs call, nil if theirs is best. Where WebAssembly is interpreted, anything else is better.
var kernels = sync.OnceValue(func() *native.Kernels {
	k := native.Vectors()
	if k == nil && Interpreted() {
		k = native.Portable()
	}
	return k
})

// assembles reports whether long loops become machine code. Tests say otherwise.
var assembles = native.Assembles

// callContext is the context of a session's calls: what the module calls back finds the session in it.
type callContext struct {
	context.Context
	session *session
	aborted error // what a poll has returned
}

// importNatives gives a runtime the function through which modules call machine code.
func importNatives(ctx context.Context, r wazero.Runtime) error {
	call := api.GoFunc(func(ctx context.Context, stack []uint64) {
		c := ctx.(*callContext)
		at := [3]int{int(api.DecodeU32(stack[1])), int(api.DecodeU32(stack[2])), int(api.DecodeU32(stack[3]))}
		if c.aborted = c.session.serve(int(api.DecodeU32(stack[0])), at); c.aborted != nil {
			panic(c.aborted) // wazero unwinds the module's stack and returns
		}
	})
	if _, err := r.NewHostModuleBuilder("n").NewFunctionBuilder().WithGoFunction(call, slices.Repeat([]api.ValueType{api.ValueTypeI32}, module.CallOperands), nil).Export("n").Instantiate(ctx); err != nil {
		return fmt.Errorf("wasm: calls of machine code: %w", err)
	}
	return nil
}
