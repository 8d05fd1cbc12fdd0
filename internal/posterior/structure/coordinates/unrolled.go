package coordinates

// This file finds recurrences whose loop was unrolled: a Python loop that stacks its states, or a Stan loop over time
// inside a vectorised loop over series, which writes them into an array.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func withoutReshapes(v tensor.Value) tensor.Value {
	for v.Node().Op == tensor.OpReshape {
		v = v.Node().In[0]
	}
	return v
}

// written returns what n writes into the array that is its first operand, if it does that.
func written(n *tensor.Node) (tensor.Value, bool) {
	switch n.Op {
	case tensor.OpScatter:
		return withoutReshapes(n.In[2]), true
	case tensor.OpDynamicUpdate:
		return withoutReshapes(n.In[1]), true
	}
	return tensor.Value{}, false
}

// unrolledLoops maps each instruction that completes an array of consecutive states to those states.
func (p *program) unrolledLoops() map[*tensor.Node][]tensor.Value {
	found, continued := map[*tensor.Node][]tensor.Value{}, map[*tensor.Node]bool{}
	for _, n := range slices.Backward(p.f.Body.Nodes) {
		var states []tensor.Value
		for m := n; !continued[m]; m = withoutReshapes(m.In[0]).Node() {
			v, ok := written(m)
			if !ok {
				break
			}
			states, continued[m] = append(states, v), true
		}
		slices.Reverse(states)
		// Each write is expanded with a copy of the array, and so is each read.
		if len(states)*tensor.NumElements(n.Shape) > maxWork/4 {
			continue
		}
		if n.Op == tensor.OpConcat && len(n.In) >= p.minimum.length {
			for _, v := range n.In {
				states = append(states, withoutReshapes(v))
			}
		}
		if p.isRecurrent(states) {
			found[n] = states
		}
	}
	return found
}

// isRecurrent reports whether the values could be the states of a recurrence with innovations. It is cheap, because it
// looks only at the last two.
func (p *program) isRecurrent(states []tensor.Value) bool {
	if len(states) < max(3, p.minimum.length) {
		return false
	}
	last, previous := states[len(states)-1], states[len(states)-2]
	return last != previous && p.couldDrive(last.Node(), len(states)) &&
		algebra.DependsOn(last, previous, map[*tensor.Node]bool{})
}

// unrolled makes coordinates of the states from which n builds its array. It returns a replacement for n and for each
// state, since other instructions may read those directly.
func (p *pivoter) unrolled(n *tensor.Node, values []tensor.Value) []*recurrence {
	states := make([][]id, len(values))
	for t, v := range values {
		states[t] = p.elements(v)
	}
	if !p.centre(states) {
		return nil
	}
	var out []*recurrence
	for _, v := range slices.Concat(values, n.Results()) {
		if xs := p.elements(v); v.Node().Op != tensor.OpGet && p.allComputable(xs) {
			out = append(out, &recurrence{node: v.Node(), results: [][]id{xs}})
		}
	}
	return out
}
