package enumerate

import (
	"reflect"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// place records which element of a variable each element of a Value depends on, along one axis of the variable's batch.
// Batch axes of length 1 need no place.
type place struct {
	variable, dim int          // dim is the axis of the batch
	axis          int          // the Value's axis that determines the element, or -1 if all depend on the same one
	index         tensor.Value // i32 element indices along axis, or a scalar if axis is -1; absent means the identity

	merged *merged // set if a reshape merged several axes into this one, so that they can be recovered
}

// merged records a place as it was before a reshape merged its axis with others.
type merged struct {
	lengths []int
	which   int
	before  place
}

// same reports whether p and q refer to the same elements.
func (p place) same(q place) bool {
	return p.axis == q.axis && (p.index == q.index || p.index.IsValid() && q.index.IsValid() && equal(p.index, q.index))
}

// equal reports whether a and b are structurally equal: the same instructions applied to the same Values.
func equal(a, b tensor.Value) bool {
	m, n := a.Node(), b.Node()
	if m == n {
		return true
	}
	if m.Op != n.Op || m.Op == tensor.OpParam || m.Op.HasRegions() || m.Op == tensor.OpGet || len(m.In) != len(n.In) || !reflect.DeepEqual(m.Attr, n.Attr) {
		return false
	}
	for i := range m.In {
		if !equal(m.In[i], n.In[i]) {
			return false
		}
	}
	return true
}

// moved returns places with their axes mapped by to.
func moved(places []place, to func(axis int) int) []place {
	out := slices.Clone(places)
	for i, q := range out {
		if q.axis >= 0 {
			out[i].axis = to(q.axis)
		}
	}
	return out
}

// meeting merges the places of operands that are combined elementwise.
func (p *pass) meeting(what string, ops ...operand) []place {
	var out []place
	for _, o := range ops {
		for _, q := range o.places {
			i := slices.IndexFunc(out, func(r place) bool { return r.variable == q.variable && r.dim == q.dim })
			if i < 0 {
				out = append(out, q)
			} else if !out[i].same(q) {
				p.meet(q.variable, what)
			}
		}
	}
	return out
}

// meet fails because different elements of a variable interact.
func (p *pass) meet(variable int, what string) {
	p.vars[variable].fail("can't be summed out: elements of it meet in a %s, so that their values can't be taken one by one; "+
		"use it element by element (At looks up one for each row), or declare it as single sites outside of plates", what)
}

// along returns the places of o on an axis of its own.
func (o operand) along(axis int) []place {
	var out []place
	for _, q := range o.places {
		if q.axis == axis {
			out = append(out, q)
		}
	}
	return out
}

// pick returns q after its axis is indexed by idx, an i32 of rank 0 or 1.
func (p *pass) pick(q place, idx tensor.Value) place {
	if q.index.IsValid() {
		idx = p.emit(tensor.OpTake, nil, q.index, idx)
	}
	q.index, q.merged = idx, nil
	if idx.Rank() == 0 {
		q.axis = -1
	}
	return q
}

// settle converts places on axes of length 1 to places of a single element.
func (p *pass) settle(places []place, shape []int) []place {
	out := slices.Clone(places)
	for i, q := range out {
		if q.axis < 0 || shape[q.axis] != 1 {
			continue
		}
		out[i].axis = -1
		if q.index.IsValid() {
			out[i].index = p.reshape(q.index, nil)
		} else {
			out[i].index = tensor.In(p.anchor, tensor.NewArray(tensor.I32, nil))
		}
	}
	return out
}

func (p *pass) iota(n int) tensor.Value {
	a := tensor.NewArray(tensor.I32, []int{n})
	for i := range a.Bits {
		a.Bits[i] = uint64(i)
	}
	return tensor.In(p.anchor, a)
}
