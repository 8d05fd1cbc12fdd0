package module

import (
	"unsafe"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// kernelsFor returns machine code that is worth a call for n, nil if the module's own code is better.
func (e *emitter) kernelsFor(n *tensor.Node) *native.Kernels {
	r, least := len(n.Shape), e.p.Options.Limits.Matrix
	if n.Op == tensor.OpTriangularSolve {
		least *= 2
	}
	switch {
	case n.DType != tensor.F64, r < 2, n.Shape[r-2] < least:
	case n.Op == tensor.OpCholesky, n.Op == tensor.OpCholeskyVJP, n.Op == tensor.OpTriangularSolve && n.Attr.Lower && n.Shape[r-1] == 1:
		return e.kernels
	}
	return nil
}

// callKernel writes calls of machine code that does n, one for each matrix.
func (e *emitter) callKernel(n *tensor.Node, k *native.Kernels) {
	var in []schedule.Access
	for _, v := range n.In {
		in = append(in, e.accessOf(v))
	}
	out := e.resultAccess(n)
	f := e.kernel(n, k, in, out)
	rows, columns := float64(n.Shape[len(n.Shape)-2]), float64(n.Shape[len(n.Shape)-1])
	e.nested(n.Shape[:len(n.Shape)-2], func(is []local) {
		at := [3]local{e.affine(out.Dyn, is, out.Strides)}
		for i, x := range in {
			at[i+1] = e.affine(x.Dyn, is, x.Strides)
		}
		e.callLong(f, at, rows*rows*columns)
	})
}

// kernel returns what does n for one matrix, whose offsets are those of the result and of the operands.
func (e *emitter) kernel(n *tensor.Node, k *native.Kernels, in []schedule.Access, out schedule.Access) Call {
	size := n.Shape[len(n.Shape)-2]
	square := func(mem []byte, at int) []float64 { return float64s(mem, at, size*size) }
	switch n.Op {
	case tensor.OpCholesky:
		return func(mem []byte, at [3]int) {
			k.Cholesky(square(mem, at[0]+out.Addr), square(mem, at[1]+in[0].Addr), size)
		}
	case tensor.OpCholeskyVJP:
		room := native.AdjointRoom(size)
		scratch := e.alloc(8 * room)
		return func(mem []byte, at [3]int) {
			k.CholeskyVJP(square(mem, at[0]+out.Addr), square(mem, at[1]+in[0].Addr), square(mem, at[2]+in[1].Addr), size, float64s(mem, scratch, room))
		}
	}
	solve := k.Solve
	if n.Attr.Transpose {
		solve = k.SolveTransposed
	}
	return func(mem []byte, at [3]int) {
		x := float64s(mem, at[0]+out.Addr, size)
		copy(x, float64s(mem, at[2]+in[1].Addr, size))
		solve(x, square(mem, at[1]+in[0].Addr), size)
	}
}

// callNative writes a call of f with the offsets in locals.
func (e *emitter) callNative(f Call, at [3]local) {
	e.a.i32c(len(e.natives))
	for _, x := range at {
		e.a.get(x)
	}
	e.a.call(0)
	e.natives = append(e.natives, f)
}

// float64s returns n elements of a session's memory.
func float64s(mem []byte, at, n int) []float64 {
	return unsafe.Slice((*float64)(unsafe.Pointer(&mem[at:][:8*n][0])), n)
}
