package sparse

import (
	"math"
	"slices"
)

// maxSimplicial is the largest degree at which a node is tested for being simplicial. The test is quadratic in it.
const maxSimplicial = 32

// eliminationOrder returns the nodes of g in an order that keeps the Cholesky factor small: first those that cause no
// fill, then the others by approximate minimum degree, and dense rows last. It gives up, and returns false, as soon as
// the factor is expected to have more than limit entries.
func eliminationOrder(g Graph, limit int) ([]int32, bool) {
	order, degree, entries := eliminateSimplicial(g)
	if len(order) == g.Len() {
		return order, entries <= limit
	}
	// A dense row would be scanned at nearly every step. The threshold is the default of the AMD library.
	threshold := int32(10 * math.Sqrt(float64(g.Len()-len(order))))
	var dense []int32
	weight := make([]int32, g.Len())
	for i, d := range degree {
		if d > threshold {
			dense = append(dense, int32(i))
		} else if d >= 0 {
			weight[i] = 1
		}
	}
	slices.SortStableFunc(dense, func(i, j int32) int { return int(degree[i] - degree[j]) })
	order, ok := newQuotientGraph(g, weight, order).eliminateAll(limit - entries)
	return append(order, dense...), ok
}

// eliminateSimplicial repeatedly eliminates nodes whose neighbours form a clique, which causes no fill. It returns them
// in order, the remaining degree of every node (-1 if eliminated), and the entries of their columns.
//
// This orders forests, nested factors and bands in linear time, whereas minimum degree would scan a parent's list once
// for each child. The queue is first in, first out, so that a chain is eliminated from both ends, which halves the
// depth of its triangular solves.
func eliminateSimplicial(g Graph) (order, degree []int32, entries int) {
	n := g.Len()
	order, degree = make([]int32, 0, n), make([]int32, n)
	queued := make([]bool, n)
	var queue, next, live []int32
	for i := range int32(n) {
		if degree[i] = g.degree(i); degree[i] <= maxSimplicial {
			queue, queued[i] = append(queue, i), true
		}
	}
	for ; len(queue) > 0; queue, next = next, queue[:0] {
		// Test all before eliminating any: otherwise the first pass would run along a whole chain.
		simplicial := queue[:0]
		for _, i := range queue {
			live = live[:0]
			for _, j := range g.Neighbours(int(i)) {
				if degree[j] >= 0 {
					live = append(live, j)
				}
			}
			if queued[i] = g.isClique(live); queued[i] {
				simplicial = append(simplicial, i)
			}
		}
		for _, i := range simplicial {
			order, entries, degree[i] = append(order, i), entries+int(degree[i]), -1
			for _, j := range g.Neighbours(int(i)) {
				if degree[j] < 0 {
					continue
				}
				if degree[j]--; degree[j] <= maxSimplicial && !queued[j] {
					next, queued[j] = append(next, j), true
				}
			}
		}
	}
	return order, degree, entries
}

// isClique reports whether all the nodes are adjacent to each other.
func (g Graph) isClique(nodes []int32) bool {
	for k, i := range nodes {
		for _, j := range nodes[k+1:] {
			short, other := i, j
			if g.degree(j) < g.degree(i) {
				short, other = j, i
			}
			if _, found := slices.BinarySearch(g.Neighbours(int(short)), other); !found {
				return false
			}
		}
	}
	return true
}
