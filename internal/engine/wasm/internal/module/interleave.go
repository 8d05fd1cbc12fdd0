package module

import (
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// interleaved writes the concatenation of two columns of 64-bit elements, pair by pair, and reports whether n is one: normal
// numbers come in twos.
func (e *emitter) interleaved(n *tensor.Node) bool {
	if n.DType.Size() != 8 || len(n.In) != 2 || len(n.Shape) != 2 || n.Attr.Axis != 1 || n.In[0].Shape()[1] != 1 || n.In[1].Shape()[1] != 1 {
		return false
	}
	rows := n.Shape[0]
	for _, v := range n.In {
		if schedule.IsScalar(v) || schedule.IsScalar(e.p.View(v).Root) {
			return false
		}
	}
	a := e.a
	out := e.resultAccess(n)
	parts := [2]schedule.Access{e.accessOf(n.In[0]), e.accessOf(n.In[1])}
	pair := func(row int, to, from, with local) {
		a.get(to)
		e.loadPair(from, parts[0].Addr+row*parts[0].Strides[0], with, parts[1].Addr+row*parts[1].Strides[0])
		a.simdMem(vStore, out.Addr+16*row)
	}
	const turn = 4
	done := 0
	to, from, with := out.Dyn, parts[0].Dyn, parts[1].Dyn
	if rows >= 4*turn {
		moved := func(x local) local {
			y := a.newLocal(tI32)
			a.get(x)
			a.set(y)
			return y
		}
		to, from, with = moved(to), moved(from), moved(with)
		done = rows / turn * turn
		e.counted(rows/turn, func(local) {
			for _, x := range []local{to, from, with} {
				a.prove(x)
			}
			for row := range turn {
				pair(row, to, from, with)
			}
			a.addI32(to, 16*turn)
			a.addI32(from, parts[0].Strides[0]*turn)
			a.addI32(with, parts[1].Strides[0]*turn)
		})
	}
	for row := range rows - done {
		pair(row, to, from, with)
	}
	return true
}
