package coordinates

// This file brings the loops of a program into one form: a forward Scan that contains only the recurrence. JAX, and
// therefore NumPyro and PyMC, export a scan as a While with a counter that reads and writes rows of whole arrays.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/loops"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// steps returns the length of a cumulative sum or loop that could have innovations, and otherwise 0.
func (p *program) steps(n *tensor.Node) int {
	length := 0
	switch n.Op {
	case tensor.OpCumsum:
		length = n.Shape[n.Attr.Axis]
	case tensor.OpScan:
		length = n.Attr.Length
	case tensor.OpWhile:
		length = tripCount(n)
	}
	if length < p.minimum.length || !p.couldDrive(n, length) {
		return 0
	}
	return length
}

// couldDrive reports whether n reads enough of the position for an innovation at half of the steps.
func (p *program) couldDrive(n *tensor.Node, steps int) bool {
	return p.reads(n).count() >= max((steps+1)/2, p.minimum.site)
}

// staticInt returns the value of an integer constant.
func staticInt(v tensor.Value) (int, bool) {
	x, ok := tensor.Static(v)
	if !ok || v.Rank() != 0 || !v.DType().IsSigned() || x[0] != float64(int32(x[0])) {
		return 0, false
	}
	return int(x[0]), true
}

// increment returns the constant that each iteration adds to carry k, if that is a counter.
func increment(body *tensor.Region, k int) (int, bool) {
	if n := body.Results[k].Node(); n.Op == tensor.OpAdd {
		if at := slices.Index(n.In, body.Params[k]); at >= 0 {
			return staticInt(n.In[1-at])
		}
	}
	return 0, false
}

// tripCount returns the number of iterations of `for i := first; i < limit; i++`, and 0 for any other While.
func tripCount(n *tensor.Node) int {
	test := n.Regions[0].Results[0].Node()
	if test.Op != tensor.OpLt {
		return 0
	}
	k := slices.Index(n.Regions[0].Params, test.In[0])
	if k < 0 {
		return 0
	}
	first, knownFirst := staticInt(n.In[k])
	limit, knownLimit := staticInt(test.In[1])
	if by, _ := increment(n.Regions[1], k); by != 1 || !knownFirst || !knownLimit {
		return 0
	}
	return max(0, limit-first)
}

// isOutput reports whether carry k is an array of which each iteration writes one row and reads nothing.
func isOutput(body *tensor.Region, k int, uses map[tensor.Value]int) bool {
	param, n := body.Params[k], body.Results[k].Node()
	return n.Op == tensor.OpDynamicUpdate && n.In[0] == param && uses[param] == 1 && uses[body.Results[k]] == 1 &&
		param.Rank() > 0 && n.In[1].Dim(0) == 1 && slices.Equal(n.In[1].Shape()[1:], param.Shape()[1:])
}

// normalise returns the program with each loop that could have innovations in normal form. So is every other counted
// While, because a Scan has a reverse-mode derivative.
func (p *program) normalise() *tensor.Func {
	return trace(p.f, p.f.Name, func(args []tensor.Value) []tensor.Value {
		c := copier{args[0], tensor.Env{}}
		return tensor.CopyRegion(p.f.Body, c.env, args, func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			switch {
			case !n.Op.HasRegions() || !slices.Contains(p.f.Body.Nodes, n): // only top-level loops
			case n.Op == tensor.OpWhile && tripCount(n) > 0:
				return c.while(n, in), true
			case n.Op == tensor.OpScan && p.steps(n) > 0:
				return c.scan(n, in, nil), true
			}
			return nil, false
		})[:1]
	})
}

// copier copies loops into a trace.
type copier struct {
	anchor tensor.Value // any value of the trace
	env    tensor.Env   // the copies of the values that loops capture
}

// run traces a loop over the elements of init that carried lists, with as much as possible vectorised over the steps.
// step receives init with those elements replaced by the state. It returns the next value of each element, followed by
// its outputs. run returns init with the final state, and the stacked outputs.
func (c copier) run(init []tensor.Value, carried []int, steps int,
	step func(carry []tensor.Value, t tensor.Value) []tensor.Value) (last, outputs []tensor.Value) {
	var state []tensor.Value
	var params []tensor.Param
	for _, k := range carried {
		state, params = append(state, init[k]), append(params, tensor.Param{DType: init[k].DType(), Shape: init[k].Shape()})
	}
	with := func(state []tensor.Value) []tensor.Value {
		out := slices.Clone(init)
		for i, k := range carried {
			out[k] = state[i]
		}
		return out
	}
	body := tensor.RegionOf(c.anchor, append(params, tensor.Param{DType: tensor.I32}), func(p []tensor.Value) []tensor.Value {
		out := step(with(p), p[len(carried)])
		var next []tensor.Value
		for _, k := range carried {
			next = append(next, out[k])
		}
		return append(next, out[len(init):]...)
	})
	last, outputs = loops.Run(body, state, steps)
	return with(last), outputs
}

// scan copies a Scan. known[k], if present, holds carry k before each step; its final value is then not computed.
func (c copier) scan(n *tensor.Node, in []tensor.Value, known map[int]tensor.Value) []tensor.Value {
	carries := n.Attr.Index
	inOrder := func(rows []tensor.Value) []tensor.Value {
		rows = slices.Clone(rows)
		for i := range rows {
			if n.Attr.Reverse {
				rows[i] = rows[i].Reverse(0)
			}
		}
		return rows
	}
	xs := inOrder(in[carries:])
	carried := slices.DeleteFunc(otherAxes(carries), func(k int) bool { return known[k].IsValid() })
	last, ys := c.run(in[:carries], carried, n.Attr.Length, func(params []tensor.Value, t tensor.Value) []tensor.Value {
		for k := range params {
			if known[k].IsValid() {
				params[k] = known[k].At(t)
			}
		}
		for _, x := range xs {
			params = append(params, x.At(t))
		}
		return tensor.CopyRegion(n.Regions[0], c.env, params, nil)
	})
	return append(last, inOrder(ys)...)
}

// while copies a While with a known trip count. Counters become functions of the step, and the rows of each output are
// written at once after the loop.
func (c copier) while(n *tensor.Node, in []tensor.Value) []tensor.Value {
	body, steps := n.Regions[1], tripCount(n)
	uses := useCounts(body)
	var carried, outputs []int
	writes := map[*tensor.Node]bool{}
	for k, param := range body.Params {
		if _, counts := increment(body, k); isOutput(body, k, uses) {
			outputs, writes[body.Results[k].Node()] = append(outputs, k), true
		} else if !counts && body.Results[k] != param {
			carried = append(carried, k)
		}
	}
	advance := func(carry []tensor.Value, t tensor.Value) []tensor.Value {
		for k := range carry {
			if by, counts := increment(body, k); counts {
				carry[k] = in[k].Add(t.Convert(in[k].DType()).Mul(by))
			}
		}
		return carry
	}
	skipWrites := func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) { return in[:min(1, len(in))], writes[n] }
	last, rows := c.run(in, carried, steps, func(carry []tensor.Value, t tensor.Value) []tensor.Value {
		out := tensor.CopyRegion(body, c.env, advance(carry, t), skipWrites)
		for _, k := range outputs {
			write := body.Results[k].Node()
			out = append(out, c.env[write.In[2]].Clamp(0, in[k].Dim(0)-1), c.env[write.In[1]].Squeeze(0))
		}
		return out
	})
	for i, k := range outputs {
		last[k] = in[k].Scatter(0, rows[2*i], rows[2*i+1])
	}
	return advance(last, tensor.In(c.anchor, steps))
}
