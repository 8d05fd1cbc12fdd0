package stan

import (
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file vectorizes for loops. The body runs once, with a lane for each iteration, so that a loop over rows becomes
// a few operations on whole columns. Three classic techniques remove dependences that would prevent that: privatization
// of scratch variables (here), induction variables (induction.go) and sum reductions (summand in statements.go).

// vectorize runs all iterations at once, one per lane, and reports whether that was possible. The attempt is
// speculative: dependences are detected as the body runs, and a failed attempt is rolled back. It then retries with a
// variable privatized, or with the iterations grouped by the sizes that differ between them.
func (m *interpreter) vectorize(it *iterations, how *loopStrategy) bool {
	if how.private == nil { // the first time
		if how.private = map[string]bool{}; m.startsSequentially(it, how) {
			return false
		}
	}
	counters := m.inductionVariables(it)
	parentLane, index := it.lanes()
	for {
		start := m.snapshot()
		lanes := &values.Lanes{Parent: m.state.Lanes, ParentLane: parentLane, Optional: m.wholeNest}
		a := &vectorization{iterations: it, strategy: how, lanes: lanes, index: index, inductions: counters}
		guess := len(counters) > 0 && counters[0].starts == nil
		conflict := m.tryVectorize(a, guess)
		if conflict == nil && !guess {
			if m.state.Lanes == nil {
				m.accesses = nil
			}
			return true
		}
		m.rollback(start)
		switch c := conflict.(type) {
		case *dependence:
			how.reason, how.costly = c.reason, false
			if how.dependent = how.private[c.variable.name] || !canPrivatize(c.variable, it); how.dependent {
				return false
			}
			how.private[c.variable.name] = true
		case *values.VectorizeError:
			if how.reason, how.tooLarge, how.costly = c.Reason, c.Limit, c.Scan; c.Sizes != nil && how.splitBySize(c, a.lanes) {
				continue
			}
			if len(counters) == 0 || c.Scan {
				return false
			}
			counters = nil // perhaps they are sums of traced values rather than induction variables
		}
	}
}

// maxPrivateElements limits the total size of a variable's private copies to 32 MB.
const maxPrivateElements = 1 << 22

func canPrivatize(v *variable, it *iterations) bool {
	return v.value.Size()*it.total <= maxPrivateElements
}

// splitBySize records the sizes that differ between iterations. It reports false if grouping by size won't help.
func (k *loopStrategy) splitBySize(c *values.VectorizeError, inner *values.Lanes) bool {
	n := inner.Len()
	if k.padded && !k.exact { // some operation needs exact sizes; the others are still padded
		k.exact, k.sizes = true, nil
		return true
	}
	if len(k.sizes) > 0 && len(k.sizes[0]) > 8 {
		return false
	}
	size := sizesPerLane(c, inner)
	if size == nil {
		return false
	}
	if k.sizes == nil {
		k.sizes = make([][]int, n)
	}
	for i := range k.sizes {
		k.sizes[i] = append(k.sizes[i], size[i])
	}
	if !k.padded && len(k.groups(n)) > maxSizeGroups { // group by the order of magnitude, and pad within each group
		for i := range k.sizes {
			k.sizes[i] = []int{bits.Len(uint(max(size[i], 0))) / 2}
		}
		k.padded = true
	}
	return true
}

// maxSizeGroups is the number of different sizes up to which the body is traced for each.
const maxSizeGroups = 8

// groups returns the groups of iterations that have equal sizes, or nil if all do.
func (k *loopStrategy) groups(n int) [][]int {
	if k.sizes == nil {
		return nil
	}
	var groups [][]int
	for i := range n {
		j := slices.IndexFunc(groups, func(g []int) bool { return slices.Equal(k.sizes[g[0]], k.sizes[i]) })
		if j < 0 {
			groups = append(groups, nil)
			j = len(groups) - 1
		}
		groups[j] = append(groups[j], i)
	}
	return groups
}

// vectorization is one attempt to vectorize a loop.
type vectorization struct {
	*iterations
	strategy   *loopStrategy
	lanes      *values.Lanes
	index      []float64 // of each lane
	inductions []*inductionVariable
}

// tryVectorize runs all iterations at once. On failure it returns a *dependence or a *values.VectorizeError. Any error
// in the program counts as such a failure, since it may stem from a value that an earlier iteration would have changed.
// If guess is set, the pass only probes the increments of the induction variables.
func (m *interpreter) tryVectorize(a *vectorization, guess bool) (conflict any) {
	var watched, copies []*variable
	start := m.position()
	defer func() {
		for _, v := range watched {
			v.log = nil
		}
		m.restore(start)
		conflict = vectorizeFailure(recover(), a.lanes)
	}()
	vars := m.assignedVariables(a.Body)
	m.scope, m.probing = &scope{m.scope, map[string]*variable{}}, m.probing || guess
	m.padding = m.padding || a.strategy.padded
	for _, c := range a.inductions {
		c.enter(m, a.lanes)
	}
	for _, v := range vars {
		switch {
		case m.scope.names[v.name] != nil:
		case a.strategy.private[v.name]:
			copies = append(copies, m.privatize(v, a.lanes))
		case v.log == nil:
			v.log = &accessLog{elements: v.value.Size() * v.lanes.Len(), by: a.lanes}
			watched = append(watched, v)
		}
	}
	m.state.Lanes = a.lanes
	m.watcher.enter(a.lanes, m.watcher.next())
	m.declareLoopVariable(a.iterations, a.index)
	body := func() outcome { return m.iteration(a.Body) }
	if groups := a.strategy.groups(len(a.index)); groups != nil {
		for _, g := range groups {
			m.inLaneSubset(g, body)
		}
	} else {
		body()
	}
	m.state.Lanes = a.lanes.Parent
	m.finishVectorized(a, copies, guess)
	return nil
}

// finishVectorized stores the final values of the private copies and induction variables.
func (m *interpreter) finishVectorized(a *vectorization, copies []*variable, guess bool) {
	var ends []*values.Value
	for _, c := range a.inductions {
		ends = append(ends, c.end(m, a.lanes, guess))
	}
	if guess {
		return
	}
	for _, v := range copies {
		m.copyOut(v, a.lanes)
	}
	for i, c := range a.inductions {
		m.store(c.outer, values.SelectAll(c.outer.typ, nil), ends[i], false)
	}
}

// vectorizeFailure interprets a recovered panic as the reason why a loop can't be vectorized. It panics again if the
// reason concerns an outer loop.
func vectorizeFailure(r any, inner *values.Lanes) any {
	if r == nil {
		return nil
	}
	switch c := r.(type) {
	case *values.VectorizeError:
		return r
	case *dependence:
		if c.lanes.Within(inner) {
			return r
		}
	case *values.Error:
		if !c.Memory {
			return &values.VectorizeError{Reason: c.Message, Limit: c.Limit}
		}
	default:
		if why, ok := panicMessage(r); ok {
			return &values.VectorizeError{Reason: why, Limit: exceedsLimit(r)}
		}
	}
	panic(r)
}

// privatize declares a private copy of a variable for each iteration.
func (m *interpreter) privatize(v *variable, inner *values.Lanes) *variable {
	m.declared++
	c := &variable{
		name: v.name, number: m.declared, typ: v.typ, isVar: v.isVar, lanes: inner, value: unassigned(v.typ, v.value.Shape),
		lengths: v.lengths, raggedAxis: v.raggedAxis,
		private: &privateCopy{original: v, written: make([]bool, v.value.Size()*inner.Len())},
	}
	m.scope.names[v.name] = c
	return c
}

// copyOut assigns a privatized variable after the loop. Each element gets the value of the last iteration that wrote
// it.
func (m *interpreter) copyOut(c *variable, inner *values.Lanes) {
	v, size := c.private.original, c.value.Size()
	home := inner.IndicesIn(v.lanes)
	by := nones(size * v.lanes.Len()) // offset in the variable → offset in the copies
	for l, h := range home {
		for i := range size {
			if c.private.written[l*size+i] {
				by[h*size+i] = l*size + i
			}
		}
	}
	to, from := withoutEmptyColumns(by, len(by))
	if len(to) == 0 {
		return
	}
	flat, here := m.state.Broadcast(c.value, inner).Flatten(), m.state.Lanes
	if slices.ContainsFunc(m.conditions, func(c condition) bool { return c.lanes != v.lanes && c.lanes.Within(v.lanes) }) {
		panic(&values.VectorizeError{Reason: "each iteration writes " + v.name + ", which those of a loop further out share"})
	}
	m.state.Lanes = nil // the offsets run across all lanes
	defer func() { m.state.Lanes = here }()
	x := m.state.Take(flat, &values.Selection{Offsets: from, Count: len(from), Shape: []int{len(from)}, Type: flat.Type})
	m.state.Lanes = here
	for i, p := range to {
		m.trackAccess(v, p, inner.ParentLane[from[i]/size], writing)
	}
	m.state.Lanes = nil
	m.set(v, m.state.Put(m.state.Broadcast(v.value, v.lanes), to, x, false))
}
