package pedantic

import "github.com/drey-sampler/drey/internal/frontend/stan/syntax"

// unassigned warns, once per variable, where one is read although no assignment to it can have run. The blocks run in
// the given order. An assignment to a part of a variable, or in one branch, counts as an assignment to all of it.
func (c *findings) unassigned(blocks ...*syntax.Block) {
	unset := map[string]bool{}
	read := func(v *syntax.Variable) {
		if unset[v.Name] {
			c.warn(v.Pos, "%s is used before a value is assigned to it", v.Name)
			delete(unset, v.Name)
		}
	}
	assign := func(v *syntax.Variable) { delete(unset, v.Name) }
	walk(func(s syntax.Statement) {
		if a, ok := s.(*syntax.Assignment); ok {
			eachRead(a.Value, true, read)
			if a.Op != "" {
				eachTarget(a.LHS, read, read)
			}
			eachTarget(a.LHS, assign, read)
			return
		}
		for _, e := range syntax.Expressions(s) {
			eachRead(e, true, read)
		}
		switch s := s.(type) {
		case *syntax.Declaration:
			unset[s.Name] = s.Value == nil
		case *syntax.For:
			delete(unset, s.Name)
			eachInitialized(s.Body, assign)
		case *syntax.While:
			eachInitialized(s.Body, assign)
		}
	}, blocks...)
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
