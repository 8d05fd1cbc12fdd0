package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// deduplicateScatters is the rewrite of scatter-adds that evaluates identical rows once.
func deduplicateScatters(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	s := newSource(f, data)
	if !slices.ContainsFunc(f.Body.Nodes, s.isScatter) {
		return nil, nil
	}
	p := &subsetter{equivalence: &equivalence{source: s, known: map[axisOf]*groups{}}, w: &rewriter{float: f.Float}, made: map[axisOf][]subset{}}
	p.used = slices.Clone(f.Body.Results)
	made, seen := map[*tensor.Node]func(*emission) tensor.Value{}, map[*tensor.Node]bool{}
	for len(p.used) > 0 { // work backwards from the results, so that no dead code is generated
		n := p.used[len(p.used)-1].Node()
		p.used = p.used[:len(p.used)-1]
		if seen[n] {
			continue
		}
		seen[n] = true
		if emit := p.replacement(n); emit != nil {
			made[n] = emit
			continue
		}
		p.used = append(p.used, n.In...)
		for _, r := range n.Regions {
			p.used = append(p.used, operandsOf(r)...)
		}
	}
	return p.w.result(f, made, Result{Sums: p.sums})
}

// operandsOf returns the results of a region and the operands of all its nodes.
func operandsOf(r *tensor.Region) (all []tensor.Value) {
	all = append(all, r.Results...)
	for _, n := range r.Nodes {
		all = append(all, n.In...)
		for _, inner := range n.Regions {
			all = append(all, operandsOf(inner)...)
		}
	}
	return all
}

// isScatter reports whether n is a scatter-add of varying values at fixed indices.
func (s *source) isScatter(n *tensor.Node) bool {
	return n.Op == tensor.OpScatterAdd && s.isFixed(n.In[1]) && !s.isFixed(n.In[2])
}

// maxDistinctFraction is the largest fraction of distinct rows at which deduplication pays off.
const maxDistinctFraction = 7. / 8

// replacement returns an emitter that computes n from distinct rows, or nil if n should be left alone.
func (p *subsetter) replacement(n *tensor.Node) emitter {
	switch {
	case p.isScatter(n):
		return p.fromScatter(n, upTo(n.Shape[n.Attr.Axis]))
	case p.isSum(n) && n.In[0].Rank() == 1 && p.hasScatter(n.In[0].Node()):
		rows := n.In[0].Dim(0)
		kinds := p.groupsOf(n.In[0], 0)
		if kinds == nil || float64(kinds.count) > maxDistinctFraction*float64(rows) {
			return nil
		}
		x, times := p.at(n.In[0], 0, kinds.first()), p.known(p.counts(kinds, rows), true)
		return func(e *emission) tensor.Value { return x(e).Mul(times(e)).Sum() }
	}
	return nil
}

// hasScatter reports whether n depends on a node for which isScatter holds.
func (p *subsetter) hasScatter(n *tensor.Node) bool {
	known, ok := p.adds[n]
	if !ok {
		known = p.isScatter(n) || slices.ContainsFunc(n.In, func(v tensor.Value) bool { return p.hasScatter(v.Node()) })
		if p.adds == nil {
			p.adds = map[*tensor.Node]bool{}
		}
		p.adds[n] = known
	}
	return known
}

// counts returns the number of rows in each group.
func (p *subsetter) counts(g *groups, rows int) *tensor.Array {
	x := make([]float64, g.count)
	for i := range rows {
		x[g.groupOf(i)]++
	}
	return tensor.ArrayOf(p.w.float, []int{len(x)}, x)
}

// upTo returns 0, 1, … n-1.
func upTo(n int) []int32 {
	all := make([]int32, n)
	for i := range all {
		all[i] = int32(i)
	}
	return all
}
