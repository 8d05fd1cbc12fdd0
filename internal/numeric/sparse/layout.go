package sparse

// Layout is the pattern of the factorisation A = (I+N) D (I+N)ᵀ, and of the probes that measure A. Indices are those of
// the graph: nothing is permuted for the caller. A Layout is read-only, so goroutines may share it.
type Layout struct {
	// Entry k of N is at (Row[k], Col[k]), where Col[k] is eliminated before Row[k]. Entries are grouped by column;
	// columns, and the rows of each, are in elimination order.
	Row, Col []int32
	Complete bool    // no edge of the graph was dropped
	Flops    float64 // multiplications and additions of Factor

	Colours int     // the number of probes
	Colour  []int32 // the probe that each element is part of

	order      []int32  // the elements in elimination order
	start      []int32  // the column of order[t] has the entries from start[t] to start[t+1]
	supernodes []int32  // offsets in order of the runs of columns that have the same rows below the run
	source     []source // of each entry
}

// source says in which row of a product an entry is read.
type source uint8

const (
	fill  source = iota // in none: it is zero in A
	inRow               // in Row[k]
	inCol               // in Col[k]
)

// Len returns the number of rows of A.
func (l *Layout) Len() int { return len(l.order) }

// newLayout factorises the subgraph kept of g symbolically, in the given order. It returns nil as soon as the factor has
// more than limit entries.
//
// Row t of the factor consists of the paths in the elimination tree from its earlier neighbours up to t: Liu (1990),
// "The role of elimination trees in sparse factorization", SIAM J. Matrix Anal. Appl. 11(1).
func newLayout(g, kept Graph, order []int32, limit int) *Layout {
	n := len(order)
	position := make([]int32, n)
	for t, i := range order {
		position[i] = int32(t)
	}
	parent, start := eliminationTree(kept, order, position, limit)
	if start == nil {
		return nil
	}
	l := &Layout{
		Row: make([]int32, start[n]), Col: make([]int32, start[n]), Complete: len(kept.Adjacent) == len(g.Adjacent),
		order: order, start: start, source: make([]source, start[n]),
	}
	next, mark := append([]int32(nil), start...), filled(n, -1)
	for t := range int32(n) {
		i := order[t]
		for _, j := range kept.Neighbours(int(i)) {
			if position[j] > t {
				continue
			}
			for c := position[j]; c < t && mark[c] != t; c = parent[c] {
				l.Row[next[c]], l.Col[next[c]], mark[c] = i, order[c], t
				next[c]++
			}
			k := next[position[j]] - 1
			if l.source[k] = inCol; g.reads(i, j) {
				l.source[k] = inRow
			}
		}
	}
	for t := range int32(n) {
		count := start[t+1] - start[t]
		l.Flops += float64(int64(count) * int64(count+2))
		if t == 0 || parent[t-1] != t || start[t]-start[t-1] != count+1 {
			l.supernodes = append(l.supernodes, t)
		}
	}
	l.supernodes = append(l.supernodes, int32(n))
	return l
}

// eliminationTree returns each column's parent and the offsets of the columns' entries, both by position in the order,
// or nil if there are more than limit entries.
func eliminationTree(g Graph, order, position []int32, limit int) (parent, start []int32) {
	n := len(order)
	parent, start = filled(n, -1), make([]int32, n+1)
	mark, entries := filled(n, -1), 0
	for t := range int32(n) {
		for _, j := range g.Neighbours(int(order[t])) {
			for c := position[j]; c < t && mark[c] != t; c = parent[c] {
				if parent[c] < 0 {
					parent[c] = t
				}
				mark[c] = t
				start[c+1]++
				entries++
			}
		}
		if entries > limit {
			return nil, nil
		}
	}
	for t := range n {
		start[t+1] += start[t]
	}
	return parent, start
}
