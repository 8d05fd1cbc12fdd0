package module

import (
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// writer writes what needs no plan: operations on elements, loops, copies, and linear algebra on arrays whose places are known.
type writer struct {
	a *asm
	memory
}

func newWriter(from int) writer { return writer{a: newAsm(), memory: newMemory(from)} }

func (e *writer) add(d tensor.DType) {
	switch d {
	case tensor.F64:
		e.a.op(opF64Add)
	case tensor.F32:
		e.a.op(opF64Add - f32Distance)
	case tensor.I64, tensor.U64:
		e.a.op(opI64Add)
	default:
		e.a.op(opI32Add)
	}
}

// times multiplies the i32 on the stack by a constant: by a shift where it is a power of two.
func (e *writer) times(k int) {
	if k > 0 && k&(k-1) == 0 {
		e.a.i32c(bits.TrailingZeros(uint(k)))
		e.a.op(opI32Shl)
		return
	}
	e.a.i32c(k)
	e.a.op(opI32Mul)
}

// clamped pushes an i32 local limited to 0 … limit.
func (e *writer) clamped(x local, limit int) {
	e.a.get(x)
	e.a.i32c(0)
	e.a.get(x)
	e.a.i32c(0)
	e.a.op(opI32GtS)
	e.a.sel()
	y := e.a.newLocal(tI32)
	e.a.tee(y)
	e.a.i32c(limit)
	e.a.get(y)
	e.a.i32c(limit)
	e.a.op(opI32LtS)
	e.a.sel()
}

// counted writes a loop over i = 0 … n-1; nothing for n = 0.
func (e *writer) counted(n int, body func(i local)) {
	if n == 0 {
		return
	}
	i := e.a.newLocal(tI32)
	e.a.setI32(i, 0)
	e.a.loop()
	body(i)
	e.a.addI32(i, 1)
	e.a.get(i)
	e.a.i32c(n)
	e.a.op(opI32LtU)
	e.a.brIf(0)
	e.a.end()
}

// until writes a loop over i from a local's value while i < n (a local).
func (e *writer) until(from, n local, step int, body func(i local)) {
	a := e.a
	i := a.newLocal(tI32)
	a.get(from)
	a.set(i)
	a.block()
	a.loop()
	a.get(i)
	a.get(n)
	a.op(opI32GeS)
	a.brIf(1)
	body(i)
	a.addI32(i, step)
	a.br(0)
	a.end()
	a.end()
}

// affine returns a local with base + Σ is[k]·strides[k].
func (e *writer) affine(base local, is []local, strides []int) local {
	a := e.a
	a.get(base)
	for k, i := range is {
		if strides[k] == 0 {
			continue
		}
		a.get(i)
		e.times(strides[k])
		a.op(opI32Add)
	}
	x := a.newLocal(tI32)
	a.set(x)
	return x
}

// nested writes a loop nest over dims and hands the indices to body.
func (e *writer) nested(dims []int, body func(is []local)) {
	var rec func(is []local)
	rec = func(is []local) {
		if len(is) == len(dims) {
			body(is)
			return
		}
		e.counted(dims[len(is)], func(i local) { rec(append(slices.Clone(is), i)) })
	}
	rec(nil)
}

// copyStrided copies a block of the given dimensions.
func (e *writer) copyStrided(dims []int, dst, src schedule.Access) {
	if tensor.NumElements(dims) == 0 {
		return
	}
	size := dst.DType.Size()
	k := len(dims) // the axes from k on are contiguous on both sides
	run := size
	for k > 0 && (dims[k-1] == 1 || dst.Strides[k-1] == run && src.Strides[k-1] == run) {
		k--
		run *= dims[k]
	}
	e.nested(dims[:k], func(is []local) {
		d := e.affine(dst.Dyn, is, dst.Strides)
		s := e.affine(src.Dyn, is, src.Strides)
		if len(is) == 0 {
			d, s = dst.Dyn, src.Dyn
		}
		e.copyRun(d, dst.Addr, s, src.Addr, run)
	})
}

// copyRun copies contiguous bytes between addresses relative to locals.
func (e *writer) copyRun(d local, dst int, s local, src, bytes int) {
	if bytes <= schedule.InlineCopy && dst >= 0 && src >= 0 {
		e.copyInline(d, dst, s, src, bytes)
		return
	}
	for _, x := range []struct {
		l local
		c int
	}{{d, dst}, {s, src}} {
		e.a.get(x.l)
		e.a.i32c(x.c)
		e.a.op(opI32Add)
	}
	e.a.i32c(bytes)
	e.a.memoryCopy()
}

// blockCopy is a pending copy of bytes between static addresses.
type blockCopy struct{ dst, src, size int }

// blockCopies orders copies so that nothing is overwritten before it is read; a cycle goes through scratch memory.
func (e *writer) blockCopies(pending []blockCopy) {
	for len(pending) > 0 {
		ready := -1
		for i, b := range pending {
			free := true
			for j, o := range pending {
				if i != j && b.dst < o.src+o.size && o.src < b.dst+b.size {
					free = false
				}
			}
			if free {
				ready = i
				break
			}
		}
		if ready < 0 { // every place is still read: move one source away
			tmp := e.alloc(pending[0].size)
			e.copyBlock(blockCopy{tmp, pending[0].src, pending[0].size})
			pending[0].src = tmp
			continue
		}
		e.copyBlock(pending[ready])
		pending = append(pending[:ready], pending[ready+1:]...)
	}
}

func (e *writer) copyBlock(b blockCopy) {
	overlap := b.dst < b.src+b.size && b.src < b.dst+b.size
	if b.size > schedule.InlineCopy || overlap {
		e.a.i32c(b.dst)
		e.a.i32c(b.src)
		e.a.i32c(b.size)
		e.a.memoryCopy()
		return
	}
	e.copyInline(e.a.base, b.dst, e.a.base, b.src, b.size)
}

// copyInline writes loads and stores for a short copy between addresses relative to two locals.
func (e *writer) copyInline(dstBase local, dst int, srcBase local, src, size int) {
	at := 0
	for ; at+16 <= size; at += 16 {
		e.a.get(dstBase)
		e.a.get(srcBase)
		e.a.simdMem(vLoad, src+at)
		e.a.simdMem(vStore, dst+at)
	}
	for _, step := range []struct {
		n  int
		ld byte
		st byte
	}{{8, opI64Load, opI64Store}, {4, opI32Load, opI32Store}, {1, opI32Load8U, opI32Store8}} {
		for ; at+step.n <= size; at += step.n {
			e.a.get(dstBase)
			e.a.get(srcBase)
			e.a.mem(step.ld, src+at)
			e.a.mem(step.st, dst+at)
		}
	}
}

// addressOf pushes an index and moves a negative offset into it.
func (e *writer) addressOf(ptr local, offset *int) {
	e.a.get(ptr)
	if *offset < 0 {
		e.a.i32c(*offset)
		e.a.op(opI32Add)
		*offset = 0
	}
}

// loadPair pushes a pair of two 64-bit elements. Its instructions write whole registers on amd64: v128.load64_splat and
// load64_lane go through integer registers there, and a splat of a register waits for what its target last held.
func (e *writer) loadPair(p0 local, off0 int, p1 local, off1 int) {
	e.addressOf(p0, &off0)
	e.a.simdMem(vLoad64Zero, off0)
	e.addressOf(p1, &off1)
	e.a.mem(opF64Load, off1)
	e.a.simd(vF64Replace)
	e.a.op(1)
}

// splatF64 pushes a number in both halves.
func (e *writer) splatF64(x local) {
	e.v128c(0)
	for lane := range 2 {
		e.a.get(x)
		e.a.simd(vF64Replace)
		e.a.op(byte(lane))
	}
}

// loadSplat pushes a 64-bit element in both halves.
func (e *writer) loadSplat(p local, off int) { e.loadPair(p, off, p, off) }

// v128c pushes a constant with the same 64 bits in both halves.
func (e *writer) v128c(bits uint64) {
	b := littleEndian(tensor.U64, []uint64{bits, bits})
	e.a.simd(vConst)
	e.a.op(b...)
}

// clear fills the result of a template with zero bytes.
func (e *writer) clear(n *tensor.Node, out schedule.Access) {
	e.a.i32c(out.Addr)
	e.a.i32c(0)
	e.a.i32c(tensor.NumElements(n.Shape) * n.DType.Size())
	e.a.memoryFill()
}
