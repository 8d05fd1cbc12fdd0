package coordinates

// This file expands the values of a program into the scalar graph.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

const (
	// maxTerms is the length of the longest sum that is expanded. It covers the lags of a Stan recurrence.
	maxTerms = 64
	// smallOperand is the size up to which the operand of a sum is always expanded, so that its sign can be known.
	smallOperand = 256
	// maxWork limits the elements that are expanded or moved to about a second's worth.
	maxWork = 1 << 26
)

// expander expands the top-level values of a program on demand.
type expander struct {
	*program
	*graph
	values  map[tensor.Value][]id
	opaque  []tensor.Value
	layouts map[*tensor.Node]*layout
	work    int
}

func (p *program) expander() *expander {
	g := newGraph(p.f.In[0])
	return &expander{program: p, graph: g, values: map[tensor.Value][]id{p.f.Body.Params[0]: g.position},
		layouts: map[*tensor.Node]*layout{}}
}

// elements returns the scalars of a top-level value in row-major order.
func (e *expander) elements(v tensor.Value) []id {
	out, ok := e.values[v]
	if ok {
		return out
	}
	n := v.Node()
	if v.Size() > maxScalars {
		out = make([]id, v.Size())
	} else if a := e.dataValue(n); a != nil {
		out = make([]id, len(a.Bits))
		for i, bits := range a.Bits {
			out[i] = e.constant(a.DType, bits)
		}
	} else if e.worthExpanding(n) {
		out = e.instruction(n, e.elements)
		delete(e.layouts, n) // only loops use one again
	}
	if out == nil {
		return e.makeOpaque(v)
	}
	e.values[v] = out
	return out
}

// worthExpanding excludes sums such as a linear predictor, which read too few parameters to contain innovations and
// are faster as they are.
func (e *expander) worthExpanding(n *tensor.Node) bool {
	if n.Op != tensor.OpDot && n.Op != tensor.OpReduceSum {
		return true
	}
	large := slices.ContainsFunc(n.In, func(v tensor.Value) bool { return v.Size() > smallOperand })
	return !large || e.reads(n).count() >= tensor.NumElements(n.Shape)
}

// makeOpaque represents the elements of v by leaves.
func (e *expander) makeOpaque(v tensor.Value) []id {
	out := make([]id, v.Size())
	for i := range out {
		out[i] = e.add(scalar{op: opOpaque, dtype: v.DType(), origin: int32(len(e.opaque)), bits: uint64(i), image: realLine})
	}
	e.opaque, e.values[v] = append(e.opaque, v), out
	return out
}

// spend accounts for n elements of work and reports whether they are within the limit.
func (e *expander) spend(n int) bool {
	e.work += n
	return e.work <= maxWork
}

// instruction expands n, given a function that expands its operands. It returns nil if it cannot.
func (e *expander) instruction(n *tensor.Node, of func(tensor.Value) []id) []id {
	if !e.spend(tensor.NumElements(n.Shape)) {
		return nil
	}
	switch {
	case n.Op == tensor.OpConst || n.Op == tensor.OpIota:
		return e.elements(n.Results()[0])
	case n.Op == tensor.OpReshape:
		return of(n.In[0])
	case n.Op.IsElementwise():
		return e.elementwise(n, of)
	case n.Op > tensor.OpReshape && n.Op <= tensor.OpTake || n.Op == tensor.OpScatter:
		return e.rearrange(n, of)
	case n.Op == tensor.OpReduceSum:
		return e.reduceSum(n, of)
	case n.Op == tensor.OpDot:
		return e.dot(n, of)
	}
	return nil
}

func (e *expander) elementwise(n *tensor.Node, of func(tensor.Value) []id) []id {
	var arrays [3][]id
	for k, v := range n.In {
		arrays[k] = of(v)
	}
	out := make([]id, len(arrays[0]))
	var in, previous [3]id
	for i := range out {
		for k := range n.In {
			in[k] = arrays[k][i]
		}
		if i > 0 && in == previous { // of broadcast operands
			out[i] = out[i-1]
			continue
		}
		out[i], previous = e.apply(n.Op, n.DType, int32(n.ID), in[:len(n.In)]...), in
	}
	return out
}

// layout says where the elements of an instruction that only moves them come from.
type layout struct {
	indices          []id // the index operands that it holds for
	operand, element []int32
}

// isIndex reports whether operand k of an instruction that moves elements holds indices.
func isIndex(op tensor.Op, k int) bool {
	switch op {
	case tensor.OpTake, tensor.OpScatter:
		return k == 1
	case tensor.OpDynamicSlice:
		return k >= 1
	case tensor.OpDynamicUpdate:
		return k >= 2
	}
	return false
}

// rearrange expands an instruction that only moves elements. The steps of a loop share its layout while they can.
func (e *expander) rearrange(n *tensor.Node, of func(tensor.Value) []id) []id {
	in := make([][]id, len(n.In))
	var indices []id
	for k, v := range n.In {
		if in[k] = of(v); isIndex(n.Op, k) {
			indices = append(indices, in[k]...)
		}
	}
	l := e.layouts[n]
	if l == nil || !slices.Equal(l.indices, indices) {
		if l = e.layoutOf(n, in); l == nil {
			return nil
		}
		l.indices, e.layouts[n] = indices, l
	}
	out := make([]id, len(l.element))
	for i, at := range l.element {
		out[i] = in[l.operand[i]][at]
	}
	return out
}

// layoutOf evaluates n on operands whose elements are their own addresses. It returns nil unless the indices are
// constants.
func (e *expander) layoutOf(n *tensor.Node, in [][]id) *layout {
	arrays := make([]*tensor.Array, len(in))
	for k, v := range n.In {
		if !e.spend(v.Size()) {
			return nil
		}
		if isIndex(n.Op, k) {
			if arrays[k] = e.array(in[k], v.DType(), v.Shape()...); arrays[k] == nil {
				return nil
			}
			continue
		}
		arrays[k] = tensor.NewArray(tensor.U64, v.Shape())
		for i := range arrays[k].Bits {
			arrays[k].Bits[i] = uint64(k)<<32 | uint64(i)
		}
	}
	moved, err := eval.Fold(n.Op, n.Attr, arrays)
	if err != nil {
		return nil
	}
	l := &layout{operand: make([]int32, len(moved.Bits)), element: make([]int32, len(moved.Bits))}
	for i, address := range moved.Bits {
		l.operand[i], l.element[i] = int32(address>>32), int32(uint32(address))
	}
	return l
}

// offsets returns the flat offsets of all index combinations on the given axes of a shape, in row-major order.
func offsets(shape, axes []int) []int {
	out, strides := []int{0}, tensor.Strides(shape)
	for _, axis := range axes {
		next := make([]int, 0, len(out)*shape[axis])
		for _, base := range out {
			for i := range shape[axis] {
				next = append(next, base+i*strides[axis])
			}
		}
		out = next
	}
	return out
}

// otherAxes returns the axes below rank that are not listed.
func otherAxes(rank int, listed ...int) (out []int) {
	for axis := range rank {
		if !slices.Contains(listed, axis) {
			out = append(out, axis)
		}
	}
	return out
}

// reducedAxes returns the axes that a reduction sums over.
func reducedAxes(n *tensor.Node) []int { return otherAxes(n.Attr.Axis2)[n.Attr.Axis:] }

func (e *expander) reduceSum(n *tensor.Node, of func(tensor.Value) []id) []id {
	shape := n.In[0].Shape()
	if tensor.NumElements(shape[n.Attr.Axis:n.Attr.Axis2]) > maxTerms || !e.spend(n.In[0].Size()) {
		return nil
	}
	x, terms := of(n.In[0]), offsets(shape, reducedAxes(n))
	var out []id
	for _, base := range offsets(shape, otherAxes(len(shape), reducedAxes(n)...)) {
		sum := e.number(n.DType, 0)
		for _, at := range terms {
			sum = e.apply(tensor.OpAdd, n.DType, int32(n.ID), sum, x[base+at])
		}
		out = append(out, sum)
	}
	return out
}

func (e *expander) dot(n *tensor.Node, of func(tensor.Value) []id) []id {
	d, a, b := n.Attr.Dot, n.In[0].Shape(), n.In[1].Shape()
	termsA, termsB := offsets(a, d.ContractA), offsets(b, d.ContractB)
	if len(termsA) > maxTerms || !e.spend(len(termsA)*tensor.NumElements(n.Shape)) {
		return nil
	}
	x, y, batchB := of(n.In[0]), of(n.In[1]), offsets(b, d.BatchB)
	rows := offsets(a, otherAxes(len(a), slices.Concat(d.BatchA, d.ContractA)...))
	columns := offsets(b, otherAxes(len(b), slices.Concat(d.BatchB, d.ContractB)...))
	inner := func(x, y []id) id {
		sum := e.number(n.DType, 0)
		for k := range termsA {
			product := e.apply(tensor.OpMul, n.DType, int32(n.ID), x[termsA[k]], y[termsB[k]])
			sum = e.apply(tensor.OpAdd, n.DType, int32(n.ID), sum, product)
		}
		return sum
	}
	var out []id
	for batch, base := range offsets(a, d.BatchA) {
		for _, row := range rows {
			for _, column := range columns {
				out = append(out, inner(x[base+row:], y[batchB[batch]+column:]))
			}
		}
	}
	return out
}
