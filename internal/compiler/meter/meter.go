// Package meter finds out what a program costs where its text does not say: in loops whose length depends on the inputs.
//
// It adds counters to a copy of the program, as gas metering does in a virtual machine. The counts are results like any
// other, so they are the same on every machine. The planner counts estimated seconds, and drey check a solver's steps.
package meter

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Meter carries counters through the control flow of a program.
type Meter struct {
	// Count updates the counters in place after a run of a region, given its results. What it counts in the condition of a
	// While is discarded.
	Count func(r *tensor.Region, results, counters []tensor.Value)
	// Allows returns a Bool scalar. Once that is false, each While ends, and the program's results are meaningless.
	// If Allows is nil, there is no limit.
	Allows func(counters []tensor.Value) tensor.Value
}

// Apply inlines f into the trace of args, with n counters of type f64[] that start at 0. Custom derivatives are dropped.
func (m Meter) Apply(f *tensor.Func, args []tensor.Value, n int) (results, counters []tensor.Value) {
	zero := tensor.In(args[0], tensor.Zeros(tensor.F64))
	out := m.region(f.Body, tensor.Env{}, args, slices.Repeat([]tensor.Value{zero}, n))
	return out[n:], out[:n]
}

// region copies r, and returns the counters followed by its results.
func (m Meter) region(r *tensor.Region, env tensor.Env, params, counters []tensor.Value) []tensor.Value {
	counters = slices.Clone(counters)
	results := tensor.CopyRegion(r, env, params, func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		if !n.Op.HasRegions() {
			return nil, false
		}
		out := m.control(n, env, in, counters)
		copy(counters, out)
		return out[len(counters):], true
	})
	m.Count(r, results, counters)
	return slices.Concat(counters, results)
}

// control is region for an instruction that has regions.
func (m Meter) control(n *tensor.Node, env tensor.Env, in, counters []tensor.Value) []tensor.Value {
	k := len(counters)
	run := func(i int, state []tensor.Value) []tensor.Value {
		return m.region(n.Regions[i], env, state[k:], state[:k])
	}
	state := slices.Concat(counters, in)
	switch n.Op {
	case tensor.OpWhile:
		more := func(state []tensor.Value) tensor.Value {
			holds := run(0, state)[k]
			if m.Allows == nil {
				return holds
			}
			return holds.And(m.Allows(state[:k]))
		}
		return tensor.WhileN(state, more, func(state []tensor.Value) []tensor.Value { return run(1, state) })
	case tensor.OpCond:
		return tensor.CondN(in[0],
			func() []tensor.Value { return run(0, counters) },
			func() []tensor.Value { return run(1, counters) })
	case tensor.OpScan:
		carries := k + n.Attr.Index
		step := func(carry, x []tensor.Value) (next, y []tensor.Value) {
			out := run(0, slices.Concat(carry, x))
			return out[:carries], out[carries:]
		}
		last, ys := tensor.ScanN(state[:carries], state[carries:], n.Attr.Length, n.Attr.Reverse, step)
		return slices.Concat(last, ys)
	}
	return run(0, state)
}

// IsAdaptive reports whether a program iterates until a tolerance is met, as adaptive ODE solvers do.
func IsAdaptive(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return (n.Op == tensor.OpWhile && endsByFloats(n)) || slices.ContainsFunc(n.Regions, IsAdaptive)
	})
}

// endsByFloats reports whether the condition of a While depends on a comparison of floats that the loop makes.
func endsByFloats(loop *tensor.Node) (found bool) {
	unvisited := map[*tensor.Node][]tensor.Value{} // with the values that each is computed from
	for _, r := range loop.Regions {
		for k, p := range r.Params {
			unvisited[p.Node()] = loop.Regions[1].Results[k : k+1]
		}
		for _, n := range r.Nodes {
			unvisited[n] = n.Inputs()
		}
	}
	for queue := slices.Clone(loop.Regions[0].Results); len(queue) > 0 && !found; queue = queue[1:] {
		n := queue[0].Node()
		inputs, inLoop := unvisited[n]
		if !inLoop {
			continue
		}
		delete(unvisited, n)
		queue = append(queue, inputs...)
		Walk(n, func(inner *tensor.Node) bool {
			found = found || (inner.Op.IsCompare() && inner.In[0].DType().IsFloat())
			return !found
		})
	}
	return found
}

// StepsResult is the index of the accepted steps among the results of an ODE solver.
const StepsResult = 5

// IsODESolver reports whether an instruction calls an adaptive method of package ode.
func IsODESolver(n *tensor.Node) bool {
	return n.Op == tensor.OpCall && strings.HasPrefix(n.Attr.Name, "ode.") && n.NumResults() > StepsResult
}
