package stan

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file traces alternatives in a scan as real branches, so that each step computes only its own.

// switchOn calls run for each of some known conditions, of which at most one holds in a step. run must have no effect
// where its condition is 0. Nothing but the carried variables and the terms may be used afterwards.
func (m *interpreter) switchOn(conditions []*values.Value, run func(holds *values.Value)) {
	defer func(was bool) { m.inBranch = was }(m.inBranch)
	m.inBranch = true
	s, after := m.state, map[*variable]*values.Value{}
	for _, holds := range conditions {
		region, vars, terms := m.traceBranch(func() { run(holds) })
		if len(region.Results) == 0 {
			continue
		}
		var otherwise []tensor.Value
		for _, v := range vars {
			otherwise = append(otherwise, cmp.Or(after[v], v.value).Traced)
		}
		for range terms {
			otherwise = append(otherwise, tensor.In(s.Trace, 0.0))
		}
		copied := m.profiler.copying(region)
		results := branchTo(tensor.In(s.Trace, s.Tensor(holds)).Ne(0.0), region, otherwise, s.Lanes.Steps())
		copied()
		for i, v := range vars {
			after[v] = mappedValue(v.value, func(tensor.Value) tensor.Value { return results[i] })
		}
		for i, t := range terms {
			t.value = mappedValue(t.value, func(tensor.Value) tensor.Value { return results[len(vars)+i] })
		}
	}
	for _, v := range changedVariables(after) {
		m.set(v, after[v])
	}
}

// traceBranch traces run as a region, whose results are the traced variables that it changes, and then the traced terms
// that it adds. It restores the variables, so that no branch, or its gradient, waits for another.
func (m *interpreter) traceBranch(run func()) (region *tensor.Region, vars []*variable, terms []*term) {
	s, start, declared := m.state, m.snapshot(), m.declared
	region = tensor.RegionOf(s.Trace, nil, func([]tensor.Value) (results []tensor.Value) {
		run()
		seen := map[*variable]bool{}
		for _, c := range m.changes[start.changes:] {
			if seen[c.of] || c.of.number > declared {
				continue
			}
			if seen[c.of] = true; !c.was.Known() {
				vars, results = append(vars, c.of), append(results, tensor.In(s.Trace, s.Tensor(c.of.value)))
			}
			m.set(c.of, c.was)
		}
		for _, t := range m.terms[start.terms:] {
			if !t.value.Known() {
				terms, results = append(terms, t), append(results, t.value.Traced)
			}
		}
		return results
	})
	return region, vars, terms
}

// branchTo returns the results of a region without parameters if taken is true, and otherwise the given values. Reads
// from arrays with a part for each of the steps stay outside the branch, whose gradient would return the whole array.
func branchTo(taken tensor.Value, r *tensor.Region, otherwise []tensor.Value, steps int) []tensor.Value {
	outside := map[*tensor.Node]bool{}
	for _, n := range slices.Backward(r.Nodes) {
		if outside[n] = outside[n] || n.IsSparseRead() && n.In[0].Size() >= steps/2*tensor.NumElements(n.Shape); !outside[n] {
			continue
		}
		for _, v := range n.Inputs() {
			outside[v.Node()] = true
		}
	}
	env := tensor.Env{taken: taken}
	for _, v := range r.Captures() {
		env[v] = v
	}
	copyPart := func(hoisted bool, results []tensor.Value) []tensor.Value {
		nodes := slices.DeleteFunc(slices.Clone(r.Nodes), func(n *tensor.Node) bool { return outside[n] != hoisted })
		return tensor.CopyRegion(&tensor.Region{Nodes: nodes, Results: results}, env, nil, nil)
	}
	copyPart(true, nil)
	return tensor.CondN(taken, func() []tensor.Value { return copyPart(false, r.Results) }, func() []tensor.Value { return otherwise })
}
