package formula

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// functions are those of a column, as what follows it in Go.
var functions = map[string]string{
	"I": "", "log": ".Log()", "exp": ".Exp()", "sqrt": ".Sqrt()", "abs": ".Abs()", "log1p": ".Log1p()", "expm1": ".Expm1()", "sin": ".Sin()", "cos": ".Cos()",
	"tan": ".Tan()", "tanh": ".Tanh()", "floor": ".Floor()", "ceiling": ".Ceil()", "inv_logit": ".Sigmoid()", "plogis": ".Sigmoid()",
	"log2": ".Log().Div(0.6931471805599453)", "log10": ".Log().Div(2.302585092994046)",
}

// operators are those between numbers, and the functions of two, as methods.
var operators = map[string]string{"+": "Add", "-": "Sub", "*": "Mul", "/": "Div", "^": "Pow", "&": "Mul", "pmin": "Min", "pmax": "Max"}

var comparisons = map[string]string{"==": "Eq", "!=": "Ne", "<": "Lt", "<=": "Le", ">": "Gt", ">=": "Ge"}

// scalings subtract the mean; true: and divide by the standard deviation.
var scalings = map[string]bool{"scale": true, "standardize": true, "standardise": true, "center": false, "centre": false}

// number returns the Go of an expression that has a number for each row.
func (b *builder) number(n *node) string {
	switch n.op {
	case "column":
		return b.columnNumber(n)
	case "number":
		return lifted(n.value)
	case "call":
		return b.function(n)
	case "text":
		fail(n.at, "%s is a text, and no number", n)
	}
	switch {
	case len(n.args) == 1:
		return b.number(n.args[0]) + ".Neg()"
	case comparisons[n.op] != "" && n.args[1].op == "text":
		c := b.fixedLevels(n.args[0])
		return fmt.Sprintf("%s.%s(%d).Float()", c.expr(), comparisons[n.op], b.level(c, n.args[1]))
	case comparisons[n.op] != "":
		return fmt.Sprintf("%s.%s(%s).Float()", b.number(n.args[0]), comparisons[n.op], b.operand(n.args[1]))
	case n.op == "^" && n.args[1].String() == "2":
		return b.number(n.args[0]) + ".Square()"
	case operators[n.op] == "":
		fail(n.at, "%s can't stand in a function", n.op)
	}
	return fmt.Sprintf("%s.%s(%s)", b.number(n.args[0]), operators[n.op], b.operand(n.args[1]))
}

// operand is number for an argument of a method, which may be a number as it is.
func (b *builder) operand(n *node) string {
	if n.op == "number" {
		return formatNumber(n.value)
	}
	return b.number(n)
}

// trueLabels are the second of two names that stand for 0 and 1.
var trueLabels = strings.Fields("true t yes y ja j wahr oui vrai si sí sì upper")

func (b *builder) columnNumber(n *node) string {
	if p := b.current.nonlinearParam(n.name); p != nil && p.value != "" {
		return p.value
	} else if p != nil {
		fail(n.at, "%s is a parameter of the curve, and can't stand in the terms of one", n.name)
	}
	if n.name == "pi" && (b.unversioned || b.column("pi") == nil) {
		return lifted(math.Pi)
	}
	c := b.column(n.name)
	switch {
	case c.levels == nil && c.partial():
		fail(n.at, "%s has values that are inferred: write mi(%[1]s), as a term of its own or in a product with :", n.name)
	case c.levels == nil:
		return c.expr()
	case len(c.levels) == 2 && slices.Contains(trueLabels, strings.ToLower(c.levels[0])): // as Stata's 1 Yes, 2 No
		c.field.Levels = c.levels
		return c.expr() + ".Eq(0).Float()"
	case len(c.levels) != 2 || !slices.Contains(trueLabels, strings.ToLower(c.levels[1])):
		fail(n.at, "%s has names, as %q, and no numbers; %[1]s == '%[2]s' is 1 where it has that one", n.name, c.levels[0])
	}
	c.field.Levels = c.levels
	return c.expr() + ".Float()"
}

func (b *builder) function(n *node) string {
	if method, ok := functions[n.name]; ok {
		return b.number(n.soleArgument()) + method
	}
	if divides, ok := scalings[n.name]; ok {
		x := b.number(n.soleArgument())
		m := momentsOf(b.compute(x, n.soleArgument()))
		if !divides {
			return fmt.Sprintf("%s.Sub(%s)", x, formatNumber(m.mean))
		} else if m.sd == 0 {
			fail(n.at, "%s is %v in all rows, and can't be scaled", n.soleArgument(), m.mean)
		}
		return fmt.Sprintf("%s.Sub(%s).Div(%s)", x, formatNumber(m.mean), formatNumber(m.sd*math.Sqrt(float64(b.rows)/float64(b.rows-1))))
	}
	if method := operators[n.name]; method != "" {
		a := n.arguments(2, "x", "y")
		return fmt.Sprintf("%s.%s(%s)", b.number(a["x"]), method, b.operand(a["y"]))
	}
	terms := slices.Concat(factorCalls, strings.Fields("poly bs ns me mi s t2 gp ar offset"))
	if n.isCall(terms...) {
		fail(n.at, "%s() is a term of its own, and can't stand here", n.name)
	}
	all := slices.Concat(slices.Sorted(maps.Keys(functions)), slices.Sorted(maps.Keys(scalings)), terms)
	if near := spelling.Nearest(n.name, all); near != "" {
		fail(n.at, "there is no function %s: is %s meant?", n.name, near)
	}
	fail(n.at, "there is no function %s: there are log, exp, sqrt, scale, I, poly, bs, ns, s, factor and more", n.name)
	return ""
}

// compute returns what Go that has no parameters makes of the run's data, row by row. It has to be finite; of is the term that it is for.
func (b *builder) compute(code string, of *node) []float64 {
	for _, c := range b.columns {
		if c.ident != "" && c.expr() == code {
			return c.numbers
		}
	}
	for _, p := range b.current.nonlinearParams {
		if mentions(of, p.name) {
			fail(of.at, "%s has the parameter %s, where only columns can stand", of, p.name)
		}
	}
	x := b.evalRows(code, b.rows, func(ident string) []float64 {
		return b.columns[slices.IndexFunc(b.columns, func(c *column) bool { return c.ident == ident })].numbers
	})
	if i := slices.IndexFunc(x, func(v float64) bool { return math.IsNaN(v) || math.IsInf(v, 0) }); i >= 0 {
		fail(of.at, "%s is %v in %s: leave the row out, or write another term", of, x[i], b.columns[0].rowName(i/(len(x)/b.rows)))
	}
	return x
}

// evalRows returns what Go makes of some rows.
func (b *builder) evalRows(code string, rows int, numbers func(ident string) []float64) []float64 {
	x, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value {
		s := scope{library: b.library, column: func(ident string) any { return tensor.In(trace, tensor.Lift(numbers(ident))) }}
		v := tensor.In(trace, s.value(expressionOf(code)))
		if v.Rank() == 0 {
			return v.BroadcastTo(rows)
		}
		return v
	}))
	return x
}

// moments are those of a column, with the divisor n as NumPy has it.
type moments struct{ mean, sd float64 }

// momentsOf returns those of the numbers that are not missing.
func momentsOf(x []float64) moments {
	sum, squares, n := 0.0, 0.0, 0.0
	least, most := math.Inf(1), math.Inf(-1)
	for _, v := range x {
		if v == v {
			sum, n, least, most = sum+v, n+1, min(least, v), max(most, v)
		}
	}
	if least == most {
		return moments{least, 0}
	}
	mean := sum / n
	for _, v := range x {
		if v == v {
			squares += float64((v - mean) * (v - mean))
		}
	}
	return moments{mean, math.Sqrt(squares / n)}
}

// logarithms returns those of some numbers, with the same bits on every machine.
func logarithms(x ...float64) []float64 {
	out, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return tensor.In(trace, x).Log() }))
	return out
}
