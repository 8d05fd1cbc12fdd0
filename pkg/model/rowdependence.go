package model

// This file detects whether a per-row latent variable affects other rows.

import (
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// mixes reports whether an element of a per-row latent site affects other rows, as the increments of a random walk do.
// New rows then cannot be predicted without the training rows. inOrder means that the cause is a cumulative sum.
func (r *rowwise) mixes(run *Trace) (mixes, inOrder bool) {
	for _, z := range run.Sites {
		of := r.run[z.Name]
		if z.Kind != Latent && z.Kind != Auxiliary || z.imputed || !z.Value.IsValid() || len(of.Shape) != z.Value.Rank() {
			continue
		}
		for axis := range z.Batch {
			if !r.has(of, axis) {
				continue
			}
			f := follower{of: z.Value.Node(), axis: axis, known: map[*tensor.Node]int{}}
			for _, s := range run.Sites {
				if s.Kind == Observed && f.along(s.logProb) == tangled || s.Kind == Deterministic && r.any(r.run[s.Name]) && f.along(s.Value) == tangled {
					return true, f.adds
				}
			}
		}
	}
	return false, false
}

// Results of along when no axis corresponds to the rows.
const (
	apart = -1 - iota // the value doesn't depend on them
	tangled
)

// follower tracks the row axis of a Value through the computation.
type follower struct {
	of    *tensor.Node
	axis  int
	known map[*tensor.Node]int
	adds  bool // a cumulative sum runs over the rows
}

// along returns the axis of v whose elements each depend only on their own row, or else apart or tangled.
func (f *follower) along(v tensor.Value) int {
	if !v.IsValid() {
		return apart
	}
	n := v.Node()
	if n == f.of {
		return f.axis
	}
	if at, ok := f.known[n]; ok {
		return at
	}
	f.known[n] = apart // breaks cycles through loop state
	at := apart
	for i, in := range n.In {
		switch from := f.along(in); {
		case from == apart:
		case from == tangled:
			at = tangled
		default:
			to := moved(n, i, from)
			f.adds = f.adds || to == tangled && n.Op == tensor.OpCumsum
			if at == apart || at == to {
				at = to
			} else {
				at = tangled
			}
		}
	}
	for _, r := range n.Regions {
		for _, out := range r.Results {
			if f.along(out) != apart { // values that a loop captures
				at = tangled
			}
		}
	}
	f.known[n] = at
	return at
}

// moved maps axis a of operand i to an axis of the node's result, or returns tangled.
func moved(n *tensor.Node, i, a int) int {
	switch n.Op {
	case tensor.OpBroadcast: // this and the next case also follow a single row, whose axis has length 1
		return n.Attr.Axes[a]
	case tensor.OpReshape:
		if to, ok := reduce.SameAxis(n.In[0].Shape(), a, n.Shape); ok {
			return to
		}
	case tensor.OpTake, tensor.OpScatterAdd, tensor.OpPad, tensor.OpSort, tensor.OpArgsort, tensor.OpArgMin, tensor.OpArgMax:
		// These count as mixing the rows along any axis.
	default:
		for to := range n.Shape {
			if of, ok := reduce.OperandAxes(n, to); ok && of[i] == a {
				return to
			}
		}
	}
	return tangled
}
