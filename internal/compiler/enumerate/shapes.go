package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// group is a run of axes that a reshape maps to another run with the same number of elements.
type group struct{ from, fromEnd, to, toEnd int }

// groups splits two shapes of equal, nonzero size into the shortest matching runs of axes. Each axis of length 1 is its
// own group.
func groups(a, b []int) []group {
	var out []group
	for i, j := 0, 0; i < len(a) || j < len(b); {
		g := group{i, i, j, j}
		switch {
		case i < len(a) && a[i] == 1:
			i++
		case j < len(b) && b[j] == 1:
			j++
		default:
			m, n := a[i], b[j]
			for i, j = i+1, j+1; m != n; {
				if m < n {
					m *= a[i]
					i++
				} else {
					n *= b[j]
					j++
				}
			}
		}
		g.fromEnd, g.toEnd = i, j
		out = append(out, g)
	}
	return out
}

func (p *pass) reshaped(n *tensor.Node, x operand) operand {
	var own []int
	places := p.reshapedPlaces(n, x)
	for _, g := range groups(x.shape, n.Shape) {
		to := n.Shape[g.to:g.toEnd]
		if tensor.NumElements(x.own()[g.from:g.fromEnd]) == 1 {
			own = append(own, ones(len(to))...)
		} else {
			x = p.whole(x, func(a int) bool { return a >= g.from && a < g.fromEnd })
			own = append(own, to...)
		}
	}
	return operand{p.reshape(x.v, slices.Concat(x.v.Shape()[:len(x.vars)], own)), lanes{x.vars, places}, n.Shape}
}

// reshapedPlaces returns the places of x after a reshape.
func (p *pass) reshapedPlaces(n *tensor.Node, x operand) []place {
	var places []place
	for _, q := range x.places {
		if q.axis < 0 {
			places = append(places, q)
		}
	}
	for _, g := range groups(x.shape, n.Shape) {
		for a := g.from; a < g.fromEnd; a++ {
			for _, q := range x.along(a) {
				places = append(places, p.merged(n, q, x.shape[g.from:g.fromEnd], a-g.from, g))
			}
		}
	}
	return p.settle(places, n.Shape)
}

// merged returns the place q, which lies on axis a of a group with lengths from, after that group is reshaped.
func (p *pass) merged(n *tensor.Node, q place, from []int, a int, g group) place {
	if m := q.merged; m != nil && slices.Equal(n.Shape[g.to:g.toEnd], m.lengths) {
		back := m.before
		back.axis = g.to + m.which
		return back
	}
	if g.toEnd != g.to+1 {
		p.meet(q.variable, n.Op.String())
	}
	if len(from) == 1 {
		q.axis = g.to
		return q
	}
	out := place{q.variable, q.dim, g.to, q.index, &merged{from, a, q}}
	if !q.index.IsValid() {
		out.index = p.iota(from[a])
	}
	of := ones(len(from))
	of[a] = from[a]
	out.index = p.reshape(p.broadcast(p.reshape(out.index, of), from), []int{tensor.NumElements(from)})
	return out
}

func (p *pass) transposed(n *tensor.Node, x operand) operand {
	axes := make([]int, 0, x.v.Rank())
	for i := range x.vars {
		axes = append(axes, i)
	}
	for _, a := range n.Attr.Axes {
		axes = append(axes, len(x.vars)+a)
	}
	x.v = p.transpose(x.v, axes)
	x.places = moved(x.places, func(a int) int { return slices.Index(n.Attr.Axes, a) })
	x.shape = n.Shape
	return x
}

// repeated enumerates a broadcast without materialising it: the new axes get length 1.
func (p *pass) repeated(n *tensor.Node, x operand) operand {
	own := ones(len(n.Shape))
	for i, a := range n.Attr.Axes {
		own[a] = x.own()[i]
	}
	x.v = p.reshape(x.v, slices.Concat(x.v.Shape()[:len(x.vars)], own))
	x.places = moved(x.places, func(a int) int { return n.Attr.Axes[a] })
	x.shape = n.Shape
	return x
}

func (p *pass) sliced(n *tensor.Node, x operand) operand {
	attr := &tensor.Attr{}
	for _, k := range x.v.Shape()[:len(x.vars)] {
		attr.Start, attr.Limit, attr.Step = append(attr.Start, 0), append(attr.Limit, k), append(attr.Step, 1)
	}
	for a, k := range x.own() {
		if k == 1 {
			attr.Start, attr.Limit, attr.Step = append(attr.Start, 0), append(attr.Limit, 1), append(attr.Step, 1)
		} else {
			attr.Start, attr.Limit, attr.Step = append(attr.Start, n.Attr.Start[a]), append(attr.Limit, n.Attr.Limit[a]), append(attr.Step, n.Attr.Step[a])
		}
	}
	for i, q := range x.places {
		if a := q.axis; a >= 0 && x.shape[a] != n.Shape[a] {
			idx := p.emit(tensor.OpSlice, &tensor.Attr{Start: n.Attr.Start[a : a+1], Limit: n.Attr.Limit[a : a+1], Step: n.Attr.Step[a : a+1]}, p.iota(x.shape[a]))
			x.places = slices.Clone(x.places)
			x.places[i] = p.pick(q, idx)
		}
	}
	return operand{p.emit(tensor.OpSlice, attr, x.v), lanes{x.vars, p.settle(x.places, n.Shape)}, n.Shape}
}

func (p *pass) reversed(n *tensor.Node, x operand) operand {
	axes := make([]int, len(n.Attr.Axes))
	for i, a := range n.Attr.Axes {
		axes[i] = len(x.vars) + a
	}
	x.v = p.emit(tensor.OpReverse, &tensor.Attr{Axes: axes}, x.v)
	x.places = slices.Clone(x.places)
	for i, q := range x.places {
		if slices.Contains(n.Attr.Axes, q.axis) {
			x.places[i] = p.pick(q, p.emit(tensor.OpReverse, &tensor.Attr{Axes: []int{0}}, p.iota(x.shape[q.axis])))
		}
	}
	return x
}
