package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// shadow is a lagged copy of a variable: its element t is the variable's element t-1.
//
// In a series of hidden states, each state depends on the previous one. The program expresses this by concatenating an
// initial value with all states but the last. The previous states are treated as a separate variable, the shadow, so
// that the two can take different values and each element of a factor depends on one element of each. The first step
// has no previous state, so factors that depend on a shadow are computed a second time with the initial value in its
// place. That result is the factor's start.

// shadow is a variable that stands for the elements before those of another.
type shadow struct {
	of  int // the original variable
	dim int // the batch axis of the lag
}

// lagged recognises a concatenation that lags a series (an initial value, then all elements but the last) and returns
// its enumerated form.
func (p *pass) lagged(n *tensor.Node, in []operand) (operand, bool) {
	axis := n.Attr.Axis
	if len(in) != 2 || in[0].shape[axis] != 1 {
		return operand{}, false
	}
	first, x := in[0], in[1]
	length := n.Shape[axis]
	before := map[int]int{} // maps a variable to its lagged batch dimension
	for _, q := range x.places {
		switch {
		case (q.axis == axis || q.axis < 0 && length == 2) && p.vars[q.variable].Batch[q.dim] == length && isBefore(q, length-1):
		case q.axis == axis:
			return operand{}, false
		default:
			continue
		}
		if slices.Contains(first.vars, q.variable) {
			return operand{}, false
		}
		before[q.variable] = q.dim
	}
	if len(before) == 0 {
		return operand{}, false
	}
	if p.start {
		return operand{first.v, lanes{first.vars, first.places}, n.Shape}, true
	}
	p.joins[n] = true
	return p.before(n, x, before), true
}

// isBefore reports whether q selects the elements 0, …, n-1 of a variable, in order.
func isBefore(q place, n int) bool {
	if !q.index.IsValid() {
		return false
	}
	a := constant(q.index)
	return a != nil && isIota(a, n)
}

// before turns x, all elements but the last, into the lagged series, which depends on shadows. Its first step is a
// placeholder.
func (p *pass) before(n *tensor.Node, x operand, of map[int]int) operand {
	axis, first := n.Attr.Axis, len(x.vars)
	became := make([]int, first)
	for k, i := range x.vars {
		became[k] = i
		if dim, ok := of[i]; ok {
			became[k] = p.shadow(i, dim)
		}
	}
	vars := slices.Sorted(slices.Values(became))
	axes := make([]int, 0, x.v.Rank())
	for _, i := range vars {
		axes = append(axes, slices.Index(became, i))
	}
	for a := range x.shape {
		axes = append(axes, first+a)
	}
	v := p.transpose(x.v, axes)
	if x.own()[axis] > 1 {
		v = p.emit(tensor.OpConcat, &tensor.Attr{Axis: first + axis}, v.Slice(first+axis, 0, 1), v)
	}
	places := slices.Clone(x.places)
	for i, q := range places {
		if dim, ok := of[q.variable]; ok {
			places[i].variable, places[i].merged = p.shadow(q.variable, dim), nil
			if q.dim == dim {
				places[i].axis, places[i].index = axis, tensor.Value{}
			}
		}
	}
	return operand{v, lanes{vars, places}, n.Shape}
}

// shadow returns the shadow of variable i.
func (p *pass) shadow(i, dim int) int {
	for k, s := range p.shadows {
		if s.of == i {
			if s.dim != dim {
				p.vars[i].fail("can't be summed out: it depends on what it was before along two axes; put one Scan outside of the other's steps")
			}
			return k
		}
	}
	if s, ok := p.shadows[i]; ok {
		p.vars[s.of].fail("can't be summed out: its value two steps before is used, and only that of one step before can be; " +
			"let one site have a value for each pair of values")
	}
	k := len(p.vars)
	p.vars = append(p.vars, p.vars[i])
	p.shadows[k] = shadow{i, dim}
	return k
}

// factor is a log factor: a result of the program, or a combination of results.
type factor struct {
	operand
	start *operand // its value at the first step, if it depends on shadows
}

// first returns the factor's value at the first step.
func (x factor) first() operand {
	if x.start != nil {
		return *x.start
	}
	return x.operand
}

// again recomputes the results that depend on shadows, with the initial values in place of the shadows, and stores them
// as the factors' starts.
func (p *pass) again(r *tensor.Region, params []tensor.Value, out []factor) {
	if len(p.shadows) == 0 {
		return
	}
	p.start, p.base, p.env = true, p.env, tensor.Env{}
	for i, v := range tensor.CopyRegion(r, p.env, params, p.rule) {
		if slices.ContainsFunc(out[i].vars, p.isShadow) {
			start := p.operand(v, out[i].shape)
			out[i].start = &start
		}
	}
}

func (p *pass) isShadow(i int) bool { _, ok := p.shadows[i]; return ok }

// same returns an instruction's results from the first pass if its operands are unchanged in the second.
func (p *pass) same(n *tensor.Node) ([]tensor.Value, bool) {
	if !p.start || p.joins[n] {
		return nil, false
	}
	for _, v := range n.In {
		if p.env[v] != p.base[v] {
			return nil, false
		}
	}
	for _, r := range n.Regions {
		for _, v := range r.Captures() {
			if p.env[v] != p.base[v] {
				return nil, false
			}
		}
	}
	out := make([]tensor.Value, len(n.Results()))
	for i, v := range n.Results() {
		old, ok := p.base[v]
		if !ok {
			return nil, false
		}
		out[i] = old
	}
	return out, true
}

// atStart returns a Bool mask of the elements of x that belong to the first step. It broadcasts to the shape of x.
func (p *pass) atStart(x operand) tensor.Value {
	for _, q := range x.places {
		if s, ok := p.shadows[q.variable]; ok && s.dim == q.dim {
			return p.position(q, p.vars[q.variable].Batch[q.dim], x.shape).Eq(0)
		}
	}
	return tensor.In(p.anchor, tensor.Lift(false))
}
