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

// code is a Go expression.
type code struct {
	text       string
	isGoNumber bool // a Go number rather than a Value
	perRow     bool // its first axis is the iterations of a vectorized loop
}

// tensor returns the expression as a Value.
func (c code) tensor() string {
	if !c.isGoNumber {
		return c.text
	}
	if _, err := strconv.Atoi(c.text); err == nil {
		return "tensor.Lift(" + c.text + ".0)"
	}
	return "tensor.Lift(" + c.real() + ")"
}

// real returns a Go number as a float.
func (c code) real() string {
	if _, err := strconv.Atoi(c.text); err == nil {
		return c.text + ".0"
	}
	if _, err := strconv.ParseFloat(c.text, 64); err == nil {
		return c.text
	}
	return "float64(" + c.text + ")"
}

// substitute fills in a pattern: $1 is the first argument, and @1 the same as a Value.
func substitute(pattern string, args []code) string {
	var pairs []string
	for i, a := range args {
		pairs = append(pairs, fmt.Sprint("$", i+1), a.text, fmt.Sprint("@", i+1), a.tensor())
	}
	return strings.NewReplacer(pairs...).Replace(pattern)
}

// expand returns the code of a Value, given a pattern and its arguments.
func expand(pattern string, args ...code) code {
	return code{text: substitute(pattern, args), perRow: slices.ContainsFunc(args, func(a code) bool { return a.perRow })}
}

func (w *writer) expr(e syntax.Expr) code {
	switch e := e.(type) {
	case *syntax.Number:
		text := strconv.FormatFloat(e.Value, 'g', -1, 64)
		if e.IsInt {
			text = strconv.Itoa(int(e.Value))
		}
		return code{text: text, isGoNumber: true}
	case *syntax.Variable:
		if v := w.vars[e.Name]; w.loop != nil && v != nil && !v.perRow && w.loopAssigns(e.Name) {
			refuse(e.Pos, "a loop whose steps read what others write")
		}
		return w.name(e.Pos, e.Name)
	case *syntax.Unary:
		if x := w.expr(e.X); e.Op == "-" && x.isGoNumber && x.text[0] != '-' {
			return code{text: "-" + x.text, isGoNumber: true}
		} else if e.Op != "!" {
			return expand(map[string]string{"-": "@1.Neg()", "+": "@1"}[e.Op], x)
		}
		return w.truthValue(e)
	case *syntax.Ternary:
		holds, sides := w.condition(e.Cond), w.exprs([]syntax.Expr{e.Then, e.Else})
		if x := expand("tensor.Select($1, @2, @3)", code{text: holds.truth(), perRow: holds.perRow}, sides[0], sides[1]); !x.perRow || e.Type().IsScalar() {
			return x
		}
	case *syntax.ArrayExpr, *syntax.RowVectorExpr:
		text := "tensor.Stack(0"
		for _, x := range w.exprs(syntax.Children(e)) {
			if text += ", " + x.tensor(); x.perRow {
				refuse(e.Position(), "a vector in each step of a loop")
			}
		}
		return code{text: text + ")"}
	case *syntax.Binary:
		return w.binary(e)
	case *syntax.Transpose:
		if e.Type().Is(syntax.Matrix) {
			return expand("@1.SwapAxes(-1, -2)", w.expr(e.X))
		}
		return w.expr(e.X)
	case *syntax.Indexed:
		return w.indexed(e)
	case *syntax.Call:
		return w.call(e)
	}
	refuse(e.Position(), "this expression")
	return code{}
}

// loopAssigns reports whether the loop being vectorized assigns to a variable.
func (w *writer) loopAssigns(name string) (found bool) {
	syntax.Walk(w.loop.Body, func(s syntax.Statement) bool {
		a, ok := s.(*syntax.Assignment)
		if ok && !found {
			assigned, _ := indexedVariable(a.LHS)
			found = assigned == name
		}
		return true
	})
	return found
}

// truthValue returns 1 where a condition holds, else 0.
func (w *writer) truthValue(e syntax.Expr) code {
	holds := w.condition(e)
	return code{text: holds.truth() + ".Float()", perRow: holds.perRow}
}

// name returns the code for a variable.
func (w *writer) name(at syntax.Pos, name string) code {
	v := w.vars[name]
	if x, ok := w.counter(name, 0); ok {
		return expand("$1.Float()", x)
	}
	switch {
	case v == nil || v.omitted:
		refuse(at, "%s, which has no value,", name)
	case v.block == nil: // an argument or a loop variable
	case v.block == w.Parameters:
		w.sample(v)
	case v.block == w.Data && v.Type.Type().Is(syntax.Int):
		return code{text: cmp.Or(w.sizes[name], v.code), isGoNumber: true}
	case v.code == "":
		w.initNaN(v)
	}
	return code{text: v.code, perRow: v.perRow, isGoNumber: v.isGoInt}
}

// counter returns a loop variable plus an offset, as I32. It reports false unless name is a loop variable that is a
// Value.
func (w *writer) counter(name string, plus int) (x code, ok bool) {
	switch v := w.vars[name]; {
	case w.loop != nil && name == w.loop.Name:
		x = code{text: "tensor.Iota(tensor.I32, 0, " + w.iterationCount() + ")", perRow: true}
		if first, err := strconv.Atoi(w.size(w.loop.From)); err == nil {
			plus += first
		} else {
			x.text += ".Add(" + w.size(w.loop.From) + ")"
		}
	case v != nil && v.isLoopIndex:
		x.text = v.code
	default:
		return x, false
	}
	if plus != 0 {
		x.text += fmt.Sprintf(".%s(%d)", map[bool]string{true: "Add", false: "Sub"}[plus > 0], max(plus, -plus))
	}
	return x, true
}

// iterationCount returns the number of iterations of the loop being vectorized.
func (w *writer) iterationCount() string {
	last := w.size(w.loop.To)
	switch first := minusOne(w.size(w.loop.From)); {
	case first == "0":
		return last
	case strings.ContainsAny(first, " -"):
		return last + "-(" + first + ")"
	default:
		return last + "-" + first
	}
}

// minusOne returns the code for n - 1.
func minusOne(n string) string {
	if k, err := strconv.Atoi(n); err == nil {
		return strconv.Itoa(k - 1)
	}
	return n + " - 1"
}

// span returns the zero-based, half-open bounds of a range along an axis of an array.
func (w *writer) span(array code, axis int, i syntax.Index) (from, to string) {
	from, to = "0", fmt.Sprintf("%s.Dim(%d)", array.text, axis)
	if i.From != nil {
		from = minusOne(w.size(i.From))
	}
	if i.To != nil {
		to = w.size(i.To)
	}
	return from, to
}

func (w *writer) size(e syntax.Expr) string {
	x := w.expr(e)
	if !x.isGoNumber {
		refuse(e.Position(), "a size or a range that is computed from elements of the data")
	}
	return x.text
}

// isRow reports whether e is x[i], where i is the variable of the loop being vectorized and covers all of x.
func (w *writer) isRow(e syntax.Expr) bool {
	x, ok := e.(*syntax.Indexed)
	if !ok || w.loop == nil || len(x.Indices) != 1 || nameOf(x.Indices[0].Expr) != w.loop.Name {
		return false
	}
	v := w.vars[nameOf(x.X)]
	if v == nil || v.perRow || !startsAtOne(w.loop) {
		return false
	}
	if v.argument {
		return v.code+".Dim(0)" == w.size(w.loop.To)
	}
	return w.size(sizesOf(v.Declaration)[0]) == w.size(w.loop.To)
}

// wholeVariable returns x if e is the variable x, or is x[i] as in isRow. Otherwise it returns nil.
func (w *writer) wholeVariable(e syntax.Expr) *variable {
	if w.isRow(e) {
		return w.vars[baseName(e)]
	}
	return w.vars[nameOf(e)]
}

func (w *writer) indexed(e *syntax.Indexed) code {
	first := &syntax.Indexed{X: e.X, Indices: e.Indices[:1]}
	var x code
	axis := 0 // the axis that the next index applies to
	by := e.Indices
	if w.isRow(first) {
		x, axis, by = w.name(e.Pos, nameOf(e.X)), 1, by[1:]
		x.perRow = true
	} else if x = w.expr(e.X); x.perRow {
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
		at := w.index(i.Expr)
		if at.perRow && (x.perRow || axis > 0 || i.Expr.Type().ArrayRank > 0) {
			refuse(i.Pos, "a second index that differs by row")
		}
		if axis == 0 {
			x = expand("@1.At($2)", x, at)
		} else {
			x = expand("@1.Take($2, "+strconv.Itoa(axis)+")", x, at)
		}
		if at.perRow || i.Expr.Type().ArrayRank > 0 {
			axis++
		}
	}
	return x
}

// index returns a zero-based index.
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
	if x.isGoNumber {
		return code{text: minusOne(x.text), isGoNumber: true}
	}
	if slices.Contains(slices.Collect(maps.Values(w.groups)), baseName(e)) {
		return x
	}
	return expand("@1.Sub(1).Convert(tensor.I32)", x)
}

func (w *writer) binary(e *syntax.Binary) code {
	if comparisons[e.Op] != "" {
		return w.truthValue(e)
	}
	x, y := w.expr(e.X), w.expr(e.Y)
	s, t := e.X.Type(), e.Y.Type()
	switch ints, op := e.Type().Kind == syntax.Int, strings.NewReplacer("%/%", "/", "./", "/").Replace(e.Op); {
	case e.Op == "\\" || e.Op == "/" && t.Is(syntax.Matrix):
		refuse(e.Pos, "this use of %s", e.Op)
	case x.isGoNumber && y.isGoNumber && ints:
		return code{text: "(" + x.text + " " + strings.TrimPrefix(op, ".") + " " + y.text + ")", isGoNumber: true}
	case ints && (op == "/" || op == "%"):
		return expand(map[string]string{"/": "@1.Div($2).Trunc()", "%": "@1.Rem($2)"}[op], x, y)
	case e.Op == "*" && x.perRow && !y.perRow && s.Is(syntax.RowVector) && t.Is(syntax.Vector):
	case (x.perRow || y.perRow) && !(s.IsScalar() && t.IsScalar()):
		refuse(e.Pos, "arithmetic with a vector in each step of a loop")
	}
	return w.operate(e.Op, s, t, x, y)
}

// operate returns x op y for operands of types s and t.
func (w *writer) operate(op string, s, t syntax.Type, x, y code) code {
	if op == "*" && !s.IsScalar() && !t.IsScalar() {
		switch {
		case s.Is(syntax.Vector):
			return expand("@1.Outer($2)", x, y)
		case t.Is(syntax.Vector):
			return expand("@1.Dot($2)", x, y)
		case s.Is(syntax.RowVector):
			return expand("@2.Transpose().Dot($1)", x, y)
		}
		return expand("@1.MatMul($2)", x, y)
	}
	method := map[string]string{"+": "Add", "-": "Sub", "*": "Mul", "/": "Div", "^": "Pow"}[strings.TrimPrefix(op, ".")]
	if s.Is(syntax.Int) && t.Is(syntax.Int) && op == "/" { // as in n /= 2
		return expand("@1.Div($2).Trunc()", x, y)
	}
	if x.isGoNumber && !y.isGoNumber && method != "Pow" {
		return expand("tensor."+method+"($1, $2)", x, y)
	}
	return expand("@1."+method+"($2)", x, y)
}
