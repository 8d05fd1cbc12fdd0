package reduce

// This file handles derived columns: fixed Values, such as spline bases, that are computed row by row from the data.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// ResizedAttr returns the attributes of n for another length of a result axis that OperandAxes accepts.
func ResizedAttr(n *tensor.Node, axis, length int) *tensor.Attr {
	a := n.Attr.Clone()
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpReshape, tensor.OpIota:
		a.Shape = slices.Clone(n.Shape)
		a.Shape[axis] = length
	case tensor.OpSlice:
		a.Limit = slices.Clone(a.Limit)
		a.Limit[axis] = length
	}
	return a
}

// rowAxes is OperandAxes, and also accepts an iota along another axis.
func rowAxes(n *tensor.Node, axis int) (of []int, ok bool) {
	if n.Op == tensor.OpIota {
		return nil, n.Attr.Axis != axis
	}
	return OperandAxes(n, axis)
}

// rowValue is a Value with the axis that indexes its rows.
type rowValue struct {
	tensor.Value
	axis int
}

// width returns the number of elements in a row.
func (v rowValue) width() int { return v.Size() / max(1, v.Dim(v.axis)) }

// derivation describes how a fixed rowValue is computed.
type derivation struct {
	rowwise bool // row by row, from arrays that have their rows along the first axis
	widens  bool // some step has more elements per row than its operands
	uniform bool // it is a broadcast of one row
}

func (s *source) derivationOf(v rowValue) derivation {
	if d, ok := s.derivations[v]; ok {
		return d
	}
	n := v.Node()
	of, ok := rowAxes(n, v.axis)
	if !ok {
		return derivation{}
	}
	d := derivation{rowwise: true}
	operands := 0
	for i, axis := range of {
		if axis == Shared {
			continue
		}
		x := rowValue{n.In[i], axis}
		from := s.derivationOf(x)
		d.rowwise = d.rowwise && (from.rowwise || axis == 0)
		d.widens = d.widens || from.widens
		operands += x.width()
	}
	d.uniform = operands == 0 && n.Op == tensor.OpBroadcast
	d.widens = d.rowwise && (d.widens || (operands > 0 && v.width() > operands))
	if s.derivations == nil {
		s.derivations = map[rowValue]derivation{}
	}
	s.derivations[v] = d
	return d
}

// isDerived reports whether a fixed Value is better computed for a block of rows at a time than stored for all.
func (s *source) isDerived(v rowValue) bool {
	d := s.derivationOf(v)
	return d.rowwise && (d.widens || d.uniform || v.axis != 0)
}

// derivedRows is the height of a block of arrayInBlocks. It is a resource bound: the intermediate results of a spline
// basis take 3,600 bytes per row.
const derivedRows = 1024

// maxIntermediate is the most elements of an elementwise result for which its operands are cached too. A resource bound:
// 1 MB for each.
const maxIntermediate = 1 << 17

// needsBlocks reports whether the intermediate results of a fixed Value are too large to hold for all rows.
func (s *source) needsBlocks(v tensor.Value) bool {
	if v.Rank() == 0 || v.Dim(0) <= derivedRows {
		return false
	}
	isLarge := v.Node().Op.IsElementwise() && v.Size() > maxIntermediate
	return isLarge || s.derivationOf(rowValue{v, 0}).widens
}

// minHornerRows is the number of rows from which a spline basis is computed from its pieces. That is dozens of times as
// fast as its own instructions, but changes the last bits.
const minHornerRows = 1 << 15

// longBasis returns the pieces from which a fixed Value is computed, or nil.
func (s *source) longBasis(v tensor.Value) *piecewise {
	if v.Rank() != 2 || v.Dim(0) < minHornerRows {
		return nil
	}
	return s.piecewiseOf(v)
}

// arrayInBlocks returns the elements of a derived column, without holding its intermediate results for all rows.
func (s *source) arrayInBlocks(v tensor.Value) *tensor.Array {
	if p := s.longBasis(v); p != nil {
		return p.basisAt(s.array(p.x), v.DType())
	}
	out := tensor.NewArray(v.DType(), v.Shape())
	column := rowValue{v, 0}
	for first := 0; first < v.Dim(0); first += derivedRows {
		rows := min(derivedRows, v.Dim(0)-first)
		copy(out.Bits[first*column.width():], s.rowsOf(column, first, rows, map[rowValue]*tensor.Array{}).Bits)
	}
	return out
}

// rowsOf returns a range of rows of a fixed Value. made caches the results for that range.
func (s *source) rowsOf(v rowValue, first, rows int, made map[rowValue]*tensor.Array) *tensor.Array {
	if a := made[v]; a != nil {
		return a
	}
	n := v.Node()
	d := s.derivationOf(v)
	isLookup := n.Op == tensor.OpTake && !d.widens // eval.Fold would scan its table once per block
	if !d.rowwise || (v.axis == 0 && (isLookup || s.arrays[n] != nil)) {
		bits := s.array(v.Value).Bits[first*v.width():][:rows*v.width()]
		return &tensor.Array{DType: n.DType, Shape: append([]int{rows}, n.Shape[1:]...), Bits: bits}
	}
	of, _ := rowAxes(n, v.axis)
	in := make([]*tensor.Array, len(n.In))
	for i, x := range n.In {
		if of[i] == Shared {
			in[i] = s.array(x)
		} else {
			in[i] = s.rowsOf(rowValue{x, of[i]}, first, rows, made)
		}
	}
	made[v] = mustFold(n.Op, ResizedAttr(n, v.axis, rows), in)
	return made[v]
}

func mustFold(op tensor.Op, attr *tensor.Attr, in []*tensor.Array) *tensor.Array {
	a, err := eval.Fold(op, attr, in)
	if err != nil {
		panic("reduce: " + err.Error()) // tracing has checked the operands
	}
	return a
}
