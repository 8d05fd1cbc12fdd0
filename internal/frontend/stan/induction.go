package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// inductionVariable is an int that the iterations of a loop increment and read, such as the position in a ragged array.
// It does not prevent vectorization. A first, probing pass finds each iteration's increment and hence its starting
// value; the second pass verifies that each iteration ends with the value that the next one starts with.
type inductionVariable struct {
	outer, inner *variable
	before       *values.Value // in the lanes that enclose the loop
	starts       []float64     // per iteration; nil until the probing pass has ended
}

// inductionVariables returns the candidates for induction variables of a loop.
func (m *interpreter) inductionVariables(it *iterations) []*inductionVariable {
	var out []*inductionVariable
	for _, v := range m.assignedVariables(it.Body) {
		if v.typ.Is(syntax.Int) && v.value.Known() && isInductionVariable(it.Body, v.name) {
			out = append(out, &inductionVariable{outer: v})
		}
	}
	return out
}

// isInductionVariable reports whether every assignment to a variable computes it from itself, and another statement
// reads it.
func isInductionVariable(body syntax.Statement, name string) bool {
	own, read := true, false
	syntax.Walk(body, func(s syntax.Statement) bool {
		if a, ok := s.(*syntax.Assignment); ok {
			if to, _ := baseVariable(a.LHS); to == name {
				own = own && (a.Op != "" || mentions(a.Value, name))
				return true
			}
		}
		read = read || slices.ContainsFunc(syntax.Expressions(s), func(e syntax.Expr) bool { return mentions(e, name) })
		return true
	})
	return own && read
}

// enter declares the variable anew, with one value per iteration.
func (c *inductionVariable) enter(m *interpreter, steps *values.Lanes) {
	c.before = m.state.Broadcast(m.read(c.outer), steps.Parent)
	value := m.state.Broadcast(c.before, steps)
	if c.starts != nil {
		value = &values.Value{Type: c.outer.typ, Lanes: steps, Numbers: c.starts}
	}
	m.declared++
	c.inner = &variable{name: c.outer.name, number: m.declared, typ: c.outer.typ, lanes: steps, value: value}
	m.scope.names[c.outer.name] = c.inner
}

// end computes the starting values after the probing pass (guess), and verifies them after the second. It returns the
// value after the last iteration.
func (c *inductionVariable) end(m *interpreter, steps *values.Lanes, guess bool) *values.Value {
	ends := m.state.Broadcast(c.inner.value, steps)
	depend := &values.VectorizeError{Reason: dependsThrough(c.outer)}
	if !ends.Known() {
		panic(depend)
	}
	now := slices.Clone(c.before.Numbers)
	for i, lane := range steps.ParentLane {
		switch {
		case guess:
			c.starts = append(c.starts, now[lane])
			now[lane] += ends.Numbers[i] - c.before.Numbers[lane]
		case c.starts[i] == now[lane]:
			now[lane] = ends.Numbers[i]
		default:
			panic(depend)
		}
	}
	return &values.Value{Type: c.outer.typ, Lanes: steps.Parent, Numbers: now}
}
