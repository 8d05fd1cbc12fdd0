package mapreduce

import (
	"hash/fnv"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
)

// Shards are assigned in units that are fetched together, provided there are enough units for every node.
const (
	unit            = shards.Bundle
	minUnitsPerNode = 3 // minimum number of units per node
)

// Holding is a machine that can be assigned shards.
type Holding struct {
	Name string // unique
	Size int    // relative share of the shards, at least 1
}

// Divide assigns count shards to nodes in proportion to their weights, such that most shards stay in place when a node
// joins or leaves. The result depends only on the arguments, so all callers agree on it.
func Divide(count int, nodes []Holding) [][]int {
	out := make([][]int, len(nodes))
	size := 1
	if count >= unit*minUnitsPerNode*len(nodes) {
		size = unit
	}
	units := (count + size - 1) / size
	all := 0
	for _, h := range nodes {
		all += h.Size
	}
	room := make([]int, len(nodes)) // capacity in units; the total covers all units
	for i, h := range nodes {
		room[i] = (units*h.Size + all - 1) / all
	}
	for u := range units {
		best, high := -1, uint64(0)
		for i, h := range nodes {
			if w := score(u, h.Name); room[i] > 0 && (best < 0 || w > high) {
				best, high = i, w
			}
		}
		room[best]--
		for i := u * size; i < min((u+1)*size, count); i++ {
			out[best] = append(out[best], i)
		}
	}
	rebalance(out, count, nodes)
	return out
}

// rebalance moves shards from nodes with more than their share to nodes with less, because a pass is as slow as its slowest
// node. This splits a few units, which two nodes then have to fetch.
func rebalance(out [][]int, count int, nodes []Holding) {
	all := 0
	for _, h := range nodes {
		all += h.Size
	}
	var spare []int
	want, sum, before := make([]int, len(nodes)), 0, 0
	for i, h := range nodes {
		sum += h.Size
		want[i], before = count*sum/all-before, count*sum/all
		if n := want[i]; len(out[i]) > n {
			spare, out[i] = append(spare, out[i][n:]...), out[i][:n]
		}
	}
	for i, n := range want {
		if lacks := n - len(out[i]); lacks > 0 {
			out[i], spare = append(out[i], spare[:lacks]...), spare[lacks:]
			slices.Sort(out[i])
		}
	}
}

// score returns a pseudorandom score for a unit and a node. The node with the highest score gets the unit (rendezvous
// hashing, Thaler & Ravishankar 1998).
func score(u int, name string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	x := h.Sum64() + uint64(u+1)*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9 // the SplitMix64 finalizer (Steele, Lea & Flood 2014)
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// unassigned returns the shards below count that are not assigned to a peer.
func unassigned(count int, parts []Part) []int {
	taken := make([]bool, count)
	for _, p := range parts {
		for _, i := range p.Shards {
			taken[i] = true
		}
	}
	out := make([]int, 0, count)
	for i, t := range taken {
		if !t {
			out = append(out, i)
		}
	}
	return slices.Clip(out)
}
