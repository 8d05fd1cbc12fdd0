package structure

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file holds the rules for calls, branches and loops. Loops are interpreted step by step.

// region interprets r and returns its results.
func (in *interpreter) region(r *tensor.Region, args []value) []value {
	for i, p := range r.Params {
		in.values[p.Node()] = args[i]
	}
	in.steps++
	for _, n := range r.Nodes {
		in.instruction(n, false)
	}
	return in.all(r.Results)
}

// inputs returns the operands of n and the Values that its regions capture.
func (in *interpreter) inputs(n *tensor.Node) []tensor.Value {
	inputs, ok := in.captures[n]
	if !ok {
		inputs = n.Inputs()
		in.captures[n] = inputs
	}
	return inputs
}

// control returns the results of an instruction with regions.
func (in *interpreter) control(n *tensor.Node) []value {
	inputs := in.inputs(n)
	known, varies := true, false
	for _, v := range in.all(inputs) {
		known, varies = known && v.known != nil, varies || len(v.on) > 0
	}
	// An integer result may be a counter that depends only on the data.
	matters := func(v tensor.Value) bool { return varies && in.propagates(v.Node()) || v.DType() == tensor.I32 }
	switch {
	case known && (in.loops == 0 || n.Op == tensor.OpScan || n.Op == tensor.OpWhile):
		return in.deferredRegions(n, inputs)
	case !known && !slices.ContainsFunc(n.Results(), matters):
		return make([]value, n.NumResults())
	case n.Op == tensor.OpCall:
		return in.call(n)
	case n.Op == tensor.OpCond:
		return in.branch(n)
	}
	if n.Op == tensor.OpScan && n.Attr.Length > few && in.loops == 0 {
		in.shareCaptures(inputs[len(n.In):], n.Attr.Length)
	}
	in.loops++
	defer func() { in.loops-- }()
	if n.Op == tensor.OpScan {
		return in.scan(n)
	}
	return in.while(n)
}

// shareCaptures treats the scalars that every step of a loop reads as if they were broadcast along it.
func (in *interpreter) shareCaptures(captures []tensor.Value, length int) {
	for _, v := range captures {
		if d := in.of(v).on; len(d) > 0 && size(v) == 1 {
			in.values[v.Node()] = value{on: in.repeat(in.whole(d, 1), length)}
		}
	}
}

// call judges a custom derivative by the body, whose derivative it is.
func (in *interpreter) call(n *tensor.Node) []value {
	if n.Attr.Custom != nil {
		in.customs++
		defer func() { in.customs-- }()
	}
	return in.region(n.Regions[0], in.all(n.In))
}

func (in *interpreter) branch(n *tensor.Node) []value {
	if c := in.of(n.In[0]).known; c != nil {
		return in.region(n.Regions[1-in.array(c).Bits[0]], nil)
	}
	out, other := in.region(n.Regions[0], nil), in.region(n.Regions[1], nil)
	for i, v := range n.Results() {
		count := size(v)
		d, tested := in.join(out[i].on, other[i].on, count), in.repeat(in.whole(in.of(n.In[0]).on, 1), count)
		out[i] = value{on: in.join(d, tested, count)}
		in.interact(out[i].on, tested, count) // only within a custom derivative does a condition have a dependence
	}
	return out
}

func (in *interpreter) scan(n *tensor.Node) []value {
	body, carries, length := n.Regions[0], n.Attr.Index, n.Attr.Length
	if length > (maxSteps-in.steps)/(1+len(body.Nodes)) {
		panic(tooLong)
	}
	operands, results := in.all(n.In), n.Results()
	args := slices.Clone(operands)
	stacked := make([]stack, len(results)-carries)
	for step := range length {
		if n.Attr.Reverse {
			step = length - 1 - step
		}
		for i := carries; i < len(args); i++ {
			args[i] = in.slice(operands[i], step, length, size(body.Params[i]))
		}
		out := in.region(body, args)
		copy(args, out[:carries])
		for i := range stacked {
			stacked[i].set(in, out[carries+i], step, length, size(body.Results[carries+i]))
		}
	}
	out := args[:carries]
	for i, s := range stacked {
		out = append(out, s.value(in, results[carries+i].Node()))
	}
	return out
}

// slice returns row step of an array of length rows, each of count elements.
func (in *interpreter) slice(v value, step, length, count int) value {
	if v.known != nil {
		return value{known: in.row(v.known, step)}
	}
	return value{on: in.gather(v.on, length*count, count, func() []int32 {
		return in.positions(view{[]int{count}, []int{1}, step * count})
	})}
}

// stack collects the rows of a result of a scan.
type stack struct {
	ids     []int32
	rows    []*constant
	unknown bool
}

func (s *stack) set(in *interpreter, v value, step, length, count int) {
	if s.unknown = s.unknown || v.known == nil; !s.unknown {
		if s.rows == nil {
			s.rows = make([]*constant, length)
		}
		s.rows[step] = v.known
	}
	if len(v.on) > 0 {
		if s.ids == nil {
			s.ids = in.filled(length*count, none)
		}
		copy(s.ids[step*count:], in.elements(in.merged(v.on, count), count))
	}
}

func (s stack) value(in *interpreter, result *tensor.Node) value {
	if s.unknown {
		return value{on: in.with(nil, s.ids)}
	}
	return value{known: &constant{compute: func() *tensor.Array {
		a := &tensor.Array{DType: result.DType, Shape: result.Shape}
		for _, row := range s.rows {
			a.Bits = append(a.Bits, in.array(row).Bits...)
		}
		return a
	}}}
}

// while follows a loop for as long as the data decide its condition.
func (in *interpreter) while(n *tensor.Node) []value {
	carry := in.all(n.In)
	for {
		c := in.region(n.Regions[0], carry)[0].known
		if c == nil {
			return in.fixedPoint(n, carry)
		}
		if in.array(c).Bits[0] == 0 {
			return carry
		}
		carry = in.region(n.Regions[1], carry)
	}
}

// maxOpaque bounds the parameters that a loop of unknown length may couple in each step of an outer loop, as an ODE solver
// for all subjects does from dose to dose. Their block of the Hessian counts as dense, and following it through all steps
// takes seconds and hundreds of megabytes.
const maxOpaque = 2 * few

const opaqueLoop refusal = "too many parameters pass through a solver, or another loop of unknown length, inside a loop"

// fixedPoint returns the results of a loop with an unknown number of steps. An elementwise iteration, such as a
// continued fraction, soon stops adding layers. Any other loop is treated as an arbitrary function of all its inputs.
func (in *interpreter) fixedPoint(n *tensor.Node, carry []value) []value {
	for i := range carry {
		carry[i].known = nil
	}
	for range len(carry) + 1 {
		changed := false
		for i, v := range in.region(n.Regions[1], carry) {
			d := in.join(carry[i].on, v.on, size(n.In[i]))
			changed = changed || !slices.Equal(d, carry[i].on)
			carry[i].on = d
		}
		if !changed {
			return carry
		}
	}
	id := none
	for _, v := range in.inputs(n) {
		id = in.sets.union(id, in.whole(in.of(v).on, size(v)))
	}
	if in.loops > 1 && in.sets.exceeds(id, maxOpaque) {
		panic(opaqueLoop)
	}
	all := in.repeat(id, 1)
	in.interact(all, all, 1)
	for i, v := range n.In {
		if v.DType().IsFloat() {
			carry[i].on = in.repeat(id, size(v))
		}
	}
	return carry
}
