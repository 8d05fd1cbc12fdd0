package structure

import "github.com/drey-sampler/drey/pkg/tensor"

// This file handles a function of all pairs of elements that is then multiplied by an adjacency matrix, as in dist.ICAR.
// Only the pairs whose weight is not zero interact. The weights may come later in the program, so the interactions wait
// for the product.

// pairwiseTerms returns the square arrays of the outermost region whose only use is as a factor of a product there.
func pairwiseTerms(f *tensor.Func) map[*tensor.Node][][2]dependence {
	uses := map[*tensor.Node]int{}
	countUses(f.Body, uses)
	terms := map[*tensor.Node][][2]dependence{}
	for _, n := range f.Body.Nodes {
		rank := len(n.Shape)
		if n.Op != tensor.OpMul || rank < 2 || n.Shape[rank-1] != n.Shape[rank-2] || n.Shape[rank-1] <= several {
			continue
		}
		for _, x := range n.In {
			if uses[x.Node()] == 1 {
				terms[x.Node()] = nil
			}
		}
	}
	return terms
}

func countUses(r *tensor.Region, uses map[*tensor.Node]int) {
	for _, v := range r.Results {
		uses[v.Node()]++
	}
	for _, n := range r.Nodes {
		for _, x := range n.In {
			uses[x.Node()]++
		}
		for _, inner := range n.Regions {
			countUses(inner, uses)
		}
	}
}

// interactIn is interact for an elementwise instruction. It postpones the interactions of a pairwise term.
func (in *interpreter) interactIn(n *tensor.Node, a, b dependence, count int) {
	if waiting, ok := in.pairwise[n]; ok {
		in.pairwise[n] = append(waiting, [2]dependence{a, b})
	} else {
		in.interact(a, b, count)
	}
}

// weigh records the postponed interactions of the factors of a product.
func (in *interpreter) weigh(n *tensor.Node, count int) {
	for i, x := range n.In {
		for _, pair := range in.pairwise[x.Node()] {
			if weights := in.of(n.In[1-i]).known; weights != nil && count <= maxEvaluated {
				pair[0] = in.masked(pair[0], in.array(weights))
			}
			in.interact(pair[0], pair[1], count)
		}
	}
}

// masked returns d without the elements whose weight is zero.
func (in *interpreter) masked(d dependence, weights *tensor.Array) (out dependence) {
	for _, l := range d {
		ids := in.filled(len(weights.Bits), none)
		for i, id := range in.elements(l, len(ids)) {
			if weights.Bits[i] != 0 {
				ids[i] = id
			}
		}
		out = in.with(out, ids)
	}
	return out
}
