package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file lists the axes along which each operation can be divided. An operation that it doesn't know is never divided.

// link is such an axis in each operand, and last in the result. It is absent from a result that reduces it.
type link []int

const absent = -1

// linksOf returns the links of an instruction without regions, other than a reshape.
func linksOf(n *tensor.Node) []link {
	a, rank := n.Attr, len(n.Shape)
	switch n.Op {
	case tensor.OpConcat, tensor.OpCumsum, tensor.OpSort, tensor.OpArgsort:
		return aligned(n, len(n.In), func(k int) bool { return k != a.Axis })
	case tensor.OpReverse:
		return aligned(n, 1, func(k int) bool { return !slices.Contains(a.Axes, k) })
	case tensor.OpSlice, tensor.OpDynamicSlice:
		return aligned(n, 1, func(k int) bool { return n.Shape[k] == n.In[0].Dim(k) })
	case tensor.OpPad:
		return aligned(n, 1, func(k int) bool { return a.Start[k] == 0 && a.Limit[k] == 0 })
	case tensor.OpDynamicUpdate:
		return aligned(n, 2, func(k int) bool { return n.Shape[k] == n.In[1].Dim(k) })
	case tensor.OpCholesky, tensor.OpCholeskyVJP:
		return aligned(n, len(n.In), func(k int) bool { return k < rank-2 })
	case tensor.OpTriangularSolve:
		return append(aligned(n, 2, func(k int) bool { return k < rank-2 }), link{absent, rank - 1, rank - 1})
	case tensor.OpTranspose, tensor.OpBroadcast:
		return viewLinks(n)
	case tensor.OpTake:
		return takeLinks(n)
	case tensor.OpScatter, tensor.OpScatterAdd:
		return scatterLinks(n)
	case tensor.OpDot:
		return dotLinks(n)
	}
	if n.Op.IsReduction() {
		return reductionLinks(n)
	}
	return aligned(n, len(n.In), func(int) bool { return n.Op.IsElementwise() })
}

// aligned links each free axis of the result with the same axis of the first operands.
func aligned(n *tensor.Node, operands int, free func(axis int) bool) (links []link) {
	for k := range n.Shape {
		if !free(k) {
			continue
		}
		l := slices.Repeat(link{k}, len(n.In)+1)
		for i := operands; i < len(n.In); i++ {
			l[i] = absent
		}
		links = append(links, l)
	}
	return links
}

func viewLinks(n *tensor.Node) (links []link) {
	for k, other := range n.Attr.Axes {
		if n.Op == tensor.OpTranspose {
			links = append(links, link{other, k})
		} else if n.In[0].Dim(k) == n.Shape[other] {
			links = append(links, link{k, other})
		}
	}
	return links
}

func reductionLinks(n *tensor.Node) (links []link) {
	from, to := n.Attr.Axis, n.Attr.Axis2
	combines := n.Op != tensor.OpReduceProd && n.Op != tensor.OpArgMin && n.Op != tensor.OpArgMax
	for k := range n.In[0].Rank() {
		switch {
		case k < from:
			links = append(links, link{k, k})
		case k >= to:
			links = append(links, link{k, k - (to - from)})
		case combines:
			links = append(links, link{k, absent})
		}
	}
	return links
}

func takeLinks(n *tensor.Node) (links []link) {
	axis, indexRank := n.Attr.Axis, n.In[1].Rank()
	for k := range n.Shape {
		switch {
		case k < axis:
			links = append(links, link{k, absent, k})
		case k < axis+indexRank:
			links = append(links, link{absent, k - axis, k})
		default:
			links = append(links, link{k - indexRank + 1, absent, k})
		}
	}
	return links
}

func scatterLinks(n *tensor.Node) (links []link) {
	firstLane := len(n.Shape) - (n.In[1].Rank() - 1)
	for k := range n.Shape {
		switch {
		case k >= firstLane:
			links = append(links, link{k, 1 + k - firstLane, k, k})
		case k != n.Attr.Axis:
			links = append(links, link{k, absent, k, k})
		case n.Op == tensor.OpScatterAdd:
			links = append(links, link{absent, 0, k, absent})
		}
	}
	return links
}

func dotLinks(n *tensor.Node) (links []link) {
	d := n.Attr.Dot
	for k := range d.BatchA {
		links = append(links, link{d.BatchA[k], d.BatchB[k], k})
	}
	for k := range n.In[0].Rank() {
		if !slices.Contains(d.BatchA, k) && !slices.Contains(d.ContractA, k) {
			links = append(links, link{k, absent, len(links)})
		}
	}
	for k := range n.In[1].Rank() {
		if !slices.Contains(d.BatchB, k) && !slices.Contains(d.ContractB, k) {
			links = append(links, link{absent, k, len(links)})
		}
	}
	for k := range d.ContractA {
		links = append(links, link{d.ContractA[k], d.ContractB[k], absent})
	}
	return links
}

// rule says how a part computes an instruction.
type rule struct {
	in    []layout
	out   layout
	index *indexTerm // replaces the indices of a gather or scatter that stays within each subject
}

// linkRule returns the rule that gives operand i the layout l, or nil. i is len(n.In) for the result.
func (p partition) linkRule(n *tensor.Node, i int, l layout) *rule {
	values := append(slices.Clip(n.In), n.Results()[0])
	layouts := []layout{l, l}
	if n.Op != tensor.OpReshape {
		axis, step, _ := p.locate(values[i].Shape(), l)
		links := linksOf(n)
		found := slices.IndexFunc(links, func(axes link) bool { return axes[i] == axis })
		if found < 0 {
			return nil
		}
		layouts = make([]layout, len(values))
		for k, axis := range links[found] {
			if axis != absent {
				layouts[k] = along(values[k].Shape(), axis, step)
			}
		}
	}
	for k, v := range values {
		if v.Size() == 0 || !p.fits(v, layouts[k]) {
			return nil
		}
	}
	r := &rule{in: layouts[:len(n.In)], out: layouts[len(n.In)]}
	switch {
	case r.out != whole:
	case n.Op == tensor.OpScatterAdd:
		r.in[0], r.out = partialSum, partialSum
	case n.Op == tensor.OpDot:
		r.out = partialSum
	default:
		r.out = -layout(n.Op)
	}
	return r
}

// operandOf returns the use of its operand that a use of a broadcast needs.
func (p partition) operandOf(u use) use {
	n := u.v.Node()
	if !u.as.isDivided() {
		return use{n.In[0], u.as}
	}
	if r := p.linkRule(n, 1, u.as); r != nil {
		return use{n.In[0], r.in[0]}
	}
	return use{n.In[0], whole}
}

// source looks through broadcasts. They have no layout of their own: each user repeats them in the one that it needs.
func (p partition) source(u use) use {
	for u.v.Node().Op == tensor.OpBroadcast {
		u = p.operandOf(u)
	}
	return u
}
