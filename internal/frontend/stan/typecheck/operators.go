package typecheck

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// operator returns the type of x op y.
func (c *checker) operator(at syntax.Pos, op string, x, y syntax.Type) syntax.Type {
	if t, ok := operatorType(op, x, y); ok {
		return t
	}
	remedy := ""
	switch {
	case op == "*" && x.Equal(y) && (x.Is(syntax.Vector) || x.Is(syntax.RowVector)):
		remedy = ": x .* y multiplies elements, dot_product(x, y) adds their products up"
	case op == "/" && x.Equal(y) && !x.IsScalar():
		remedy = ": x ./ y divides elements"
	case op == "/" && x.IsScalar() && y.ArrayRank == 0:
		remedy = ": x ./ y divides by each element"
	case op == "^":
		remedy = ": x .^ y is a power of elements"
	case op == "%" || op == "%/%":
		remedy = ": fmod(x, y) has the remainder of reals"
	case x.ArrayRank > 0 || y.ArrayRank > 0:
		remedy = ": arrays have no arithmetic, vectors do; to_vector(x) makes one"
	}
	fail(at, "there is no %s %s %s%s", x, op, y, remedy)
	return x
}

func operatorType(op string, x, y syntax.Type) (syntax.Type, bool) {
	if x.IsComplex() || y.IsComplex() {
		t, ok := operatorType(op, x.Real(), y.Real())
		if op == "==" || op == "!=" {
			return t, ok
		}
		return t.Complex(), ok && slices.Contains([]string{"+", "-", "*", "/", ".*", "./", "^", ".^"}, op)
	}
	if x.ArrayRank > 0 || y.ArrayRank > 0 {
		return elementwisePowerType(op, x, y)
	}
	number := x.IsScalar() && y.IsScalar()
	ints := x.Is(syntax.Int) && y.Is(syntax.Int)
	result := realType
	if ints {
		result = intType
	}
	switch op {
	case "==", "!=", "<", "<=", ">", ">=", "&&", "||":
		return intType, number
	case "%", "%/%":
		return intType, ints
	case "^", ".^":
		if number {
			return realType, true
		}
		return elementwisePowerType(op, x, y)
	case "*":
		if t, ok := products[[2]syntax.Kind{x.Kind, y.Kind}]; ok {
			return syntax.Of(t), true
		}
	case "/":
		if y.Is(syntax.Matrix) && (x.Is(syntax.Matrix) || x.Is(syntax.RowVector)) {
			return x, true
		}
		if !y.IsScalar() {
			return x, false
		}
	case "\\":
		return y, x.Is(syntax.Matrix) && (y.Is(syntax.Matrix) || y.Is(syntax.Vector))
	}
	linear := []syntax.Kind{syntax.Vector, syntax.RowVector, syntax.Matrix}
	switch {
	case number:
		return result, true
	case x.IsScalar() && slices.Contains(linear, y.Kind):
		return y, true
	case y.IsScalar() && slices.Contains(linear, x.Kind):
		return x, true
	}
	return x, x.Equal(y) && slices.Contains(linear, x.Kind) && op != "*"
}

// products gives the result kinds of vector and matrix products.
var products = map[[2]syntax.Kind]syntax.Kind{
	{syntax.RowVector, syntax.Vector}: syntax.Real, {syntax.Vector, syntax.RowVector}: syntax.Matrix, {syntax.Matrix, syntax.Vector}: syntax.Vector,
	{syntax.RowVector, syntax.Matrix}: syntax.RowVector, {syntax.Matrix, syntax.Matrix}: syntax.Matrix,
}

// elementwisePowerType returns the type of x .^ y, the only operator that takes arrays.
func elementwisePowerType(op string, x, y syntax.Type) (syntax.Type, bool) {
	if op != ".^" {
		return x, false
	}
	t := x
	if x.IsScalar() {
		t = y
	}
	if t.Kind == syntax.Int {
		t.Kind = syntax.Real
	}
	return t, x.IsScalar() || y.IsScalar() || x.PromotesTo(y) || y.PromotesTo(x)
}
