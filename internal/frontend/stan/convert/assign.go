package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// elementsOf returns the variable that a left side is, or is elements of, with their indices.
func elementsOf(e syntax.Expr) (name string, by []syntax.Index) {
	switch x := e.(type) {
	case *syntax.Name:
		return x.Name, nil
	case *syntax.Indexed:
		if name, by = elementsOf(x.X); !slices.ContainsFunc(by, several) {
			return name, slices.Concat(by, x.By)
		}
	}
	refuse(e.At(), "an assignment to this")
	return "", nil
}

func several(i syntax.Index) bool { return i.One == nil || i.One.Type().Depth > 0 }

func (w *writer) assign(s *syntax.Assignment) {
	name, by := elementsOf(s.To)
	v, x := w.vars[name], w.expr(s.Value)
	if w.loop != nil && !v.rows && len(by) == 0 && s.Op == "+" && x.rows && s.To.Type().Scalar() {
		sum := w.chosen(x, code{text: "0.0"}).tensor()
		w.say("%[1]s = %[1]s.Add(%[2]s.Sum())", w.name(s.Place, name).text, sum)
		return
	}
	if s.Op != "" {
		x = w.operate(s.Op, s.To.Type(), s.Value.Type(), w.expr(s.To), x)
	}
	switch {
	case w.loop != nil && (!s.To.Type().Scalar() || !v.rows && !w.isRow(s.To)):
		refuse(s.Place, "an assignment in each row to more than the row's own number")
	case w.loop == nil && len(by) > 0:
		x = w.with(w.name(s.Place, name), by, x)
	}
	if w.when.text != "" {
		x = w.chosen(x, w.name(s.Place, name))
	}
	w.set(v, x)
}

// with returns an array with x in the place of some elements.
func (w *writer) with(array code, by []syntax.Index, x code) code {
	if len(by) == 1 && by[0].One != nil && several(by[0]) {
		return made("$1.Scatter(0, $2, $3)", array, w.index(by[0].One), x)
	}
	at := []string{x.tensor()}
	for axis, i := range by {
		switch {
		case i.Range:
			from, to := w.span(array, axis, i)
			at = append(at, fmt.Sprintf("tensor.Span{From: %s, To: %s}", from, to))
		case several(i):
			refuse(i.Place, "an assignment by an array of indices among others")
		default:
			at = append(at, w.index(i.One).text)
		}
	}
	return code{text: array.text + ".Set(" + strings.Join(at, ", ") + ")"}
}

// set gives a variable a value. An int that is known while tracing and never changes is one of Go, which sizes can be made of.
func (w *writer) set(v *variable, x code) {
	if v.rows && !v.Type.Type().Scalar() {
		refuse(v.Place, "a vector in each step of a loop")
	}
	text := x.tensor()
	if w.loop != nil && !x.rows {
		text += ".BroadcastTo(" + w.count() + ")"
	} else if v.number = x.number && v.code == "" && v.Type.Type().Is(syntax.Int) && w.values(v) == 1; v.number {
		text = x.text
	}
	if v.code != "" {
		w.say("%s = %s", v.code, text)
		return
	}
	v.code = w.fresh(v.Name)
	w.say("%s := %s", v.code, text)
}

// values counts the statements of its block that give a variable a value.
func (w *writer) values(v *variable) (n int) {
	syntax.Walk(v.block, func(s syntax.Statement) bool {
		a, assigns := s.(*syntax.Assignment)
		if s == syntax.Statement(v.Declaration) && v.Value != nil || assigns && rowsOf(a.To) == v.Name {
			n++
		}
		return true
	})
	return n
}

// blank gives a variable without a value NaN for all elements, as Stan does.
func (w *writer) blank(v *variable) {
	loop := w.loop
	sizes := w.shape(v)
	if !v.rows {
		w.loop = nil
	}
	w.set(v, code{text: "tensor.Full(" + strings.Join(append([]string{"math.NaN()"}, sizes...), ", ") + ")"})
	w.loop = loop
}
