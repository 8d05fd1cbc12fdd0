package hypothesis

import (
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// The values of expressions, and the functions of them.

// value has the draws of an expression.
type value struct {
	elements [][]float64 // [element][draw], chain after chain; 1 and 0 for true and false
	labels   []string    // of the elements; nil for a scalar
	constant bool        // it depends on no parameter

	logical    bool
	estimate   [][]float64 // of a comparison: the quantity that it is about
	difference bool        // that quantity is the left side minus the right side
	equality   bool        // the comparison is =
}

// apply returns f of each draw.
func (v value) apply(f func(float64) float64) value {
	return combine(v, v, func(x, _ float64) float64 { return f(x) })
}

// combine returns f of each pair of draws. The values have equally many elements, or one of them is a scalar.
func combine(a, b value, f func(x, y float64) float64) value {
	out := value{labels: a.labels, constant: a.constant && b.constant}
	if len(b.labels) > len(a.labels) {
		out.labels = b.labels
	}
	for i := range max(len(a.elements), len(b.elements)) {
		xs, ys := a.elements[min(i, len(a.elements)-1)], b.elements[min(i, len(b.elements)-1)]
		draws := make([]float64, len(xs))
		for d := range draws {
			draws[d] = f(xs[d], ys[d])
		}
		out.elements = append(out.elements, draws)
	}
	return out
}

// reduce returns f of the elements of all arguments, for each draw.
func reduce(args []value, f func([]float64) float64) value {
	var all [][]float64
	out := value{constant: true}
	for _, a := range args {
		all, out.constant = append(all, a.elements...), out.constant && a.constant
	}
	draws, across := make([]float64, len(all[0])), make([]float64, len(all))
	for d := range draws {
		for i := range all {
			across[i] = all[i][d]
		}
		draws[d] = f(across)
	}
	out.elements = [][]float64{draws}
	return out
}

// predicate turns a test into a function whose result is 1, 0, or NaN if an operand is NaN.
func predicate(test func(x, y float64) bool) func(x, y float64) float64 {
	return func(x, y float64) float64 {
		switch {
		case math.IsNaN(x) || math.IsNaN(y):
			return math.NaN()
		case test(x, y):
			return 1
		}
		return 0
	}
}

var operators = map[string]func(x, y float64) float64{
	"+":  func(x, y float64) float64 { return x + y },
	"-":  func(x, y float64) float64 { return x - y },
	"*":  func(x, y float64) float64 { return x * y },
	"/":  func(x, y float64) float64 { return x / y },
	"^":  math.Pow,
	"&":  math.Min,
	"|":  math.Max,
	"<":  predicate(func(x, y float64) bool { return x < y }),
	"<=": predicate(func(x, y float64) bool { return x <= y }),
	">":  predicate(func(x, y float64) bool { return x > y }),
	">=": predicate(func(x, y float64) bool { return x >= y }),
	"=":  predicate(func(x, y float64) bool { return x == y }),
	"!=": predicate(func(x, y float64) bool { return x != y }),
}

// synonyms are the operators' other spellings in R, Stan and Python.
var synonyms = map[string]string{"**": "^", "&&": "&", "||": "|", "==": "="}

func logistic(x float64) float64 { return 1 / (1 + math.Exp(-x)) }
func logit(p float64) float64    { return math.Log(p / (1 - p)) }
func phi(x float64) float64      { return math.Erfc(-x/math.Sqrt2) / 2 }

// elementwise are the functions of one argument, under their names in Stan and R.
var elementwise = map[string]func(float64) float64{
	"abs": math.Abs, "sqrt": math.Sqrt, "square": func(x float64) float64 { return x * x },
	"exp": math.Exp, "expm1": math.Expm1, "log": math.Log, "log1p": math.Log1p, "log2": math.Log2, "log10": math.Log10,
	"inv_logit": logistic, "plogis": logistic, "logit": logit, "qlogis": logit, "Phi": phi, "pnorm": phi,
	"sin": math.Sin, "cos": math.Cos, "tan": math.Tan, "tanh": math.Tanh, "atanh": math.Atanh,
}

// reductions are the functions of all elements of their arguments.
var reductions = map[string]func([]float64) float64{
	"sum": numeric.Sum, "mean": numeric.Mean, "sd": numeric.SD, "min": slices.Min[[]float64], "max": slices.Max[[]float64],
}

func functionNames() []string {
	return append(slices.Sorted(maps.Keys(elementwise)), slices.Sorted(maps.Keys(reductions))...)
}
