package check

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// operator returns the type of x op y.
func (c *checker) operator(at syntax.Place, op string, x, y syntax.Type) syntax.Type {
	if t, ok := operated(op, x, y); ok {
		return t
	}
	remedy := ""
	switch {
	case op == "*" && x.Equal(y) && (x.Is(syntax.Vector) || x.Is(syntax.RowVector)):
		remedy = ": x .* y multiplies elements, dot_product(x, y) adds their products up"
	case op == "/" && x.Equal(y) && !x.Scalar():
		remedy = ": x ./ y divides elements"
	case op == "/" && x.Scalar() && y.Depth == 0:
		remedy = ": x ./ y divides by each element"
	case op == "^":
		remedy = ": x .^ y is a power of elements"
	case op == "%" || op == "%/%":
		remedy = ": fmod(x, y) has the remainder of reals"
	case x.Depth > 0 || y.Depth > 0:
		remedy = ": arrays have no arithmetic, vectors do; to_vector(x) makes one"
	}
	fail(at, "there is no %s %s %s%s", x, op, y, remedy)
	return x
}

func operated(op string, x, y syntax.Type) (syntax.Type, bool) {
	if x.IsComplex() || y.IsComplex() {
		t, ok := operated(op, x.Real(), y.Real())
		if op == "==" || op == "!=" {
			return t, ok
		}
		return t.Complex(), ok && slices.Contains([]string{"+", "-", "*", "/", ".*", "./", "^", ".^"}, op)
	}
	if x.Depth > 0 || y.Depth > 0 {
		return elementsOf(op, x, y)
	}
	number := x.Scalar() && y.Scalar()
	ints := x.Is(syntax.Int) && y.Is(syntax.Int)
	result := real
	if ints {
		result = whole
	}
	switch op {
	case "==", "!=", "<", "<=", ">", ">=", "&&", "||":
		return whole, number
	case "%", "%/%":
		return whole, ints
	case "^", ".^":
		if number {
			return real, true
		}
		return elementsOf(op, x, y)
	case "*":
		if t, ok := products[[2]syntax.Kind{x.Kind, y.Kind}]; ok {
			return syntax.Of(t), true
		}
	case "/":
		if y.Is(syntax.Matrix) && (x.Is(syntax.Matrix) || x.Is(syntax.RowVector)) {
			return x, true
		}
		if !y.Scalar() {
			return x, false
		}
	case "\\":
		return y, x.Is(syntax.Matrix) && (y.Is(syntax.Matrix) || y.Is(syntax.Vector))
	}
	linear := []syntax.Kind{syntax.Vector, syntax.RowVector, syntax.Matrix}
	switch {
	case number:
		return result, true
	case x.Scalar() && slices.Contains(linear, y.Kind):
		return y, true
	case y.Scalar() && slices.Contains(linear, x.Kind):
		return x, true
	}
	return x, x.Equal(y) && slices.Contains(linear, x.Kind) && op != "*"
}

// products are those of vectors and matrices.
var products = map[[2]syntax.Kind]syntax.Kind{
	{syntax.RowVector, syntax.Vector}: syntax.Real, {syntax.Vector, syntax.RowVector}: syntax.Matrix, {syntax.Matrix, syntax.Vector}: syntax.Vector,
	{syntax.RowVector, syntax.Matrix}: syntax.RowVector, {syntax.Matrix, syntax.Matrix}: syntax.Matrix,
}

// elementsOf returns the type of a power of elements: the one operator that takes arrays.
func elementsOf(op string, x, y syntax.Type) (syntax.Type, bool) {
	if op != ".^" {
		return x, false
	}
	t := x
	if x.Scalar() {
		t = y
	}
	if t.Kind == syntax.Int {
		t.Kind = syntax.Real
	}
	return t, x.Scalar() || y.Scalar() || x.Fits(y) || y.Fits(x)
}
