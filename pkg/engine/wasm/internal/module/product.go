package module

import (
	"github.com/drey-sampler/drey/pkg/engine/native"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// longestProduct is the most terms of a product's sums that machine code takes: it copies as many rows of the second matrix, which then stay in the cache.
const longestProduct = 4096

// callProduct writes a call of machine code that multiplies two matrices, and reports whether that is worth it. Layers of networks take a third of the time so.
func (e *emitter) callProduct(n *tensor.Node) bool {
	d, least := n.Attr.Dot, e.p.Options.Limits.Matrix
	if e.kernels == nil || n.DType != tensor.F64 || len(d.BatchA) > 0 || len(d.ContractA) != 1 || n.In[0].Rank() != 2 || n.In[1].Rank() != 2 {
		return false
	}
	rows, inner, columns := n.Shape[0], n.In[0].Dim(d.ContractA[0]), n.Shape[1]
	if 2*min(rows, columns) < least || rows*inner*columns < least*least*least || inner > longestProduct {
		return false
	}
	a, b, out := e.accessOf(n.In[0]), e.accessOf(n.In[1]), e.resultAccess(n)
	p := native.Product{
		A:    native.Matrix{Down: a.Strides[1-d.ContractA[0]] / 8, Across: a.Strides[d.ContractA[0]] / 8},
		B:    native.Matrix{Down: b.Strides[d.ContractB[0]] / 8, Across: b.Strides[1-d.ContractB[0]] / 8},
		Out:  native.Matrix{Down: columns, Across: 1},
		Rows: rows, Inner: inner, Columns: columns, Lanes: d.Order == tensor.SumLanes, Scratch: e.alloc(8*native.ProductRoom(inner)) / 8,
	}
	multiply := e.kernels.Multiply
	e.callLong(func(mem []byte, at [3]int) {
		p := p
		p.Out.At, p.A.At, p.B.At = (at[0]+out.Addr)/8, (at[1]+a.Addr)/8, (at[2]+b.Addr)/8
		multiply(float64s(mem, 0, len(mem)/8), p)
	}, [3]local{out.Dyn, a.Dyn, b.Dyn}, float64(rows)*float64(inner)*float64(columns))
	return true
}
