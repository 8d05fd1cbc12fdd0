package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// complement returns the facts about a + b if it has the form c - x, for a constant c ≥ 1 and a fraction x.
func (f *facts) complement(a, b tensor.Value) fact {
	if c, ok := constant(b); ok && c >= 1 && f.isNegated(a, fraction) {
		return leftBy(f.of(a) | fraction)
	}
	return 0
}

// leftBy returns what is known of 1 - x.
func leftBy(x fact) fact {
	switch {
	case x.has(fraction | steady):
		return nonNegative | positive
	case x.has(fraction):
		return nonNegative
	}
	return 0
}

// isNegated reports whether v is -x, possibly broadcast, for an x with the facts is.
func (f *facts) isNegated(v tensor.Value, is fact) bool {
	n := v.Node()
	if n.Op == tensor.OpBroadcast {
		n = n.In[0].Node()
	}
	return n.Op == tensor.OpNeg && f.of(n.In[0]).has(is)
}

// chosenFrom returns the facts about v that follow from cond, which may compare v or a lower bound of v with a
// constant.
func chosenFrom(cond, v tensor.Value) fact {
	n := cond.Node()
	switch n.Op {
	case tensor.OpAnd:
		return chosenFrom(n.In[0], v) | chosenFrom(n.In[1], v)
	case tensor.OpGe, tensor.OpGt:
		limit, ok := tensor.Static(n.In[1])
		if !ok || len(limit) == 0 || !below(n.In[0], v) {
			return 0
		}
		switch low := slices.Min(limit); {
		case low > 0, low == 0 && n.Op == tensor.OpGt:
			return nonNegative | positive
		case low == 0:
			return nonNegative
		}
	}
	return 0
}

// below reports whether low ≤ v by construction: v is low, possibly converted, or low is a minimum involving v, or v is
// a maximum involving low.
func below(low, v tensor.Value) bool {
	if low == v {
		return true
	}
	l, n := low.Node(), v.Node()
	switch {
	case n.Op == tensor.OpConvert:
		return below(low, n.In[0])
	case l.Op == tensor.OpMin:
		return below(l.In[0], v) || below(l.In[1], v)
	case n.Op == tensor.OpMax:
		return below(low, n.In[0]) || below(low, n.In[1])
	}
	return false
}

// enter infers the facts about the parameters of a Scan's body. A fact about a carry must hold initially and be
// preserved by a step. Carries can grow from step to step, so they are never steady.
func (f *facts) enter(n *tensor.Node) {
	if _, ok := f.known[n]; ok {
		return
	}
	f.known[n] = 0
	body, nc := n.Regions[0], n.Attr.Index
	carries := make([]fact, nc)
	for i, v := range n.In {
		if i < nc {
			carries[i] = f.of(v) &^ steady
		} else {
			f.given(body.Params[i], f.of(v))
		}
	}
	for again := true; again; {
		again = false
		f.forget(body)
		for i, is := range carries {
			f.given(body.Params[i], is)
		}
		for i, is := range carries {
			carries[i] = is & f.of(body.Results[i])
			again = again || carries[i] != is
		}
	}
}

// forget drops the cached facts about the instructions of a body.
func (f *facts) forget(body *tensor.Region) {
	for _, n := range body.Nodes {
		delete(f.known, n)
		for _, r := range n.Regions {
			f.forget(r)
		}
	}
}
