package module

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// template writes an instruction that is not part of a fused loop.
func (e *emitter) template(n *tensor.Node) {
	switch n.Op {
	case tensor.OpBroadcast: // of zero
		at, size := e.address(n.Results()[0]), tensor.NumElements(n.Shape)*n.DType.Size()
		e.callNative(func(mem []byte, _ [3]int) { clear(mem[at:][:size]) }, [3]local{e.a.base, e.a.base, e.a.base})
	case tensor.OpConcat:
		e.concat(n)
	case tensor.OpPad:
		e.pad(n)
	case tensor.OpDynamicUpdate:
		e.dynamicUpdate(n)
	case tensor.OpScatterAdd:
		e.scatterAdd(n)
	case tensor.OpScatter:
		e.scatter(n)
	case tensor.OpCumsum:
		e.cumsum(n, e.accessOf(n.In[0]), e.resultAccess(n))
	case tensor.OpArgMin, tensor.OpArgMax:
		e.argReduce(n, e.accessOf(n.In[0]), e.resultAccess(n))
	default:
		if tensor.NumElements(n.Shape) > 0 {
			e.linearAlgebra(n)
		}
	}
}

// linearAlgebra writes an instruction on whole matrices, or a sort.
func (e *emitter) linearAlgebra(n *tensor.Node) {
	if k := e.kernelsFor(n); k != nil {
		e.callKernel(n, k)
		return
	}
	switch n.Op {
	case tensor.OpSort, tensor.OpArgsort:
		e.sort(n, e.accessOf(n.In[0]), e.resultAccess(n))
	case tensor.OpCholesky:
		e.cholesky(n, e.accessOf(n.In[0]), e.resultAccess(n))
	case tensor.OpCholeskyVJP:
		e.choleskyVJP(n, e.accessOf(n.In[1]), e.accessOf(n.In[0]), e.resultAccess(n))
	case tensor.OpDot:
		if !e.callProduct(n) {
			e.dot(n, e.accessOf(n.In[0]), e.accessOf(n.In[1]), e.resultAccess(n))
		}
	case tensor.OpTriangularSolve:
		if !e.callSubstitution(n) {
			e.triangularSolve(n, e.accessOf(n.In[0]), e.accessOf(n.In[1]), e.resultAccess(n))
		}
	default:
		panic(fmt.Sprintf("wasm: no template for %s", n.Op))
	}
}

// accessOf describes an array operand of a template, with the strides of its axes.
func (e *emitter) accessOf(v tensor.Value) schedule.Access {
	w := e.p.View(v)
	st := make([]int, len(w.Strides))
	for i, s := range w.Strides {
		st[i] = s * w.Root.DType().Size()
	}
	return e.AccessOf(w, st, false)
}

// resultAccess describes the result of a template.
func (e *emitter) resultAccess(n *tensor.Node) schedule.Access {
	size := n.DType.Size()
	st := tensor.Strides(n.Shape)
	for i := range st {
		st[i] *= size
	}
	return schedule.Access{DType: n.DType, Addr: e.address(n.Results()[0]), Dyn: e.a.base, Strides: st, Short: e.p.InBlocks(n.Results()[0])}
}

// concat brings the parts that were not computed in their place there; neighbouring doubles are stored as a pair.
func (e *emitter) concat(n *tensor.Node) {
	if e.interleaved(n) {
		return
	}
	out := e.resultAccess(n)
	axis := n.Attr.Axis
	whole := tensor.NumElements(n.Shape[:axis]) == 1
	at := 0
	for i := 0; i < len(n.In); i++ {
		v := n.In[i]
		dst := out
		dst.Addr += at * out.Strides[axis]
		at += v.Shape()[axis]
		switch {
		case v.Size() == 0:
		case schedule.IsScalar(v) && whole && n.DType == tensor.F64 && i+1 < len(n.In) && schedule.IsScalar(n.In[i+1]):
			e.a.get(e.a.base)
			e.push(v)
			e.a.simd(vF64Splat)
			e.push(n.In[i+1])
			e.a.simd(vF64Replace)
			e.a.op(1)
			e.a.simdMem(vStore, dst.Addr)
			at += n.In[i+1].Shape()[axis]
			i++
		case schedule.IsScalar(v):
			e.a.get(e.a.base)
			e.push(v)
			e.a.store(n.DType, dst.Addr)
		default:
			e.concatPart(v, dst, whole)
		}
	}
}

func (e *emitter) concatPart(v tensor.Value, dst schedule.Access, whole bool) {
	w := e.p.View(v)
	if schedule.IsScalar(w.Root) {
		x := e.asLocal(w.Root)
		e.nested(v.Shape(), func(is []local) {
			e.a.get(e.affine(dst.Dyn, is, dst.Strides))
			e.a.get(x)
			e.a.store(dst.DType, dst.Addr)
		})
		return
	}
	src := e.accessOf(v)
	if whole && w.Root == v && src.Addr == dst.Addr && src.Dyn == dst.Dyn {
		return
	}
	e.copyStrided(v.Shape(), dst, src)
}

// pad fills the result and copies the operand into it.
func (e *emitter) pad(n *tensor.Node) {
	out := e.resultAccess(n)
	value := e.asLocal(n.In[1])
	total := tensor.NumElements(n.Shape)
	size := n.DType.Size()
	if c := n.In[1].Node(); c.Op == tensor.OpConst && c.Attr.Array.Bits[0] == 0 {
		e.clear(n, out)
	} else {
		e.counted(total, func(i local) {
			e.a.get(i)
			e.a.i32c(size)
			e.a.op(opI32Mul)
			e.a.get(value)
			e.a.store(n.DType, out.Addr)
		})
	}
	for i, lo := range n.Attr.Start {
		out.Addr += lo * out.Strides[i]
	}
	e.concatPart(n.In[0], out, false)
}

// inPlace makes sure that the operand an update changes lies where the result is.
func (e *emitter) inPlace(n *tensor.Node) {
	v := n.In[0]
	if schedule.IsScalar(v) {
		e.a.get(e.a.base)
		e.push(v)
		e.a.store(n.DType, e.address(n.Results()[0]))
		return
	}
	src, dst := e.accessOf(v), e.resultAccess(n)
	if src.Addr != dst.Addr {
		e.copyBlock(blockCopy{dst.Addr, src.Addr, v.Size() * n.DType.Size()})
	}
}

func (e *emitter) dynamicUpdate(n *tensor.Node) {
	e.inPlace(n)
	u := n.In[1]
	if u.Size() == 0 {
		return
	}
	w := schedule.Own(n.Results()[0])
	for i, start := range n.In[2:] {
		if limit := n.Shape[i] - u.Shape()[i]; limit > 0 {
			w.Dyn = append(w.Dyn, schedule.DynTerm{Start: start, Stride: w.Strides[i], Limit: limit})
		}
	}
	dst := e.resultAccess(n)
	dst.Dyn = e.dynamic(w)
	if schedule.IsScalar(u) {
		x := e.asLocal(u)
		e.a.get(dst.Dyn)
		e.a.get(x)
		e.a.store(n.DType, dst.Addr)
		return
	}
	e.concatPart(u, dst, false)
}

// scatterAdd adds updates row by row in index order; indices out of range are dropped.
func (e *emitter) scatterAdd(n *tensor.Node) {
	e.inPlace(n)
	a := e.a
	axis := n.Attr.Axis
	out, upd, idx := e.resultAccess(n), e.accessOf(n.In[2]), e.accessOf(n.In[1])
	shape := n.In[2].Shape()
	rest := slices.Delete(slices.Clone(shape), axis, axis+1)
	without := func(st []int) []int { return slices.Delete(slices.Clone(st), axis, axis+1) }
	e.counted(shape[axis], func(i local) {
		k := a.newLocal(tI32)
		a.get(e.affine(idx.Dyn, []local{i}, idx.Strides))
		a.load(tensor.I32, idx.Addr)
		a.tee(k)
		a.i32c(n.Shape[axis])
		a.op(opI32LtU)
		a.ifThen()
		from := e.affine(upd.Dyn, []local{i}, upd.Strides[axis:])
		to := e.affine(out.Dyn, []local{k}, out.Strides[axis:])
		e.nested(rest, func(is []local) {
			src, dst := from, to
			if len(is) > 0 {
				src, dst = e.affine(from, is, without(upd.Strides)), e.affine(to, is, without(out.Strides))
			}
			a.get(dst)
			a.get(dst)
			a.load(n.DType, out.Addr)
			a.get(src)
			a.load(n.DType, upd.Addr)
			e.add(n.DType)
			a.store(n.DType, out.Addr)
		})
		a.end()
	})
}
