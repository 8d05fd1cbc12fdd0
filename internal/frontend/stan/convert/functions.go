package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// functions holds the user-defined functions written so far. A function is written once for each combination of its int
// arguments being Go ints or Values.
type functions struct {
	list       []function
	inProgress []*syntax.Function // to detect recursion
}

type function struct {
	of                *syntax.Function
	types, name, text string
}

// earlyReturn is a conditional return, given by the Go variables of its condition and its value.
type earlyReturn struct{ holds, value string }

// callUser returns a call of a user-defined function.
func (w *writer) callUser(at syntax.Pos, f *syntax.Function, args []code) code {
	if f.Result.Is(syntax.Void) || strings.HasSuffix(f.Name, "_lp") || strings.HasSuffix(f.Name, "_jacobian") || slices.Contains(w.functions.inProgress, f) {
		refuse(at, "%s, which returns nothing, adds to the log density or calls itself,", f.Name)
	}
	var types, texts []string
	rows := false
	for i, a := range args {
		if rows = rows || a.perRow; a.perRow && !isScalarFunction(f, 0) {
			refuse(at, "a call of %s for each row", f.Name)
		}
		if a.isGoNumber && f.Args[i].Type.Is(syntax.Int) {
			types, texts = append(types, "int"), append(texts, a.text)
		} else {
			types, texts = append(types, "tensor.Value"), append(texts, a.tensor())
		}
	}
	i := slices.IndexFunc(w.functions.list, func(g function) bool { return g.of == f && g.types == fmt.Sprint(types) })
	if i < 0 {
		i = w.define(f, types)
	}
	return code{text: w.functions.list[i].name + "(" + strings.Join(texts, ", ") + ")", perRow: rows}
}

// isScalarFunction reports whether a function uses only scalars and has no loop. Its Go code then works on all rows at
// once.
func isScalarFunction(f *syntax.Function, depth int) bool {
	const deepest = 20 // call depth, in case of recursion
	var plain func(e syntax.Expr) bool
	plain = func(e syntax.Expr) bool {
		if c, ok := e.(*syntax.Call); ok && c.UserFunc != nil && !isScalarFunction(c.UserFunc, depth+1) {
			return false
		}
		return (e.Type().IsScalar() || e.Type().Is(syntax.StringKind)) && !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !plain(x) })
	}
	all := depth < deepest && !slices.ContainsFunc(f.Args, func(a syntax.Argument) bool { return !a.Type.IsScalar() })
	syntax.Walk(f.Body, func(s syntax.Statement) bool {
		_, loop := s.(*syntax.For)
		all = all && !loop && !slices.ContainsFunc(syntax.Expressions(s), func(e syntax.Expr) bool { return !plain(e) })
		return all
	})
	return all
}

// define writes a function and returns its index in the list.
func (w *writer) define(f *syntax.Function, types []string) int {
	all := w.functions
	all.inProgress = append(all.inProgress, f)
	defer func() { all.inProgress = all.inProgress[:len(all.inProgress)-1] }()
	own := newWriter(w.Program)
	own.functions, own.function = all, f
	var args []string
	for i, a := range f.Args {
		t := &syntax.SizedType{Kind: a.Type.Kind, ArrayDims: make([]syntax.Expr, a.Type.ArrayRank)}
		v := &variable{Declaration: &syntax.Declaration{Pos: a.Pos, Name: a.Name, Type: t}, code: own.fresh(a.Name), isGoInt: types[i] == "int", argument: true}
		own.vars[a.Name], args = v, append(args, v.code+" "+types[i])
	}
	own.statement(f.Body, f.Body)
	if !strings.HasPrefix(own.lines[len(own.lines)-1], "return ") {
		own.emit("return %s", own.result(code{text: notANumber}))
	}
	name := "stan" + exported(f.Name) // fresh reserves this prefix
	for name == lbetaName || name == lchooseName || slices.ContainsFunc(all.list, func(g function) bool { return g.name == name }) {
		name += "_"
	}
	text := fmt.Sprintf("// %[1]s is %[2]s of the program.\nfunc %[1]s(%[3]s) tensor.Value {\n%[4]s\n}\n\n", name, f.Name, strings.Join(args, ", "), strings.Join(withoutUnused(own.lines), "\n"))
	all.list = append(all.list, function{f, fmt.Sprint(types), name, text})
	return len(all.list) - 1
}

// returnStmt writes a return statement. A return under a mask is saved, and applied by the returns that follow.
func (w *writer) returnStmt(at syntax.Pos, x code) {
	if w.loop != nil || w.depth > 0 && (w.mask.text != "" || slices.ContainsFunc(w.variables(), func(v *variable) bool { return v.isLoopIndex })) {
		refuse(at, "a return within this loop or branch")
	}
	if w.mask.text == "" {
		w.emit("return %s", w.result(x))
		return
	}
	e := earlyReturn{w.fresh("ends"), w.fresh("result")}
	w.emit("%s := %s", e.holds, w.mask.text)
	w.emit("%s := %s", e.value, x.tensor())
	w.earlyReturns = append(slices.Clip(w.earlyReturns), e)
}

// result returns x, unless the condition of an earlier return holds.
func (w *writer) result(x code) string {
	text := x.tensor()
	for _, e := range slices.Backward(w.earlyReturns) {
		text = fmt.Sprintf("tensor.Select(%s, %s, %s)", e.holds, e.value, text)
	}
	return text
}

const notANumber = "tensor.Lift(math.NaN())"

// reject writes a reject statement: the density becomes 0, or a function returns NaN.
func (w *writer) reject(at syntax.Pos) {
	switch {
	case w.function != nil:
		w.returnStmt(at, code{text: notANumber})
	case w.loop != nil && !w.mask.perRow:
		refuse(at, "a reject that is the same in each step of a loop")
	default:
		w.factor(at, code{text: "tensor.Lift(math.Inf(-1))", perRow: w.mask.perRow})
	}
}

// odeCall converts a call of an ODE solver. It returns nil for other calls.
func (w *writer) odeCall(e *syntax.Call) *code {
	isODE := strings.HasPrefix(e.Name, "ode_") || strings.HasPrefix(e.Name, "integrate_ode")
	if !isODE || !e.PassesFunction() || e.Name == "ode_adjoint_tol_ctl" {
		return nil
	}
	args, settings := w.exprs(e.Args[1:]), fmt.Sprintf("Function: %q", e.Name)
	if slices.ContainsFunc(args, func(a code) bool { return a.perRow }) {
		refuse(e.Pos, "an equation for each row")
	}
	rest, tolerances := args[3:], []code(nil)
	if strings.HasSuffix(e.Name, "_tol") {
		tolerances, rest = rest[:3], rest[3:]
	} else if strings.HasPrefix(e.Name, "integrate") {
		rest, tolerances = rest[:3], rest[3:]
	}
	if slices.ContainsFunc(tolerances, func(a code) bool { return !a.isGoNumber }) {
		refuse(e.Pos, "a solver whose tolerances are not literal numbers")
	}
	if len(tolerances) > 0 {
		settings += substitute(", RelTol: $1, AbsTol: $2, MaxSteps: $3", tolerances)
	}
	slope := w.callUser(e.Pos, e.UserFunc, append([]code{{text: "time"}, {text: "state"}}, rest...))
	out := expand(fmt.Sprintf("ode.Solve(func(time, state tensor.Value) tensor.Value { return %s }, $1, @2, $3, ode.Stan{%s})", slope.text, settings), args[:3]...)
	return &out
}
