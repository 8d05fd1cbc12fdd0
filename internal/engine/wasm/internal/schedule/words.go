package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// HasWordCode reports whether an item is a tall loop for which there is machine code on eight 32-bit elements at a time. That
// has F32s and their bits, arithmetic on indices, and conversions between those and F64s in memory.
func (p *Plan) HasWordCode(it *Item) bool {
	if it.Kind != Loop || it.Lanes == 2 || len(it.Domain) == 0 || it.Domain[0] < p.Options.Limits.Tall {
		return false
	}
	if it.Lanes == 1 && len(it.Domain) > 2 { // too deep for a stage of a pipeline
		return false
	}
	return !slices.ContainsFunc(it.Nodes, func(n *tensor.Node) bool { return !p.runsOnWords(it, n) })
}

func isWordOrBool(d tensor.DType) bool { return Word(d) || d == tensor.Bool }

func (p *Plan) runsOnWords(it *Item, n *tensor.Node) bool {
	d := n.In[0].DType()
	switch {
	case n.Op.IsReduction():
		return it.Lanes == 4 && !standalone(n)
	case IsView(n.Op):
		return Word(d)
	case n.Op == tensor.OpTake:
		return Word(d) && n.Attr.Index == InBounds && !p.InRegister(it, n, 1) && !IsScalar(p.View(n.In[1]).Root)
	case slices.ContainsFunc(n.In, p.isStridedMask):
		return false
	}
	switch n.Op {
	case tensor.OpConvert:
		return p.convertsWords(it, n)
	case tensor.OpSelect, tensor.OpBitcast, tensor.OpAnd, tensor.OpOr, tensor.OpXor, tensor.OpNot, tensor.OpEq, tensor.OpNe:
		return isWordOrBool(d) && isWordOrBool(n.DType)
	case tensor.OpAdd, tensor.OpSub, tensor.OpMul, tensor.OpNeg, tensor.OpMin, tensor.OpMax:
		return Word(d)
	case tensor.OpAbs, tensor.OpLt, tensor.OpLe, tensor.OpGt, tensor.OpGe:
		return d == tensor.F32 || d == tensor.I32
	case tensor.OpDiv, tensor.OpSqrt, tensor.OpFloor, tensor.OpCeil, tensor.OpRound, tensor.OpTrunc, tensor.OpIsFinite:
		return d == tensor.F32
	case tensor.OpShl, tensor.OpShr:
		by := p.View(n.In[1]).Root
		return Word(d) && IsScalar(by) && IsConstant(by)
	}
	return false
}

func (p *Plan) convertsWords(it *Item, n *tensor.Node) bool {
	from, to := n.In[0].DType(), n.DType
	isSigned := func(d tensor.DType) bool { return d == tensor.F32 || d == tensor.I32 }
	switch {
	case from == tensor.F64:
		return isSigned(to) && !p.InRegister(it, n, 0) && !IsScalar(p.View(n.In[0]).Root)
	case to == tensor.F64:
		return isSigned(from)
	case from == tensor.Bool:
		return Word(to)
	}
	return (isSigned(from) && isSigned(to)) || (Word(from) && Word(to) && !from.IsFloat() && !to.IsFloat())
}

// isStridedMask reports whether v has truth values that along its last axis are neither neighbours nor the same.
func (p *Plan) isStridedMask(v tensor.Value) bool {
	if v.DType() != tensor.Bool {
		return false
	}
	strides := squeezeStrides(v.Shape(), p.View(v).Strides, 1)
	last := strides[len(strides)-1]
	return last != 0 && last != 1
}
