package formula

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// functions maps the elementwise functions of a formula to methods of tensor.Value.
var functions = map[string]string{
	"I": "", "log": "Log", "exp": "Exp", "sqrt": "Sqrt", "abs": "Abs", "log1p": "Log1p", "expm1": "Expm1",
	"sin": "Sin", "cos": "Cos", "tan": "Tan", "tanh": "Tanh", "floor": "Floor", "ceiling": "Ceil",
	"inv_logit": "Sigmoid", "plogis": "Sigmoid", "log2": "Log", "log10": "Log",
}

// logBases holds the natural logarithm of the base of log2 and log10.
var logBases = map[string]float64{"log2": math.Ln2, "log10": math.Ln10}

// operators maps binary operators and functions of two arguments to methods of tensor.Value.
var operators = map[string]string{"+": "Add", "-": "Sub", "*": "Mul", "/": "Div", "^": "Pow", "&": "Mul", "pmin": "Min",
	"pmax": "Max"}

var comparisons = map[string]string{"==": "Eq", "!=": "Ne", "<": "Lt", "<=": "Le", ">": "Gt", ">=": "Ge"}

// scalings lists the functions that subtract the mean, and whether they also divide by the standard deviation.
var scalings = map[string]bool{"scale": true, "standardize": true, "standardise": true, "center": false, "centre": false}

// number compiles an arithmetic expression that has a value in each row.
func (b *builder) number(n *node) expr {
	switch n.op {
	case "column":
		return b.columnNumber(n)
	case "number":
		return lifted(n.value)
	case "call":
		return b.function(n)
	case "text":
		fail(n.at, "%s is a string, not a number", n)
	}
	switch {
	case len(n.args) == 1:
		return method(b.number(n.args[0]), "Neg")
	case comparisons[n.op] != "" && n.args[1].op == "text":
		c := b.fixedLevels(n.args[0])
		return method(c.expr(), comparisons[n.op], b.level(c, n.args[1])).then("Float")
	case comparisons[n.op] != "":
		return method(b.number(n.args[0]), comparisons[n.op], b.operand(n.args[1])).then("Float")
	case n.op == "^" && n.args[1].String() == "2":
		return method(b.number(n.args[0]), "Square")
	case operators[n.op] == "":
		fail(n.at, "%s is not allowed inside a function", n.op)
	}
	return method(b.number(n.args[0]), operators[n.op], b.operand(n.args[1]))
}

// operand is number for the argument of a method, where a constant need not be lifted to a tensor.
func (b *builder) operand(n *node) expr {
	if n.op == "number" {
		return numberLiteral(n.value)
	}
	return b.number(n)
}

// trueLabels are the levels of a two-level factor that count as 1 in arithmetic.
var trueLabels = strings.Fields("true t yes y ja j wahr oui vrai si sí sì upper")

func (b *builder) columnNumber(n *node) expr {
	if p := b.current.nonlinearParam(n.name); p != nil && p.value != nil {
		return p.value
	} else if p != nil {
		fail(n.at, "%s is a nonlinear parameter and cannot appear in the terms of one", n.name)
	}
	if n.name == "pi" && (b.unversioned || b.column("pi") == nil) {
		return lifted(math.Pi)
	}
	c := b.column(n.name)
	switch {
	case c.levels == nil && c.partial():
		fail(n.at, "%s has imputed values: write mi(%[1]s), as a term of its own or in an interaction", n.name)
	case c.levels == nil:
		return c.expr()
	case len(c.levels) == 2 && slices.Contains(trueLabels, strings.ToLower(c.levels[0])): // as in Stata's 1 Yes, 2 No
		c.field.Levels = c.levels
		return method(c.expr(), "Eq", 0).then("Float")
	case len(c.levels) != 2 || !slices.Contains(trueLabels, strings.ToLower(c.levels[1])):
		fail(n.at, "%s is a factor, with levels such as %q, not a number; %[1]s == '%[2]s' is that level's indicator",
			n.name, c.levels[0])
	}
	c.field.Levels = c.levels
	return method(c.expr(), "Float")
}

func (b *builder) function(n *node) expr {
	if name, ok := functions[n.name]; ok {
		x := b.number(n.soleArgument())
		if name != "" {
			x = method(x, name)
		}
		if base, ok := logBases[n.name]; ok {
			x = method(x, "Div", base)
		}
		return x
	}
	if divides, ok := scalings[n.name]; ok {
		x := b.number(n.soleArgument())
		m := momentsOf(b.compute(x, n.soleArgument()))
		if !divides {
			return method(x, "Sub", m.mean)
		} else if m.sd == 0 {
			fail(n.at, "%s is %v in all rows and cannot be scaled", n.soleArgument(), m.mean)
		}
		return method(x, "Sub", m.mean).then("Div", m.sd*math.Sqrt(float64(b.rows)/float64(b.rows-1)))
	}
	if name := operators[n.name]; name != "" {
		a := n.arguments(2, "x", "y")
		return method(b.number(a["x"]), name, b.operand(a["y"]))
	}
	terms := slices.Concat(factorCalls, strings.Fields("poly bs ns me mi s t2 gp ar offset"))
	if n.isCall(terms...) {
		fail(n.at, "%s() must be a term of its own", n.name)
	}
	all := slices.Concat(slices.Sorted(maps.Keys(functions)), slices.Sorted(maps.Keys(scalings)), terms)
	if near := spelling.Nearest(n.name, all); near != "" {
		fail(n.at, "unknown function %s: did you mean %s?", n.name, near)
	}
	fail(n.at, "unknown function %s: the functions are log, exp, sqrt, scale, I, poly, bs, ns, s, factor and more", n.name)
	return nil
}

// compute evaluates an expression without parameters on the model frame, in row-major order. It fails unless all
// values are finite; source is the part of the formula that errors point to.
func (b *builder) compute(e expr, source *node) []float64 {
	if ref, ok := e.(columnRef); ok {
		return ref.column.numbers
	}
	for _, p := range b.current.nonlinearParams {
		if mentions(source, p.name) {
			fail(source.at, "%s contains the parameter %s, but only columns are allowed here", source, p.name)
		}
	}
	x := evalRows(e, b.rows, func(c *column) []float64 { return c.numbers })
	if i := slices.IndexFunc(x, func(v float64) bool { return math.IsNaN(v) || math.IsInf(v, 0) }); i >= 0 {
		fail(source.at, "%s is %v in %s: remove the row or change the term",
			source, x[i], b.columns[0].rowName(i/(len(x)/b.rows)))
	}
	return x
}

// evalRows evaluates an expression without parameters on the given values of the columns.
func evalRows(e expr, rows int, values func(*column) []float64) []float64 {
	x, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value {
		v := tensor.In(trace, e.eval(&scope{column: func(c *column) any { return tensor.In(trace, tensor.Lift(values(c))) }}))
		if v.Rank() == 0 {
			return v.BroadcastTo(rows)
		}
		return v
	}))
	return x
}

// moments holds a mean and a standard deviation with divisor n, as in NumPy.
type moments struct{ mean, sd float64 }

// momentsOf returns the moments of the values that are not missing.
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

// logarithms returns the logarithms of x, with the same bits on every machine.
func logarithms(x ...float64) []float64 {
	out, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return tensor.In(trace, x).Log() }))
	return out
}
