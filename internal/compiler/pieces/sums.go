package pieces

// This file finds the terms of a sum over rows, and traces the sum in a layout.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// sum is a scatter-add, or a total: a sum or matrix product over all rows.
type sum struct {
	node   *tensor.Node
	layout *layout
	whole  map[int]int // marks the result's axes of levels (everyRow) and of lanes, where it has them
	terms  []*term     // one for each position in its other axes; nil if they are too many
}

// newSum returns a sum without terms, and the positions in its result. levels is the axis of those, or -1.
func (a *analysis) newSum(n *tensor.Node, levels int) (*sum, []position) {
	s := &sum{node: n, whole: map[int]int{}}
	if levels >= 0 {
		s.whole[levels] = everyRow
	}
	for axis, length := range slices.Backward(n.Shape) {
		if axis != levels && length == a.lanes {
			s.whole[axis] = everyLane
			break
		}
	}
	return s, unroll(n.Shape, s.whole)
}

// scatter returns the sum of a scatter-add.
func (a *analysis) scatter(n *tensor.Node) *sum {
	s, positions := a.newSum(n, n.Attr.Axis)
	for _, at := range positions {
		s.terms = append(s.terms, a.termOf(n.In[2], at))
	}
	return s
}

// total returns n as a total, or nil if it is none.
func (a *analysis) total(n *tensor.Node) *sum {
	if n.Op != tensor.OpReduceSum && n.Op != tensor.OpDot || !n.DType.IsFloat() {
		return nil
	}
	shape := foldedShape(n)
	rows := slices.Index(shape, a.rows)
	folded := unroll(shape, map[int]int{rows: everyRow})
	s, positions := a.newSum(n, -1)
	if rows < 0 || folded == nil || positions == nil {
		return nil
	}
	for _, at := range positions {
		s.terms = append(s.terms, a.fold(n, at, folded))
	}
	return s
}

// emitter traces one sum.
type emitter struct {
	*rewriter
	*layout
	made map[*term]tensor.Value
}

// byLevel returns what a scatter-add adds to its first operand.
func (e *emitter) byLevel(s *sum) tensor.Value {
	n, of := s.node, e.factorOf(s.node)
	if s.terms != nil {
		return e.assemble(s, func(terms tensor.Value) tensor.Value { return e.levelSums(terms, of) })
	}
	order := slices.Concat([]int{n.Attr.Axis}, axesOf(n.Shape, func(axis int) bool { return axis != n.Attr.Axis }))
	return untranspose(e.levelSums(e.env[n.In[2]].Transpose(order...).Take(e.rows, 0), of), order)
}

// total returns the result of a total.
func (e *emitter) total(s *sum) tensor.Value {
	return e.assemble(s, func(terms tensor.Value) tensor.Value { return e.pieceSums(terms).Sum(0) })
}

// assemble returns the result of a sum. add sums one of its terms, [length, pieces] or [length, pieces, lanes].
func (e *emitter) assemble(s *sum, add func(terms tensor.Value) tensor.Value) tensor.Value {
	marked := func(mark int) []int {
		return axesOf(s.node.Shape, func(axis int) bool { return s.whole[axis] == mark })
	}
	order := slices.Concat(marked(0), marked(everyRow), marked(everyLane))
	slots := []int{e.length, e.pieces}
	for _, axis := range marked(everyLane) {
		slots = append(slots, s.node.Shape[axis])
	}
	var parts []any
	for _, t := range s.terms {
		parts = append(parts, add(e.expand(t, slots)))
	}
	var shape []int
	for _, axis := range order {
		shape = append(shape, s.node.Shape[axis])
	}
	return untranspose(tensor.Stack(0, parts...).Reshape(shape...), order)
}

// axesOf returns the axes of a shape that have a property.
func axesOf(shape []int, has func(axis int) bool) (axes []int) {
	for axis := range shape {
		if has(axis) {
			axes = append(axes, axis)
		}
	}
	return axes
}

// untranspose undoes x.Transpose(order...).
func untranspose(x tensor.Value, order []int) tensor.Value {
	back := make([]int, len(order))
	for i, axis := range order {
		back[axis] = i
	}
	return x.Transpose(back...)
}

// expand returns a term broadcast to a shape that has its axes.
func (e *emitter) expand(t *term, shape []int) tensor.Value {
	x := e.emit(t)
	if t.hasRows && x.Rank() < len(shape) {
		return x.BroadcastInDim(shape, []int{0, 1})
	}
	return x.BroadcastTo(shape...)
}

// emit returns a term. Its axes are length and pieces if it has rows, and then lanes if it has those.
func (e *emitter) emit(t *term) tensor.Value {
	if x, ok := e.made[t]; ok {
		return x
	}
	var x tensor.Value
	switch t.kind {
	case shared:
		x = e.array(t)
	case rowNumber:
		x = e.rows
	case column:
		x = e.array(t).Take(e.rows, 0)
	case lookUp:
		x = e.lookUp(t)
	case computed:
		var shape []int
		if t.hasRows {
			shape = []int{e.length, e.pieces}
		}
		if i := slices.IndexFunc(t.in, func(x *term) bool { return x.hasLanes }); i >= 0 {
			shape = append(shape, e.emit(t.in[i]).Dim(-1))
		}
		in := make([]tensor.Value, len(t.in))
		for i, operand := range t.in {
			in[i] = e.expand(operand, shape)
		}
		x = tensor.Emit(t.op, t.attr, in...)
	}
	e.made[t] = x
	return x
}

// array returns the elements of t.v at t.at. The axis of rows precedes that of lanes.
func (e *emitter) array(t *term) tensor.Value {
	x := e.env[t.v]
	var shape []int
	for axis, i := range t.at {
		if i >= 0 {
			x = x.Slice(axis, i, i+1)
		} else {
			shape = append(shape, x.Dim(axis))
		}
	}
	if len(shape) == 2 && slices.Index(t.at, everyLane) < slices.Index(t.at, everyRow) {
		return x.Reshape(shape...).Transpose()
	}
	return x.Reshape(shape...)
}

// lookUp returns a look-up. One by a factor of the layout is made once for each piece, and needs no column of indices.
func (e *emitter) lookUp(t *term) tensor.Value {
	table, index := e.array(t), e.lifted[t.index]
	for i, x := range e.factors {
		isOwn := index == x.index || index.IsValid() && index == unclamped(x.index, x.levels)
		if isOwn && table.Dim(0) <= x.levels {
			each := table.Take(e.index(i), 0)
			return each.BroadcastTo(slices.Concat([]int{e.length}, each.Shape())...)
		}
	}
	return table.Take(e.emit(t.in[0]), 0)
}

// unclamped returns x if index is x.Clamp(0, levels-1), as in the gradient of a look-up, and otherwise index.
func unclamped(index tensor.Value, levels int) tensor.Value {
	without := func(v tensor.Value, op tensor.Op, bound int) tensor.Value {
		if n := v.Node(); n.Op == op {
			for i, operand := range n.In {
				if c, ok := tensor.Static(operand); ok && len(c) == 1 && c[0] == float64(bound) {
					return n.In[1-i]
				}
			}
		}
		return v
	}
	return without(without(index, tensor.OpMin, levels-1), tensor.OpMax, 0)
}
