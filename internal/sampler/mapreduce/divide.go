package mapreduce

import (
	"hash/fnv"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
)

// Shards are shared in units of those that are fetched together, where there are enough of these for all holders.
const (
	unit     = shards.Bundle
	unitsFor = 3 // each
)

// Holding is who may hold shards.
type Holding struct {
	Name string // unlike others'
	Size int    // of its part beside those of others, at least 1
}

// Divide shares so many shards among holders by the sizes of their parts, and so that most stay where they are when a holder comes or goes. The result
// depends on nothing else, so that all who ask agree about who holds what.
func Divide(count int, holders []Holding) [][]int {
	out := make([][]int, len(holders))
	size := 1
	if count >= unit*unitsFor*len(holders) {
		size = unit
	}
	units := (count + size - 1) / size
	all := 0
	for _, h := range holders {
		all += h.Size
	}
	room := make([]int, len(holders)) // in units: together at least as many as there are
	for i, h := range holders {
		room[i] = (units*h.Size + all - 1) / all
	}
	for u := range units {
		best, high := -1, uint64(0)
		for i, h := range holders {
			if w := weight(u, h.Name); room[i] > 0 && (best < 0 || w > high) {
				best, high = i, w
			}
		}
		room[best]--
		for i := u * size; i < min((u+1)*size, count); i++ {
			out[best] = append(out[best], i)
		}
	}
	level(out, count, holders)
	return out
}

// level moves shards from holders that have more than their part to those that have less: a pass takes as long as the slowest. Units are cut for that, but
// few, whose rows then two fetch.
func level(out [][]int, count int, holders []Holding) {
	all := 0
	for _, h := range holders {
		all += h.Size
	}
	var spare []int
	want, sum, before := make([]int, len(holders)), 0, 0
	for i, h := range holders {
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

// weight is a random number that a unit and a name decide. The highest one has the unit ("Rendezvous hashing", Thaler & Ravishankar 1998).
func weight(u int, name string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	x := h.Sum64() + uint64(u+1)*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9 // SplitMix64's last steps (Steele, Lea & Flood 2014)
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// others returns the shards below count that are in none of the parts.
func others(count int, parts []Part) []int {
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
