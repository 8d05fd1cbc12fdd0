package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// isSumOverRows reports whether n is one of the separated sums.
func (c *cut) isSumOverRows(n *tensor.Node) bool { return slices.Contains(c.sums, n) }

// copying returns a rule that copies f with the sums over rows replaced by 0. It records the copied operands in env.
func (c *cut) copying(env tensor.Env, given map[*tensor.Node]tensor.Value) tensor.Rule {
	return func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		for i, v := range n.In {
			env[v] = in[i]
		}
		if v, ok := given[n]; ok {
			return []tensor.Value{v}, true
		}
		if c.isSumOverRows(n) {
			return []tensor.Value{tensor.Zeros(n.DType)}, true
		}
		return nil, false
	}
}

// values traces Cut.Values.
func (c *cut) values() (*tensor.Func, error) {
	return c.like("values", c.f.In, func(args []tensor.Value) tensor.Value {
		env := tensor.Env{c.f.Body.Params[0]: args[0]}
		c.f.ApplyWith(c.copying(env, nil), args...)
		var all []any
		for _, v := range c.bottleneck {
			all = append(all, env[v].Reshape(v.Size()))
		}
		return tensor.Concat(0, all...)
	})
}

// rest traces Cut.Rest.
func (c *cut) rest() (*tensor.Func, error) {
	return c.like("rest", c.f.In, func(args []tensor.Value) tensor.Value {
		return c.f.ApplyWith(c.copying(tensor.Env{}, nil), args...)[0]
	})
}

func (c *cut) like(name string, in []tensor.Param, fn func(args []tensor.Value) tensor.Value) (*tensor.Func, error) {
	f, err := tensor.Trace(name, c.f.Float, in, func(args []tensor.Value) []tensor.Value {
		return []tensor.Value{tensor.In(args[0], fn(args))}
	})
	if err != nil {
		return nil, err
	}
	f.Out[0].Name = name
	return simplify.Run(f), nil
}

// valuesParam returns the parameter that holds the Values of the minimum cut.
func (c *cut) valuesParam() tensor.Param {
	p := 0
	for _, v := range c.bottleneck {
		p += v.Size()
	}
	return tensor.Param{Name: "values", DType: c.f.Float, Shape: []int{p}, Finite: true}
}

// unpack splits the vector values into the Values of the minimum cut. It also returns a position, which is a
// placeholder unless the position itself is in the cut.
func (c *cut) unpack(values tensor.Value) (position tensor.Value, given map[*tensor.Node]tensor.Value) {
	given = map[*tensor.Node]tensor.Value{}
	position = tensor.In(values, tensor.Zeros(c.f.Float, c.f.In[0].Shape...))
	at := 0
	for _, v := range c.bottleneck {
		x := values.Slice(0, at, at+v.Size()).Reshape(v.Shape()...).Convert(v.DType())
		if at += v.Size(); v == c.f.Body.Params[0] {
			position = x
		} else {
			given[v.Node()] = x
		}
	}
	return position, given
}

// own traces Cut.Own.
func (c *cut) own() (*tensor.Func, error) {
	in := append([]tensor.Param{c.valuesParam()}, c.f.In[1:]...)
	return c.like("own", in, func(args []tensor.Value) tensor.Value {
		env := tensor.Env{}
		position, given := c.unpack(args[0])
		env[c.f.Body.Params[0]] = position
		rest := slices.Concat([]tensor.Value{position}, args[1:])
		out := c.f.Body.Results[0]
		env[out] = c.f.ApplyWith(c.copying(env, given), rest...)[0]
		if v := c.terms(out, env, map[*tensor.Node]bool{}); v.IsValid() {
			return v
		}
		return tensor.Zeros(c.f.Float)
	})
}

// terms returns the sum of the terms of v that depend only on the minimum cut, or an invalid Value if there are none.
func (c *cut) terms(v tensor.Value, env tensor.Env, behind map[*tensor.Node]bool) tensor.Value {
	n := v.Node()
	if c.isFixed(v) || c.isSumOverRows(n) {
		return tensor.Value{}
	}
	if !c.holds[n] && c.isDownstream(v, behind) {
		return env[v]
	}
	switch n.Op {
	case tensor.OpAdd:
		return plus(c.terms(n.In[0], env, behind), c.terms(n.In[1], env, behind))
	case tensor.OpSub:
		b := c.terms(n.In[1], env, behind)
		if b.IsValid() {
			b = b.Neg()
		}
		return plus(c.terms(n.In[0], env, behind), b)
	case tensor.OpNeg:
		if a := c.terms(n.In[0], env, behind); a.IsValid() {
			return a.Neg()
		}
	case tensor.OpMul, tensor.OpDiv:
		for i, x := range n.In {
			by := n.In[1-i]
			if !c.isFixed(by) || n.Op == tensor.OpDiv && i > 0 {
				continue
			}
			if a := c.terms(x, env, behind); a.IsValid() {
				return tensor.Emit(n.Op, n.Attr, a, env[by])
			}
		}
	}
	return tensor.Value{}
}

// isDownstream reports whether v depends on the position only through the minimum cut.
func (c *cut) isDownstream(v tensor.Value, known map[*tensor.Node]bool) bool {
	if c.isFixed(v) || slices.Contains(c.bottleneck, v) {
		return true
	}
	n := v.Node()
	if n.Op == tensor.OpParam {
		return false
	}
	is, ok := known[n]
	if !ok {
		is = !slices.ContainsFunc(n.Inputs(), func(x tensor.Value) bool { return !c.isDownstream(x, known) })
		known[n] = is
	}
	return is
}

// findShared finds the data that are used whole, either by the rows or between the minimum cut and the rows.
func (c *cut) findShared() {
	seen := map[*tensor.Node]bool{}
	var look func(v tensor.Value)
	look = func(v tensor.Value) {
		n := v.Node()
		if seen[n] || slices.Contains(c.bottleneck, v) {
			return
		}
		seen[n] = true
		if c.isFixed(v) {
			if len(c.paramsOf(v)) > 0 {
				c.shared = union(c.shared, v)
			}
			return
		}
		for _, x := range n.Inputs() {
			look(x)
		}
	}
	for _, v := range c.boundary {
		look(v)
	}
	for _, n := range c.f.Body.Nodes {
		row, inside := c.inside[n]
		scales := c.holds[n] && (n.Op == tensor.OpMul || n.Op == tensor.OpDiv)
		for i, x := range n.In {
			if (inside && row.operands[i] == Shared) || (scales && !c.holds[x.Node()]) {
				look(x)
			}
		}
	}
}
