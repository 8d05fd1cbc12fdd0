package bundle

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Split splits a program like Bundle.LogDensity into two of the same form whose log densities sum to the original. own
// has the terms that depend on the elements marked in moves, and the gradient with respect to those elements. rest has
// the other terms. All other derivatives are returned as zero. A kernel that updates only those elements then reads
// only their rows or sufficient statistics.
func Split(f *tensor.Func, moves []bool) (own, rest *tensor.Func, err error) {
	half := func(reached bool) (*tensor.Func, error) {
		g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
			out := f.ApplyWith(nil, args...)
			t := terms{position: args[0], moves: moves, known: map[*tensor.Node]bool{}}
			t.mark(out[0], map[*tensor.Node]bool{})
			if reached {
				return []tensor.Value{t.sum(out[0], true), t.gradient(out[1])}
			}
			return []tensor.Value{t.sum(out[0], false), tensor.ZerosLike(args[0])}
		})
		if err != nil || hasCall(g.Body) { // a device engine may have its own implementation of the call
			return g, err
		}
		return simplify.Run(g), nil
	}
	if own, err = half(true); err != nil {
		return nil, nil, err
	}
	rest, err = half(false)
	return own, rest, err
}

// terms finds the terms of a log density that depend on the moving elements of a position.
type terms struct {
	position tensor.Value
	moves    []bool
	known    map[*tensor.Node]bool // cache for algebra.DependsOn
}

// mark records, for each slice of the position that v uses, whether it contains a moving element.
func (t terms) mark(v tensor.Value, seen map[*tensor.Node]bool) {
	n := v.Node()
	if seen[n] {
		return
	}
	seen[n] = true
	if n.Op == tensor.OpSlice && n.In[0] == t.position {
		t.known[n] = slices.Contains(t.moves[n.Attr.Start[0]:n.Attr.Limit[0]], true)
	}
	for _, in := range n.In {
		t.mark(in, seen)
	}
	for _, r := range n.Regions {
		for _, in := range r.Captures() {
			t.mark(in, seen)
		}
	}
}

// sum adds up the terms of v, f[], that depend on the moving elements, or the others if reached is false.
func (t terms) sum(v tensor.Value, reached bool) tensor.Value {
	n, depends := v.Node(), algebra.DependsOn(v, t.position, t.known)
	switch {
	case depends && n.Op == tensor.OpAdd:
		return t.sum(n.In[0], reached).Add(t.sum(n.In[1], reached))
	case depends && n.Op == tensor.OpSub:
		return t.sum(n.In[0], reached).Sub(t.sum(n.In[1], reached))
	case depends && n.Op == tensor.OpNeg: // NumPyro's log density is a negated potential energy
		return t.sum(n.In[0], reached).Neg()
	case depends == reached:
		return v
	}
	return tensor.ZerosLike(v)
}

// gradient returns g, f[D], with the fixed elements zeroed.
func (t terms) gradient(g tensor.Value) tensor.Value {
	var parts []any
	for low, high := 0, 0; low < len(t.moves); low = high {
		for high < len(t.moves) && t.moves[high] == t.moves[low] {
			high++
		}
		if t.moves[low] {
			parts = append(parts, between(g, low, high))
		} else {
			parts = append(parts, tensor.ZerosLike(g.Slice(0, low, high)))
		}
	}
	return tensor.Concat(0, parts...)
}

// between returns v[low:high], looking through concatenations so that it depends on as few of their operands as
// possible.
func between(v tensor.Value, low, high int) tensor.Value {
	n := v.Node()
	if n.Op != tensor.OpConcat {
		return v.Slice(0, low, high)
	}
	var parts []any
	for _, in := range n.In {
		if from, to := max(low, 0), min(high, in.Dim(0)); from < to {
			parts = append(parts, between(in, from, to))
		}
		low, high = low-in.Dim(0), high-in.Dim(0)
	}
	return tensor.Concat(0, parts...)
}
