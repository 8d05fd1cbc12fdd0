package stan

// This file runs loops over streamed rows. The body is traced for one row, and then batched.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// rowFrame is the state of code that runs for one row.
type rowFrame struct {
	rowBatch
	state    *values.State
	index    tensor.Value            // the placeholder for the row's number
	assigned map[*variable]*variable // the current row of each variable with rows that the code assigns to
}

// row returns the current row of a value with rows.
func (f *rowFrame) row(v *values.Value) *values.Value {
	return &values.Value{Type: values.IndexedType(v.Type, []bool{true}), Shape: v.Shape[1:], Traced: f.rowOf(f.state.Tensor(v))}
}

// whole returns the value of type t that has v in each row.
func (f *rowFrame) whole(t syntax.Type, v *values.Value) *values.Value {
	return &values.Value{Type: t, Shape: prepend(f.rows, v.Shape), Traced: f.of(f.state.Tensor(v))}
}

// refuse returns a value like v that can't be used.
func (f *rowFrame) refuse(v *values.Value, reason string) *values.Value {
	x := f.placeholder(v.Shape)
	f.refused[x] = reason
	return &values.Value{Type: v.Type, Shape: v.Shape, Traced: x}
}

// isCurrent reports whether an index is the number of the current row, possibly as n + start - 1 in reduce_sum. f may be nil.
func (f *rowFrame) isCurrent(by values.Index) bool {
	if f == nil || by.Value == nil || by.Value.Known() {
		return false
	}
	offset := 0.0
	for x := by.Value.Traced; x != f.index; {
		n := x.Node()
		if n.Op != tensor.OpAdd && n.Op != tensor.OpSub {
			return false
		}
		rest, other := n.In[0], n.In[1]
		if _, known := tensor.Static(rest); known && n.Op == tensor.OpAdd {
			rest, other = other, rest
		}
		step, known := tensor.Static(other)
		switch {
		case !known:
			return false
		case n.Op == tensor.OpAdd:
			offset += step[0]
		default:
			offset -= step[0]
		}
		x = rest
	}
	return offset == 0
}

// eachRow runs code for one row, and counts the terms that it adds once for each row.
func (m *interpreter) eachRow(run func(f *rowFrame)) {
	if m.frame != nil || m.state.Lanes != nil {
		cannotStream("it uses all rows in each iteration of a loop")
	}
	f := &rowFrame{state: m.state, assigned: map[*variable]*variable{}}
	f.rowBatch = rowBatch{rows: m.rows, trace: m.state.Trace, all: map[tensor.Value]tensor.Value{}, refused: map[tensor.Value]string{}}
	f.index = f.refuse(values.Int(0), "it uses the number of a row: make that a column of the data").Traced
	first, pos := len(m.terms), m.pos
	m.frame = f
	defer func() { m.frame = nil }()
	run(f)
	vector := syntax.Of(syntax.Vector)
	for _, t := range m.terms[first:] {
		switch m.pos = t.pos; {
		case t.observation != nil: // of scalars: see observesRows
			for i, v := range t.observation.args {
				if i == 0 || (!v.Known() && f.varies(v.Traced)) {
					t.observation.args[i] = f.whole(syntax.ArrayOf(v.Type, 1), v)
				}
			}
		case t.value.Known():
			t.value = m.state.Binary("*", t.value, values.Real(float64(m.rows)))
		default:
			t.byRow = f.whole(vector, t.value)
			t.value = m.state.Sum(t.byRow)
		}
	}
	m.pos = pos
}

// streamedLoop runs a loop that involves streamed rows. It reports false for any other.
func (m *interpreter) streamedLoop(it *iterations, then *continuation) (outcome, bool) {
	switch {
	case m.rows == 0 || !m.state.Trace.IsValid():
		return outcome{}, false
	case m.state.Lanes == nil && it.total == m.rows && it.first.Scalar(0) == 1:
		m.eachRow(func(f *rowFrame) { m.rowLoop(f, it) })
		return outcome{}, true
	case m.frame != nil || m.mentionsAny(it.For, m.hasRows):
		return m.unroll(it, then, "it uses streamed rows"), true
	}
	return outcome{}, false
}

// mentionsAny reports whether a statement mentions a variable whose value satisfies a predicate.
func (m *interpreter) mentionsAny(s syntax.Statement, is func(*values.Value) bool) bool {
	for name := range mentionedNames(s) {
		if v := m.scope.find(name); v != nil && is(v.value) {
			return true
		}
	}
	return false
}

// rowLoop runs a loop over all rows.
func (m *interpreter) rowLoop(f *rowFrame, it *iterations) {
	if leavesLoop(it.Body) {
		cannotStream("an iteration may end the loop")
	}
	variables := m.assignedVariables(it.Body)
	var finals []func() *values.Value
	for _, v := range variables {
		finals = append(finals, m.enterRowLoop(f, v, it.Body))
	}
	m.scoped(func() outcome {
		if it.container != nil {
			m.declare(it.Name, f.row(it.container), m.isVar(it.In))
		} else {
			m.declare(it.Name, &values.Value{Type: syntax.Of(syntax.Int), Traced: f.index}, false)
		}
		return m.iteration(it.Body)
	})
	m.pos = it.Pos
	for i, v := range variables {
		m.set(v, finals[i]())
	}
}

// enterRowLoop prepares an outer variable that a loop over rows assigns to. The result gives its value after the loop.
func (m *interpreter) enterRowLoop(f *rowFrame, v *variable, body syntax.Statement) func() *values.Value {
	before := v.value
	like := func(x tensor.Value) *values.Value { return m.state.Wrap(v.typ, before.Shape, nil, x) }
	if !m.hasRows(before) && v.name != targetName && onlyAddsTo(body, v.name) {
		m.set(v, values.FromSlice(v.typ, before.Shape, make([]float64, before.Size())))
		return func() *values.Value { return like(f.whole(v.typ, v.value).Traced.Sum(0).Add(m.state.Tensor(before))) }
	}
	m.set(v, f.refuse(before, "each row uses the value of "+v.name+" that the previous row left"))
	if !m.hasRows(before) {
		return func() *values.Value {
			return like(f.whole(v.typ, v.value).Traced.Slice(0, f.rows-1, f.rows).Reshape(before.Shape...))
		}
	}
	m.declared++
	row := f.row(before)
	f.assigned[v] = &variable{name: v.name, number: m.declared, typ: row.Type, value: row, isVar: v.isVar}
	return func() *values.Value { return f.whole(v.typ, f.assigned[v].value) }
}

// onlyAddsTo reports whether a statement uses a variable only in sum reductions: x += e, x -= e or x = x + e.
func onlyAddsTo(body syntax.Statement, name string) bool {
	only := true
	syntax.Walk(body, func(s syntax.Statement) bool {
		read := syntax.Expressions(s)
		if a, ok := s.(*syntax.Assignment); ok && isVariable(a.LHS) {
			sum, isBinary := a.Value.(*syntax.Binary)
			if a.Op == "+" || a.Op == "-" {
				read = []syntax.Expr{a.Value}
			} else if a.Op == "" && isBinary && (sum.Op == "+" || sum.Op == "-") && sameExpr(sum.X, a.LHS) {
				read = []syntax.Expr{sum.Y}
			}
		}
		only = only && !slices.ContainsFunc(read, func(e syntax.Expr) bool { return mentions(e, name) })
		return only
	})
	return only
}
