package simplify

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// place decides which regions compute each live node. A node goes to the region that uses it, and is hoisted out of
// loops whose parameters it does not depend on. That is safe even for a loop with no iterations, because no operation
// can fail. A node never leaves a branch unless the other branch needs it too. A copy is dropped if an enclosing region
// computes the node anyway. Nodes are visited from last to first, so that each is placed after all its users.
func (g *graph) place() {
	for _, r := range g.root.results {
		r.use(g.root)
	}
	for i := len(g.nodes) - 1; i >= 0; i-- {
		n := g.nodes[i]
		if !n.live || n.op == tensor.OpParam || n.op == tensor.OpGet {
			continue
		}
		n.settle()
		for _, p := range n.places {
			n.demandOperands(p.region)
		}
	}
	for _, n := range g.nodes {
		for _, p := range n.places {
			p.region.order = append(p.region.order, n)
		}
		n.places = n.places[:0]
	}
	for i := 0; i < maxRenumber && g.renumber(); i++ {
	}
}

// maxRenumber bounds the rounds of renumber. One or two are typical: a round only moves nodes that a region shares with
// an earlier one.
const maxRenumber = 16

// renumber numbers the placed nodes in order of first appearance, sorts each region by that number, and reports whether
// any order changed. The order is then independent of removed nodes, which makes the pass idempotent.
func (g *graph) renumber() bool {
	seen, changed, next := make([]bool, len(g.nodes)), false, 0
	rank := make([]int, len(g.nodes))
	var walk func(r *region)
	walk = func(r *region) {
		for i, n := range r.order {
			for _, b := range n.regions {
				walk(b)
			}
			if !seen[n.seq] {
				seen[n.seq] = true
				rank[n.seq] = next
				next++
			}
			changed = changed || i > 0 && rank[r.order[i-1].seq] > rank[n.seq]
		}
		slices.SortStableFunc(r.order, func(a, b *node) int { return rank[a.seq] - rank[b.seq] })
	}
	walk(g.root)
	return changed
}

// use notes that region r uses n.
func (n *node) use(r *region) {
	if n.op == tensor.OpGet {
		n = n.in[0]
	}
	if len(n.demand) == 0 || n.demand[len(n.demand)-1] != r {
		n.demand = append(n.demand, r)
	}
}

// settle chooses the places of n from the regions that use it.
func (n *node) settle() {
	if n.regions != nil { // control flow stays in its home region, where its results are bound
		n.places = []placed{{region: n.home}}
		return
	}
	uses := n.demand
	n.demand = n.demand[:0] // it grows no faster than uses is read
	for _, r := range uses {
		for r = n.hoist(r); r.needs != n; r = n.hoist(r.parent) {
			r.needs = n
			if n.isView() || !r.bothBranchesNeed(n) {
				n.demand = append(n.demand, r)
				break
			}
		}
	}
	for _, r := range n.demand {
		if n.isView() || !r.outerNeeds(n) {
			n.places = append(n.places, placed{region: r})
		}
	}
}

// hoist returns the outermost region to which n may move from r.
func (n *node) hoist(r *region) *region {
	for !n.isView() && r.loop && r.depth > n.home.depth {
		r = r.parent
	}
	return r
}

// bothBranchesNeed reports whether r is a branch of a Cond that needs n in both. n is then hoisted above the Cond.
// Otherwise it would appear twice, and be recomputed in any other Cond that needs it.
func (r *region) bothBranchesNeed(n *node) bool {
	c := r.owner
	return c != nil && c.op == tensor.OpCond && c.regions[0].needs == n && c.regions[1].needs == n
}

// outerNeeds reports whether a region around r, at any depth, needs n.
func (r *region) outerNeeds(n *node) bool {
	for r = r.parent; r != nil; r = r.parent {
		if r.needs == n {
			return true
		}
	}
	return false
}

// isView reports whether n costs nothing where it is used: engines read its operand, or no memory at all. Such nodes
// are repeated in each region instead of being stored for inner ones.
func (n *node) isView() bool {
	switch n.op {
	case tensor.OpConst, tensor.OpIota, tensor.OpBroadcast, tensor.OpReshape:
		return true
	}
	return false
}

func (n *node) demandOperands(r *region) {
	if n.regions == nil {
		for _, x := range n.in {
			x.use(r)
		}
		return
	}
	for _, i := range n.liveInputs() {
		n.in[i].use(r)
	}
	for _, i := range n.liveResults() {
		switch n.op {
		case tensor.OpWhile:
			n.regions[1].results[i].use(n.regions[1])
		default:
			for _, b := range n.regions {
				b.results[i].use(b)
			}
		}
	}
	if n.op == tensor.OpWhile {
		n.regions[0].results[0].use(n.regions[0])
	}
}
