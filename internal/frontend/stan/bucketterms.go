package stan

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file joins the observations that one statement makes in the buckets of a loop. They are then one site, in the
// order of the iterations, which drey predict and drey loo need.

// mergeObservations returns the terms of all buckets, with one observation for each statement where that is possible.
func (m *interpreter) mergeObservations(terms []*term) (merged []*term) {
	byStatement := map[syntax.Pos][]*term{}
	for _, t := range terms {
		if t.observation != nil {
			byStatement[t.pos] = append(byStatement[t.pos], t)
		}
	}
	for _, t := range terms {
		if t.observation == nil {
			merged = append(merged, t)
		} else if same := byStatement[t.pos]; same[0] == t {
			merged = append(merged, m.mergeStatement(same)...)
		}
	}
	return merged
}

// mergeStatement returns one term for those of a statement. It returns them all if a bucket has several, or if their
// sizes differ.
func (m *interpreter) mergeStatement(terms []*term) []*term {
	for i, t := range terms[1:] {
		if t.lanes().Outermost() == terms[i].lanes().Outermost() || t.observation.name != terms[i].observation.name {
			return terms
		}
	}
	if !sameShapes(terms) && terms[0].observation.family.IsUnivariate() {
		for _, t := range terms {
			m.lanePerElement(t)
		}
	}
	if len(terms) == 1 || !sameShapes(terms) {
		return terms
	}
	all, at := interleave(terms)
	for k, into := range terms[0].values() {
		parts := make([]*values.Value, len(terms))
		for i, t := range terms {
			parts[i] = *t.values()[k]
		}
		differs := func(v *values.Value) bool {
			return v.Lanes != nil || v.Traced != parts[0].Traced || !slices.Equal(v.Numbers, parts[0].Numbers)
		}
		if slices.ContainsFunc(parts, differs) {
			*into = m.state.Merge(all, parts, at)
		}
	}
	return terms[:1]
}

// lanes returns the lanes of an observation.
func (t *term) lanes() *values.Lanes { return t.observation.args[0].Lanes }

// values lists what eachValue visits.
func (t *term) values() (list []**values.Value) {
	t.eachValue(func(v **values.Value) { list = append(list, v) })
	return list
}

func sameShapes(terms []*term) bool {
	return !slices.ContainsFunc(terms, func(t *term) bool {
		return !slices.EqualFunc(t.values(), terms[0].values(), func(a, b **values.Value) bool { return slices.Equal((*a).Shape, (*b).Shape) })
	})
}

// lanePerElement turns an observation of vectors into one of scalars. Slices that are ragged in the whole loop may have
// equal lengths in a bucket.
func (m *interpreter) lanePerElement(t *term) {
	outer, size := t.lanes(), 1
	t.eachValue(func(v **values.Value) { size = max(size, (*v).Size()) })
	inner := &values.Lanes{Parent: outer, ParentLane: make([]int, size*outer.Len())}
	for i := range inner.ParentLane {
		inner.ParentLane[i] = i / size
	}
	t.eachValue(func(v **values.Value) {
		if len((*v).Shape) == 0 {
			*v = m.state.Broadcast(*v, inner)
			return
		}
		flat := m.state.Broadcast(*v, outer).Flatten()
		*v = &values.Value{Type: values.IndexedType((*v).Type, []bool{true}), Lanes: inner, Numbers: flat.Numbers, Traced: flat.Traced}
	})
}

// interleave returns lanes for all observations in the order of the loop, and where those of each term are among them.
func interleave(terms []*term) (all *values.Lanes, at [][]int) {
	type origin struct{ iteration, term int }
	var origins []origin
	for i, t := range terms {
		bucket := t.lanes().Outermost()
		for _, step := range t.lanes().IndicesIn(bucket) {
			origins = append(origins, origin{bucket.Bucket[step], i})
		}
	}
	slices.SortFunc(origins, func(a, b origin) int { return cmp.Compare(a.iteration, b.iteration) })
	at = make([][]int, len(terms))
	for lane, o := range origins {
		at[o.term] = append(at[o.term], lane)
	}
	return &values.Lanes{ParentLane: make([]int, len(origins))}, at
}
