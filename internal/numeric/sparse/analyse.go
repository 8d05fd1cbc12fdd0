package sparse

import (
	"math"
	"slices"
)

const (
	// maxEntriesPerNode limits the size of a factor, and so the cost of its solves in every gradient. A grid of
	// 150 × 150 needs about 22 for one field, and 43 for two coupled ones.
	maxEntriesPerNode = 50
	// alwaysComplete is the size up to which even a dense matrix is factorised completely, with a probe for each row.
	alwaysComplete = 150
)

// Analyse returns the layout of the factor of a matrix with the pattern g, ordered by approximate minimum degree.
//
// If the complete factor would be too large or need too many probes, as with crossed factors, only the edges within
// blocks are kept (block Jacobi), so that a positive definite matrix stays so. group[i] is 0, 1, …: the parameter that
// element i belongs to. Groups whose elements pair up or nest (a level and its slopes, lecturers in departments) are
// merged into blocks greedily while the factor stays small. A group that has too many edges of its own keeps only small
// cliques, or its diagonal.
func Analyse(g Graph, group []int32) *Layout {
	a := &analysis{graph: g, group: group}
	a.byGroup, a.groupStart = sortByKey(group)
	if l := a.layout(make([]int32, g.Len())); l != nil {
		return l
	}
	return a.blockJacobi()
}

// analysis holds the arguments of Analyse.
type analysis struct {
	graph Graph
	group []int32
	// The elements of group k are byGroup[groupStart[k]:groupStart[k+1]]. Colouring in this order gives each of several
	// crossed factors one colour.
	byGroup, groupStart []int32
}

// layout returns the layout that keeps the edges within blocks, or nil if it exceeds a limit. The cheap tests come
// first: crossed factors nearly always fail on their edges or their colours, before anything is ordered.
func (a *analysis) layout(block []int32) *Layout {
	g, n := a.graph, a.graph.Len()
	limit := min(max(maxEntriesPerNode*n, alwaysComplete*alwaysComplete/2), math.MaxInt32/2)
	edges := g.edgesWithin(block)
	if edges > limit {
		return nil
	}
	colour := colourBlocks(g, block, a.byGroup)
	if colour == nil && n <= alwaysComplete {
		colour = identity(n)
	}
	if colour == nil {
		return nil
	}
	kept := g.within(block, edges)
	order, ok := eliminationOrder(kept, limit)
	if !ok {
		return nil
	}
	l := newLayout(g, kept, order, limit)
	if l != nil {
		l.setColours(colour)
	}
	return l
}

// diagonal returns the layout that keeps no edge.
func (a *analysis) diagonal() *Layout {
	n := a.graph.Len()
	l := newLayout(a.graph, Graph{Start: make([]int32, n+1)}, identity(n), 0)
	l.setColours(colourDiagonal(a.graph, a.byGroup))
	return l
}

// edgesWithin counts the edges whose ends are in the same block.
func (g Graph) edgesWithin(block []int32) int {
	ends := 0
	for i, b := range block {
		for _, j := range g.Neighbours(i) {
			if block[j] == b {
				ends++
			}
		}
	}
	return ends / 2
}

// within returns the subgraph of the edges that edgesWithin counted.
func (g Graph) within(block []int32, edges int) Graph {
	if 2*edges == len(g.Adjacent) {
		return g
	}
	sub := Graph{Start: make([]int32, len(g.Start)), Adjacent: make([]int32, 0, 2*edges)}
	for i, b := range block {
		for _, j := range g.Neighbours(i) {
			if block[j] == b {
				sub.Adjacent = append(sub.Adjacent, j)
			}
		}
		sub.Start[i+1] = int32(len(sub.Adjacent))
	}
	return sub
}

// sortByKey sorts the indices of key, which is not negative, by counting. Those with key k are
// order[start[k]:start[k+1]], ascending.
func sortByKey(key []int32) (order, start []int32) {
	if len(key) == 0 {
		return nil, []int32{0}
	}
	order, start = make([]int32, len(key)), make([]int32, slices.Max(key)+2)
	for _, k := range key {
		start[k+1]++
	}
	for k := range start[1:] {
		start[k+1] += start[k]
	}
	next := slices.Clone(start)
	for i, k := range key {
		order[next[k]] = int32(i)
		next[k]++
	}
	return order, start
}
