package formula

import (
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/dataset"
)

// The functions that a term or a nonlinear formula may call, with the names of R and of Stan.

// functions maps the elementwise functions of a formula to methods of tensor.Value.
var functions = map[string]string{
	"I": "", "log": "Log", "exp": "Exp", "sqrt": "Sqrt", "abs": "Abs", "log1p": "Log1p", "expm1": "Expm1",
	"sin": "Sin", "cos": "Cos", "tan": "Tan", "tanh": "Tanh", "floor": "Floor", "ceiling": "Ceil",
	"inv_logit": "Sigmoid", "plogis": "Sigmoid", "log2": "Log", "log10": "Log", "fabs": "Abs", "sign": "Sign",
	"trunc": "Trunc", "square": "Square", "inv": "Reciprocal", "lgamma": "Lgamma", "log1p_exp": "Softplus",
}

// logBases holds the natural logarithm of the base of log2 and log10.
var logBases = map[string]float64{"log2": math.Ln2, "log10": math.Ln10}

// definitions holds the functions of x that are written in terms of others.
var definitions = map[string]string{
	"asin": "atan2(x, sqrt(1 - x^2))", "acos": "atan2(sqrt(1 - x^2), x)", "atan": "atan2(x, 1)",
	"sinh": "(expm1(x) - expm1(-x)) / 2", "cosh": "(exp(x) + exp(-x)) / 2",
	"asinh": "ifelse(x < 0, -1, 1) * log(abs(x) + sqrt(x^2 + 1))", "atanh": "(log1p(x) - log1p(-x)) / 2",
	"logit": "log(x) - log1p(-x)", "qlogis": "log(x) - log1p(-x)", "step": "x >= 0", "as.logical": "x != 0",
}

// scalings lists the functions that subtract the mean, and whether they also divide by the standard deviation.
var scalings = map[string]bool{"scale": true, "standardize": true, "standardise": true, "center": false, "centre": false}

var (
	conditionalCalls = []string{"ifelse", "if_else"}
	conversionCalls  = []string{"as.numeric", "as.double", "as.integer"}
	// termCalls cannot be part of arithmetic.
	termCalls = strings.Fields("poly bs ns me mi s t2 te gp ar ma arma unstr cs offset")
)

// function compiles a call that has a numeric value in each row.
func (b *builder) function(n *node) expr {
	name, isElementwise := functions[n.name]
	_, isScaling := scalings[n.name]
	switch {
	case n.isCall("log") && len(n.args) > 1:
		a := n.arguments(2, "x", "base")
		return method(b.number(a["x"]), "Log").then("Div", method(b.number(a["base"]), "Log"))
	case isElementwise && name == "":
		return b.number(n.soleArgument())
	case isElementwise && logBases[n.name] != 0:
		return method(b.number(n.soleArgument()), name).then("Div", logBases[n.name])
	case isElementwise:
		return method(b.number(n.soleArgument()), name)
	case isScaling:
		return b.scaled(n)
	case operators[n.name] != "":
		a := n.arguments(2, "x", "y")
		return method(b.number(a["x"]), operators[n.name], b.operand(a["y"]))
	case definitions[n.name] != "":
		return b.number(b.expanded(n))
	case n.isCall("pnorm", "Phi"):
		return call("regress.Probit", b.number(n.soleArgument())).then("Sigmoid")
	case n.isCall("round"):
		a := n.arguments(1, "x", "digits")
		if a["digits"] == nil {
			return method(b.number(a["x"]), "Round")
		}
		unit := powerOfTen(int(max(-15, min(15, a["digits"].constant()))))
		return method(b.number(a["x"]), "Mul", unit).then("Round").then("Div", unit)
	case n.isCall(conditionalCalls...):
		a := n.arguments(3, "test", "yes", "no")
		return call("tensor.Select", b.truth(a["test"]), b.number(a["yes"]), b.number(a["no"]))
	case n.isCall(conversionCalls...):
		return b.asNumeric(n)
	case n.isCall(summaryCalls...):
		return lifted(b.scalar(n))
	case n.isCall(factorCalls...) && !n.isCall("mo"), n.isCall("cut"), n.isCall(interactionCalls...):
		fail(n.at, "%s() is a factor, not a number: make it a term of its own, or take its codes with as.numeric()", n.name)
	}
	rejectUnknown(n)
	fail(n.at, "%s() must be a term of its own", n.name)
	return nil
}

// expanded returns the definition of a function, applied to its argument.
func (b *builder) expanded(n *node) *node {
	body := (&parser{text: []rune(definitions[n.name])}).parseAll("").substituted("x", n.soleArgument())
	if b.expansions++; b.expansions > 100*maxTerms { // each level of nesting multiplies the size
		fail(n.at, "%s() is nested too deeply", n.name)
	}
	return body
}

// rejectUnknown fails for a call of a function that formulas lack, or with an argument that they lack.
func rejectUnknown(n *node) {
	rejectListed(unsupportedFunctions, n.at, "%s()", n.name)
	if n.isCall("gr", "mm") {
		fail(n.at, "%s() belongs after the bar of a random effect: (1 | %s)", n.name, n)
	}
	all := slices.Concat(slices.Sorted(maps.Keys(functions)), slices.Sorted(maps.Keys(scalings)),
		slices.Sorted(maps.Keys(definitions)), slices.Sorted(maps.Keys(operators)), factorCalls, termCalls, fieldCalls,
		conditionalCalls, conversionCalls, summaryCalls, interactionCalls, strings.Fields("pnorm Phi round cut"))
	if n.isCall(all...) {
		return
	}
	if n.isCall(additionTerms...) || n.isCall("Surv") {
		fail(n.at, "%s() belongs on the left side of ~, as in Surv(time, event) ~ x or y | weights(w) ~ x", n.name)
	}
	const shortest = 4 // shorter names are within one letter of some function by chance
	if near := spelling.Nearest(n.name, all); near != "" && (len(n.name) >= shortest || strings.EqualFold(near, n.name)) {
		fail(n.at, "unknown function %s: did you mean %s?", n.name, near)
	}
	fail(n.at, "unknown function %s: %s, or use log, exp, sqrt, scale, I, ifelse, cut, factor, poly, ns, s and the like",
		n.name, addColumn)
}

// scaled compiles scale(x, center, scale). As in R, each option is TRUE, FALSE or a number, and the scale of a column
// that is not centred at its mean is its root mean square.
func (b *builder) scaled(n *node) expr {
	a := n.arguments(1, "x", "center", "scale")
	x := b.number(a["x"])
	m := b.momentsIn(x, b.compute(x, a["x"]))
	centre := m.mean
	if given := a["center"]; given != nil && !given.isBoolean() {
		centre = b.scalar(given)
	} else if !a.booleanOr("center", true) {
		centre = 0
	}
	x, spread := method(x, "Sub", centre), m.sd
	if centre != m.mean {
		spread = moments{m.mean - centre, m.sd}.rms()
	}
	switch given := a["scale"]; {
	case given != nil && !given.isBoolean():
		return method(x, "Div", b.scalar(given))
	case !a.booleanOr("scale", scalings[n.name]):
		return x
	case spread == 0 || b.rows == 1:
		fail(n.at, "%s is %v in all rows and cannot be scaled", a["x"], m.mean)
	}
	return method(x, "Div", spread*math.Sqrt(float64(b.total())/float64(b.total()-1)))
}

// asNumeric compiles as.numeric(x). As in R, a factor becomes its codes from 1, a logical column 0 or 1, and labelled
// numbers or numeric text their values.
func (b *builder) asNumeric(n *node) expr {
	x, values := n.soleArgument(), expr(nil)
	if x.isCall("as.character") { // the idiom for a factor whose labels are numbers
		x = x.soleArgument()
		if c, ok := b.factor(x); ok && areNumbers(c.levels) {
			return call("tensor.Lift", parseNumbers(c.levels)).then("At", c.expr())
		}
	} else if c, ok := b.factor(x); ok {
		if c.reference != 0 {
			fail(x.at, "%s() of relevel() is not supported: set the order with factor(g, levels = c(…))", n.name)
		}
		if x.op == "column" {
			values = b.levelValues(c.column, x.at)
		}
		if values == nil && (!isLogical(c.levels) || c.data.Declared.Is(dataset.DeclaredFactor)) {
			return b.factorCodes(c.column, x)
		}
	}
	if values == nil {
		values = b.number(x)
	}
	if n.isCall("as.integer") {
		return method(values, "Trunc")
	}
	return values
}

// truth compiles a condition. As in R, every number but 0 is true.
func (b *builder) truth(n *node) expr {
	x := b.indicator(n)
	if c := asCall(x, "Float"); c != nil && asCall(c.receiver, "Eq", "Ne", "Lt", "Le", "Gt", "Ge", "Or", "Not") != nil {
		return c.receiver
	}
	return method(x, "Ne", 0)
}

// membership rewrites x %in% c(a, b) as x == a | x == b.
func membership(n *node) *node {
	var tests []*node
	for _, element := range n.args[1].elements() {
		tests = append(tests, binaryNode("==", n.args[0], element))
	}
	if tests == nil {
		fail(n.at, "%%in%% needs at least one value")
	}
	return joined("|", tests)
}
