package formula

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// operators maps binary operators and functions of two arguments to methods of tensor.Value.
var operators = map[string]string{"+": "Add", "-": "Sub", "*": "Mul", "/": "Div", "^": "Pow", "pmin": "Min",
	"pmax": "Max", "fmin": "Min", "fmax": "Max", "pow": "Pow", "atan2": "Atan2"}

var comparisons = map[string]string{"==": "Eq", "!=": "Ne", "<": "Lt", "<=": "Le", ">": "Gt", ">=": "Ge"}

// number compiles an arithmetic expression that has a value in each row.
func (b *builder) number(n *node) expr {
	e := b.operation(n)
	if b.recording != nil {
		b.recording.parts = append(b.recording.parts, subexpression{node: n, expr: e})
	}
	return e
}

// operation compiles the outermost operation of an expression, and its operands with number.
func (b *builder) operation(n *node) expr {
	switch n.op {
	case "column":
		return b.columnNumber(n)
	case "number":
		return lifted(n.value)
	case "call":
		return b.function(n)
	case "text":
		fail(n.at, "%s is a string, not a number", n)
	case "censored":
		return b.censoredByStatus(n.args[0])
	case "!":
		return method(b.truth(n.args[0]), "Not").then("Float")
	case "|", "||":
		return method(b.truth(n.args[0]), "Or", b.truth(n.args[1])).then("Float")
	case "&":
		return method(b.conjunct(n.args[0]), "Mul", b.conjunct(n.args[1]))
	case "%in%":
		return b.number(membership(n))
	case "%/%":
		return method(b.number(n.args[0]), "Div", b.operand(n.args[1])).then("Floor")
	case "%%":
		quotient := b.number(binaryNode("%/%", n.args[0], n.args[1]))
		return method(b.number(n.args[0]), "Sub", method(quotient, "Mul", b.operand(n.args[1])))
	case "dot", "intercept", "uncentred", "~":
		fail(n.at, "%s is not allowed inside a function or a nonlinear formula", n)
	}
	switch {
	case len(n.args) == 1:
		return method(b.number(n.args[0]), "Neg")
	case comparisons[n.op] != "" && n.args[1].op == "text":
		c := b.asFactor(n.args[0])
		return method(c.expr(), comparisons[n.op], b.level(c, n.args[1])).then("Float")
	case (n.op == "==" || n.op == "!=") && n.args[0].op == "text":
		return b.number(binaryNode(n.op, n.args[1], n.args[0]))
	case comparisons[n.op] != "":
		return method(b.number(n.args[0]), comparisons[n.op], b.operand(n.args[1])).then("Float")
	case n.op == "^" && n.args[1].String() == "2":
		return method(b.number(n.args[0]), "Square")
	case operators[n.op] == "":
		fail(n.at, "%s is not allowed inside a function", n.op)
	}
	return method(b.number(n.args[0]), operators[n.op], b.operand(n.args[1]))
}

// conjunct compiles an operand of &, which is a product and so takes only 0 and 1. A stored run keeps its product.
func (b *builder) conjunct(n *node) expr {
	x := b.indicator(n)
	if !b.isStored && b.current.nonlinearParams == nil && !n.isLogical() {
		b.require(x, n, binary, "an operand of &, unlike the comparison "+n.String()+" != 0,")
	}
	return x
}

// operand is number for the argument of a method, where a constant need not be lifted to a tensor.
func (b *builder) operand(n *node) expr {
	if n.op == "number" {
		return numberLiteral(n.value)
	}
	return b.number(n)
}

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
	switch x, isConstant := namedConstants[n.name]; {
	case c == nil && isConstant:
		return lifted(x)
	case c == nil:
		fail(n.at, "%s is not allowed here", n.name)
	case c.levels == nil && c.partial():
		fail(n.at, "%s has imputed values: write mi(%[1]s), as a term of its own or in an interaction", n.name)
	case c.levels == nil:
		return c.expr()
	}
	return b.factorNumber(c, n)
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
	reject := func(x float64, place string) {
		fail(source.at, "%s is %v in %s: remove the row or change the term", source, x, place)
	}
	if i := slices.IndexFunc(x, numeric.NotFinite); i >= 0 {
		reject(x[i], b.columns[0].rowName(i/(len(x)/b.rows)))
	}
	if len(x) == b.rows { // a basis is finite where its argument is
		inner, _, _ := unstandardised(e)
		b.checkBeyondSample(inner, numeric.IsFinite, reject)
	}
	return x
}

// evalRows evaluates an expression without parameters on the given values of the columns.
func evalRows(e expr, rows int, values func(*column) []float64) (x []float64) {
	const blockRows = 4096 // a spline has some 450 intermediate values in each row
	for first := 0; first < rows; first += blockRows {
		n := min(blockRows, rows-first)
		block := evalBlock(e, n, func(c *column) []float64 { return values(c)[first : first+n] })
		if x == nil {
			x = make([]float64, 0, len(block)/n*rows)
		}
		x = append(x, block...)
	}
	return x
}

func evalBlock(e expr, rows int, values func(*column) []float64) []float64 {
	x, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value {
		v := tensor.In(trace, e.eval(&scope{column: func(c *column) any {
			x := tensor.In(trace, tensor.Lift(values(c)))
			if c.levels != nil {
				return x.Convert(tensor.I32)
			}
			return x
		}})).Float()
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
func momentsOf(x []float64) moments { return weightedMoments(x, func(int) float64 { return 1 }) }

// weightedMoments is momentsOf with a positive weight for each value.
func weightedMoments(x []float64, weight func(i int) float64) moments {
	sum, squares, n := 0.0, 0.0, 0.0
	least, most := math.Inf(1), math.Inf(-1)
	for i, v := range x {
		if v == v {
			sum, n = sum+float64(weight(i)*v), n+weight(i)
			least, most = min(least, v), max(most, v)
		}
	}
	if least == most {
		return moments{least, 0}
	}
	mean := sum / n
	for i, v := range x {
		if v == v {
			squares += float64(weight(i) * (v - mean) * (v - mean))
		}
	}
	return moments{mean, math.Sqrt(squares / n)}
}

// logarithms returns the logarithms of x, with the same bits on every machine.
func logarithms(x ...float64) []float64 {
	out, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return tensor.In(trace, x).Log() }))
	return out
}
