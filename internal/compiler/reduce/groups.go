package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// groups partitions rows by one index, or by the observed combinations of several.
type groups struct {
	count int
	of    []int32 // group of each row; nil if there is only one
	by    []tensor.Value
	// picks holds the value of each index in each group. whole reports that it is 0, 1, … and covers the indexed array.
	picks map[tensor.Value][]int32
	whole bool
	data  map[tensor.Value]emitter // picks in the new program
}

// store adds each group's index values to the new program's data.
func (g *groups) store(w *rewriter) {
	g.data = map[tensor.Value]emitter{}
	for _, v := range g.by {
		if g.whole {
			g.data[v] = func(*emission) tensor.Value { return tensor.Iota(tensor.I32, 0, g.count) }
			continue
		}
		a := tensor.NewArray(tensor.I32, []int{g.count})
		for i, k := range g.picks[v] {
			a.Bits[i] = uint64(uint32(k))
		}
		g.data[v] = w.add(a)
	}
}

// picked returns a rowSubset with one row per group.
func (g *groups) picked(r *rowwise, e *emission) *rowSubset {
	p := e.all(r)
	p.size, p.whole = g.count, g.whole
	for v, data := range g.data {
		p.data[v] = data(e)
	}
	return p
}

// all returns a rowSubset with a single row, for evaluating shared Values.
func (e *emission) all(r *rowwise) *rowSubset {
	return &rowSubset{rows: r, size: 1, shared: e.shared, data: map[tensor.Value]tensor.Value{}, made: map[tensor.Value]tensor.Value{}}
}

// groupsOf groups the rows by the indices in by. ok is false if an index is out of range or the number of groups
// exceeds most.
func (r *rowwise) groupsOf(by []tensor.Value, most int) (g groups, ok bool) {
	g = groups{count: 1, by: by, picks: map[tensor.Value][]int32{}}
	for _, v := range by {
		index := make([]int32, r.rows)
		for i, bits := range r.array(v).Bits {
			index[i] = int32(uint32(bits))
			if index[i] < 0 || int(index[i]) >= r.sizes[v] {
				return g, false
			}
		}
		if size := r.sizes[v]; len(by) == 1 && size <= r.rows {
			all := make([]int32, size)
			for i := range all {
				all[i] = int32(i)
			}
			return groups{count: size, of: index, by: by, picks: map[tensor.Value][]int32{v: all}, whole: true}, size <= most
		}
		if !g.refine(r.rows, func(i int) uint64 { return uint64(index[i]) }, most) {
			return g, false
		}
		g.picks[v] = index // by row, until the groups are final
	}
	first := g.first()
	for v, index := range g.picks {
		g.picks[v] = pick(index, first)
	}
	return g, true
}

// refine splits the groups so that rows with different keys are separated. It returns false if the number of groups
// exceeds most.
func (g *groups) refine(rows int, key func(row int) uint64, most int) bool {
	type kind struct{ group, key uint64 } // without padding, which hashes faster
	was := g.of
	// Most rows have the kind of the last row of their old group, and then need no hashing.
	latestKey, latest := make([]uint64, max(g.count, 1)), slices.Repeat([]int32{-1}, max(g.count, 1))
	g.of, g.count = make([]int32, rows), 0
	number := map[kind]int32{}
	for i := range g.of {
		k := kind{key: key(i)}
		if was != nil {
			k.group = uint64(was[i])
		}
		if latest[k.group] >= 0 && latestKey[k.group] == k.key {
			g.of[i] = latest[k.group]
			continue
		}
		n, ok := number[k]
		if !ok {
			n = int32(g.count)
			number[k] = n
			if g.count++; g.count > most {
				return false
			}
		}
		g.of[i], latest[k.group], latestKey[k.group] = n, n, k.key
	}
	return true
}

// groupOf returns the group of a row.
func (g *groups) groupOf(i int) int {
	if g.of == nil {
		return 0
	}
	return int(g.of[i])
}

// first returns the first row of each group.
func (g *groups) first() []int32 {
	if g.of == nil {
		return []int32{0}
	}
	out := make([]int32, 0, g.count)
	for i, k := range g.of {
		if int(k) == len(out) { // groups are numbered in order of first appearance
			out = append(out, int32(i))
		}
	}
	return out
}

func pick[T any](x []T, places []int32) []T {
	out := make([]T, len(places))
	for i, p := range places {
		out[i] = x[p]
	}
	return out
}

// indices returns the indices that the leaves of terms are grouped by.
func (r *rowwise) indices(terms ...term) []tensor.Value {
	var by []tensor.Value
	for _, t := range terms {
		for _, l := range t.of {
			if !l.shared {
				by = append(by, r.inputsOf(l.v).indices...)
			}
		}
	}
	return union(by)
}
