// Package prologue separates what a program computes from its fixed parameters alone, such as data, so that a device
// computes it once instead of in every call.
//
// This package is part of drey's implementation, and not meant for users.
package prologue

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Fixed holds the instructions of a program, in any of its regions, that depend only on constants and fixed parameters.
type Fixed struct {
	params []tensor.Value
	nodes  []*tensor.Node // in program order
	has    map[*tensor.Node]bool
}

// Find returns the fixed instructions of f, given the indices of its fixed parameters.
func Find(f *tensor.Func, params []int) *Fixed {
	x := &Fixed{has: map[*tensor.Node]bool{}}
	for _, i := range params {
		x.params = append(x.params, f.Body.Params[i])
		x.has[f.Body.Params[i].Node()] = true
	}
	x.find(f.Body, true)
	return x
}

func (x *Fixed) find(r *tensor.Region, outermost bool) {
	for _, n := range r.Nodes {
		// A loop may end only under the condition that guards it, so it must stay in its region.
		isGuarded := !outermost && (&tensor.Region{Nodes: []*tensor.Node{n}}).Contains(tensor.OpWhile)
		if !isGuarded && !slices.ContainsFunc(n.Inputs(), func(v tensor.Value) bool { return !x.Has(v) }) {
			x.has[n], x.nodes = true, append(x.nodes, n)
			continue
		}
		for _, inner := range n.Regions {
			x.find(inner, false)
		}
	}
}

// Has reports whether v is fixed.
func (x *Fixed) Has(v tensor.Value) bool { return x.has[v.Node()] }

// Lift copies all fixed instructions into the current region of a trace, and returns the copy of each fixed Value. args
// replace the fixed parameters, of which there must be one at least. Equal instructions of different regions get one copy.
func (x *Fixed) Lift(args []tensor.Value) tensor.Env {
	env, copies := tensor.Env{}, map[string]tensor.Value{}
	all := &tensor.Region{Params: x.params, Nodes: x.nodes}
	tensor.CopyRegion(all, env, args, func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		if !x.has[n] || n.Op.HasRegions() {
			return nil, false
		}
		key := keyOf(n, in)
		if !copies[key].IsValid() {
			copies[key] = tensor.In(args[0], tensor.Emit(n.Op, n.Attr, in...))
		}
		return []tensor.Value{copies[key]}, true
	})
	return env
}

// keyOf identifies an instruction with the operands in. Constants other than scalars are identified by their address.
func keyOf(n *tensor.Node, in []tensor.Value) string {
	key := fmt.Sprint(n.Op, n.DType, n.Shape)
	if n.Op == tensor.OpConst && len(n.Shape) == 0 {
		return fmt.Sprint(key, n.Attr.Array.Bits)
	}
	for _, v := range in {
		key += fmt.Sprint(" ", v.Node().ID)
	}
	attr := *n.Attr
	attr.Array, attr.Dot = nil, nil
	return fmt.Sprintf("%s %v %p %v", key, attr, n.Attr.Array, n.Attr.Dot)
}
