package pedantic

import (
	"maps"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// unassigned warns, once per variable, where one is read although some branch has not assigned to it. The blocks run in
// the given order. An assignment to a part of a variable, or anywhere in a loop, counts as an assignment to all of it.
func (c *findings) unassigned(blocks ...*syntax.Block) {
	a := &assignments{c, map[string]bool{}, map[string]bool{}}
	for _, b := range blocks {
		if b != nil {
			syntax.Walk(b, a.statement)
		}
	}
}

// assignments is the state of a definite assignment analysis.
type assignments struct {
	*findings
	unset, warned map[string]bool
}

func (a *assignments) read(v *syntax.Variable) {
	if a.unset[v.Name] && !a.warned[v.Name] {
		a.warn(v.Pos, "%s may be used before a value is assigned to it", v.Name)
		a.warned[v.Name] = true
	}
}

func (a *assignments) assign(v *syntax.Variable) { delete(a.unset, v.Name) }

// statement follows a statement, and reports whether those within it are still to be followed.
func (a *assignments) statement(s syntax.Statement) bool {
	if s, ok := s.(*syntax.Assignment); ok {
		eachRead(s.Value, true, a.read)
		if s.Op != "" {
			eachTarget(s.LHS, a.read, a.read)
		}
		eachTarget(s.LHS, a.assign, a.read)
		return false
	}
	for _, e := range syntax.Expressions(s) {
		eachRead(e, true, a.read)
	}
	switch s := s.(type) {
	case *syntax.Declaration:
		if a.unset[s.Name], a.warned[s.Name] = true, false; s.Value != nil {
			delete(a.unset, s.Name)
		}
	case *syntax.For:
		delete(a.unset, s.Name)
		eachInitialized(s.Body, a.assign)
	case *syntax.While:
		eachInitialized(s.Body, a.assign)
	case *syntax.If:
		other := &assignments{a.findings, maps.Clone(a.unset), a.warned}
		syntax.Walk(s.Then, a.statement)
		syntax.Walk(s.Else, other.statement)
		maps.Copy(a.unset, other.unset)
		return false
	case *syntax.Return, *syntax.BreakOrContinue: // this branch doesn't reach the next statement
		clear(a.unset)
	case *syntax.PrintStmt:
		if s.Keyword != "print" {
			clear(a.unset)
		}
	}
	return true
}

// eachInitialized calls f with the variables that an earlier iteration of a loop may have given a first value: those
// with an assignment that need not read them.
func eachInitialized(body syntax.Statement, f func(*syntax.Variable)) {
	syntax.Walk(body, func(s syntax.Statement) bool {
		if a, ok := s.(*syntax.Assignment); ok && a.Op == "" {
			reads := map[string]bool{}
			eachRead(a.Value, false, func(v *syntax.Variable) { reads[v.Name] = true })
			eachTarget(a.LHS, func(v *syntax.Variable) {
				if !reads[v.Name] {
					f(v)
				}
			}, func(*syntax.Variable) {})
		}
		return true
	})
}

// eachRead calls f with the variables whose values e reads. branches says whether to enter those of ?:.
func eachRead(e syntax.Expr, branches bool, f func(*syntax.Variable)) {
	children := syntax.Children(e)
	switch e := e.(type) {
	case *syntax.Variable:
		f(e)
	case *syntax.Call:
		if readsOnlySizes(e) {
			return
		}
	case *syntax.Ternary:
		if !branches {
			children = children[:1]
		}
	}
	for _, x := range children {
		eachRead(x, branches, f)
	}
}

// eachTarget calls target with the variables that the left side of an assignment changes, and read with those in its
// indices.
func eachTarget(lhs syntax.Expr, target, read func(*syntax.Variable)) {
	if v, ok := lhs.(*syntax.Variable); ok {
		target(v)
	}
	_, tuple := lhs.(*syntax.TupleExpr)
	for i, x := range syntax.Children(lhs) {
		if i == 0 || tuple {
			eachTarget(x, target, read)
		} else {
			eachRead(x, true, read)
		}
	}
}
