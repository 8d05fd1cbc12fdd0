package structure

import "slices"

// A layer gives a set of parameters for each element of an array, in row-major order. Its contents never change, but
// their representation does: patch hands the storage on to a newer layer, so that a loop that assigns one element in each
// step takes linear time (a persistent array).
type layer struct {
	ids   []int32
	all   int32    // the set of every element, if ids and newer are nil
	newer *layer   // the layer that took over ids
	undo  []change // turns newer into this layer, applied from the last
}

type change struct{ at, id int32 }

func uniform(id int32) *layer { return &layer{all: id} }

func (l *layer) isUniform() bool { return l.ids == nil && l.newer == nil }

// elements returns the sets of the n elements of l. The slice is valid until the next patch.
func (in *interpreter) elements(l *layer, n int) []int32 {
	if l.isUniform() {
		return in.filled(n, l.all)
	}
	if l.ids == nil {
		var chain []*layer
		last := l
		for ; last.ids == nil; last = last.newer {
			chain = append(chain, last)
		}
		ids := in.allocate(n)
		copy(ids, last.ids)
		for _, older := range slices.Backward(chain) {
			for _, c := range slices.Backward(older.undo) {
				ids[c.at] = c.id
			}
		}
		*l = layer{ids: ids}
	}
	return l.ids
}

// patch returns l, of n elements, with the set at each position to[k] replaced by, or joined with, ids[k].
func (in *interpreter) patch(l *layer, n int, to, ids []int32, join bool) *layer {
	out := &layer{ids: in.elements(l, n)}
	undo := make([]change, 0, len(to))
	for k, at := range to {
		if at == none {
			continue
		}
		undo = append(undo, change{at, out.ids[at]})
		if join {
			out.ids[at] = in.sets.union(out.ids[at], ids[k])
		} else {
			out.ids[at] = ids[k]
		}
	}
	if !l.isUniform() {
		*l = layer{newer: out, undo: undo}
	}
	return out
}

// maxElements bounds the elements of all layers together, and so the time and memory of an analysis.
const maxElements = 1 << 28

const tooLarge refusal = "the log density is too large to analyse"

func (in *interpreter) allocate(n int) []int32 {
	if in.allocated += n; in.allocated > maxElements {
		panic(tooLarge)
	}
	return make([]int32, n)
}

func (in *interpreter) filled(n int, id int32) []int32 {
	ids := in.allocate(n)
	for i := range ids {
		ids[i] = id
	}
	return ids
}

// dependence is the layers of an array. An element depends on the union of its sets. At most one layer is uniform.
type dependence []*layer

// with returns d and a new layer. If all its elements have the same set, the parameters in it may become global.
func (in *interpreter) with(d dependence, ids []int32) dependence {
	if len(ids) == 0 {
		return d
	}
	if isConstant(ids) {
		return in.join(d, in.repeat(ids[0], len(ids)), len(ids))
	}
	if in.allSpent(ids) {
		return d
	}
	return in.join(d, dependence{{ids: ids}}, len(ids))
}

func isConstant(ids []int32) bool {
	return !slices.ContainsFunc(ids, func(id int32) bool { return id != ids[0] })
}

func (in *interpreter) allSpent(ids []int32) bool {
	return !slices.ContainsFunc(ids, func(id int32) bool { return !in.sets.isSpent(id) })
}

// repeat returns the dependence of n elements that all have the same set.
func (in *interpreter) repeat(id int32, n int) dependence {
	if n > 1 && id != none {
		in.sets.share(id, n, in.loops > 0)
	}
	if n == 0 || in.sets.isSpent(id) {
		return nil
	}
	return dependence{uniform(id)}
}

// pruned returns d without the layers whose parameters have all become global.
func (in *interpreter) pruned(d dependence, n int) dependence {
	return slices.DeleteFunc(slices.Clone(d), func(l *layer) bool {
		if l.isUniform() {
			return in.sets.isSpent(l.all)
		}
		return in.allSpent(in.elements(l, n))
	})
}

// join returns the dependence of the elementwise sum of two arrays of n elements.
func (in *interpreter) join(a, b dependence, n int) dependence {
	if len(a) == 0 {
		return b
	}
	for _, l := range b {
		if slices.Contains(a, l) {
			continue
		}
		if k := slices.IndexFunc(a, (*layer).isUniform); k < 0 || !l.isUniform() {
			a = append(slices.Clip(a), l)
		} else if id := in.sets.union(a[k].all, l.all); id != a[k].all {
			a = slices.Clone(a)
			a[k] = uniform(id)
		}
	}
	if len(a) > few {
		return dependence{in.merged(a, n)}
	}
	return a
}

// merged returns one layer that is equivalent to d.
func (in *interpreter) merged(d dependence, n int) *layer {
	switch len(d) {
	case 0:
		return uniform(none)
	case 1:
		return d[0]
	}
	layers := make([][]int32, len(d))
	for k, l := range d {
		layers[k] = in.elements(l, n)
	}
	ids, row := in.allocate(n), make([]int32, len(d))
	for i := range ids {
		for k := range layers {
			row[k] = layers[k][i]
		}
		ids[i] = in.sets.union(row...)
	}
	return &layer{ids: ids}
}

// whole returns the union over all n elements of an array.
func (in *interpreter) whole(d dependence, n int) int32 {
	id := none
	for _, l := range d {
		if l.isUniform() {
			id = in.sets.union(id, l.all)
		} else {
			id = in.sets.union(id, in.sets.union(in.elements(l, n)...))
		}
	}
	return id
}
