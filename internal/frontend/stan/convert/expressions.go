package convert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// code is an expression in Go.
type code struct {
	text   string
	number bool // it is a Go number, and no Value
	rows   bool // it has a first axis for the steps of a loop
}

// tensor returns it as a Value.
func (c code) tensor() string {
	if !c.number {
		return c.text
	}
	if _, err := strconv.Atoi(c.text); err == nil {
		return "tensor.Lift(" + c.text + ".0)"
	}
	return "tensor.Lift(" + c.real() + ")"
}

// real returns a number as a float.
func (c code) real() string {
	if _, err := strconv.Atoi(c.text); err == nil {
		return c.text + ".0"
	}
	if _, err := strconv.ParseFloat(c.text, 64); err == nil {
		return c.text
	}
	return "float64(" + c.text + ")"
}

// filled returns a pattern with arguments in the places of $1 and so on; @1 is the first as a Value.
func filled(pattern string, args []code) string {
	var pairs []string
	for i, a := range args {
		pairs = append(pairs, fmt.Sprint("$", i+1), a.text, fmt.Sprint("@", i+1), a.tensor())
	}
	return strings.NewReplacer(pairs...).Replace(pattern)
}

// made returns a Value by a pattern.
func made(pattern string, args ...code) code {
	return code{text: filled(pattern, args), rows: slices.ContainsFunc(args, func(a code) bool { return a.rows })}
}

func (w *writer) expr(e syntax.Expr) code {
	switch e := e.(type) {
	case *syntax.Number:
		text := strconv.FormatFloat(e.Value, 'g', -1, 64)
		if e.Whole {
			text = strconv.Itoa(int(e.Value))
		}
		return code{text: text, number: true}
	case *syntax.Name:
		if v := w.vars[e.Name]; w.loop != nil && v != nil && !v.rows && w.changes(e.Name) {
			refuse(e.Place, "a loop whose steps read what others write")
		}
		return w.name(e.Place, e.Name)
	case *syntax.Unary:
		if x := w.expr(e.X); e.Op == "-" && x.number && x.text[0] != '-' {
			return code{text: "-" + x.text, number: true}
		} else if e.Op != "!" {
			return made(map[string]string{"-": "@1.Neg()", "+": "@1"}[e.Op], x)
		}
		return w.truthValue(e)
	case *syntax.Choice:
		holds, sides := w.condition(e.Cond), w.all([]syntax.Expr{e.Then, e.Else})
		if x := made("tensor.Select($1, @2, @3)", code{text: holds.truth(), rows: holds.rows}, sides[0], sides[1]); !x.rows || e.Type().Scalar() {
			return x
		}
	case *syntax.Array, *syntax.Row:
		text := "tensor.Stack(0"
		for _, x := range w.all(syntax.Children(e)) {
			if text += ", " + x.tensor(); x.rows {
				refuse(e.At(), "a vector in each step of a loop")
			}
		}
		return code{text: text + ")"}
	case *syntax.Binary:
		return w.binary(e)
	case *syntax.Transposed:
		if e.Type().Is(syntax.Matrix) {
			return made("@1.SwapAxes(-1, -2)", w.expr(e.X))
		}
		return w.expr(e.X)
	case *syntax.Indexed:
		return w.indexed(e)
	case *syntax.Call:
		return w.call(e)
	}
	refuse(e.At(), "this expression")
	return code{}
}

// changes reports whether the present loop assigns to a variable.
func (w *writer) changes(name string) (found bool) {
	syntax.Walk(w.loop.Body, func(s syntax.Statement) bool {
		a, ok := s.(*syntax.Assignment)
		if ok && !found {
			assigned, _ := elementsOf(a.To)
			found = assigned == name
		}
		return true
	})
	return found
}

// truthValue returns 1 where a condition holds, else 0.
func (w *writer) truthValue(e syntax.Expr) code {
	holds := w.condition(e)
	return code{text: holds.truth() + ".Float()", rows: holds.rows}
}

// name returns a variable.
func (w *writer) name(at syntax.Place, name string) code {
	v := w.vars[name]
	if x, ok := w.counter(name, 0); ok {
		return made("$1.Float()", x)
	}
	switch {
	case v == nil || v.lost:
		refuse(at, "%s, which has no value,", name)
	case v.block == nil: // an argument, or the variable of a loop
	case v.block == w.Parameters:
		w.sample(v)
	case v.block == w.Data && v.Type.Type().Is(syntax.Int):
		return code{text: cmp.Or(w.sizes[name], v.code), number: true}
	case v.code == "":
		w.blank(v)
	}
	return code{text: v.code, rows: v.rows, number: v.number}
}

// counter returns the variable of a loop plus a number, as I32, if it is a Value.
func (w *writer) counter(name string, plus int) (x code, ok bool) {
	switch v := w.vars[name]; {
	case w.loop != nil && name == w.loop.Name:
		x = code{text: "tensor.Iota(tensor.I32, 0, " + w.count() + ")", rows: true}
		if first, err := strconv.Atoi(w.size(w.loop.From)); err == nil {
			plus += first
		} else {
			x.text += ".Add(" + w.size(w.loop.From) + ")"
		}
	case v != nil && v.counts:
		x.text = v.code
	default:
		return x, false
	}
	if plus != 0 {
		x.text += fmt.Sprintf(".%s(%d)", map[bool]string{true: "Add", false: "Sub"}[plus > 0], max(plus, -plus))
	}
	return x, true
}

// count returns how many steps the present loop has.
func (w *writer) count() string {
	last := w.size(w.loop.To)
	switch first := less(w.size(w.loop.From)); {
	case first == "0":
		return last
	case strings.ContainsAny(first, " -"):
		return last + "-(" + first + ")"
	default:
		return last + "-" + first
	}
}

// less returns an int of Go less 1.
func less(n string) string {
	if k, err := strconv.Atoi(n); err == nil {
		return strconv.Itoa(k - 1)
	}
	return n + " - 1"
}

// span returns the ends of a range along an axis of an array, as Go counts them.
func (w *writer) span(array code, axis int, i syntax.Index) (from, to string) {
	from, to = "0", fmt.Sprintf("%s.Dim(%d)", array.text, axis)
	if i.From != nil {
		from = less(w.size(i.From))
	}
	if i.To != nil {
		to = w.size(i.To)
	}
	return from, to
}

func (w *writer) size(e syntax.Expr) string {
	x := w.expr(e)
	if !x.number {
		refuse(e.At(), "a size or a range that is computed from elements of the data")
	}
	return x.text
}

// isRow reports whether an expression is x[i] of the present loop's i, which goes through all of x.
func (w *writer) isRow(e syntax.Expr) bool {
	x, ok := e.(*syntax.Indexed)
	if !ok || w.loop == nil || len(x.By) != 1 || nameOf(x.By[0].One) != w.loop.Name {
		return false
	}
	v := w.vars[nameOf(x.X)]
	if v == nil || v.rows || !fromOne(w.loop) {
		return false
	}
	if v.argument {
		return v.code+".Dim(0)" == w.size(w.loop.To)
	}
	return w.size(sizesOf(v.Declaration)[0]) == w.size(w.loop.To)
}

// whole returns the variable that an expression is, or all of whose rows it is in the present loop; nil for other expressions.
func (w *writer) whole(e syntax.Expr) *variable {
	if w.isRow(e) {
		return w.vars[rowsOf(e)]
	}
	return w.vars[nameOf(e)]
}

func (w *writer) indexed(e *syntax.Indexed) code {
	first := &syntax.Indexed{X: e.X, By: e.By[:1]}
	var x code
	axis := 0 // that the next index is of
	by := e.By
	if w.isRow(first) {
		x, axis, by = w.name(e.Place, nameOf(e.X)), 1, by[1:]
		x.rows = true
	} else if x = w.expr(e.X); x.rows {
		axis = 1
	}
	for _, i := range by {
		if i.Range && i.From == nil && i.To == nil {
			axis++
			continue
		}
		if i.Range {
			from, to := w.span(x, axis, i)
			x.text += fmt.Sprintf(".Slice(%d, %s, %s)", axis, from, to)
			axis++
			continue
		}
		at := w.index(i.One)
		if at.rows && (x.rows || axis > 0 || i.One.Type().Depth > 0) {
			refuse(i.Place, "a second index that differs by row")
		}
		if axis == 0 {
			x = made("@1.At($2)", x, at)
		} else {
			x = made("@1.Take($2, "+strconv.Itoa(axis)+")", x, at)
		}
		if at.rows || i.One.Type().Depth > 0 {
			axis++
		}
	}
	return x
}

// index returns an index from 0.
func (w *writer) index(e syntax.Expr) code {
	name, plus := nameOf(e), 0
	if b, ok := e.(*syntax.Binary); ok && (b.Op == "+" || b.Op == "-") {
		if n, ok := b.Y.(*syntax.Number); ok {
			name, plus = nameOf(b.X), int(n.Value)*map[string]int{"+": 1, "-": -1}[b.Op]
		}
	}
	if x, ok := w.counter(name, plus-1); ok {
		return x
	}
	x := w.expr(e)
	if x.number {
		return code{text: less(x.text), number: true}
	}
	if slices.Contains(slices.Collect(maps.Values(w.groups)), rowsOf(e)) {
		return x
	}
	return made("@1.Sub(1).Convert(tensor.I32)", x)
}

func (w *writer) binary(e *syntax.Binary) code {
	if comparisons[e.Op] != "" {
		return w.truthValue(e)
	}
	x, y := w.expr(e.X), w.expr(e.Y)
	s, t := e.X.Type(), e.Y.Type()
	switch ints, op := e.Type().Kind == syntax.Int, strings.NewReplacer("%/%", "/", "./", "/").Replace(e.Op); {
	case e.Op == "\\" || e.Op == "/" && t.Is(syntax.Matrix):
		refuse(e.Place, "this use of %s", e.Op)
	case x.number && y.number && ints:
		return code{text: "(" + x.text + " " + strings.TrimPrefix(op, ".") + " " + y.text + ")", number: true}
	case ints && (op == "/" || op == "%"):
		return made(map[string]string{"/": "@1.Div($2).Trunc()", "%": "@1.Rem($2)"}[op], x, y)
	case e.Op == "*" && x.rows && !y.rows && s.Is(syntax.RowVector) && t.Is(syntax.Vector):
	case (x.rows || y.rows) && !(s.Scalar() && t.Scalar()):
		refuse(e.Place, "arithmetic with a vector in each step of a loop")
	}
	return w.operate(e.Op, s, t, x, y)
}

// operate returns x op y, whose types are s and t.
func (w *writer) operate(op string, s, t syntax.Type, x, y code) code {
	if op == "*" && !s.Scalar() && !t.Scalar() {
		switch {
		case s.Is(syntax.Vector):
			return made("@1.Outer($2)", x, y)
		case t.Is(syntax.Vector):
			return made("@1.Dot($2)", x, y)
		case s.Is(syntax.RowVector):
			return made("@2.Transpose().Dot($1)", x, y)
		}
		return made("@1.MatMul($2)", x, y)
	}
	method := map[string]string{"+": "Add", "-": "Sub", "*": "Mul", "/": "Div", "^": "Pow"}[strings.TrimPrefix(op, ".")]
	if s.Is(syntax.Int) && t.Is(syntax.Int) && op == "/" { // as in n /= 2
		return made("@1.Div($2).Trunc()", x, y)
	}
	if x.number && !y.number && method != "Pow" {
		return made("tensor."+method+"($1, $2)", x, y)
	}
	return made("@1."+method+"($2)", x, y)
}
