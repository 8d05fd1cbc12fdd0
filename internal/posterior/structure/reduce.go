package structure

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file holds the rules for operations that combine the elements along an axis.

// axes views an array as [outer, length, inner].
type axes struct{ outer, length, inner int }

// split returns the view in which the axes [from, to) of a shape are the middle one.
func split(shape []int, from, to int) axes {
	return axes{tensor.NumElements(shape[:from]), tensor.NumElements(shape[from:to]), tensor.NumElements(shape[to:])}
}

func (a axes) size() int { return a.outer * a.length * a.inner }

// several is the most sums with the same terms that are treated as constraints on the terms. With more, the terms are
// the coefficients of a regression.
const several = 8

// reduce returns the dependence of a sum over the middle axis.
func (in *interpreter) reduce(d dependence, a axes) (out dependence) {
	count := a.outer * a.inner
	var terms []int32
	for _, l := range d {
		if l.isUniform() {
			out = in.join(out, dependence{l}, count)
			continue
		}
		source, ids := in.elements(l, a.size()), in.allocate(count)
		for i := range ids {
			if a.inner == 1 {
				ids[i] = in.sets.union(source[i*a.length : (i+1)*a.length]...)
				continue
			}
			terms = terms[:0]
			for k, first := 0, i/a.inner*a.length*a.inner+i%a.inner; k < a.length; k++ {
				terms = append(terms, source[first+k*a.inner])
			}
			ids[i] = in.sets.union(terms...)
		}
		if count > several && in.loops == 0 && isConstant(ids) {
			in.sets.promote(ids[0], count)
		}
		out = in.with(out, ids)
	}
	return out
}

// spread returns the dependence of an [outer, inner] array that is repeated along the middle axis.
func (in *interpreter) spread(d dependence, a axes) dependence {
	return in.gather(d, a.outer*a.inner, a.size(), func() []int32 {
		return in.positions(view{shape: []int{a.outer, a.length, a.inner}, strides: []int{a.inner, 0, 1}})
	})
}

// mix returns the dependence of an arbitrary function of each vector along the middle axis.
func (in *interpreter) mix(d dependence, a axes) dependence {
	d = in.reduce(d, a)
	in.interact(d, d, a.outer*a.inner)
	return in.spread(d, a)
}

// segments returns the dependence of count sums, where element i of an array is a term of sum to[i].
func (in *interpreter) segments(d dependence, to []int32, count int) (out dependence) {
	start := in.allocate(count + 1)
	for _, at := range to {
		if at != none {
			start[at+1]++
		}
	}
	for i := range count {
		start[i+1] += start[i]
	}
	sorted := in.allocate(len(to))
	for _, l := range d {
		next := slices.Clone(start)
		for i, id := range in.elements(l, len(to)) {
			if at := to[i]; at != none {
				sorted[next[at]] = id
				next[at]++
			}
		}
		ids := in.allocate(count)
		for i := range ids {
			ids[i] = in.sets.union(sorted[start[i]:start[i+1]]...)
		}
		out = in.with(out, ids)
	}
	return out
}

// cumulative returns the dependence of a cumulative sum.
func (in *interpreter) cumulative(n *tensor.Node, count int) dependence {
	a := split(n.Shape, n.Attr.Axis, n.Attr.Axis+1)
	ids := in.allocate(count)
	copy(ids, in.elements(in.merged(in.of(n.In[0]).on, count), count))
	for i := range a.outer * a.inner {
		at, step := i/a.inner*a.length*a.inner+i%a.inner, a.inner
		if n.Attr.Reverse {
			at, step = at+(a.length-1)*step, -step
		}
		for range a.length - 1 {
			ids[at+step] = in.sets.union(ids[at+step], ids[at])
			at += step
		}
	}
	return in.with(nil, ids)
}
