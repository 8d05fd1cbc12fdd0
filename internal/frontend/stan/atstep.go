package stan

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// atStep runs a loop inside a scan as if it were outside all loops, so that it can be vectorized in groups of equal
// sizes. That serves a loop that can't be a scan itself, such as one over patterns of missing data. Whatever differs
// between the steps of the scan is traced in it, so its sizes must not.
func (m *interpreter) atStep(loop *syntax.For) {
	s, first := m.state, len(m.terms)
	assigned := m.assignedVariables(loop)
	var results []*values.Value
	func() {
		conditions := m.conditions
		defer func() { m.conditions = conditions }()
		defer m.restore(m.position())
		m.scope = m.scopeAtStep(loop)
		// A traced condition also keeps the loop's densities from becoming observed sites.
		m.conditions = nil
		for _, c := range append(slices.Clip(conditions), condition{holds: values.Bool(true)}) {
			m.conditions = append(m.conditions, condition{holds: &values.Value{Type: c.holds.Type, Traced: tensor.In(s.Trace, s.Tensor(c.holds))}})
		}
		s.Lanes, m.padding = nil, false
		m.opaque++
		defer func() { m.opaque-- }()
		m.statement(loop, nil)
		for _, v := range assigned {
			results = append(results, m.scope.names[v.name].value)
		}
		for _, t := range m.terms[first:] {
			t.value = m.inLanes(t)
		}
	}()
	for _, t := range m.terms[first:] {
		t.value = s.Broadcast(t.value, s.Lanes)
	}
	for i, v := range assigned {
		m.store(v, values.SelectAll(v.typ, v.shape()), results[i], false)
	}
}

// scopeAtStep returns a scope with copies, without lanes, of the variables that a statement mentions.
func (m *interpreter) scopeAtStep(s syntax.Statement) *scope {
	mentioned, out := mentionedNames(s), &scope{names: map[string]*variable{}}
	mentioned[targetName] = true
	for from := m.scope; from != nil; from = from.outer {
		for _, name := range slices.Sorted(maps.Keys(from.names)) {
			if v := from.names[name]; mentioned[rootName(name)] && out.names[name] == nil {
				value := m.state.WithoutLanes(values.RequireRectangular(m.read(v)))
				out.names[name] = &variable{name: name, number: v.number, typ: v.typ, value: value, isVar: v.isVar, set: v.set}
			}
		}
	}
	return out
}
