package formula

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Constants: arithmetic on numbers, R's vectors, and summaries of the fitted data such as mean(x).

// namedConstants are R's. Within a term, a column of the same name hides them.
var namedConstants = map[string]float64{"TRUE": 1, "T": 1, "True": 1, "FALSE": 0, "F": 0, "False": 0, "pi": math.Pi}

// constant returns the value of a finite constant expression, such as -2 or log(12).
func (n *node) constant() float64 {
	x := n.extendedConstant()
	if math.IsNaN(x) || math.IsInf(x, 0) {
		fail(n.at, "%s is not a finite number", n)
	}
	return x
}

// extendedConstant is constant, but allows Inf.
func (n *node) extendedConstant() float64 {
	unary := map[string]func(tensor.Value) tensor.Value{"log": tensor.Value.Log, "exp": tensor.Value.Exp, "sqrt": tensor.Value.Sqrt}
	switch {
	case n.op == "number":
		return n.value
	case n.op == "column" && n.name == "pi":
		return math.Pi
	case n.op == "column" && n.name == "Inf":
		return math.Inf(1)
	case n.op == "-" && len(n.args) == 1:
		return -n.args[0].extendedConstant()
	case n.op == "call" && unary[n.name] != nil:
		return mapValues([]float64{n.soleArgument().constant()}, unary[n.name])[0]
	case !slices.Contains([]string{"+", "-", "*", "/", "^"}, n.op):
		fail(n.at, "%s is not a number", n)
	}
	x, y := n.args[0].constant(), n.args[1].constant()
	if n.op == "^" {
		return mapValues([]float64{x}, func(x tensor.Value) tensor.Value { return x.Pow(y) })[0]
	}
	return map[string]float64{"+": x + y, "-": x - y, "*": x * y, "/": x / y}[n.op]
}

// isInfinite reports whether n is Inf or -Inf.
func (n *node) isInfinite() bool { return n.String() == "Inf" || n.String() == "-Inf" }

// maxSequence limits the length of 1:n and seq().
const maxSequence = 1000

// sequence returns the elements of from:to or seq(from, to, by, length.out).
func (n *node) sequence() (elements []*node) {
	a := arguments{}
	if n.op == ":" {
		a["from"], a["to"] = n.args[0], n.args[1]
	} else {
		a = n.arguments(2, "from", "to", "by", "length.out")
	}
	from, to := a["from"].constant(), a["to"].constant()
	by, length := math.Copysign(1, to-from), float64(a.integer("length.out", 0, 2, maxSequence))
	if length > 0 {
		by = (to - from) / (length - 1)
	} else if a["by"] != nil {
		by = a["by"].constant()
	}
	const fuzz = 1e-10 // as in R's seq
	if length = math.Floor((to-from)/by+fuzz) + 1; !(length >= 1 && length <= maxSequence) {
		fail(n.at, "%s must have from 1 to %d elements", n, maxSequence)
	}
	for i := range int(length) {
		x := from + float64(float64(i)*by)
		if math.Abs(x-to) < fuzz*math.Abs(by) {
			x = to
		}
		elements = append(elements, numberNode(x, n.at))
	}
	return elements
}

// summaryCalls are the functions that reduce a column to a number.
var summaryCalls = []string{"mean", "sd", "var", "median", "min", "max", "quantile"}

// summary returns the values of one of the summaryCalls for the fitted rows. New rows reuse them.
func (b *builder) summary(n *node) (values []float64) {
	names := []string{"x", "na.rm"}
	if n.isCall("quantile") {
		names = []string{"x", "probs", "na.rm"}
	} else if plain, _ := n.split("x", "na.rm"); len(plain) > 1 && n.isCall("min", "max") {
		fail(n.at, "%s() of several arguments is not supported: p%[1]s(a, b) compares them in each row", n.name)
	}
	a := n.arguments(1, names...)
	e := b.number(a["x"])
	x := b.compute(e, a["x"])
	m, extremes := b.momentsIn(e, x), b.extremes(e, x)
	sd := m.sd * math.Sqrt(float64(b.total())/float64(max(1, b.total()-1)))
	known := map[string]float64{"mean": m.mean, "sd": sd, "var": sd * sd, "min": slices.Min(extremes), "max": slices.Max(extremes)}
	if value, ok := known[n.name]; ok {
		return []float64{value}
	}
	probs := map[string][]float64{"median": {0.5}, "quantile": {0, 0.25, 0.5, 0.75, 1}}[n.name]
	if a["probs"] != nil {
		probs = b.constants(a["probs"])
	}
	for _, p := range probs {
		if !closedUnit.contains(p) {
			fail(a["probs"].at, "the probabilities of quantile() must be %s, not %v", closedUnit, p)
		}
	}
	return b.quantiles(e, slices.Sorted(slices.Values(x)), probs)
}

// constants returns the values of a vector of constants and summaries. They may be infinite.
func (b *builder) constants(n *node) (values []float64) {
	if n.op == "/" && len(n.args[0].elements()) > 1 { // 0:4 / 4
		for _, x := range b.constants(n.args[0]) {
			values = append(values, x/n.args[1].constant())
		}
		return values
	}
	for _, element := range n.elements() {
		if element.isCall(summaryCalls...) {
			values = append(values, b.summary(element)...)
		} else if element.isInfinite() {
			values = append(values, element.extendedConstant())
		} else {
			values = append(values, element.constant())
		}
	}
	return values
}

// scalar returns the value of a finite constant or summary.
func (b *builder) scalar(n *node) float64 {
	values := b.constants(n)
	if len(values) != 1 || math.IsInf(values[0], 0) {
		fail(n.at, "%s must be one finite number", n)
	}
	return values[0]
}
