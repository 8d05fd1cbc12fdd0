package enumerate

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// byLane enumerates an instruction that has no rule of its own, by vectorising it over all combinations of values.
func (p *pass) byLane(n *tensor.Node, in []operand) operand {
	out := p.batched(n, n.In, in)
	return out[0]
}

// control enumerates control flow that depends on variables, through its operands or through captured Values.
func (p *pass) control(n *tensor.Node) ([]tensor.Value, bool) {
	from := slices.Clone(n.In)
	for _, r := range n.Regions {
		for _, v := range r.Captures() {
			if _, ok := p.env[v]; ok && !slices.Contains(from, v) {
				from = append(from, v)
			}
		}
	}
	if !slices.ContainsFunc(from, func(v tensor.Value) bool { return p.depends(p.env[v]) }) {
		return nil, false
	}
	in := make([]operand, len(from))
	for i, v := range from {
		in[i] = p.operand(p.env[v], v.Shape())
	}
	var out []tensor.Value
	for _, o := range p.batched(n, from, in) {
		v := p.fresh(o.v, out)
		p.known[v] = o.lanes
		out = append(out, v)
	}
	return out, true
}

// batched vectorises an instruction that uses the Values from, whose enumerated forms are in. It cannot track which
// element depends on which.
func (p *pass) batched(n *tensor.Node, from []tensor.Value, in []operand) []operand {
	vars := union(in...)
	width := 1
	for _, i := range vars {
		width *= p.vars[i].count()
	}
	params, lane, args := make([]tensor.Param, len(in)), make([]bool, len(in)), make([]any, len(in))
	for i, x := range in {
		for _, q := range x.places {
			if q.axis >= 0 && n.Op == tensor.OpScan {
				p.vars[q.variable].fail("can't be summed out: what a Scan hands from step to step is made of its values at all steps before, as where they add up; " +
					"let the step return the value itself, or declare a site whose values are those of the state")
			} else if q.axis >= 0 {
				p.meet(q.variable, n.Op.String())
			}
		}
		params[i], lane[i] = tensor.Param{Name: "operand", DType: x.v.DType(), Shape: x.shape}, len(x.vars) > 0
		x = p.whole(x, all)
		args[i] = x.v
		if lane[i] {
			args[i] = p.lanesLast(x, vars, width)
		}
	}
	f, err := tensor.Trace(n.Op.String(), tensor.FloatType(p.anchor), params, func(args []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(&tensor.Region{Params: from, Nodes: []*tensor.Node{n}, Results: n.Results()}, tensor.Env{}, args, nil)
	})
	if err == nil {
		f, err = vmap.Of(f, width, lane)
	}
	if err != nil {
		p.vars[vars[0]].fail("can't be summed out of a %s: %v", n.Op, err)
	}
	var counts []int
	for _, i := range vars {
		counts = append(counts, p.vars[i].count())
	}
	out := make([]operand, len(f.Out))
	for i, v := range f.Apply(args...) {
		shape := n.Results()[i].Shape()
		v = v.Reshape(-1, width).Transpose().Reshape(slices.Concat(counts, shape)...)
		out[i] = operand{p.limited(v), lanes{vars, p.meeting(n.Op.String(), in...)}, shape}
	}
	return out
}

// lanesLast returns x with all combinations of the variables' values in its last axis.
func (p *pass) lanesLast(x operand, vars []int, width int) tensor.Value {
	v := p.aligned(x, vars)
	shape := slices.Clone(v.Shape())
	for k, i := range vars {
		shape[k] = p.vars[i].count()
	}
	return p.broadcast(v, shape).Reshape(width, -1).Transpose().Reshape(append(slices.Clone(x.shape), width)...)
}
