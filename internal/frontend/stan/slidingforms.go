package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file recognises the ways in which programs write a sliding dot product: see sliding.go.

// slidingExpr evaluates dot_product(x, w), sum(x .* w) or x' * w if it is a sliding dot product, and otherwise returns nil.
func (m *interpreter) slidingExpr(e syntax.Expr) *values.Value {
	if !m.maySlide() || !e.Type().Is(syntax.Real) {
		return nil
	}
	operands := dotOperands(e)
	if !slices.ContainsFunc(operands, hasRange) || !isPure(e) {
		return nil
	}
	var x, w *strided
	if !m.succeeds(func() { x, w = m.stridedOf(operands[0]), m.stridedOf(operands[1]) }) {
		return nil
	}
	if x == nil || w == nil || isRegression(x, w) || isRegression(w, x) {
		return nil
	}
	return m.slidingDot(x, w)
}

// isRegression reports whether x is data and w is the same in all lanes, as in a distributed-lag regression. The general
// path makes that a product with a design matrix, which may be reduced to sufficient statistics.
func isRegression(x, w *strided) bool {
	constant := func(list []int) bool { return slices.Min(list) == slices.Max(list) }
	return x.of.value.Known() && w.of.value.Lanes == nil && constant(w.origin) && constant(w.start) && constant(w.length)
}

// maySlide reports whether the interpreter is in a traced loop with enough iterations. Nothing can be moved out of a
// traced branch or while loop, so there each step would compute the whole convolution.
func (m *interpreter) maySlide() bool {
	if m.inBranch || m.opaque > 0 {
		return false
	}
	return m.state.Lanes != nil && m.state.Lanes.Len() >= minSliding && m.state.Trace.IsValid() && m.rows == 0
}

// dotOperands returns the two operands if a scalar expression is a dot product.
func dotOperands(e syntax.Expr) []syntax.Expr {
	switch e := e.(type) {
	case *syntax.Binary:
		if e.Op == "*" && e.X.Type().Is(syntax.RowVector) {
			return []syntax.Expr{e.X, e.Y}
		}
	case *syntax.Call:
		if e.UserFunc == nil && e.Name == "dot_product" {
			return e.Args
		}
		if e.UserFunc == nil && e.Name == "sum" {
			if product, ok := e.Args[0].(*syntax.Binary); ok && product.Op == ".*" {
				return []syntax.Expr{product.X, product.Y}
			}
		}
	}
	return nil
}

// hasRange reports whether an expression selects a range with an explicit end.
func hasRange(e syntax.Expr) bool {
	switch e := e.(type) {
	case *syntax.Indexed:
		return slices.ContainsFunc(e.Indices, func(i syntax.Index) bool { return i.From != nil || i.To != nil })
	case *syntax.Call:
		if library.SliceFunctions[e.Name] != nil {
			return e.Name != "row" && e.Name != "col"
		}
	}
	return slices.ContainsFunc(syntax.Children(e), hasRange)
}

// isPure reports whether evaluating an expression has no effects, so that it may be evaluated more or less often.
func isPure(e syntax.Expr) bool {
	if c, ok := e.(*syntax.Call); ok {
		f := library.Find(c.Name)
		builtIn := library.SliceFunctions[c.Name] != nil || (f != nil && f.Random == nil && f.Jacobian == nil)
		if c.UserFunc != nil || !builtIn {
			return false
		}
	}
	return !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !isPure(x) })
}

// succeeds reports whether f, which evaluates pure expressions, meets no error in the program. The general path then
// raises that error, if it gets there: an empty loop does not.
func (m *interpreter) succeeds(f func()) (ok bool) {
	start, position := m.snapshot(), m.position()
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *values.Error, *values.VectorizeError:
			m.restore(position)
			m.rollback(start)
		default:
			panic(r)
		}
	}()
	f()
	return true
}

// dotLoop is a loop of the form for (j in a:b) if (guard) sum += x[c ± j] * w[d ± j] * factors.
type dotLoop struct {
	*syntax.Assignment
	guard    *syntax.Binary // may be nil
	elements []syntax.Expr  // the two factors that depend on j
	factors  []syntax.Expr  // the others
}

// slidingLoop runs a loop if it adds up a sliding dot product, and reports whether it did.
func (m *interpreter) slidingLoop(s *syntax.For) bool {
	if !m.maySlide() {
		return false
	}
	loop := matchDotLoop(s)
	if loop == nil {
		return false
	}
	var x, w *strided
	if !m.succeeds(func() { x, w = m.loopOperands(s, loop) }) {
		return false
	}
	dot := m.slidingDot(x, w)
	if dot == nil {
		return false
	}
	m.noteLoop(loopRun{s.Pos, runsVectorized, x.total(), "it is a sliding dot product"})
	var term syntax.Expr = typed(&syntax.Variable{Name: "#dot"}, dot.Type)
	for _, factor := range loop.factors {
		term = typed(&syntax.Binary{Op: "*", X: term, Y: factor}, dot.Type)
	}
	m.scoped(func() outcome {
		m.declare("#dot", dot, true)
		m.declare("#length", intsIn(m.state.Lanes, x.length), false)
		length := typed(&syntax.Variable{Name: "#length"}, syntax.Of(syntax.Int))
		add := &syntax.Assignment{Pos: loop.Pos, LHS: loop.LHS, Op: "+", Value: term}
		return m.statement(&syntax.If{Pos: s.Pos, Cond: length, Then: add}, nil)
	})
	return true
}

// matchDotLoop returns the parts of a loop, or nil if it has another form.
func matchDotLoop(s *syntax.For) *dotLoop {
	loop, body := &dotLoop{}, unwrap(s.Body)
	others := []syntax.Expr{s.From, s.To} // must not change during the loop
	if branch, ok := body.(*syntax.If); ok && branch.Else == nil {
		if loop.guard, ok = branch.Cond.(*syntax.Binary); !ok {
			return nil
		}
		body, others = unwrap(branch.Then), append(others, branch.Cond)
	}
	loop.Assignment, _ = body.(*syntax.Assignment)
	if s.In != nil || loop.Assignment == nil || !loop.LHS.Type().Is(syntax.Real) || mentions(loop.LHS, s.Name) {
		return nil
	}
	term := loop.Value
	if sum, ok := term.(*syntax.Binary); ok && loop.Op == "" && sum.Op == "+" && sameExpr(sum.X, loop.LHS) {
		term = sum.Y
	} else if loop.Op != "+" {
		return nil
	}
	for _, factor := range scalarFactors(term) {
		if mentions(factor, s.Name) {
			loop.elements = append(loop.elements, factor)
		} else {
			loop.factors = append(loop.factors, factor)
		}
	}
	name, _ := baseVariable(loop.LHS)
	varies := func(e syntax.Expr) bool { return mentions(e, name) || !isPure(e) }
	for _, e := range append([]syntax.Expr{loop.LHS}, loop.elements...) {
		variable, by := baseVariable(e)
		if variable == "" || slices.ContainsFunc(by, func(i syntax.Index) bool { return varies(i.Expr) }) {
			return nil
		}
	}
	if len(loop.elements) != 2 || slices.ContainsFunc(slices.Concat(others, loop.factors), varies) {
		return nil
	}
	return loop
}

// unwrap returns the statement inside any braces that hold nothing else.
func unwrap(s syntax.Statement) syntax.Statement {
	if b, ok := s.(*syntax.Block); ok && len(b.Statements) == 1 && b.Profile == "" {
		return unwrap(b.Statements[0])
	}
	return s
}

// scalarFactors splits a product of scalars into its factors.
func scalarFactors(e syntax.Expr) []syntax.Expr {
	if b, ok := e.(*syntax.Binary); ok && b.Op == "*" && b.X.Type().IsScalar() {
		return append(scalarFactors(b.X), scalarFactors(b.Y)...)
	}
	return []syntax.Expr{e}
}

// slopeIn returns the coefficient of a variable in an int expression that is a sum, and false for other expressions.
func slopeIn(e syntax.Expr, name string) (slope int, ok bool) {
	if !mentions(e, name) {
		return 0, e.Type().Is(syntax.Int)
	}
	b, ok := e.(*syntax.Binary)
	if !ok {
		return 1, isVariable(e)
	}
	x, okX := slopeIn(b.X, name)
	y, okY := slopeIn(b.Y, name)
	if b.Op == "-" {
		return x - y, okX && okY
	}
	return x + y, okX && okY && b.Op == "+"
}

// loopOperands returns the elements that a loop multiplies, or nil if they are no slices or include the sum itself.
func (m *interpreter) loopOperands(s *syntax.For, loop *dotLoop) (x, w *strided) {
	from, to := m.state.InLanes(m.eval(s.From)), m.state.InLanes(m.eval(s.To))
	if !from.Known() || !to.Known() || slices.Max(to.Numbers)-slices.Min(from.Numbers)+1 < float64(minSliding) {
		return nil, nil
	}
	defer m.restore(m.position())
	m.scope = &scope{m.scope, map[string]*variable{}}
	m.declare(s.Name, values.Int(0), false) // expressions in j now give their constant terms
	if loop.guard != nil {
		if from, to = m.guardedRange(loop.guard, s.Name, from, to); from == nil {
			return nil, nil
		}
	}
	x = m.stridedInLoop(loop.elements[0], s.Name, from, to)
	w = m.stridedInLoop(loop.elements[1], s.Name, from, to)
	name, by := baseVariable(loop.LHS)
	for _, operand := range []*strided{x, w} {
		if v := m.scope.find(name); operand != nil && operand.of == v && operand.contains(m.selectFrom(v, m.indices(by))) {
			return nil, nil
		}
	}
	return x, w
}

// guardedRange returns the part of from:to in which an inequality in the loop variable j holds, or nil for another condition.
func (m *interpreter) guardedRange(guard *syntax.Binary, j string, from, to *values.Value) (_, _ *values.Value) {
	s := m.state
	margin := typed(&syntax.Binary{Op: "-", X: guard.X, Y: guard.Y}, syntax.Of(syntax.Int))
	switch guard.Op {
	case "<", "<=":
		margin.X, margin.Y = guard.Y, guard.X
	case ">", ">=":
	default:
		return nil, nil
	}
	slope, ok := slopeIn(margin, j)
	if !ok || slope*slope != 1 {
		return nil, nil
	}
	constant := m.eval(margin) // the guard becomes constant + slope·j ≥ 0
	if guard.Op == "<" || guard.Op == ">" {
		constant = s.Binary("-", constant, values.Int(1))
	}
	if slope < 0 {
		return from, library.Find("min").Call(s, []*values.Value{to, constant})
	}
	return library.Find("max").Call(s, []*values.Value{from, s.Unary("-", constant)}), to
}

// stridedInLoop returns the elements that e selects as j runs through from:to, or nil unless one index is a constant ± j.
func (m *interpreter) stridedInLoop(e syntax.Expr, j string, from, to *values.Value) *strided {
	s := m.state
	name, indices := baseVariable(e)
	by, backward := make([]values.Index, len(indices)), false
	for axis, index := range indices {
		slope, ok := slopeIn(index.Expr, j)
		if !ok || slope*slope > 1 {
			return nil
		}
		switch constant := m.eval(index.Expr); slope {
		case 0:
			by[axis].Value = constant
		case 1:
			by[axis] = values.Index{From: s.Binary("+", constant, from), To: s.Binary("+", constant, to)}
		case -1:
			by[axis] = values.Index{From: s.Binary("-", constant, to), To: s.Binary("-", constant, from)}
			backward = true
		}
	}
	x := m.newStrided(m.partOfVariable(name, by))
	if backward {
		return x.reversed()
	}
	return x
}
