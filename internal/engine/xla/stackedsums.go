package xla

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// leastStacked is the shortest axis for whose sum XLA launches a kernel. Shorter sums fuse with their users.
const leastStacked = 32

// stackSums returns f with independent sums of the same shape computed as one sum over their stacked operands. XLA
// seldom fuses them, and a step of NUTS has some twenty inner products. It reorders the instructions of f.
func stackSums(f *tensor.Func) (*tensor.Func, error) {
	groups := map[*tensor.Node]*sumGroup{}
	stackable.group(f.Body, groups)
	return tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		env := tensor.Env{}
		return tensor.CopyRegion(f.Body, env, args, func(n *tensor.Node, _ []tensor.Value) ([]tensor.Value, bool) {
			g := groups[n]
			if g == nil || len(g.sums) == 1 {
				return nil, false
			}
			i := slices.Index(g.sums, n)
			if i == 0 {
				g.stacked = g.operands(env).Sum(n.Attr.Axis + 1)
			}
			return []tensor.Value{g.result(i)}, true
		})
	})
}

// sumGroup is sums that are computed together, in program order.
type sumGroup struct {
	sums    []*tensor.Node
	stacked tensor.Value
}

// operands stacks the copies of the group's operands. It uses selects, because XLA would split a sum over a
// concatenation again.
func (g *sumGroup) operands(env tensor.Env) tensor.Value {
	first := env[g.sums[0].In[0]]
	shape := append([]int{len(g.sums)}, first.Shape()...)
	out, which := first.BroadcastTo(shape...), tensor.In(first, tensor.Iota(tensor.I32, 0, shape...))
	for i, sum := range g.sums[1:] {
		out = tensor.Select(which.Eq(i+1), env[sum.In[0]].BroadcastTo(shape...), out)
	}
	return out
}

// result returns sum i of the group. It adds zeros to it, because XLA would turn a slice of a sum into a sum of a slice,
// with a kernel of its own.
func (g *sumGroup) result(i int) tensor.Value {
	which := tensor.In(g.stacked, tensor.Iota(tensor.I32, 0, g.stacked.Shape()...))
	return tensor.Select(which.Eq(i), g.stacked, tensor.ZerosLike(g.stacked)).Sum(0)
}

// mostStacked bounds the sums of a group, since each element of the stack may compute all their operands.
const mostStacked = 8

// sumClass is sums that can share a kernel if they are independent and of one kind.
type sumClass struct {
	has  func(n *tensor.Node) bool
	kind func(n *tensor.Node) string
	most int // in a group
}

// stackable is the sums of stackSums.
var stackable = sumClass{
	has: func(n *tensor.Node) bool {
		return n.Op == tensor.OpReduceSum && n.Attr.Axis2 == n.Attr.Axis+1 &&
			n.In[0].Dim(n.Attr.Axis) >= leastStacked && n.In[0].Size() <= mostSelected
	},
	kind: func(n *tensor.Node) string { return fmt.Sprint(n.In[0], n.Attr.Axis) },
	most: mostStacked,
}

// group groups the sums of r and of its inner regions by kind and by depth. Sums of equal depth are independent. It
// sorts the instructions by depth, so that all operands of a group precede its first sum.
func (c sumClass) group(r *tensor.Region, groups map[*tensor.Node]*sumGroup) {
	depth, byKind := c.depths(r, c.postponed(r, c.depths(r, nil))), map[string]*sumGroup{}
	for _, n := range r.Nodes {
		for _, inner := range n.Regions {
			c.group(inner, groups)
		}
		if c.has(n) {
			kind := fmt.Sprint(depth[n], c.kind(n))
			if byKind[kind] == nil || len(byKind[kind].sums) == c.most {
				byKind[kind] = &sumGroup{}
			}
			groups[n] = byKind[kind]
			groups[n].sums = append(groups[n].sums, n)
		}
	}
	rank := func(n *tensor.Node) int {
		if groups[n] != nil {
			return 2*depth[n] - 1
		}
		return 2 * depth[n]
	}
	slices.SortStableFunc(r.Nodes, func(a, b *tensor.Node) int { return rank(a) - rank(b) })
}

// dependencies returns the operands of n, and the values that its regions capture.
func dependencies(n *tensor.Node) []tensor.Value {
	all := n.In
	for _, inner := range n.Regions {
		all = slices.Concat(all, inner.Captures())
	}
	return all
}

// depths returns for each instruction the largest number of sums on a path to it, or its depth in least if that is more.
func (c sumClass) depths(r *tensor.Region, least map[*tensor.Node]int) map[*tensor.Node]int {
	depth := map[*tensor.Node]int{}
	for _, n := range r.Nodes {
		for _, v := range dependencies(n) {
			depth[n] = max(depth[n], depth[v.Node()])
		}
		if c.has(n) {
			depth[n] = max(depth[n]+1, least[n])
		}
	}
	return depth
}

// postponed returns a depth for each sum that no other sum depends on: that of the last sum of its kind, whose kernel
// it can share. The initial kinetic energy is one.
func (c sumClass) postponed(r *tensor.Region, depth map[*tensor.Node]int) map[*tensor.Node]int {
	needed, last, out := map[*tensor.Node]bool{}, map[string]int{}, map[*tensor.Node]int{}
	for _, n := range slices.Backward(r.Nodes) {
		if c.has(n) {
			last[c.kind(n)] = max(last[c.kind(n)], depth[n])
		}
		if needed[n] || c.has(n) {
			for _, v := range dependencies(n) {
				needed[v.Node()] = true
			}
		}
	}
	for _, n := range r.Nodes {
		if c.has(n) && !needed[n] {
			out[n] = last[c.kind(n)]
		}
	}
	return out
}
