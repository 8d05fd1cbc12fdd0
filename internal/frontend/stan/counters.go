package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// counter is an int that the steps of a loop add to and read, as the place in a ragged array is. A first run of the steps side by side shows what each adds,
// and so with what each begins; the second shows that each ends with what the next one begins with.
type counter struct {
	of, inner *variable
	before    *lanes.Value // in the lanes around the loop
	starts    []float64    // of each step; nil until the first run is over
}

// counters returns those of a loop.
func (m *machine) counters(it *iterations) []*counter {
	var out []*counter
	for _, v := range m.assigned(it.Body) {
		if v.typ.Is(syntax.Int) && v.value.Known() && counts(it.Body, v.name) {
			out = append(out, &counter{of: v})
		}
	}
	return out
}

// counts reports whether all assignments to a variable compute it from itself, and something else reads it.
func counts(body syntax.Statement, name string) bool {
	own, read := true, false
	syntax.Walk(body, func(s syntax.Statement) bool {
		if a, ok := s.(*syntax.Assignment); ok {
			if to, _ := root(a.To); to == name {
				own = own && (a.Op != "" || mentions(a.Value, name))
				return true
			}
		}
		read = read || slices.ContainsFunc(syntax.Expressions(s), func(e syntax.Expr) bool { return mentions(e, name) })
		return true
	})
	return own && read
}

// enter declares the counter of each step.
func (c *counter) enter(m *machine, steps *lanes.Lanes) {
	c.before = m.space.Each(m.read(c.of), steps.Up)
	value := m.space.Each(c.before, steps)
	if c.starts != nil {
		value = &lanes.Value{Type: c.of.typ, Lanes: steps, Numbers: c.starts}
	}
	m.declared++
	c.inner = &variable{name: c.of.name, number: m.declared, typ: c.of.typ, lanes: steps, value: value}
	m.scope.names[c.of.name] = c.inner
}

// end finds with what the steps begin, after a guess, and else checks that. It returns what the last step leaves.
func (c *counter) end(m *machine, steps *lanes.Lanes, guess bool) *lanes.Value {
	ends := m.space.Each(c.inner.value, steps)
	depend := &lanes.Conflict{Why: "its steps depend on each other through " + c.of.name}
	if !ends.Known() {
		panic(depend)
	}
	now := slices.Clone(c.before.Numbers)
	for i, lane := range steps.From {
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
	return &lanes.Value{Type: c.of.typ, Lanes: steps.Up, Numbers: now}
}
