package sparse

import "slices"

// Graph is the off-diagonal pattern of a symmetric matrix: the sorted neighbours of i are
// Adjacent[Start[i]:Start[i+1]]. The zero value has no nodes.
type Graph struct{ Start, Adjacent []int32 }

// Len returns the number of nodes.
func (g Graph) Len() int { return max(len(g.Start)-1, 0) }

// Neighbours returns the neighbours of i in ascending order. The slice aliases Adjacent.
func (g Graph) Neighbours(i int) []int32 { return g.Adjacent[g.Start[i]:g.Start[i+1]] }

func (g Graph) degree(i int32) int32 { return g.Start[i+1] - g.Start[i] }

// Builder collects the edges of a Graph, in memory proportional to the number of nodes and distinct edges.
type Builder struct {
	start, higher []int32 // the distinct neighbours above i are higher[start[i]:start[i+1]], in no order
	pending       []edge  // added since the last merge
}

type edge struct{ low, high int32 }

// minPending is the fewest edges that a Builder merges at once (512 kB).
const minPending = 1 << 16

// NewBuilder returns a Builder for a graph of n nodes.
func NewBuilder(n int) *Builder { return &Builder{start: make([]int32, n+1)} }

// Add adds an edge between i and j. Duplicates and self-loops are ignored. It takes amortised constant time.
func (b *Builder) Add(i, j int32) {
	if i == j {
		return
	}
	b.pending = append(b.pending, edge{min(i, j), max(i, j)})
	if len(b.pending) >= minPending+len(b.start)+len(b.higher) {
		b.merge()
	}
}

// merge moves the pending edges into the lists by a counting sort, and removes duplicates.
func (b *Builder) merge() {
	n := len(b.start) - 1
	next := make([]int32, n+1)
	for _, e := range b.pending {
		next[e.low+1]++
	}
	for i := range n {
		next[i+1] += next[i] + b.start[i+1] - b.start[i]
	}
	all := make([]int32, next[n])
	for i := range n {
		next[i] += int32(copy(all[next[i]:], b.higher[b.start[i]:b.start[i+1]]))
	}
	for _, e := range b.pending {
		all[next[e.low]] = e.high
		next[e.low]++
	}
	seen := filled(n, -1)
	var from, kept int32
	for i := range int32(n) {
		for _, j := range all[from:next[i]] {
			if seen[j] != i {
				seen[j], all[kept] = i, j
				kept++
			}
		}
		from, b.start[i+1] = next[i], kept
	}
	b.higher, b.pending = all[:kept], b.pending[:0]
}

// Graph returns the graph of the edges added so far. The Builder remains usable.
func (b *Builder) Graph() Graph {
	b.merge()
	n := len(b.start) - 1
	g := Graph{Start: make([]int32, n+1), Adjacent: make([]int32, 2*len(b.higher))}
	for _, j := range b.higher {
		g.Start[j+1]++
	}
	for i := range n {
		g.Start[i+1] += g.Start[i] + b.start[i+1] - b.start[i]
	}
	// Transposing sorts: the first pass fills in each node's lower neighbours, the second its higher ones.
	next := slices.Clone(g.Start)
	for i := range int32(n) {
		for _, j := range b.higher[b.start[i]:b.start[i+1]] {
			g.Adjacent[next[j]] = i
			next[j]++
		}
	}
	for j := range int32(n) {
		for _, i := range g.Adjacent[g.Start[j]:next[j]] {
			g.Adjacent[next[i]] = j
			next[i]++
		}
	}
	return g
}

// filled returns n copies of v.
func filled(n int, v int32) []int32 { return slices.Repeat([]int32{v}, n) }

// identity returns 0, 1, …, n-1.
func identity(n int) []int32 {
	s := make([]int32, n)
	for i := range s {
		s[i] = int32(i)
	}
	return s
}
