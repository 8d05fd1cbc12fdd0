package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// lines writes a loop over all lines along an axis; body gets the byte offset of a line's first element in x and out.
func (e *writer) lines(shape []int, axis int, x, out schedule.Access, body func(px, pout local)) {
	dims := slices.Delete(slices.Clone(shape), axis, axis+1)
	sx := slices.Delete(slices.Clone(x.Strides), axis, axis+1)
	so := out.Strides
	if len(so) == len(shape) {
		so = slices.Delete(slices.Clone(so), axis, axis+1)
	}
	e.nested(dims, func(is []local) { body(e.affine(x.Dyn, is, sx), e.affine(out.Dyn, is, so)) })
}

func (e *writer) cumsum(n *tensor.Node, x, out schedule.Access) {
	a := e.a
	axis := n.Attr.Axis
	acc := a.newLocal(typeOf(n.DType))
	e.lines(n.Shape, axis, x, out, func(px, pout local) {
		e.constant(n.DType, 0)
		a.set(acc)
		e.counted(n.Shape[axis], func(i local) {
			if n.Attr.Reverse {
				j := a.newLocal(tI32)
				a.i32c(n.Shape[axis] - 1)
				a.get(i)
				a.op(opI32Sub)
				a.set(j)
				i = j
			}
			a.get(acc)
			a.get(e.affine(px, []local{i}, x.Strides[axis:]))
			a.load(n.DType, x.Addr)
			e.add(n.DType)
			a.set(acc)
			a.get(e.affine(pout, []local{i}, out.Strides[axis:]))
			a.get(acc)
			a.store(n.DType, out.Addr)
		})
	})
}

// before pushes whether x comes before y: less (or greater), or x NaN where NaN counts as extreme and y is none.
func (e *writer) before(d tensor.DType, op tensor.Op, x, y local, nanFirst bool) {
	a := e.a
	e.combine(op, d, x, y)
	if !d.IsFloat() {
		return
	}
	first, other := x, y
	if !nanFirst {
		first, other = y, x
	}
	e.combine(tensor.OpNe, d, first, first)
	e.combine(tensor.OpEq, d, other, other)
	a.op(opI32And)
	a.op(opI32Or)
}

func (e *writer) argReduce(n *tensor.Node, x, out schedule.Access) {
	a := e.a
	d := n.In[0].DType()
	axis := n.Attr.Axis
	op := tensor.OpLt
	if n.Op == tensor.OpArgMax {
		op = tensor.OpGt
	}
	best, cur, at := a.newLocal(typeOf(d)), a.newLocal(typeOf(d)), a.newLocal(tI32)
	e.lines(n.In[0].Shape(), axis, x, out, func(px, pout local) {
		a.setI32(at, 0)
		a.get(px)
		a.load(d, x.Addr)
		a.set(best)
		e.counted(n.In[0].Shape()[axis], func(i local) {
			a.get(e.affine(px, []local{i}, x.Strides[axis:]))
			a.load(d, x.Addr)
			a.set(cur)
			e.before(d, op, cur, best, true)
			a.ifThen()
			a.get(cur)
			a.set(best)
			a.get(i)
			a.set(at)
			a.end()
		})
		a.get(pout)
		a.get(at)
		a.store(tensor.I32, out.Addr)
	})
}
