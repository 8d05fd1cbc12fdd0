package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// instruction enumerates an instruction without regions, at least one of whose operands depends on variables.
func (p *pass) instruction(n *tensor.Node, in []operand) operand {
	switch {
	case n.Op.IsElementwise():
		return p.elementwise(n, in)
	case n.Op.IsReduction():
		return p.reduction(n, in[0])
	}
	switch n.Op {
	case tensor.OpReshape:
		return p.reshaped(n, in[0])
	case tensor.OpTranspose:
		return p.transposed(n, in[0])
	case tensor.OpBroadcast:
		return p.repeated(n, in[0])
	case tensor.OpSlice:
		return p.sliced(n, in[0])
	case tensor.OpReverse:
		return p.reversed(n, in[0])
	case tensor.OpConcat:
		return p.joined(n, in)
	case tensor.OpTake:
		return p.taken(n, in[0], in[1])
	case tensor.OpDot:
		return p.dot(n, in[0], in[1])
	case tensor.OpPad:
		if len(in[1].vars) == 0 {
			return p.padded(n, in[0], in[1])
		}
	case tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort:
		return p.scanned(n, in[0])
	case tensor.OpCholesky, tensor.OpTriangularSolve:
		return p.solved(n, in)
	}
	return p.byLane(n, in)
}

func (p *pass) elementwise(n *tensor.Node, in []operand) operand {
	vars := union(in...)
	return operand{p.emit(n.Op, n.Attr, p.together(vars, in)...), lanes{vars, p.meeting(n.Op.String(), in...)}, n.Shape}
}

// reduction enumerates a reduction. Axes along which x is constant stay at length 1 if the result can be computed
// without expanding them.
func (p *pass) reduction(n *tensor.Node, x operand) operand {
	lo, hi := n.Attr.Axis, n.Attr.Axis2
	repeated := 1
	for a := lo; a < hi; a++ {
		if q := x.along(a); q != nil && x.shape[a] > 1 {
			p.meet(q[0].variable, n.Op.String())
		}
		if x.own()[a] == 1 {
			repeated *= x.shape[a]
		}
	}
	if n.Op == tensor.OpReduceProd || n.Op == tensor.OpArgMin || n.Op == tensor.OpArgMax {
		x, repeated = p.whole(x, func(a int) bool { return a >= lo && a < hi }), 1
	}
	attr := n.Attr.Clone()
	attr.Axis, attr.Axis2 = lo+len(x.vars), hi+len(x.vars)
	x.v = p.emit(n.Op, attr, x.v)
	if n.Op == tensor.OpReduceSum && repeated > 1 {
		x.v = p.times(x.v, repeated)
	}
	x.places = moved(x.places, func(a int) int {
		if a >= hi {
			return a - (hi - lo)
		}
		return a
	})
	x.shape = n.Shape
	return x
}

// padded enumerates a Pad. The padded axes must not index elements of a variable.
func (p *pass) padded(n *tensor.Node, x, with operand) operand {
	wider := func(a int) bool { return n.Attr.Start[a]+n.Attr.Limit[a] > 0 }
	for _, q := range x.places {
		if q.axis >= 0 && wider(q.axis) {
			p.meet(q.variable, n.Op.String())
		}
	}
	x = p.whole(x, wider)
	none := make([]int, len(x.vars))
	x.v = p.emit(n.Op, &tensor.Attr{Start: slices.Concat(none, n.Attr.Start), Limit: slices.Concat(none, n.Attr.Limit)}, x.v, with.v)
	x.shape = n.Shape
	return x
}

// times returns n·v.
func (p *pass) times(v tensor.Value, n int) tensor.Value {
	factor := tensor.In(p.anchor, tensor.ArrayOf(v.DType(), nil, []float64{float64(n)}))
	return p.emit(tensor.OpMul, nil, v, p.broadcast(factor, v.Shape()))
}

// scanned enumerates an operation that runs along one axis and preserves it: Cumsum, Sort or Argsort.
func (p *pass) scanned(n *tensor.Node, x operand) operand {
	if q := x.along(n.Attr.Axis); q != nil {
		p.meet(q[0].variable, n.Op.String())
	}
	x = p.whole(x, func(a int) bool { return a == n.Attr.Axis })
	attr := n.Attr.Clone()
	attr.Axis += len(x.vars)
	x.v = p.emit(n.Op, attr, x.v)
	return x
}

// solved enumerates a matrix operation whose leading axes are batch axes.
func (p *pass) solved(n *tensor.Node, in []operand) operand {
	for i, x := range in {
		first := len(x.shape) - 2
		for _, q := range x.places {
			if q.axis >= first {
				p.meet(q.variable, n.Op.String())
			}
		}
		in[i] = p.whole(x, func(a int) bool { return a >= first })
	}
	vars := union(in...)
	vals := make([]tensor.Value, len(in))
	var batch []int
	for i, x := range in {
		vals[i] = p.aligned(x, vars)
		s := vals[i].Shape()
		batch, _ = tensor.BroadcastShapes(batch, s[:len(s)-2])
	}
	for i, v := range vals {
		vals[i] = p.broadcast(v, slices.Concat(batch, v.Shape()[len(batch):]))
	}
	return operand{p.emit(n.Op, n.Attr, vals...), lanes{vars, p.meeting(n.Op.String(), in...)}, n.Shape}
}

// joined enumerates a concatenation. Its parts may depend on different elements of a variable.
func (p *pass) joined(n *tensor.Node, in []operand) operand {
	if out, ok := p.lagged(n, in); ok {
		return out
	}
	axis, vars := n.Attr.Axis, union(in...)
	vals := make([]tensor.Value, len(in))
	var shape []int
	for i, x := range in {
		in[i] = p.whole(x, func(a int) bool { return a == axis })
		vals[i] = p.aligned(in[i], vars)
		s := slices.Clone(vals[i].Shape())
		s[len(vars)+axis] = 1
		shape, _ = tensor.BroadcastShapes(shape, s)
	}
	for i, v := range vals {
		s := slices.Clone(shape)
		s[len(vars)+axis] = in[i].shape[axis]
		vals[i] = p.broadcast(v, s)
	}
	attr := n.Attr.Clone()
	attr.Axis += len(vars)
	return operand{p.emit(n.Op, attr, vals...), lanes{vars, p.joinedPlaces(n, in)}, n.Shape}
}

// joinedPlaces returns the places of a concatenation: the place that all parts share, or an index for each element
// along the axis.
func (p *pass) joinedPlaces(n *tensor.Node, in []operand) []place {
	var out []place
	for _, x := range in {
		for _, q := range x.places {
			if slices.ContainsFunc(out, func(r place) bool { return r.variable == q.variable && r.dim == q.dim }) {
				continue
			}
			out = append(out, p.joinedPlace(n, in, q))
		}
	}
	return out
}

func (p *pass) joinedPlace(n *tensor.Node, in []operand, first place) place {
	axis := n.Attr.Axis
	everywhere := first.axis != axis
	parts := make([]tensor.Value, len(in))
	for i, x := range in {
		parts[i] = tensor.In(p.anchor, tensor.NewArray(tensor.I32, []int{x.shape[axis]})) // arbitrary: this part depends on no element
		j := slices.IndexFunc(x.places, func(r place) bool { return r.variable == first.variable && r.dim == first.dim })
		if j < 0 {
			continue
		}
		q := x.places[j]
		everywhere = everywhere && q.same(first)
		switch {
		case q.axis == axis && !q.index.IsValid():
			parts[i] = p.iota(x.shape[axis])
		case q.axis == axis:
			parts[i] = q.index
		case q.axis < 0:
			parts[i] = p.broadcast(q.index, []int{x.shape[axis]})
		case !everywhere:
			p.meet(first.variable, n.Op.String())
		}
	}
	if everywhere {
		return first
	}
	if first.axis >= 0 && first.axis != axis {
		p.meet(first.variable, n.Op.String())
	}
	return place{variable: first.variable, dim: first.dim, axis: axis, index: p.emit(tensor.OpConcat, nil, parts...)}
}
