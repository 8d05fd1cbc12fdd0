package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// signal says how control leaves a statement.
type signal int

const (
	sigNone     signal = iota
	sigContinue        // ends the iteration
	sigBreak           // ends the loop
	sigReturn          // ends the function
)

// outcome is the result of running statements.
type outcome struct {
	signal signal
	value  *values.Value // the returned value
}

// continuation is the code that follows a statement, up to the end of the iteration or function.
type continuation struct {
	statements []syntax.Statement
	scope      *scope
	next       *continuation
}

// run runs the statements of a block.
func (m *interpreter) run(list []syntax.Statement, then *continuation) outcome {
	for i, s := range list {
		m.pos = s.Position()
		if out := m.statement(s, &continuation{list[i+1:], m.scope, then}); out.signal != sigNone {
			return out
		}
	}
	return outcome{}
}

// finish runs a continuation to its end.
func (m *interpreter) finish(f *continuation) outcome {
	for ; f != nil; f = f.next {
		m.scope = f.scope
		if out := m.run(f.statements, f.next); out.signal != sigNone {
			return out
		}
	}
	return outcome{signal: m.fallOff}
}

func (m *interpreter) statement(s syntax.Statement, then *continuation) outcome {
	if m.profiler != nil {
		defer m.profiler.line(s.Position())()
	}
	switch s := s.(type) {
	case *syntax.Declaration:
		m.declaration(s)
	case *syntax.Assignment:
		m.assign(s)
	case *syntax.TargetIncrement:
		m.incrementTarget(s)
	case *syntax.Tilde:
		m.tilde(s)
	case *syntax.For:
		return m.withRunningTarget(s, func() outcome { return m.forLoop(s, then) })
	case *syntax.While:
		return m.withRunningTarget(s, func() outcome { return m.while(s, then) })
	case *syntax.If:
		return m.branch(s, then)
	case *syntax.BreakOrContinue:
		if s.Continue {
			return outcome{signal: sigContinue}
		}
		return outcome{signal: sigBreak}
	case *syntax.Return:
		if s.Value == nil {
			return outcome{signal: sigReturn}
		}
		return outcome{signal: sigReturn, value: m.state.InLanes(m.evalRagged(s.Value)).As(m.returnType)}
	case *syntax.Block:
		return m.block(s, then)
	case *syntax.PrintStmt:
		m.printStmt(s)
	case *syntax.CallStmt:
		m.call(s.Call)
	}
	return outcome{}
}

func (m *interpreter) declaration(s *syntax.Declaration) {
	x, axis := m.uninitializedRagged(s.Type)
	if axis > 0 {
		m.declareRagged(s, x, axis)
		return
	}
	if s.Value != nil {
		x = values.MapParts(x.Type, []*values.Value{x, m.state.InLanes(m.evalRagged(s.Value)).As(x.Type)}, func(_ syntax.Type, a []*values.Value) *values.Value {
			if !slices.Equal(a[0].Shape, a[1].Shape) {
				values.Fail("%s is declared with %s, and its value has %s", s.Name, values.FormatShape(a[0].Shape), values.FormatShape(a[1].Shape))
			}
			m.state.SameLengths(a[0].Lengths, a[1].Lengths)
			return a[1]
		})
	}
	m.declare(s.Name, x, m.level.localsAreVars)
}

func (m *interpreter) assign(s *syntax.Assignment) {
	if x := m.summand(s); x != nil {
		m.storeTo(s.LHS, x, true)
		return
	}
	x := m.evalRagged(s.Value)
	if s.Op != "" {
		x = m.operator(s.Op, m.evalRagged(s.LHS), x)
	}
	m.storeTo(s.LHS, x, false)
}

// summand recognizes a sum reduction, x += e, x -= e or x = x + e, and returns the amount added; otherwise it returns
// nil. Iterations can add in any order, so a reduction does not prevent vectorization.
func (m *interpreter) summand(s *syntax.Assignment) *values.Value {
	name, by := baseVariable(s.LHS)
	v := m.scope.find(name)
	if v == nil || v.record == nil && !v.isSum && (v.log == nil || m.state.Lanes == nil || v.lanes == m.state.Lanes) {
		return nil
	}
	if slices.ContainsFunc(by, func(i syntax.Index) bool { return i.Expr != nil && isMultiIndex(i) }) { // an element that a multi-index repeats is incremented only once
		return nil
	}
	value, op := s.Value, s.Op
	if b, ok := value.(*syntax.Binary); ok && op == "" && (b.Op == "+" || b.Op == "-") && sameExpr(b.X, s.LHS) {
		value, op = b.Y, b.Op
	} else if ok && op == "" && b.Op == "+" && sameExpr(b.Y, s.LHS) {
		value, op = b.X, b.Op
	}
	if op != "+" && op != "-" || mentions(value, name) {
		return nil
	}
	at := m.indices(by)
	if values.HasTracedIndex(at) {
		return nil
	}
	x := m.state.InLanes(m.evalRagged(value))
	if op == "-" {
		x = m.state.Unary("-", x).WithLengths(x.Lengths)
	}
	if p := m.selectFrom(v, at); len(x.Shape) == 0 && len(p.Shape) > 0 {
		x = m.state.Binary("+", values.FromSlice(syntax.Of(syntax.Vector), p.Shape, make([]float64, p.Count)), x).WithLengths(p.Lengths)
	}
	return x
}

// storeTo assigns x to an lvalue, or adds x to it.
func (m *interpreter) storeTo(to syntax.Expr, x *values.Value, add bool) {
	if t, ok := to.(*syntax.TupleExpr); ok {
		for i, e := range t.Elements {
			m.storeTo(e, x.Parts[i], false)
		}
		return
	}
	name, by := baseVariable(to)
	if name == "" {
		panic(syntax.Errorf(to.Position(), "elements of a slice can't be assigned to: write x[i, j] in the place of x[…][j]"))
	}
	if t := to.Type(); t.PartTypes() != nil { // promote real parts of x to complex ones
		x = x.As(t)
	}
	m.storeAt(name, m.indices(by), x, add)
}

// storeAt assigns to the indexed elements of a variable.
func (m *interpreter) storeAt(name string, by []values.Index, x *values.Value, add bool) {
	for i, p := range x.Parts {
		m.storeAt(partName(name, x.Type, i), by, p, false)
	}
	switch v := m.scope.find(name); {
	case x.Parts != nil:
	case m.hasRows(v.value):
		m.storeRows(v, by, x)
	case values.HasTracedIndex(by):
		m.storeTraced(v, by, x)
	case len(by) == 0 && v.lengths == nil:
		m.checkResultShape(v, x)
		m.store(v, values.SelectAll(v.typ, v.shape()), x, add)
	default:
		m.store(v, m.selectFrom(v, by), x, add)
	}
}

// storeTraced assigns to elements whose indices depend on parameters.
func (m *interpreter) storeTraced(v *variable, by []values.Index, x *values.Value) {
	if v.lengths != nil {
		values.RequireInt(m.state.InLanes(v.lengths), "the size of "+v.name)
	}
	if v.lanes != m.state.Lanes || m.tracked(v) || v.lengths != nil {
		panic(&values.VectorizeError{Reason: "an index depends on parameters"})
	}
	x = values.RequireRectangular(m.state.InLanes(x))
	m.checkTracedIndices(v.shape(), by)
	if v.record != nil {
		v.record.anywhere = true
	}
	if v.window == nil {
		m.set(v, m.state.PutTraced(v.value, by, x))
		return
	}
	whole := v.value.Reshaped(v.typ, v.shape()...)
	if mask := m.mask(v.lanes); mask != nil {
		x = m.state.Select(mask, x, m.state.TakeTraced(whole, by))
	}
	m.set(v, m.state.PutTraced(whole, by, x).Reshaped(v.value.Type, v.value.Shape...))
}

// sameExpr reports whether two expressions are syntactically equal.
func sameExpr(a, b syntax.Expr) bool {
	x, y := syntax.Children(a), syntax.Children(b)
	if len(x) != len(y) {
		return false
	}
	for i := range x {
		if !sameExpr(x[i], y[i]) {
			return false
		}
	}
	switch a := a.(type) {
	case *syntax.Variable:
		b, ok := b.(*syntax.Variable)
		return ok && a.Name == b.Name
	case *syntax.Number:
		b, ok := b.(*syntax.Number)
		return ok && a.Value == b.Value
	case *syntax.Binary:
		b, ok := b.(*syntax.Binary)
		return ok && a.Op == b.Op
	case *syntax.Indexed:
		b, ok := b.(*syntax.Indexed)
		return ok && len(a.Indices) == len(b.Indices) && slices.EqualFunc(a.Indices, b.Indices, func(i, j syntax.Index) bool {
			return i.Range == j.Range && (i.Expr == nil) == (j.Expr == nil) && (i.From == nil) == (j.From == nil) && (i.To == nil) == (j.To == nil)
		})
	}
	return false
}

// mentions reports whether an expression refers to a variable.
func mentions(e syntax.Expr, name string) bool {
	if n, ok := e.(*syntax.Variable); ok {
		variable, _, _ := strings.Cut(name, ".")
		return n.Name == variable
	}
	return slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return mentions(x, name) })
}
