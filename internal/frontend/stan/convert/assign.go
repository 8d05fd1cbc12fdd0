package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// indexedVariable returns the variable of an lvalue, and its indices.
func indexedVariable(e syntax.Expr) (name string, by []syntax.Index) {
	switch x := e.(type) {
	case *syntax.Variable:
		return x.Name, nil
	case *syntax.Indexed:
		if name, by = indexedVariable(x.X); !slices.ContainsFunc(by, isMultiIndex) {
			return name, slices.Concat(by, x.Indices)
		}
	}
	refuse(e.Position(), "an assignment to this")
	return "", nil
}

func isMultiIndex(i syntax.Index) bool { return i.Expr == nil || i.Expr.Type().ArrayRank > 0 }

func (w *writer) assign(s *syntax.Assignment) {
	name, by := indexedVariable(s.LHS)
	v, x := w.vars[name], w.expr(s.Value)
	if w.loop != nil && !v.perRow && len(by) == 0 && s.Op == "+" && x.perRow && s.LHS.Type().IsScalar() {
		sum := w.masked(x, code{text: "0.0"}).tensor()
		w.emit("%[1]s = %[1]s.Add(%[2]s.Sum())", w.name(s.Pos, name).text, sum)
		return
	}
	if s.Op != "" {
		x = w.operate(s.Op, s.LHS.Type(), s.Value.Type(), w.expr(s.LHS), x)
	}
	switch {
	case w.loop != nil && (!s.LHS.Type().IsScalar() || !v.perRow && !w.isRow(s.LHS)):
		refuse(s.Pos, "an assignment in each row to more than the row's own number")
	case w.loop == nil && len(by) > 0:
		x = w.setElements(w.name(s.Pos, name), by, x)
	}
	if w.mask.text != "" {
		x = w.masked(x, w.name(s.Pos, name))
	}
	w.set(v, x)
}

// setElements returns code for the array with the indexed elements replaced by x.
func (w *writer) setElements(array code, by []syntax.Index, x code) code {
	if len(by) == 1 && by[0].Expr != nil && isMultiIndex(by[0]) {
		return expand("$1.Scatter(0, $2, $3)", array, w.index(by[0].Expr), x)
	}
	at := []string{x.tensor()}
	for axis, i := range by {
		switch {
		case i.Range:
			from, to := w.span(array, axis, i)
			at = append(at, fmt.Sprintf("tensor.Span{From: %s, To: %s}", from, to))
		case isMultiIndex(i):
			refuse(i.Pos, "an assignment by an array of indices among others")
		default:
			at = append(at, w.index(i.Expr).text)
		}
	}
	return code{text: array.text + ".Set(" + strings.Join(at, ", ") + ")"}
}

// set assigns to a variable. An int that is known while tracing and assigned only once becomes a Go int, so that it can
// be used as a size.
func (w *writer) set(v *variable, x code) {
	if v.perRow && !v.Type.Type().IsScalar() {
		refuse(v.Pos, "a vector in each step of a loop")
	}
	text := x.tensor()
	if w.loop != nil && !x.perRow {
		text += ".BroadcastTo(" + w.iterationCount() + ")"
	} else if v.isGoInt = x.isGoNumber && v.code == "" && v.Type.Type().Is(syntax.Int) && w.assignmentCount(v) == 1; v.isGoInt {
		text = x.text
	}
	if v.code != "" {
		w.emit("%s = %s", v.code, text)
		return
	}
	v.code = w.fresh(v.Name)
	w.emit("%s := %s", v.code, text)
}

// assignmentCount counts the statements in a variable's block that assign to it.
func (w *writer) assignmentCount(v *variable) (n int) {
	syntax.Walk(v.block, func(s syntax.Statement) bool {
		a, assigns := s.(*syntax.Assignment)
		if s == syntax.Statement(v.Declaration) && v.Value != nil || assigns && baseName(a.LHS) == v.Name {
			n++
		}
		return true
	})
	return n
}

// initNaN fills an uninitialized variable with NaN, as Stan does.
func (w *writer) initNaN(v *variable) {
	loop := w.loop
	sizes := w.shape(v)
	if !v.perRow {
		w.loop = nil
	}
	w.set(v, code{text: "tensor.Full(" + strings.Join(append([]string{"math.NaN()"}, sizes...), ", ") + ")"})
	w.loop = loop
}
