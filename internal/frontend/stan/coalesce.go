package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file removes the padding of a skewed nest whose outer iterations depend on each other, such as games within
// weeks. It is loop coalescing (Polychronopoulos 1987), with tables for the indices:
//
//	for (s in …) { before; for (t in …) body; after; }
//
// becomes
//
//	for (row in …) { s = …; if (first[row]) before; if (real[row]) { t = …; body } if (last[row]) after; }
//
// Every step computes before and after, so they must be cheap.

// minCoalescedPadding is the ratio of padded steps to iterations from which a nest is coalesced. Tests lower it.
var minCoalescedPadding = 6

// statementsOf returns the statements of a loop's body.
func statementsOf(body syntax.Statement) []syntax.Statement {
	if b, ok := body.(*syntax.Block); ok {
		return b.Statements
	}
	return []syntax.Statement{body}
}

// coalesce traces an outermost loop and the given inner one as one scan, and reports whether it could.
func (l *scan) coalesce(inner *scan, reason string) bool {
	if l.loop == nil || inner.loop == nil || l.loop.In != nil || inner.loop.In != nil || mayExit(l.body) {
		return false
	}
	m, list := l.m, statementsOf(l.body)
	i := slices.Index(list, syntax.Statement(inner.loop.For))
	if i < 0 || slices.Max(inner.counts)*len(inner.counts) < minCoalescedPadding*inner.total() {
		return false
	}
	if body := inner.loop.Body; leavesLoop(body) || i < len(list)-1 && mayExit(body) {
		return false
	}
	defer m.restore(m.position())
	m.scope = &scope{m.scope, map[string]*variable{}}
	before, ok := l.hoistDeclarations(list[:i])
	if !ok || slices.ContainsFunc(slices.Concat(before, list[i+1:]), m.isCostly) {
		return false
	}
	loop := l.coalesced(inner.loop, before, list[i+1:])
	_, failure := m.tryScan(loop, func() *continuation {
		return m.scanFor(m.iterations(loop), loopStrategy{dependent: true, reason: reason}, false)
	})
	if failure == "" {
		m.noteLoop(loopRun{inner.pos, runsAsScan, inner.total(), "it is coalesced with the loop around it"})
	}
	return failure == ""
}

// hoistDeclarations declares the variables of some statements in the current scope, and returns the statements with
// assignments in place of the declarations. It reports false if a size may differ between iterations.
func (l *scan) hoistDeclarations(list []syntax.Statement) (out []syntax.Statement, ok bool) {
	m, varying := l.m, append(assignedNames(l.body), l.loop.Name)
	varies := func(size syntax.Expr) bool {
		return slices.ContainsFunc(varying, func(name string) bool { return mentions(size, name) })
	}
	for _, s := range list {
		if d, declares := s.(*syntax.Declaration); declares {
			t, value := d.Type.Type(), d.Value
			if t.PartTypes() != nil || slices.ContainsFunc(slices.Concat(d.Type.ArrayDims, d.Type.Sizes), varies) {
				return nil, false
			}
			if m.declare(d.Name, m.uninitializedOf(d.Type), m.level.localsAreVars); value == nil {
				value = m.constantExpr("#unset "+d.Name, m.uninitializedOf(d.Type))
			}
			s, varying = &syntax.Assignment{Pos: d.Pos, LHS: typed(&syntax.Variable{Name: d.Name}, t), Value: value}, append(varying, d.Name)
		}
		out = append(out, s)
	}
	return out, true
}

// constantExpr declares a known value under a name that can't occur in a program, and returns an expression for it.
func (m *interpreter) constantExpr(name string, x *values.Value) syntax.Expr {
	m.declare(name, x, false)
	return typed(&syntax.Variable{Name: name}, x.Type)
}

// isCostly reports whether a statement has a loop, calls a user-defined function, or may use many elements.
func (m *interpreter) isCostly(s syntax.Statement) (found bool) {
	var costly func(e syntax.Expr) bool
	costly = func(e syntax.Expr) bool {
		if name, by := baseVariable(e); name != "" && !e.Type().IsScalar() {
			v := m.scope.find(name)
			return v == nil || slices.ContainsFunc(by, isMultiIndex) || tensor.NumElements(v.shape()[len(by):]) > maxSelected
		} else if name != "" {
			return false
		}
		c, ok := e.(*syntax.Call)
		return ok && c.UserFunc != nil || slices.ContainsFunc(syntax.Children(e), costly)
	}
	syntax.Walk(s, func(s syntax.Statement) bool {
		switch s.(type) {
		case *syntax.For, *syntax.While:
			found = true
		}
		found = found || slices.ContainsFunc(syntax.Expressions(s), costly)
		return !found
	})
	return found
}

// coalesced returns the loop over the rows of a nest, and declares its tables. An outer iteration has at least one row.
func (l *scan) coalesced(inner *iterations, before, after []syntax.Statement) *syntax.For {
	whole, rows := syntax.Of(syntax.Int), 0
	row := typed(&syntax.Variable{Name: "#row"}, whole)
	table := func(name string, entry func(s, t, n int) float64) syntax.Expr {
		var x []float64
		for s, n := range inner.counts {
			for t := range max(n, 1) {
				x = append(x, entry(s, t, n))
			}
		}
		rows = len(x)
		all := l.m.constantExpr("#"+name, values.FromSlice(syntax.ArrayOf(whole, 1), []int{rows}, x))
		return typed(&syntax.Indexed{X: all, Indices: []syntax.Index{{Expr: row}}}, whole)
	}
	index := func(name string, entry func(s, t, n int) float64) syntax.Statement {
		return &syntax.Declaration{Pos: l.pos, Name: name, Type: &syntax.SizedType{Kind: syntax.Int}, Value: table("index "+name, entry)}
	}
	when := func(name string, holds func(t, n int) bool, list ...syntax.Statement) syntax.Statement {
		cond := table(name, func(_, t, n int) float64 { return values.Bool(holds(t, n)).Numbers[0] })
		return &syntax.If{Pos: l.pos, Cond: cond, Then: &syntax.Block{Pos: l.pos, Statements: list}}
	}
	body := &syntax.Block{Pos: l.pos, Statements: []syntax.Statement{
		index(l.loop.Name, func(s, _, _ int) float64 { return l.loop.first.Scalar(0) + float64(s) }),
		when("first", func(t, _ int) bool { return t == 0 }, before...),
		when("real", func(t, n int) bool { return t < n },
			index(inner.Name, func(s, t, _ int) float64 { return inner.first.Scalar(s) + float64(t) }), inner.Body),
		when("last", func(t, n int) bool { return t >= n-1 }, after...),
	}}
	if b, ok := l.body.(*syntax.Block); ok {
		body.Profile = b.Profile
	}
	return &syntax.For{Pos: l.pos, Name: row.Name, From: intLiteral(1), To: intLiteral(float64(rows)), Body: body}
}
