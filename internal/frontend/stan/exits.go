package stan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file replaces break and return in a loop by flags, so that the loop can be traced once:
//
//	for (…) { …; break; …; return e; … }
//
// becomes
//
//	for (…) if (!done) { …; done = 1; continue; …; result = e; returned = done = 1; continue; … }
//	if (returned) return result;

// leavesLoop reports whether the body of a loop has a break or a return.
func leavesLoop(body syntax.Statement) bool { return hasReturn(body) || hasJump(body, false) }

// exitFlags are the variables that stand for the exits of one loop. Their names can't occur in a program.
type exitFlags struct {
	pos                    syntax.Pos
	done, returned, result *syntax.Variable // result is nil in a void function
}

// resultPrefix starts the name of exitFlags.result.
const resultPrefix = "the result of the loop at "

// resultShape is raised as a panic when the shape of a loop's result becomes known.
type resultShape struct {
	name  string
	shape []int
}

// typed sets the type of a generated expression.
func typed[E syntax.Expr](e E, t syntax.Type) E {
	e.SetType(t)
	return e
}

func intLiteral(n float64) syntax.Expr {
	return typed(&syntax.Number{Value: n, IsInt: true}, syntax.Of(syntax.Int))
}

// withExitFlags calls loop with a body that has no break or return, and with the condition under which it should run.
// It returns the statement that must follow the loop, and its scope.
func (m *interpreter) withExitFlags(pos syntax.Pos, body syntax.Statement, loop func(body syntax.Statement, running syntax.Expr)) *continuation {
	place, whole := fmt.Sprintf("line %d, column %d", pos.Line, pos.Column), syntax.Of(syntax.Int)
	f := &exitFlags{pos: pos, done: typed(&syntax.Variable{Name: "the end of the loop at " + place}, whole)}
	f.returned = typed(&syntax.Variable{Name: "the return from the loop at " + place}, whole)
	after := &syntax.Return{Pos: pos}
	if hasReturn(body) && !m.returnType.Is(syntax.Void) {
		f.result = typed(&syntax.Variable{Name: resultPrefix + place}, m.returnType)
		after.Value = f.result
	}
	rest := &continuation{scope: &scope{m.scope, map[string]*variable{}}}
	if hasReturn(body) {
		rest.statements = []syntax.Statement{&syntax.If{Pos: pos, Cond: f.returned, Then: after}}
	}
	shapes := map[string][]int{}
	run := func() {
		defer m.restore(m.position())
		m.scope = rest.scope
		m.declare(f.done.Name, values.Int(0), false)
		m.declare(f.returned.Name, values.Int(0), false)
		if f.result != nil {
			m.declare(f.result.Name, unassignedResult(f.result.Name, m.returnType, shapes), m.level.localsAreVars)
		}
		loop(f.rewrite(body, false), typed(&syntax.Unary{Op: "!", X: f.done}, whole))
	}
	for m.findResultShape(f, shapes, run) {
	}
	return rest
}

// unassignedResult returns the initial value of a loop's result. Parts that are not in shapes are empty.
func unassignedResult(name string, t syntax.Type, shapes map[string][]int) *values.Value {
	if t.PartTypes() != nil {
		return values.Tuple(t, func(i int, part syntax.Type) *values.Value {
			return unassignedResult(partName(name, t, i), part, shapes)
		})
	}
	if shape, ok := shapes[name]; ok {
		return unassigned(t, shape)
	}
	return unassigned(t, make([]int, t.Rank()))
}

// findResultShape calls run. If the loop returns a container whose shape is not yet in shapes, it adds that, undoes the
// run and reports true.
func (m *interpreter) findResultShape(f *exitFlags, shapes map[string][]int, run func()) (again bool) {
	start := m.snapshot()
	defer func() {
		r := recover()
		found, ok := r.(resultShape)
		switch {
		case ok && f.result != nil && rootName(found.name) == f.result.Name:
			if shapes[found.name] != nil {
				panic(&values.VectorizeError{Reason: differentResults})
			}
			m.rollback(start)
			shapes[found.name], again = found.shape, true
		case r != nil:
			panic(r)
		}
	}()
	run()
	return false
}

// checkResultShape reports the shape of x if v is a loop's result that has none yet. If it has another, the error tells
// apart the lanes that return x, so that an enclosing loop can be split.
func (m *interpreter) checkResultShape(v *variable, x *values.Value) {
	if !strings.HasPrefix(v.name, resultPrefix) || slices.Equal(values.RequireRectangular(x).Shape, v.shape()) {
		return
	}
	if slices.Contains(v.shape(), 0) {
		panic(resultShape{v.name, x.Shape})
	}
	e := &values.VectorizeError{Reason: differentResults}
	if e.Lanes = m.state.Lanes; e.Lanes != nil {
		e.Sizes = nones(e.Lanes.Len())
		for _, lane := range e.Lanes.ActiveLanes() {
			e.Sizes[lane] = x.Size()
		}
	}
	panic(e)
}

const differentResults = "its iterations return values of different sizes"

// afterLoop runs what withExitFlags returned. then is the code that follows the loop.
func (m *interpreter) afterLoop(rest, then *continuation) outcome {
	outer := m.scope
	defer func() { m.scope = outer }()
	m.scope = rest.scope
	return m.run(rest.statements, then)
}

// rewrite returns s with flags for its exits. nested says whether s is in an inner loop, whose breaks stay.
func (f *exitFlags) rewrite(s syntax.Statement, nested bool) syntax.Statement {
	if s == nil || !hasReturn(s) && (nested || !hasJump(s, false)) {
		return s
	}
	pos := s.Position()
	set := func(flag *syntax.Variable) syntax.Statement {
		return &syntax.Assignment{Pos: pos, LHS: flag, Value: intLiteral(1)}
	}
	block := func(list ...syntax.Statement) syntax.Statement { return &syntax.Block{Pos: pos, Statements: list} }
	leave := &syntax.BreakOrContinue{Pos: pos, Continue: !nested}
	switch s := s.(type) {
	case *syntax.BreakOrContinue:
		return block(set(f.done), leave)
	case *syntax.Return:
		if f.result == nil {
			return block(set(f.returned), set(f.done), leave)
		}
		return block(&syntax.Assignment{Pos: pos, LHS: f.result, Value: s.Value}, set(f.returned), set(f.done), leave)
	case *syntax.If:
		return &syntax.If{Pos: pos, Cond: s.Cond, Then: f.rewrite(s.Then, nested), Else: f.rewrite(s.Else, nested)}
	case *syntax.For:
		inner := *s
		inner.Body = f.rewrite(s.Body, true)
		return block(&inner, &syntax.If{Pos: pos, Cond: f.returned, Then: leave})
	case *syntax.While:
		return block(&syntax.While{Pos: pos, Cond: s.Cond, Body: f.rewrite(s.Body, true)}, &syntax.If{Pos: pos, Cond: f.returned, Then: leave})
	}
	out := *s.(*syntax.Block)
	out.Statements = slices.Clone(out.Statements)
	for i, x := range out.Statements {
		out.Statements[i] = f.rewrite(x, nested)
	}
	return &out
}
