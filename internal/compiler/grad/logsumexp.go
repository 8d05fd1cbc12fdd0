package grad

import "github.com/drey-sampler/drey/pkg/tensor"

// sumOfExps recognises n = log Σ exp u where all u may be -Inf, and returns the sums, outermost first, and u. The
// derivative exp u/Σ exp u is 0/0 in that case, so each element gets an equal share instead, as in LogAddExp.

// sumOfExps returns the sums, the last one first, and u where n is such a logarithm and all u may be -Inf.
func (f *facts) sumOfExps(n *tensor.Node) (sums []*tensor.Node, u tensor.Value) {
	if n.Op != tensor.OpLog {
		return nil, u
	}
	m := n.In[0].Node()
	for ; m.Op == tensor.OpReduceSum; m = m.In[0].Node() {
		sums = append(sums, m)
	}
	if len(sums) == 0 || m.Op != tensor.OpExp || f.of(m.In[0]).has(finite) {
		return nil, u
	}
	return sums, m.In[0]
}

// shared distributes ct equally over u where the sum under a logarithm is zero. It returns l, the cotangent of the sum,
// zeroed at those elements.
func (f *frame) shared(s *site, ct, l lin) lin {
	sums, u := f.facts.sumOfExps(s.Node)
	if sums == nil || !f.act[u] {
		return l
	}
	none := fullLin(s.x[0]).isZero()
	elements := float64(u.Size()) / float64(max(1, s.x[0].Size()))
	share := fullLin(tensor.Select(none.v, ct.scaled(1/elements).value(), number(s.DType, 0)))
	for _, sum := range sums {
		at := site{Node: sum, x: []tensor.Value{f.env[sum.In[0]]}}
		share = at.spread(share)
	}
	f.add(u, share, false)
	return l.zeroWhere(none)
}

// shared returns l, the tangent of a logarithm, replaced by the mean tangent of u where the sum under the logarithm is
// zero.
func (f *forward) shared(s *site, l lin) lin {
	sums, u := f.facts.sumOfExps(s.Node)
	if sums == nil || f.tangent(u).zero {
		return l
	}
	elements := float64(u.Size()) / float64(max(1, s.x[0].Size()))
	mean := f.tangent(u).scaled(1 / elements)
	for i := len(sums) - 1; i >= 0; i-- {
		at := site{Node: sums[i]}
		mean = at.reduced(mean)
	}
	return fullLin(tensor.Select(fullLin(s.x[0]).isZero().v, mean.value(), l.value()))
}
