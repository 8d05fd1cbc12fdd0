package chain

// This file divides a density with external rows into the programs before and after a pass. The second recomputes the cheap
// instructions of the first, and is given the results of its products, solves and loops, as with JAX's checkpoint policy
// dots_saveable. A transport map's forward direction therefore runs once for each gradient.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parameters of bundle.Surrogate.Whole, and of the program after a pass.
const (
	stagePosition = iota
	stageSum
	stageSlope
	stageSaved // in Whole, the first column
)

// traceStages returns the programs (position, columns…) → (values, saved…) and (position, sum, slope, saved…, columns…) →
// (log density, gradient).
func traceStages(b *bundle.Bundle) (before, after *tensor.Func, err error) {
	target := bundle.Target{LogDensity: b.LogDensity, Surrogate: b.Surrogate}
	both, err := tensor.TraceLike(b.Surrogate.Whole, func(args []tensor.Value) []tensor.Value {
		e := b.Manifest.DataEnv(args[stageSaved:])
		e.Sum = bundle.Sum{Value: args[stageSum], Gradient: args[stageSlope]}
		logDensity, gradient := target.At(e, args[stagePosition])
		return []tensor.Value{target.Values(e, args[stagePosition]), logDensity, gradient}
	})
	if err != nil {
		return nil, nil, err
	}
	both = simplify.Run(both)
	saved := savedValues(both.Body)
	lead, columns := both.In[:stageSaved], both.In[stageSaved:]

	before, err = tensor.Trace("before_pass", both.Float, slices.Concat(lead[:1], columns), func(args []tensor.Value) []tensor.Value {
		unknown := []tensor.Value{zerosOf(args[0], both.Body.Params[stageSum]), zerosOf(args[0], both.Body.Params[stageSlope])}
		copies := tensor.Env{}
		out := tensor.CopyRegion(both.Body, copies, slices.Concat(args[:1], unknown, args[1:]), nil)[:1]
		for _, v := range saved {
			out = append(out, copies[v])
		}
		return out
	})
	if err != nil {
		return nil, nil, err
	}

	after, err = tensor.Trace("after_pass", both.Float, slices.Concat(lead, before.Out[1:], columns), func(args []tensor.Value) []tensor.Value {
		given := args[stageSaved:][:len(saved)]
		useGiven := func(n *tensor.Node, _ []tensor.Value) (out []tensor.Value, isSaved bool) {
			if !isCostly(n) {
				return nil, false
			}
			for _, v := range n.Results() {
				if i := slices.Index(saved, v); i >= 0 {
					out = append(out, given[i])
					isSaved = true
				} else {
					out = append(out, zerosOf(args[0], v)) // only the values need it
				}
			}
			return out, isSaved
		}
		return both.ApplyWith(useGiven, slices.Concat(args[:stageSaved], args[stageSaved+len(saved):])...)[1:]
	})
	return before, after, err
}

// zerosOf returns zeros of the type of like, in the trace of anchor.
func zerosOf(anchor, like tensor.Value) tensor.Value {
	return tensor.In(anchor, tensor.Zeros(like.DType(), like.Shape()...))
}

// copyOperations is the number of arithmetic operations that take as long as to move a number between two sessions. An estimate.
const copyOperations = 8

// isCostly reports whether an instruction may take longer than a copy of its results.
func isCostly(n *tensor.Node) bool {
	if n.Op == tensor.OpDot {
		return cost.Of(n) > copyOperations*float64(tensor.NumElements(n.Shape))
	}
	return n.Op.HasRegions() || n.Op == tensor.OpCholesky || n.Op == tensor.OpTriangularSolve
}

// savedValues returns the results of costly instructions that both the first result of r and its other results need. Those
// that are the same at every position are left out, since each lane would get a copy.
func savedValues(r *tensor.Region) (saved []tensor.Value) {
	varies := map[*tensor.Node]bool{r.Params[stagePosition].Node(): true}
	for _, n := range r.Nodes {
		varies[n] = varies[n] || slices.ContainsFunc(n.Inputs(), func(v tensor.Value) bool { return varies[v.Node()] })
	}
	early := neededBy(r, r.Results[:1], func(*tensor.Node) bool { return false })
	isSaved := func(n *tensor.Node) bool { return early[n] && varies[n] && isCostly(n) }
	late := neededBy(r, r.Results[1:], isSaved)
	for _, n := range r.Nodes {
		if isSaved(n) {
			saved = append(saved, slices.DeleteFunc(n.Results(), func(v tensor.Value) bool { return !late[v.Node()] })...)
		}
	}
	return saved
}

// neededBy marks the instructions of r that some results depend on, if those that are given need no operands.
func neededBy(r *tensor.Region, results []tensor.Value, given func(*tensor.Node) bool) map[*tensor.Node]bool {
	needed := map[*tensor.Node]bool{}
	for _, v := range results {
		needed[v.Node()] = true
	}
	for _, n := range slices.Backward(r.Nodes) {
		if !needed[n] || given(n) {
			continue
		}
		for _, v := range n.Inputs() {
			needed[v.Node()] = true
		}
	}
	return needed
}

// stage leaves the whole density to the host. The kernel's requests then hold positions, and the responses are the log
// density and its gradient.
func (t *tracer) stage() (err error) {
	b, s := *t.bundle, *t.bundle.Surrogate
	in := slices.Clone(s.Whole.In[:stageSaved])
	in[stageSlope].Shape = in[stagePosition].Shape
	s.Values, err = tensor.Trace("values", s.Whole.Float, in[:1], func(args []tensor.Value) []tensor.Value { return args })
	if err != nil {
		return err
	}
	s.Whole, err = tensor.Trace("log_density", s.Whole.Float, in, func(args []tensor.Value) []tensor.Value { return args[stageSum:] })
	b.Surrogate = &s
	t.bundle = &b
	t.staged = true
	return err
}
