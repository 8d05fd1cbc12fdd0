package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A product is blocked if its first factor exceeds half of a second-level cache, and the copies are used often enough.
const blockedSide, blockedElements = 96, 1 << 16

// callProduct writes a call of machine code that multiplies two matrices, or a batch of them, and reports whether that is
// worth it. Layers of networks take a third of the time so.
func (e *emitter) callProduct(n *tensor.Node) bool {
	d := n.Attr.Dot
	rank := len(d.BatchA) + 2
	if e.kernels == nil || n.DType != tensor.F64 || rank > 3 || len(d.ContractA) != 1 || n.In[0].Rank() != rank || n.In[1].Rank() != rank {
		return false
	}
	batch := tensor.NumElements(n.Shape[:rank-2])
	rows, inner, columns := n.Shape[rank-2], n.In[0].Dim(d.ContractA[0]), n.Shape[rank-1]
	if !schedule.IsLargeProduct(batch, rows, inner, columns, e.p.Options.Limits.Matrix) {
		return false
	}
	a, b, out := e.accessOf(n.In[0]), e.accessOf(n.In[1]), e.resultAccess(n)
	nextA, rowA, termA := factorStrides(a, d.BatchA, d.ContractA[0])
	nextB, columnB, termB := factorStrides(b, d.BatchB, d.ContractB[0])
	p := native.Product{
		A:    native.Matrix{Down: rowA, Across: termA},
		B:    native.Matrix{Down: termB, Across: columnB},
		Out:  native.Matrix{Down: columns, Across: 1},
		Rows: rows, Inner: inner, Columns: columns, Lanes: d.Order == tensor.SumLanes,
		Blocked: min(rows, inner, columns) >= blockedSide && rows*inner >= blockedElements,
	}
	p.Scratch = e.alloc(8*p.Room()) / 8
	multiply := e.kernels.Multiply
	e.callLong(func(mem []byte, at [3]int) {
		p := p
		p.Out.At, p.A.At, p.B.At = (at[0]+out.Addr)/8, (at[1]+a.Addr)/8, (at[2]+b.Addr)/8
		for range batch {
			multiply(float64s(mem, 0, len(mem)/8), p)
			p.Out.At += rows * columns
			p.A.At += nextA
			p.B.At += nextB
		}
	}, [3]local{out.Dyn, a.Dyn, b.Dyn}, float64(batch)*float64(rows)*float64(inner)*float64(columns))
	return true
}

// factorStrides returns the strides, in elements, of a factor's batch axis (0 without one), free axis and contracted axis.
func factorStrides(x schedule.Access, batchAxes []int, contractedAxis int) (batch, free, contracted int) {
	for axis, bytes := range x.Strides {
		switch {
		case axis == contractedAxis:
			contracted = bytes / 8
		case slices.Contains(batchAxes, axis):
			batch = bytes / 8
		default:
			free = bytes / 8
		}
	}
	return batch, free, contracted
}

// callSubstitution writes calls of machine code that solves triangular systems with several right-hand sides, and reports
// whether that is worth it.
func (e *emitter) callSubstitution(n *tensor.Node) bool {
	r, least := len(n.Shape), e.p.Options.Limits.Matrix
	rows, columns := n.Shape[r-2], n.Shape[r-1]
	if e.kernels == nil || n.DType != tensor.F64 || columns < 2 || 2*rows < least || 4*rows*rows*columns < least*least*least {
		return false
	}
	a, b, out := e.accessOf(n.In[0]), e.accessOf(n.In[1]), e.resultAccess(n)
	matrix := func(x schedule.Access) native.Matrix {
		return native.Matrix{Down: x.Strides[r-2] / 8, Across: x.Strides[r-1] / 8}
	}
	s := native.System{A: matrix(a), B: matrix(b), Out: matrix(out), Rows: rows, Columns: columns, Lower: n.Attr.Lower != n.Attr.Transpose}
	if n.Attr.Transpose {
		s.A.Down, s.A.Across = s.A.Across, s.A.Down
	}
	s.Scratch = e.alloc(8*s.Room()) / 8
	substitute := e.kernels.Substitute
	call := func(mem []byte, at [3]int) {
		s := s
		s.Out.At, s.A.At, s.B.At = (at[0]+out.Addr)/8, (at[1]+a.Addr)/8, (at[2]+b.Addr)/8
		substitute(float64s(mem, 0, len(mem)/8), s)
	}
	e.nested(n.Shape[:r-2], func(is []local) {
		at := [3]local{e.affine(out.Dyn, is, out.Strides), e.affine(a.Dyn, is, a.Strides), e.affine(b.Dyn, is, b.Strides)}
		e.callLong(call, at, float64(rows)*float64(rows)*float64(columns))
	})
	return true
}
