package stan

// This file has the operations on values with streamed rows. None takes time or memory in proportion to the rows.

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// cannotStream fails the current statement.
func cannotStream(reason string) {
	values.Exceed("the rows exceed the memory limit or --stream-rows is yes, and this statement can't be streamed: %s", reason)
}

// hasRows reports whether the first dimension of v is that of the streamed rows.
func (m *interpreter) hasRows(v *values.Value) bool {
	return m.rows > 0 && v.Traced.IsValid() && len(v.Shape) > 0 && v.Shape[0] == m.rows
}

// isRowCount reports whether v is the number of streamed rows.
func (m *interpreter) isRowCount(v *values.Value) bool {
	return m.rows > 0 && v.Type.Is(syntax.Int) && slices.Equal(v.Numbers, []float64{float64(m.rows)})
}

// requireAllRows fails unless an index is the range of all rows.
func (m *interpreter) requireAllRows(by values.Index) {
	fromFirst := by.From == nil || slices.Equal(by.From.Numbers, []float64{1})
	if by.Value != nil || !fromFirst || (by.To != nil && !m.isRowCount(by.To)) {
		cannotStream("it selects rows, where only x[n] in a loop over all rows is possible")
	}
}

// indexRows is index for a value with rows.
func (m *interpreter) indexRows(v *values.Value, t syntax.Type, by []values.Index) (out *values.Value) {
	if m.frame.isCurrent(by[0]) {
		return m.indexRow(m.frame.row(v), by[1:])
	}
	if m.requireAllRows(by[0]); len(by) == 1 {
		return v
	}
	m.eachRow(func(f *rowFrame) { out = f.whole(t, m.indexRow(f.row(v), by[1:])) })
	return out
}

func (m *interpreter) indexRow(row *values.Value, by []values.Index) *values.Value {
	if len(by) == 0 {
		return row
	}
	return m.index(row, row.Type, by)
}

// loadRows is load for a variable with rows.
func (m *interpreter) loadRows(v *variable, t syntax.Type, by []values.Index) *values.Value {
	if m.frame.isCurrent(by[0]) && m.frame.assigned[v] != nil {
		return m.indexRow(m.frame.assigned[v].value, by[1:])
	}
	return m.indexRows(v.value, t, by)
}

// storeRows is storeAt for a variable with rows.
func (m *interpreter) storeRows(v *variable, by []values.Index, x *values.Value) {
	if len(by) == 0 {
		by = []values.Index{{}}
	}
	if m.frame.isCurrent(by[0]) && m.frame.assigned[v] != nil {
		m.storeRow(m.frame.assigned[v], by[1:], x)
		return
	}
	m.requireAllRows(by[0])
	if len(x.Shape) == 0 || x.Shape[0] != m.rows {
		values.Fail("the sizes of an assignment differ: %s has %d rows, and the value has %s", v.name, m.rows, values.FormatShape(x.Shape))
	}
	m.eachRow(func(f *rowFrame) {
		before := f.row(v.value)
		row := &variable{name: v.name, number: m.declared + 1, typ: before.Type, value: before}
		m.storeRow(row, by[1:], f.row(x))
		m.set(v, f.whole(v.typ, row.value))
	})
}

func (m *interpreter) storeRow(row *variable, by []values.Index, x *values.Value) {
	if values.HasTracedIndex(by) {
		m.storeTraced(row, by, x)
	} else {
		m.store(row, m.selectFrom(row, by), x, false)
	}
}

// streamedCall calls a built-in function in a program with streamed rows.
func (m *interpreter) streamedCall(f *library.Function, args []*values.Value) *values.Value {
	if (f.Name == "max" || f.Name == "min") && len(args) == 1 && args[0].Type.Kind == syntax.Int {
		if column, ok := m.columns[args[0].Traced]; ok { // known, since it is often a size
			return values.Int(m.table.extreme(column, f.Name))
		}
	}
	if prefix, kind, _ := strings.Cut(f.Name, "_"); slices.ContainsFunc(args, m.isRowCount) {
		if prefix == "zeros" || prefix == "ones" {
			fill := values.Bool(prefix == "ones")
			kind, isInt := strings.CutPrefix(kind, "int_")
			if !isInt {
				fill = fill.As(syntax.Of(syntax.Real))
			}
			return m.streamedCall(library.Find("rep_"+kind), []*values.Value{fill, args[0]})
		}
		if x := args[0]; prefix == "rep" && x.Parts == nil { // a traced value is broadcast rather than copied
			x = m.state.Wrap(x.Type, x.Shape, x.Lanes, tensor.In(m.state.Trace, m.state.Tensor(x)))
			args = append([]*values.Value{x}, args[1:]...)
		}
	}
	out := f.Call(m.state, args)
	seen := map[tensor.Value]bool{}
	for _, v := range args {
		seen[v.Traced] = true
	}
	if slices.ContainsFunc(args, m.hasRows) && out.Traced.IsValid() && m.reordersRows(out.Traced, seen) {
		cannotStream(f.Name + " needs all rows at once: store its result as a column of the data")
	}
	return out
}

// reordersRows reports whether v, or a value before it that has not been seen, depends on the order of the rows. The cut
// refuses such values too, but can't name their line.
func (m *interpreter) reordersRows(v tensor.Value, seen map[tensor.Value]bool) bool {
	if seen[v] {
		return false
	}
	seen[v] = true
	n := v.Node()
	if axis := slices.Index(n.Shape, m.rows); axis >= 0 && len(n.In) > 0 && n.Op != tensor.OpGet {
		if _, ok := reduce.OperandAxes(n, axis); !ok {
			return true
		}
	}
	return slices.ContainsFunc(n.In, func(x tensor.Value) bool { return m.reordersRows(x, seen) })
}

// checkByRow runs a check of v. If v has rows it checks each, so that the log density stays a sum over them. set is what
// v must lie in, or "".
func (m *interpreter) checkByRow(v *values.Value, set string, check func(v *values.Value)) {
	elementwise := set == "" || set == library.Positive || set == library.Probability
	if m.hasRows(v) && (elementwise || v.Type.ArrayRank > 0) {
		m.eachRow(func(f *rowFrame) { check(f.row(v)) })
	} else {
		check(v)
	}
}

// observesRows reports whether a density of streamed data can be an observed site.
func (m *interpreter) observesRows(o *observation, variate syntax.Expr) bool {
	if m.rows == 0 || m.isVar(variate) {
		return false
	}
	if m.frame == nil {
		return m.hasRows(o.args[0])
	}
	isContainer := func(v *values.Value) bool { return len(v.Shape) > 0 }
	return o.low == nil && o.high == nil && m.copies == 1 && !slices.ContainsFunc(o.args, isContainer)
}

// checkSupport validates streamed data that are the variate of a density, but no observed site.
func (m *interpreter) checkSupport(f *library.Distribution, variate syntax.Expr, args []*values.Value) {
	if m.rows == 0 || m.isVar(variate) || args[0].Known() || (m.frame == nil && !m.hasRows(args[0])) {
		return
	}
	penalty := f.Density(m.state, args).Sum(m.state, func(d dist.Distribution, y tensor.Value) tensor.Value {
		if len(d.Event()) == 0 && f.EventDim > 0 { // it has only a density
			return tensor.In(y, 0.0)
		}
		return tensor.Select(d.Support().Check(y), 0.0, logZero)
	})
	m.addTerm(&term{pos: m.pos, reason: "the value is outside the support of " + f.Name, value: penalty})
}
