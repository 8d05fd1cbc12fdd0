package sparse

import (
	"cmp"
	"slices"
)

const (
	// maxClique is the largest clique that is kept of a group with too many edges: a level and its slopes.
	maxClique = 32
	// The search for blocks stops after this many trials, or as many as visit trialWork nodes and edges if that is
	// more. Only a model with very many groups gets that far.
	minTrials = 32
	trialWork = 1 << 26
)

// link stands for the edges between the groups a ≤ b.
type link struct {
	a, b int32
	// The edges for each element of the larger group (at most 1 if it is nested in the other), and of the smaller.
	perLarger, perSmaller float64
}

// blockSearch is the greedy search for the blocks of an incomplete factor.
type blockSearch struct {
	*analysis
	// cluster labels the groups that form one block with the lowest of them. It is -1 for a group whose own edges are
	// not kept: its elements are in the blocks that clique gives, whose labels follow those of the groups.
	cluster, clique []int32
	rejected        []link // clusters only grow, so a link that failed once would fail again
	trials          int    // that remain
	best            *Layout
}

// blockJacobi returns the layout of a graph whose complete factor exceeds the limits.
func (a *analysis) blockJacobi() *Layout {
	g := a.graph
	s := &blockSearch{
		analysis: a, cluster: identity(len(a.groupStart) - 1), clique: g.cliques(),
		trials: max(minTrials, trialWork/(g.Len()+len(g.Adjacent))),
	}
	own, between := a.links()
	for _, k := range own {
		s.cluster[k.a] = -1
	}
	s.keep(own)
	if s.best == nil {
		s.best = a.layout(s.blocks(s.cluster))
	}
	if s.best == nil {
		return a.diagonal()
	}
	s.keep(slices.DeleteFunc(between, func(k link) bool { return s.cluster[k.a] < 0 || s.cluster[k.b] < 0 }))
	return s.best
}

// keep adds each link in turn unless the layout would exceed a limit. It bisects, so that a run of acceptable links
// costs one trial.
func (s *blockSearch) keep(links []link) {
	if len(links) == 0 || s.trials == 0 {
		return
	}
	cluster := joined(s.cluster, links)
	if slices.Equal(cluster, s.cluster) {
		return
	}
	if l := s.try(cluster); l != nil {
		s.cluster, s.best = cluster, l
	} else if len(links) == 1 {
		s.rejected = append(s.rejected, links[0])
	} else {
		s.keep(links[:len(links)/2])
		s.keep(links[len(links)/2:])
	}
}

// try returns the layout for the clusters, or nil if it exceeds a limit.
func (s *blockSearch) try(cluster []int32) *Layout {
	if !slices.ContainsFunc(cluster, func(c int32) bool { return c != 0 }) {
		return nil // the complete factor
	}
	if slices.ContainsFunc(s.rejected, func(k link) bool { return cluster[k.a] >= 0 && cluster[k.a] == cluster[k.b] }) {
		return nil
	}
	s.trials--
	return s.layout(s.blocks(cluster))
}

// blocks returns the block of each element.
func (s *blockSearch) blocks(cluster []int32) []int32 {
	block := make([]int32, len(s.group))
	for i, k := range s.group {
		if block[i] = cluster[k]; block[i] < 0 {
			block[i] = int32(len(cluster)) + s.clique[i]
		}
	}
	return block
}

// joined returns the clusters after the links are added, by union-find.
func joined(cluster []int32, links []link) []int32 {
	cluster = slices.Clone(cluster)
	root := func(k int32) int32 {
		if cluster[k] < 0 {
			cluster[k] = k
		}
		for ; cluster[k] != k; k = cluster[k] {
			cluster[k] = cluster[cluster[k]]
		}
		return k
	}
	for _, k := range links {
		a, b := root(k.a), root(k.b)
		cluster[max(a, b)] = min(a, b)
	}
	for k, c := range cluster {
		if c >= 0 {
			cluster[k] = cluster[c]
		}
	}
	return cluster
}

// links returns the links within groups and between them, the sparsest first.
func (a *analysis) links() (own, between []link) {
	groups := int32(len(a.groupStart) - 1)
	size := func(k int32) float64 { return float64(a.groupStart[k+1] - a.groupStart[k]) }
	edges := make([]int, groups)
	for k := range groups {
		var others []int32
		for _, i := range a.byGroup[a.groupStart[k]:a.groupStart[k+1]] {
			for _, j := range a.graph.Neighbours(int(i)) {
				if m := a.group[j]; m >= k {
					if edges[m]++; edges[m] == 1 {
						others = append(others, m)
					}
				}
			}
		}
		for _, m := range others {
			count := float64(edges[m])
			found := link{k, m, count / max(size(k), size(m)), count / min(size(k), size(m))}
			if edges[m] = 0; m == k {
				own = append(own, found)
			} else {
				between = append(between, found)
			}
		}
	}
	sparsest := func(x, y link) int {
		return cmp.Or(cmp.Compare(x.perLarger, y.perLarger), cmp.Compare(x.perSmaller, y.perSmaller))
	}
	slices.SortStableFunc(own, sparsest)
	slices.SortStableFunc(between, sparsest)
	return own, between
}

// cliques labels each node with the lowest of the adjacent nodes that have the same neighbours as it has, or with itself
// if there are more than maxClique of them. Neighbourhoods are compared by a hash: a collision would merely keep an
// edge more.
func (g Graph) cliques() []int32 {
	scramble := func(i int32) uint64 { // the multiplier is 2⁶⁴ divided by the golden ratio
		h := uint64(i+1) * 0x9e3779b97f4a7c15
		return (h ^ h>>32) * 0x9e3779b97f4a7c15
	}
	hash := make([]uint64, g.Len())
	for i := range hash {
		hash[i] = scramble(int32(i))
		for _, j := range g.Neighbours(i) {
			hash[i] += scramble(j)
		}
	}
	label := identity(g.Len())
	for i := range label {
		lowest, size := label[i], 1
		for _, j := range g.Neighbours(i) {
			if hash[j] == hash[i] {
				lowest, size = min(lowest, j), size+1
			}
		}
		if size <= maxClique {
			label[i] = lowest
		}
	}
	return label
}
