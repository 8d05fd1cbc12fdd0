package algebra

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Sum accumulates log densities while minimising the work inside a sampler's loop. It exploits linearity: a term shared
// by all elements is added once, constant factors move out of the reduction, and all terms that do not depend on the
// position form one sum, which an engine computes once rather than at every step.
type Sum struct {
	position tensor.Value
	moves    map[*tensor.Node]bool
	fixed    tensor.Value // the terms that do not depend on the position
	moving   tensor.Value
}

// NewSum returns an empty Sum. If position is absent, only literals are treated as independent of it.
func NewSum(position tensor.Value) *Sum {
	return &Sum{position: position, moves: map[*tensor.Node]bool{}}
}

// Another returns an empty Sum for the same position.
func (a *Sum) Another() *Sum { return NewSum(a.position) }

// Add adds factor times the sum of the elements of v.
func (a *Sum) Add(v tensor.Value, factor float64) { a.AddWithin(v, factor, false) }

// AddWithin is like Add for a log density. inside means that its argument is in the support by construction, so the
// support check can be dropped.
func (a *Sum) AddWithin(v tensor.Value, factor float64, inside bool) {
	v = a.Unguard(v, factor, inside)
	for {
		inner, f, ok := a.peel(v, factor)
		if !ok {
			break
		}
		v, factor = inner, f
	}
	if c, ok := constant(v); ok && c == 0 {
		return
	}
	if v.Rank() > 0 {
		v = v.Sum()
	}
	to := &a.moving
	if a.isFixed(v) {
		to = &a.fixed
	}
	*to = plus(*to, v, factor)
}

// peel strips one operation from v, and adds separately any term that can leave the sum over elements.
func (a *Sum) peel(v tensor.Value, factor float64) (inner tensor.Value, f float64, ok bool) {
	n := v.Node()
	switch n.Op {
	case tensor.OpNeg:
		return n.In[0], -factor, true
	case tensor.OpBroadcast:
		if n.In[0].Size() == 1 {
			return n.In[0].Reshape(), float64(factor * float64(v.Size())), true
		}
	case tensor.OpMul:
		for i := range 2 {
			if c, ok := constant(n.In[i]); ok {
				return n.In[1-i], float64(factor * c), true
			}
		}
	case tensor.OpAdd, tensor.OpSub:
		sign := 1.0
		if n.Op == tensor.OpSub {
			sign = -1
		}
		if a.separate(n.In[1]) {
			a.Add(n.In[1], sign*factor)
			return n.In[0], factor, true
		}
		if a.separate(n.In[0]) {
			a.Add(n.In[0], factor)
			return n.In[1], sign * factor, true
		}
	}
	return v, factor, false
}

// Unguard removes the support check from a log density of the form Select(inSupport, v, -Inf). A check that depends
// only on data is added as a separate term, 0 or -Inf.
func (a *Sum) Unguard(v tensor.Value, factor float64, inside bool) tensor.Value {
	n := v.Node()
	if n.Op != tensor.OpSelect {
		return v
	}
	if c, ok := constant(n.In[2]); !ok || !math.IsInf(c, -1) || !inside && !a.isFixed(n.In[0]) {
		return v
	}
	if !inside {
		outside := tensor.Select(n.In[0], 0.0, math.Inf(-1))
		a.fixed = plus(a.fixed, outside.Sum(), factor)
	}
	return n.In[1]
}

// separate reports whether v is cheaper to sum separately: it is a broadcast scalar, or independent of the position.
func (a *Sum) separate(v tensor.Value) bool {
	n := v.Node()
	return n.Op == tensor.OpBroadcast && n.In[0].Size() == 1 || a.isFixed(v)
}

// isFixed reports whether v is known not to depend on the position.
func (a *Sum) isFixed(v tensor.Value) bool {
	if !a.position.IsValid() {
		_, ok := tensor.Static(v)
		return ok
	}
	return !DependsOn(v, a.position, a.moves)
}

// Total returns the sum of all that was added, a scalar.
func (a *Sum) Total() tensor.Value {
	switch {
	case !a.moving.IsValid() && !a.fixed.IsValid():
		return tensor.Lift(0.0)
	case !a.moving.IsValid():
		return a.fixed
	case !a.fixed.IsValid():
		return a.moving
	}
	return a.moving.Add(a.fixed)
}

// plus returns total + factor·v; an absent total is 0.
func plus(total, v tensor.Value, factor float64) tensor.Value {
	if factor == -1 && total.IsValid() {
		return total.Sub(v)
	}
	if factor != 1 {
		v = v.Mul(factor)
	}
	if !total.IsValid() {
		return v
	}
	return total.Add(v)
}

// constant returns the value of v if v is a scalar constant or a broadcast of one.
func constant(v tensor.Value) (float64, bool) {
	n := v.Node()
	if n.Op == tensor.OpBroadcast {
		v = n.In[0]
	}
	x, ok := tensor.Static(v)
	if !ok || len(x) != 1 {
		return 0, false
	}
	return x[0], true
}

// DependsOn reports whether v is computed from p. known memoises the answers, and is valid only for one p.
func DependsOn(v, p tensor.Value, known map[*tensor.Node]bool) bool {
	n := v.Node()
	if n == p.Node() {
		return true
	}
	if d, ok := known[n]; ok {
		return d
	}
	d := false
	for _, in := range n.In {
		d = d || DependsOn(in, p, known)
	}
	for _, r := range n.Regions {
		for _, out := range r.Results {
			d = d || DependsOn(out, p, known)
		}
	}
	known[n] = d
	return d
}
