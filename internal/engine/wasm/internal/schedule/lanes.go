package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Which instructions run on pairs of 64-bit elements, or on four F32s and the words that their bits are. Other 32-bit integers
// run one by one: where they are indices they are few, and what reads them wants them in registers of their own.

// Wide reports whether elements of dtype d have 64 bits.
func Wide(d tensor.DType) bool { return d == tensor.F64 || d == tensor.I64 || d == tensor.U64 }

// Word reports whether elements of dtype d have 32 bits.
func Word(d tensor.DType) bool { return d == tensor.F32 || d == tensor.I32 || d == tensor.U32 }

// lanesOf returns how many elements an instruction computes n for: elements, or truth values beside them, of one size, and
// an operation with a vector form.
func (p *Plan) lanesOf(n *tensor.Node) int {
	switch {
	case p.isWord(n):
		if p.inVectors(n, tensor.F32, Word, Wide) {
			return 4
		}
	case p.inVectors(n, tensor.F64, Wide, Word):
		return 2
	}
	return 1
}

// isWord reports whether n computes F32s, or integers or truth values of their bits.
func (p *Plan) isWord(n *tensor.Node) bool {
	if n.DType == tensor.F32 {
		return true
	}
	if n.DType != tensor.I32 && n.DType != tensor.U32 && n.DType != tensor.Bool {
		return false
	}
	if w, ok := p.words[n]; ok {
		return w
	}
	w := false
	for _, x := range n.In {
		m := p.View(x).Root.Node()
		w = w || m.DType == tensor.F32 || m.Op != tensor.OpConst && len(m.In) > 0 && !m.Op.HasRegions() && p.isWord(m)
	}
	p.words[n] = w
	return w
}

// inVectors reports whether n can run on vectors of floats of dtype f, or of integers that fill the same lanes. Elements of the other size don't.
func (p *Plan) inVectors(n *tensor.Node, f tensor.DType, fills, other func(tensor.DType) bool) bool {
	switch {
	case n.Op == tensor.OpTake, IsView(n.Op):
		return fills(n.DType)
	case n.Op.IsReduction():
		return n.DType == f && p.simdReduction(n)
	}
	d := n.In[0].DType()
	switch n.Op {
	case tensor.OpSelect, tensor.OpBitcast:
		return fills(n.DType)
	case tensor.OpConvert: // of truth values, or signed integers to unsigned ones and back
		return fills(n.DType) && (d == tensor.Bool || fills(d) && d != n.DType && !d.IsFloat() && !n.DType.IsFloat())
	case tensor.OpIsFinite:
		return d == f
	case tensor.OpShl, tensor.OpShr:
		return fills(d) && IsScalar(p.View(n.In[1]).Root)
	}
	return p.Options.Vector(n.Op, d) && !other(d)
}

// simdReduction reports whether a reduction of floats adds up vectors.
func (p *Plan) simdReduction(n *tensor.Node) bool {
	if n.Op == tensor.OpReduceSum && n.Attr.Order == tensor.SumLanes {
		return true
	}
	// Accumulated in memory, in index order: pairs only where the innermost axis is kept.
	return len(Squeezed(n.In[0].Shape()[n.Attr.Axis2:])) > 0
}

// longestFold is the longest row whose reduction machine code unrolls.
const longestFold = 16

// FoldsRows reports whether a loop only reduces short rows in index order. Machine code does that for four rows at once.
func (it *Item) FoldsRows() bool {
	last := len(it.Domain) - 1
	return it.Lanes == 1 && last > 0 && it.Domain[last] <= longestFold && !slices.ContainsFunc(it.Nodes, func(n *tensor.Node) bool {
		return !n.Op.IsReduction() || n.DType != tensor.F64 || n.Op == tensor.OpReduceSum && n.Attr.Order == tensor.SumLanes
	})
}

// Turn returns how many units, vectors or single elements, a turn of a loop has: four while the body is short. It is a multiple of what the
// lanes of a sum need.
func (it *Item) Turn() int {
	if it.Lanes > 1 && len(it.Nodes) > 60 {
		return 2
	}
	return 4
}

// unrollBudget bounds the elementwise instructions of one row that are written out without a loop.
const unrollBudget = 1200

// Unrolled reports whether so many units of a row are written out without a loop.
func (it *Item) Unrolled(units int) bool {
	turn := it.Turn()
	return units < turn || units < 2*turn && units*len(it.Nodes) <= unrollBudget
}
