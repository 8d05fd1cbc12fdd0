package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// generate runs the generated quantities block. If the handler has no random key, as while sampling the posterior, only
// the sizes of the random quantities are meaningful. If the block rejects a draw, all its quantities are NaN, as in
// Stan.
func (m *interpreter) generate(b *boundProgram, h handler) {
	g := b.tree.GeneratedQuantities
	if g == nil {
		return
	}
	m.terms, m.level = nil, autodiffLevel{}
	if _, draws := h.key(); draws && statementDependsOn(g, nil) {
		m.generatedQuantities(b, true)
	} else {
		m.runStage(b, true, func(m *interpreter) { m.generatedQuantities(b, false) })
		if draws {
			m.rejection = m.rejected()
		}
	}
	m.outputs(b, h, g)
}

// generatedQuantities computes the variables of that block. draws says whether random numbers are available.
func (m *interpreter) generatedQuantities(b *boundProgram, draws bool) {
	g := b.tree.GeneratedQuantities
	skip := !draws && !slices.ContainsFunc(g.Statements, func(s syntax.Statement) bool { return !onlyRandom(s, b.random) && statementDependsOn(s, b.random) })
	for _, s := range g.Statements {
		m.pos = s.Position()
		first := len(m.terms)
		if !skip || !onlyRandom(s, b.random) {
			m.statement(s, nil)
		} else if d, ok := s.(*syntax.Declaration); ok {
			m.declare(d.Name, m.uninitializedOf(d.Type), false)
		}
		if !draws && statementDependsOn(s, b.random) {
			m.terms = m.terms[:first] // its checks may concern placeholder random numbers rather than the draw's
		}
	}
	if draws {
		m.rejection = m.rejected()
	}
	for _, d := range declarations(g) {
		m.pos = d.Pos
		m.set(m.scope.names[d.Name], m.generated(m.scope.names[d.Name].value))
	}
}

// statementDependsOn reports whether dependsOn holds for any expression in a statement.
func statementDependsOn(s syntax.Statement, names map[string]bool) (found bool) {
	syntax.Walk(s, func(s syntax.Statement) bool {
		found = found || slices.ContainsFunc(syntax.Expressions(s), func(e syntax.Expr) bool { return dependsOn(e, names) })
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
			markDependent(s, names, false)
		}
	}
	return names
}

// markDependent adds to names the variables whose values, in a statement, come to depend on random numbers or on
// variables already in names, whether through data flow or through a condition.
func markDependent(s syntax.Statement, names map[string]bool, always bool) {
	mark := func(e syntax.Expr, to ...string) {
		if e != nil && (always || dependsOn(e, names)) {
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
		collectAssigned(s.LHS, found)
		for name := range found {
			name, _, _ = strings.Cut(name, ".")
			mark(s.Value, name)
			mark(s.LHS, name)
		}
	case *syntax.Block:
		for _, x := range s.Statements {
			markDependent(x, names, always)
		}
	case *syntax.If:
		always = always || dependsOn(s.Cond, names)
		markDependent(s.Then, names, always)
		if s.Else != nil {
			markDependent(s.Else, names, always)
		}
	case *syntax.While:
		markDependent(s.Body, names, always || dependsOn(s.Cond, names) || mayExit(s.Body) && statementDependsOn(s.Body, names))
	case *syntax.For:
		always = always || mayExit(s.Body) && statementDependsOn(s.Body, names)
		for _, e := range []syntax.Expr{s.From, s.To, s.In} {
			always = always || e != nil && dependsOn(e, names)
		}
		if s.In != nil && dependsOn(s.In, names) {
			names[s.Name] = true
		}
		markDependent(s.Body, names, always)
	}
}

// onlyRandom reports whether a statement assigns to random variables and to no others.
func onlyRandom(s syntax.Statement, names map[string]bool) bool {
	if d, ok := s.(*syntax.Declaration); ok {
		return names[d.Name]
	}
	changed := assignedNames(s)
	return len(changed) > 0 && !slices.ContainsFunc(changed, func(name string) bool {
		name, _, _ = strings.Cut(name, ".")
		return !names[name]
	})
}
