package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// functions are those of the program's that have been written. One is written for each way to call it: with an int as a number of Go, or as a Value.
type functions struct {
	list []function
	open []*syntax.Function // that are being written
}

type function struct {
	of                *syntax.Function
	types, name, text string
}

// early is a return under a condition, by the variables of both.
type early struct{ holds, value string }

// callUser returns a call of one of the program's functions.
func (w *writer) callUser(at syntax.Place, f *syntax.Function, args []code) code {
	if f.Result.Is(syntax.Void) || strings.HasSuffix(f.Name, "_lp") || strings.HasSuffix(f.Name, "_jacobian") || slices.Contains(w.functions.open, f) {
		refuse(at, "%s, which returns nothing, adds to the log density or calls itself,", f.Name)
	}
	var types, texts []string
	rows := false
	for i, a := range args {
		if rows = rows || a.rows; a.rows && !ofNumbers(f, 0) {
			refuse(at, "a call of %s for each row", f.Name)
		}
		if a.number && f.Args[i].Type.Is(syntax.Int) {
			types, texts = append(types, "int"), append(texts, a.text)
		} else {
			types, texts = append(types, "tensor.Value"), append(texts, a.tensor())
		}
	}
	i := slices.IndexFunc(w.functions.list, func(g function) bool { return g.of == f && g.types == fmt.Sprint(types) })
	if i < 0 {
		i = w.define(f, types)
	}
	return code{text: w.functions.list[i].name + "(" + strings.Join(texts, ", ") + ")", rows: rows}
}

// ofNumbers reports whether a function has nothing but single numbers, and no loop: then its Go takes those of all rows at once.
func ofNumbers(f *syntax.Function, depth int) bool {
	const deepest = 20 // of calls, which may go round
	var plain func(e syntax.Expr) bool
	plain = func(e syntax.Expr) bool {
		if c, ok := e.(*syntax.Call); ok && c.User != nil && !ofNumbers(c.User, depth+1) {
			return false
		}
		return (e.Type().Scalar() || e.Type().Is(syntax.Text)) && !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !plain(x) })
	}
	all := depth < deepest && !slices.ContainsFunc(f.Args, func(a syntax.Argument) bool { return !a.Type.Scalar() })
	syntax.Walk(f.Body, func(s syntax.Statement) bool {
		_, loop := s.(*syntax.For)
		all = all && !loop && !slices.ContainsFunc(syntax.Expressions(s), func(e syntax.Expr) bool { return !plain(e) })
		return all
	})
	return all
}

// define writes a function, and returns its place in the list.
func (w *writer) define(f *syntax.Function, types []string) int {
	all := w.functions
	all.open = append(all.open, f)
	defer func() { all.open = all.open[:len(all.open)-1] }()
	own := newWriter(w.Program)
	own.functions, own.function = all, f
	var args []string
	for i, a := range f.Args {
		t := &syntax.Declared{Kind: a.Type.Kind, Array: make([]syntax.Expr, a.Type.Depth)}
		v := &variable{Declaration: &syntax.Declaration{Place: a.Place, Name: a.Name, Type: t}, code: own.fresh(a.Name), number: types[i] == "int", argument: true}
		own.vars[a.Name], args = v, append(args, v.code+" "+types[i])
	}
	own.statement(f.Body, f.Body)
	if !strings.HasPrefix(own.lines[len(own.lines)-1], "return ") {
		own.say("return %s", own.result(code{text: notANumber}))
	}
	name := "stan" + exported(f.Name) // no variable is called so
	for slices.ContainsFunc(all.list, func(g function) bool { return g.name == name }) {
		name += "_"
	}
	text := fmt.Sprintf("// %[1]s is %[2]s of the program.\nfunc %[1]s(%[3]s) tensor.Value {\n%[4]s\n}\n\n", name, f.Name, strings.Join(args, ", "), strings.Join(withoutUnused(own.lines), "\n"))
	all.list = append(all.list, function{f, fmt.Sprint(types), name, text})
	return len(all.list) - 1
}

// returns writes a return. One under a condition on values is kept for those that follow.
func (w *writer) returns(at syntax.Place, x code) {
	if w.loop != nil || w.depth > 0 && (w.when.text != "" || slices.ContainsFunc(w.variables(), func(v *variable) bool { return v.counts })) {
		refuse(at, "a return within this loop or branch")
	}
	if w.when.text == "" {
		w.say("return %s", w.result(x))
		return
	}
	e := early{w.fresh("ends"), w.fresh("result")}
	w.say("%s := %s", e.holds, w.when.text)
	w.say("%s := %s", e.value, x.tensor())
	w.early = append(slices.Clip(w.early), e)
}

// result returns x, unless an earlier return holds.
func (w *writer) result(x code) string {
	text := x.tensor()
	for _, e := range slices.Backward(w.early) {
		text = fmt.Sprintf("tensor.Select(%s, %s, %s)", e.holds, e.value, text)
	}
	return text
}

const notANumber = "tensor.Lift(math.NaN())"

// rejects writes a reject: the density is 0, and a function has no number.
func (w *writer) rejects(at syntax.Place) {
	switch {
	case w.function != nil:
		w.returns(at, code{text: notANumber})
	case w.loop != nil && !w.when.rows:
		refuse(at, "a reject that is the same in each step of a loop")
	default:
		w.factor(at, code{text: "tensor.Lift(math.Inf(-1))", rows: w.when.rows})
	}
}

// solution returns that of a differential equation, nil for other calls.
func (w *writer) solution(e *syntax.Call) *code {
	if !strings.HasPrefix(e.Name, "ode_") && !strings.HasPrefix(e.Name, "integrate_ode_") || e.Name == "ode_adjoint_tol_ctl" {
		return nil
	}
	args, settings := w.all(e.Args[1:]), ""
	if slices.ContainsFunc(args, func(a code) bool { return a.rows }) {
		refuse(e.Place, "an equation for each row")
	}
	rest, tolerances := args[3:], []code(nil)
	if strings.HasSuffix(e.Name, "_tol") {
		tolerances, rest = rest[:3], rest[3:]
	} else if strings.HasPrefix(e.Name, "integrate") {
		rest, tolerances = rest[:3], rest[3:]
	}
	if len(tolerances) > 0 && tolerances[0].number && tolerances[1].number {
		settings = filled("RelTol: $1, AbsTol: $2", tolerances)
	}
	method := "DormandPrince"
	if strings.Contains(e.Name, "bdf") {
		method = "Rosenbrock"
	}
	slope := w.callUser(e.Place, e.User, append([]code{{text: "time"}, {text: "state"}}, rest...))
	out := made(fmt.Sprintf("ode.Solve(func(time, state tensor.Value) tensor.Value { return %s }, $1, @2, $3, ode.%s{%s})", slope.text, method, settings), args[:3]...)
	return &out
}
