package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// taken enumerates a Take. If the indices depend on variables, the selected elements become enumeration axes.
func (p *pass) taken(n *tensor.Node, x, idx operand) operand {
	if out, ok := p.takenAlong(n, x, idx); ok {
		return out
	}
	axis := n.Attr.Axis
	if len(idx.vars) == 0 {
		return p.chosen(n, x, idx)
	}
	if q := x.along(axis); q != nil {
		p.vars[q[0].variable].fail("can't be summed out: the values of %s say which element of it is used", p.vars[idx.vars[0]].Name)
	}
	return p.picked(x, idx, axis, n.Shape)
}

// picked gathers along an axis of x with indices that depend on variables.
func (p *pass) picked(x, idx operand, axis int, shape []int) operand {
	if p.isTable(x, idx) {
		return p.table(x, idx, axis, shape)
	}
	x = p.whole(x, func(a int) bool { return a == axis })
	vars, rank := union(x, idx), len(idx.shape)
	at, lead := p.lookup(x, idx, axis, vars)
	own, rest := idx.own(), slices.Delete(slices.Clone(x.own()), axis, axis+1) // the gather returns [vars…, own…, rest…]
	v := p.reshape(p.emit(tensor.OpTake, nil, lead, at), slices.Concat(at.Shape()[:len(vars)], own, rest))
	axes := make([]int, 0, v.Rank())
	for i := range vars {
		axes = append(axes, i)
	}
	for i := range axis {
		axes = append(axes, len(vars)+rank+i)
	}
	for i := range rank {
		axes = append(axes, len(vars)+i)
	}
	for i := len(axes); i < v.Rank(); i++ {
		axes = append(axes, i)
	}
	x.places = moved(x.places, after(axis, rank))
	idx.places = moved(idx.places, func(a int) int { return axis + a })
	return operand{p.transpose(v, axes), lanes{vars, p.meeting(tensor.OpTake.String(), x, idx)}, shape}
}

// after maps axes to their positions after axis is replaced by rank axes.
func after(axis, rank int) func(int) int {
	return func(a int) int {
		if a > axis {
			return a + rank - 1
		}
		return a
	}
}

// lookup flattens the enumeration axes of x and the given axis into one leading axis, as lead. at holds the flat
// indices for idx, with shape [vars…, own axes of idx…].
func (p *pass) lookup(x, idx operand, axis int, vars []int) (at, lead tensor.Value) {
	length, first := x.shape[axis], len(x.vars)
	axes := make([]int, 0, x.v.Rank())
	for i := range x.vars {
		axes = append(axes, i)
	}
	axes = append(axes, first+axis)
	for i := first; i < x.v.Rank(); i++ {
		if i != first+axis {
			axes = append(axes, i)
		}
	}
	lead = p.transpose(x.v, axes)
	rows := length
	for _, i := range x.vars {
		rows *= p.vars[i].count()
	}
	lead = p.reshape(lead, append([]int{rows}, lead.Shape()[first+1:]...))
	i32 := func(n int) operand {
		return operand{v: tensor.In(p.anchor, tensor.ArrayOf(tensor.I32, ones(len(idx.shape)), []float64{float64(n)})), shape: idx.shape}
	}
	sum := func(op tensor.Op, a, b operand) operand {
		vars := union(a, b)
		return operand{p.emit(op, nil, p.together(vars, []operand{a, b})...), lanes{vars: vars}, idx.shape}
	}
	out := sum(tensor.OpMin, sum(tensor.OpMax, idx, i32(0)), i32(length-1)) // the operation clamps
	for k := len(x.vars) - 1; k >= 0; k-- {
		i := x.vars[k]
		lane := operand{p.reshape(p.iota(p.vars[i].count()), append([]int{p.vars[i].count()}, ones(len(idx.shape))...)), lanes{vars: []int{i}}, idx.shape}
		out = sum(tensor.OpAdd, out, sum(tensor.OpMul, lane, i32(length)))
		length *= p.vars[i].count()
	}
	all := p.aligned(out, vars)
	shape := all.Shape()
	for k, i := range vars {
		shape = slices.Clone(shape)
		shape[k] = p.vars[i].count()
	}
	return p.broadcast(all, shape), lead
}

// chosen gathers from x with indices that depend on no variable.
func (p *pass) chosen(n *tensor.Node, x, idx operand) operand {
	axis, rank := n.Attr.Axis, len(idx.shape)
	var places []place
	for _, q := range x.places {
		if q.axis != axis {
			q.axis = after(axis, rank)(q.axis)
		} else if rank > 1 {
			p.vars[q.variable].fail("can't be summed out: a table of indices looks its elements up; make one row of the table, as Reshape(-1) does")
		} else {
			q = p.pick(q, p.broadcast(idx.v, idx.shape))
		}
		places = append(places, q)
	}
	if x.own()[axis] == 1 {
		shape := slices.Clone(x.v.Shape())
		x.v = p.reshape(x.v, slices.Replace(shape, len(x.vars)+axis, len(x.vars)+axis+1, ones(rank)...))
	} else {
		x.v = p.emit(tensor.OpTake, &tensor.Attr{Axis: len(x.vars) + axis}, x.v, idx.v)
	}
	return operand{x.v, lanes{x.vars, p.settle(places, n.Shape)}, n.Shape}
}

// isTable reports whether idx is a constant that is the same for all elements and shares no variable with x.
func (p *pass) isTable(x, idx operand) bool {
	return constant(idx.v) != nil && tensor.NumElements(idx.own()) == 1 && !slices.ContainsFunc(idx.vars, func(i int) bool { return slices.Contains(x.vars, i) })
}

// table turns an axis of x, or a selection from it, into enumeration axes: mu.At(z) is mu with its axis reinterpreted
// as that of z's values.
func (p *pass) table(x, idx operand, axis int, shape []int) operand {
	x = p.whole(x, func(a int) bool { return a == axis })
	at := len(x.vars) + axis
	if which := constant(idx.v); isIota(which, x.shape[axis]) {
		x.v = p.reshape(x.v, slices.Replace(slices.Clone(x.v.Shape()), at, at+1, idx.v.Shape()[:len(idx.vars)]...))
	} else {
		x.v = p.emit(tensor.OpTake, &tensor.Attr{Axis: at}, x.v, p.reshape(idx.v, idx.v.Shape()[:len(idx.vars)]))
	}
	vars := union(x, idx)
	axes := make([]int, 0, x.v.Rank())
	for _, i := range vars {
		if k := slices.Index(x.vars, i); k >= 0 {
			axes = append(axes, k)
		} else {
			axes = append(axes, at+slices.Index(idx.vars, i))
		}
	}
	for i := range x.v.Rank() {
		if i >= len(x.vars) && (i < at || i >= at+len(idx.vars)) {
			axes = append(axes, i)
		}
	}
	v := p.transpose(x.v, axes)
	rank := len(idx.shape)
	v = p.reshape(v, slices.Insert(slices.Clone(v.Shape()), len(vars)+axis, ones(rank)...))
	x.places = moved(x.places, after(axis, rank))
	idx.places = moved(idx.places, func(a int) int { return axis + a })
	return operand{v, lanes{vars, p.meeting(tensor.OpTake.String(), x, idx)}, shape}
}

// isIota reports whether a is 0, 1, … n-1.
func isIota(a *tensor.Array, n int) bool {
	if len(a.Bits) != n {
		return false
	}
	for i, b := range a.Bits {
		if b != uint64(i) {
			return false
		}
	}
	return true
}

// takenAlong enumerates the gather emitted by Value.TakeAlong, which selects one element per row from the flattened
// table.
func (p *pass) takenAlong(n *tensor.Node, flat, at operand) (operand, bool) {
	x, index, ok := tensor.Along(n, n.In)
	if !ok {
		return operand{}, false
	}
	last := len(x.Shape()) - 1
	idx, table := p.operand(p.env[index], index.Shape()), p.operand(p.env[x], x.Shape())
	rows := operand{v: table.v, lanes: table.lanes, shape: x.Shape()[:last]}
	switch {
	case table.along(last) != nil:
		return operand{}, false
	case len(idx.vars) == 0: // each row keeps its place
		flat.places = nil
		out := p.chosen(n, flat, at)
		out.places = p.reshapedPlaces(n, rows)
		return out, true
	case constant(idx.v) == nil || tensor.NumElements(idx.own()) != 1:
		return operand{}, false
	}
	alone := idx // the index without the row axes, which the table already has
	alone.shape, alone.places, alone.v = nil, nil, p.reshape(idx.v, idx.v.Shape()[:len(idx.vars)])
	out := p.reshaped(n, p.picked(table, alone, last, x.Shape()[:last]))
	out.places = p.meeting(n.Op.String(), out, idx)
	return out, true
}
