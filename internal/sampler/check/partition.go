package check

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/compiler/meter"
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file cuts a log density at the edges of its lines, sites or profile blocks, into parts that can run on their own.

// part holds the instructions that have the same share in each place.
type part struct {
	shares  meter.Shares
	nodes   map[*tensor.Node]bool // with the constants that they use
	inputs  []tensor.Value        // from other parts, and data
	outputs []tensor.Value        // that other parts read
}

// partition is a log density, cut into parts.
type partition struct {
	f      *tensor.Func
	parts  []*part
	owner  map[*tensor.Node]*part // of each instruction that depends on the position
	active map[*tensor.Node]bool  // the gradient passes through it
}

// maxLiteral is the size up to which a part computes its own constants. Larger ones are inputs, like a model's data.
const maxLiteral = 64

// newPartition cuts a log density. Instructions that its result doesn't need are left out.
func newPartition(a *meter.Attribution) *partition {
	f := a.Density
	position, byShares := &part{}, map[string]*part{}
	c := &partition{f: f, owner: map[*tensor.Node]*part{f.Body.Params[0].Node(): position}}
	needed := c.markNeeded()
	for _, n := range f.Body.Nodes {
		if !needed[n] || !slices.ContainsFunc(n.Inputs(), c.varies) {
			continue
		}
		s := a.Shares(n)
		sumsTerms := len(s) == 0 && (n.Op == tensor.OpReduceSum || n.Op == tensor.OpReshape) // after their place has ended
		if sumsTerms || n.Op == tensor.OpGet {
			s = c.owner[n.In[0].Node()].shares
		}
		key := fmt.Sprint(s)
		if byShares[key] == nil {
			byShares[key] = &part{shares: s, nodes: map[*tensor.Node]bool{}}
			c.parts = append(c.parts, byShares[key])
		}
		c.owner[n] = byShares[key]
		c.add(c.owner[n], n)
	}
	read := map[tensor.Value]bool{}
	for _, v := range append(c.inputs(), f.Body.Results[0]) {
		if p := c.owner[v.Node()]; p != nil && !read[v] {
			p.outputs, read[v] = append(p.outputs, v), true
		}
	}
	return c
}

func (c *partition) varies(v tensor.Value) bool { return c.owner[v.Node()] != nil }

// markNeeded returns the instructions that the result needs, and sets active.
func (c *partition) markNeeded() map[*tensor.Node]bool {
	result := c.f.Body.Results[0].Node()
	needed := map[*tensor.Node]bool{result: true}
	c.active = map[*tensor.Node]bool{result: true}
	for _, n := range slices.Backward(c.f.Body.Nodes) {
		if !needed[n] {
			continue
		}
		for _, v := range n.Inputs() {
			in := v.Node()
			if needed[in] = true; c.active[n] && n.Op != tensor.OpStopGradient && (in.DType.IsFloat() || in.Op.HasRegions()) {
				c.active[in] = true
			}
		}
	}
	return needed
}

// add adds an instruction to a part, and the operands that it lacks to its instructions or its inputs.
func (c *partition) add(p *part, n *tensor.Node) {
	p.nodes[n] = true
	for _, v := range n.Inputs() {
		in := v.Node()
		switch _, seen := p.nodes[in]; {
		case seen:
		case in.Op == tensor.OpBroadcast, in.Op == tensor.OpIota, !c.varies(v) && in.Op != tensor.OpGet && in.Op != tensor.OpParam && v.Size() <= maxLiteral:
			c.add(p, in)
		default:
			p.nodes[in], p.inputs = false, append(p.inputs, v)
		}
	}
}

// inputs returns the inputs of all parts, in order.
func (c *partition) inputs() (all []tensor.Value) {
	for _, p := range c.parts {
		all = append(all, p.inputs...)
	}
	return all
}

// inputElements returns the size of inputs().
func (c *partition) inputElements() (size int) {
	for _, v := range c.inputs() {
		size += v.Size()
	}
	return size
}

// estimates returns the relative cost of each part, from its operations.
func (c *partition) estimates() (costs []float64) {
	byPart := map[*part]float64{}
	for _, n := range c.f.Body.Nodes {
		byPart[c.owner[n]] += workload.Profile.Of(n)
	}
	for _, p := range c.parts {
		costs = append(costs, byPart[p])
	}
	return costs
}

// recorder returns a function with the density's parameters that computes inputs().
func (c *partition) recorder() (*tensor.Func, error) {
	return tensor.Trace("profile", c.f.Float, c.f.In, func(in []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(&tensor.Region{Params: c.f.Body.Params, Nodes: c.f.Body.Nodes, Results: c.inputs()}, tensor.Env{}, in, nil)
	})
}

// objective returns a scalar function of a part's inputs whose gradient runs its forward and reverse pass, and the
// inputs to differentiate by. An array adds its sum of squares, since a constant cotangent would be folded away.
func (c *partition) objective(p *part) (f *tensor.Func, wrt []int, err error) {
	var params []tensor.Param
	for i, v := range p.inputs {
		params = append(params, tensor.Param{Name: fmt.Sprint("x", i), DType: v.DType(), Shape: v.Shape()})
		if c.varies(v) && v.DType().IsFloat() {
			wrt = append(wrt, i)
		}
	}
	nodes := slices.DeleteFunc(slices.Clone(c.f.Body.Nodes), func(n *tensor.Node) bool { return !p.nodes[n] })
	f, err = tensor.Trace("profile", c.f.Float, params, func(in []tensor.Value) []tensor.Value {
		sum := tensor.In(in[0], 0.0)
		for i, v := range tensor.CopyRegion(&tensor.Region{Params: p.inputs, Nodes: nodes, Results: p.outputs}, tensor.Env{}, in, nil) {
			if !c.active[p.outputs[i].Node()] {
				v = v.Convert(c.f.Float).StopGradient()
			}
			if v.Rank() > 0 {
				v = v.Square().Sum()
			}
			sum = sum.Add(v.Convert(c.f.Float))
		}
		return []tensor.Value{sum}
	})
	if err == nil { // as package model rewrites a log density
		f, err = algebra.BeforeGathers(f)
	}
	if err == nil {
		f, err = algebra.ExactLogs(f)
	}
	return f, wrt, err
}
