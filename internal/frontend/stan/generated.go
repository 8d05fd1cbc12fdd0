package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// generate runs the block 'generated quantities'. Where there are no random numbers, as in the programs of a posterior, those that need some count for
// nothing but their sizes. Where the block rejects a draw, all are NaN, as in Stan.
func (m *machine) generate(b *bound, h host) {
	g := b.tree.GeneratedQuantities
	if g == nil {
		return
	}
	m.terms, m.typing = nil, typing{}
	_, draws := h.key()
	skip := !draws && !slices.ContainsFunc(g.Statements, func(s syntax.Statement) bool { return !onlyRandom(s, b.random) && usesRandom(s, b.random) })
	for _, s := range g.Statements {
		m.at = s.At()
		if !skip || !onlyRandom(s, b.random) {
			m.statement(s, nil)
		} else if d, ok := s.(*syntax.Declaration); ok {
			m.declare(d.Name, m.blank(d.Type), false)
		}
	}
	if !draws && len(b.random) > 0 {
		m.terms = nil // these may be about random numbers that aren't those of the draw
	}
	if draws {
		m.rejection = m.rejected()
	} else {
		m.terms = slices.DeleteFunc(m.terms, checksArgument)
	}
	for _, d := range declarations(g) {
		m.at = d.Place
		name, _, _ := strings.Cut(d.Name, ".")
		m.output(h, d.Name, m.generated(m.scope.names[d.Name].value), b.random[name])
	}
}

// usesRandom reports whether random values are read anywhere in a statement.
func usesRandom(s syntax.Statement, names map[string]bool) (found bool) {
	syntax.Walk(s, func(s syntax.Statement) bool {
		found = found || slices.ContainsFunc(syntax.Expressions(s), func(e syntax.Expr) bool { return random(e, names) })
		return !found
	})
	return found
}

// randomNames returns the variables of a block that depend on random numbers.
func randomNames(b *syntax.Block) map[string]bool {
	names := map[string]bool{}
	if b == nil {
		return names
	}
	for before := -1; before != len(names); {
		before = len(names)
		for _, s := range b.Statements {
			markRandom(s, names, false)
		}
	}
	return names
}

// markRandom adds the variables that a statement gives random values, or whose values depend on a random condition.
func markRandom(s syntax.Statement, names map[string]bool, always bool) {
	mark := func(e syntax.Expr, to ...string) {
		if e != nil && (always || random(e, names)) {
			for _, name := range to {
				names[name] = true
			}
		}
	}
	switch s := s.(type) {
	case *syntax.Declaration:
		mark(s.Value, s.Name)
	case *syntax.Assignment:
		found := map[string]bool{}
		targets(s.To, found)
		for name := range found {
			name, _, _ = strings.Cut(name, ".")
			mark(s.Value, name)
			mark(s.To, name)
		}
	case *syntax.Block:
		for _, x := range s.Statements {
			markRandom(x, names, always)
		}
	case *syntax.If:
		always = always || random(s.Cond, names)
		markRandom(s.Then, names, always)
		if s.Else != nil {
			markRandom(s.Else, names, always)
		}
	case *syntax.While:
		markRandom(s.Body, names, always || random(s.Cond, names) || leaves(s.Body) && usesRandom(s.Body, names))
	case *syntax.For:
		always = always || leaves(s.Body) && usesRandom(s.Body, names)
		for _, e := range []syntax.Expr{s.From, s.To, s.In} {
			always = always || e != nil && random(e, names)
		}
		if s.In != nil && random(s.In, names) {
			names[s.Name] = true
		}
		markRandom(s.Body, names, always)
	}
}

// onlyRandom reports whether a statement does nothing but give random values.
func onlyRandom(s syntax.Statement, names map[string]bool) bool {
	if d, ok := s.(*syntax.Declaration); ok {
		return names[d.Name]
	}
	changed := assigned(s)
	return len(changed) > 0 && !slices.ContainsFunc(changed, func(name string) bool {
		name, _, _ = strings.Cut(name, ".")
		return !names[name]
	})
}
