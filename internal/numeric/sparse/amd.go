package sparse

import "slices"

// quotientGraph is the state of the approximate minimum degree ordering of Amestoy, Davis & Duff (1996), "An approximate
// minimum degree ordering algorithm", SIAM J. Matrix Anal. Appl. 17(4). As there, a variable is a node that is not yet
// eliminated, an element is the clique left by an eliminated one, and a supervariable stands for several variables with
// the same neighbours.
type quotientGraph struct {
	nodes []quotientNode
	// lists holds each variable's adjacent elements and then its adjacent variables; such a list never grows. Each new
	// element's variables are appended. They are no more than the factor's entries, so they are never collected.
	lists    []int32
	byDegree []int32 // the first variable of each approximate degree, or -1
	byHash   []int32 // the first variable of each hash bucket, or -1
	lowest   int32   // no variable has a lower degree
	left     int32   // variables not yet eliminated
	stamp    int32   // increases whenever marks are to be forgotten
	order    []int32
}

// quotientNode is a variable, and later the element that its elimination leaves.
type quotientNode struct {
	start          int   // of its list
	length         int32 // of its list
	elements       int32 // how many of a variable's list are elements
	weight         int32 // the variables that a supervariable stands for; 0 for any other node
	degree         int32 // a variable's approximate external degree; an element's total weight, 0 once it is absorbed
	outside        int32 // an element's weight outside the pivot's element, |Le \ Lp|
	mark           int32
	next, previous int32 // in the list of its degree; during an update, the next in its bucket, and that bucket
	merged, last   int32 // the next and the last of the variables that a supervariable stands for
}

// newQuotientGraph returns the quotient graph of the nodes of weight 1, which will be appended to order.
func newQuotientGraph(g Graph, weight, order []int32) *quotientGraph {
	n := g.Len()
	q := &quotientGraph{
		nodes: make([]quotientNode, n), lists: make([]int32, 0, 2*len(g.Adjacent)),
		byDegree: filled(n, -1), byHash: filled(n, -1), order: order,
	}
	for i := range int32(n) {
		if weight[i] == 0 {
			continue
		}
		start := len(q.lists)
		for _, j := range g.Neighbours(int(i)) {
			if weight[j] > 0 {
				q.lists = append(q.lists, j)
			}
		}
		length := int32(len(q.lists) - start)
		q.nodes[i] = quotientNode{start: start, length: length, weight: 1, degree: length, merged: -1, last: i}
		q.link(i)
		q.left++
	}
	return q
}

// eliminateAll returns the completed order, or false once the factor is expected to exceed limit entries.
func (q *quotientGraph) eliminateAll(limit int) ([]int32, bool) {
	for entries := 0; q.left > 0; {
		for q.byDegree[q.lowest] < 0 {
			q.lowest++
		}
		p, before := q.byDegree[q.lowest], q.left
		q.unlink(p)
		q.emit(p)
		q.formElement(p)
		q.measureElements(p)
		q.updateVariables(p)
		q.mergeIndistinguishable(p)
		q.finishDegrees(p)
		pivots, degree := int(before-q.left), int(q.nodes[p].degree)
		entries += pivots*degree + pivots*(pivots-1)/2
		// The pivot had the least degree, so the remaining variables have about this many edges at least.
		if entries+int(q.left)*max(degree-1, 0)/2 > limit {
			return nil, false
		}
	}
	return q.order, true
}

func (q *quotientGraph) list(i int32) []int32 {
	v := &q.nodes[i]
	return q.lists[v.start : v.start+int(v.length)]
}

// link puts a variable first in the list of its degree.
func (q *quotientGraph) link(i int32) {
	v := &q.nodes[i]
	if v.next, v.previous = q.byDegree[v.degree], -1; v.next >= 0 {
		q.nodes[v.next].previous = i
	}
	q.byDegree[v.degree], q.lowest = i, min(q.lowest, v.degree)
}

func (q *quotientGraph) unlink(i int32) {
	v := &q.nodes[i]
	if v.next >= 0 {
		q.nodes[v.next].previous = v.previous
	}
	if v.previous >= 0 {
		q.nodes[v.previous].next = v.next
	} else {
		q.byDegree[v.degree] = v.next
	}
}

// emit appends the variables of a supervariable to the order.
func (q *quotientGraph) emit(i int32) {
	q.left -= q.nodes[i].weight
	q.nodes[i].weight = 0
	for ; i >= 0; i = q.nodes[i].merged {
		q.order = append(q.order, i)
	}
}

// formElement turns the pivot into the element Lp of all its neighbours, marks them, and absorbs its elements.
func (q *quotientGraph) formElement(p int32) {
	q.stamp++
	start, size := len(q.lists), int32(0)
	add := func(variables []int32) {
		for _, i := range variables {
			if v := &q.nodes[i]; v.weight > 0 && v.mark != q.stamp {
				v.mark, size = q.stamp, size+v.weight
				q.lists = append(q.lists, i)
				q.unlink(i)
			}
		}
	}
	pivot, list := &q.nodes[p], q.list(p)
	for _, e := range list[:pivot.elements] {
		if q.nodes[e].degree > 0 {
			add(q.list(e))
			q.nodes[e].degree = 0
		}
	}
	add(list[pivot.elements:])
	pivot.start, pivot.length, pivot.degree = start, int32(len(q.lists)-start), size
}

// measureElements computes |Le \ Lp| for every element that shares a variable with Lp (the paper's Algorithm 2).
func (q *quotientGraph) measureElements(p int32) {
	for _, i := range q.list(p) {
		v := &q.nodes[i]
		for _, k := range q.list(i)[:v.elements] {
			e := &q.nodes[k]
			if e.mark != q.stamp {
				e.mark, e.outside = q.stamp, e.degree
			}
			e.outside -= v.weight
		}
	}
}

// updateVariables prunes the list of every variable of Lp, bounds its degree outside Lp, and hashes it. A variable with
// no neighbour outside Lp is eliminated with the pivot (mass elimination).
func (q *quotientGraph) updateVariables(p int32) {
	for _, i := range q.list(p) {
		v, list := &q.nodes[i], q.list(i)
		var kept int32
		var degree int
		var hash uint32
		for _, k := range list[:v.elements] {
			if e := &q.nodes[k]; e.outside > 0 {
				list[kept], kept, degree, hash = k, kept+1, degree+int(e.outside), hash+uint32(k)
			} else {
				e.degree = 0 // aggressive absorption: Le is within Lp
			}
		}
		elements := kept
		for _, j := range list[v.elements:] {
			if u := &q.nodes[j]; u.weight > 0 && u.mark != q.stamp {
				list[kept], kept, degree, hash = j, kept+1, degree+int(u.weight), hash+uint32(j)
			}
		}
		if kept == 0 {
			q.nodes[p].degree -= v.weight
			q.emit(i)
			continue
		}
		// There is room for p: the list has lost either p itself or an element that p absorbed.
		list[kept] = list[elements]
		list[elements] = p
		v.elements, v.length, v.degree = elements+1, kept+1, int32(min(int(v.degree), degree))
		bucket := int32(hash % uint32(len(q.byHash)))
		v.next, v.previous, q.byHash[bucket] = q.byHash[bucket], bucket, i
	}
}

// mergeIndistinguishable merges the variables of Lp that have the same lists into supervariables.
func (q *quotientGraph) mergeIndistinguishable(p int32) {
	for _, member := range q.list(p) {
		if q.nodes[member].weight == 0 {
			continue
		}
		bucket := q.nodes[member].previous
		for i := q.byHash[bucket]; i >= 0 && q.nodes[i].next >= 0; i = q.nodes[i].next {
			if q.nodes[i].weight > 0 {
				q.mergeInto(i)
			}
		}
		q.byHash[bucket] = -1
	}
}

// mergeInto merges into i the later variables of its bucket that have the same list.
func (q *quotientGraph) mergeInto(i int32) {
	q.stamp++
	for _, k := range q.list(i) {
		q.nodes[k].mark = q.stamp
	}
	unmarked := func(k int32) bool { return q.nodes[k].mark != q.stamp }
	v := &q.nodes[i]
	for j := v.next; j >= 0; j = q.nodes[j].next {
		if u := &q.nodes[j]; u.weight > 0 && u.length == v.length && !slices.ContainsFunc(q.list(j), unmarked) {
			v.weight, u.weight = v.weight+u.weight, 0
			q.nodes[v.last].merged, v.last = j, u.last
		}
	}
}

// finishDegrees adds Lp to the degrees of its variables (the paper's equation 4), and drops merged ones from Lp.
func (q *quotientGraph) finishDegrees(p int32) {
	pivot, list := &q.nodes[p], q.list(p)
	pivot.length = 0
	for _, i := range list {
		if v := &q.nodes[i]; v.weight > 0 {
			v.degree = min(v.degree+pivot.degree, q.left) - v.weight
			q.link(i)
			list[pivot.length] = i
			pivot.length++
		}
	}
}
