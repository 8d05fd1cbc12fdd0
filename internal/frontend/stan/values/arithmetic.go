package values

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// exactOps are the operations that Go computes bit for bit as traced programs do. All others are folded by package
// eval.
var exactOps = map[string]func(x, y float64) float64{
	"+":  func(x, y float64) float64 { return x + y },
	"-":  func(x, y float64) float64 { return x - y },
	".*": func(x, y float64) float64 { return x * y },
	"./": func(x, y float64) float64 { return x / y },
	"==": func(x, y float64) float64 { return boolToFloat(x == y) },
	"!=": func(x, y float64) float64 { return boolToFloat(x != y) },
	"<":  func(x, y float64) float64 { return boolToFloat(x < y) },
	"<=": func(x, y float64) float64 { return boolToFloat(x <= y) },
	">":  func(x, y float64) float64 { return boolToFloat(x > y) },
	">=": func(x, y float64) float64 { return boolToFloat(x >= y) },
	"&&": func(x, y float64) float64 { return boolToFloat(x != 0 && y != 0) },
	"||": func(x, y float64) float64 { return boolToFloat(x != 0 || y != 0) },
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// Binary returns x op y for any binary operator of the language.
func (s *State) Binary(op string, x, y *Value) *Value {
	if x.Type.IsComplex() || y.Type.IsComplex() {
		return s.complexBinary(op, x, y)
	}
	ints := x.Type.Is(syntax.Int) && y.Type.Is(syntax.Int)
	switch op {
	case "*":
		if len(x.Shape) > 0 && len(y.Shape) > 0 {
			return s.Product(x, y)
		}
		op = ".*"
	case "/":
		if y.Type.Is(syntax.Matrix) && len(x.Shape) > 0 {
			return s.Transpose(s.Solve(s.Transpose(y), s.Transpose(x), General))
		}
		op = "./"
	case "\\":
		return s.Solve(x, y, General)
	case "%", "%/%":
		return s.intDivide(op, x, y)
	case "^", ".^":
		return s.Power(x, y)
	}
	if op == "./" && ints {
		return s.intDivide("%/%", x, y)
	}
	kind := syntax.Real
	if op != "./" && (ints || x.Type.Kind == syntax.Int && y.Type.Kind == syntax.Int) || slices.Contains([]string{"==", "!=", "<", "<=", ">", ">=", "&&", "||"}, op) {
		kind = syntax.Int
	}
	x, y = s.InLanes(x), s.InLanes(y)
	if x.Known() && y.Known() {
		return s.zip(kind, op, exactOps[op], x, y)
	}
	return s.Map(kind, []*Value{x, y}, func(v []tensor.Value) tensor.Value { return tracedBinary(op, v[0], v[1]) })
}

// tracedBinary returns x op y for traced values. Booleans are 0 and 1.
func tracedBinary(op string, x, y tensor.Value) tensor.Value {
	switch op {
	case "+":
		return x.Add(y)
	case "-":
		return x.Sub(y)
	case ".*":
		return x.Mul(y)
	case "./":
		return x.Div(y)
	case "==":
		return x.Eq(y)
	case "!=":
		return x.Ne(y)
	case "<":
		return x.Lt(y)
	case "<=":
		return x.Le(y)
	case ">":
		return x.Gt(y)
	case ">=":
		return x.Ge(y)
	case "&&":
		return x.Ne(0.0).And(y.Ne(0.0))
	case "||":
		return x.Ne(0.0).Or(y.Ne(0.0))
	}
	panic("values: operator " + op)
}

// zip applies f, which computes the operator op, elementwise to known values.
func (s *State) zip(kind syntax.Kind, op string, f func(x, y float64) float64, x, y *Value) *Value {
	like := x
	if len(x.Shape) == 0 {
		like = y
	} else if len(y.Shape) > 0 && !slices.Equal(x.Shape, y.Shape) {
		Fail("sizes differ: %s and %s", FormatShape(x.Shape), FormatShape(y.Shape))
	}
	out := &Value{Type: like.Type, Shape: like.Shape, Lanes: x.Lanes}
	if out.Type.Kind == syntax.Int || out.Type.Kind == syntax.Real {
		out.Type.Kind = kind
	}
	if y.Lanes != nil {
		out.Lanes = y.Lanes
	}
	out.Numbers = Memoize(s.LoopMemo(), op, func() []float64 {
		n := out.Size()
		z := make([]float64, n*out.Lanes.Len())
		if n == 1 {
			for l := range z {
				z[l] = f(x.Scalar(l), y.Scalar(l))
			}
			return z
		}
		for l := range out.Lanes.Len() {
			a, b := x.Lane(l), y.Lane(l)
			for i := range n {
				z[l*n+i] = f(a[min(i, len(a)-1)], b[min(i, len(b)-1)])
			}
		}
		return z
	}, x, y)
	return out
}

// intDivide returns the quotient or remainder of ints.
func (s *State) intDivide(op string, x, y *Value) *Value {
	x, y = s.InLanes(x), s.InLanes(y)
	if x.Known() && y.Known() {
		for i, divisor := range y.Numbers {
			if divisor == 0 && y.Lanes.IsActive(i/y.Size()) {
				Fail("an int is divided by 0")
			}
		}
		return s.zip(syntax.Int, op, func(x, y float64) float64 {
			switch {
			case x != x || y != y || y == 0:
				return x + y // uninitialized, or unused
			case op == "%":
				return float64(int64(x) % int64(y))
			}
			return float64(int64(x) / int64(y))
		}, x, y)
	}
	return s.Map(syntax.Int, []*Value{x, y}, func(v []tensor.Value) tensor.Value {
		if op == "%" {
			return v[0].Rem(v[1])
		}
		return v[0].Div(v[1]).Trunc()
	})
}

// Power returns x to the power y, elementwise. It uses products and square roots for known exponents where it can.
func (s *State) Power(x, y *Value) *Value {
	if x, y := s.InLanes(x), s.InLanes(y); x.Known() && y.Known() && !slices.ContainsFunc(y.Numbers, func(p float64) bool { return p != math.Trunc(p) || math.Abs(p) > 64 }) {
		return s.zip(syntax.Real, "^", IntPower, x, y)
	}
	return s.Map(syntax.Real, []*Value{x, y}, func(v []tensor.Value) tensor.Value {
		if y.Known() && y.Size() == 1 && y.Lanes == nil {
			switch p := y.Numbers[0]; p {
			case 1:
				return v[0]
			case 2:
				return v[0].Square()
			case 3:
				return v[0].Square().Mul(v[0])
			case 0.5:
				return Sqrt(v[0])
			case -1:
				return v[0].Reciprocal()
			case -0.5:
				return v[0].Rsqrt()
			case -2:
				return v[0].Square().Reciprocal()
			}
		}
		if x.Known() || (y.Known() && !slices.ContainsFunc(y.Numbers, func(p float64) bool { return p > 0 && p < 1 })) {
			return v[0].Pow(v[1])
		}
		return constantAtZero(v[0]).Pow(v[1])
	})
}

// Sqrt returns √x, with Stan's derivative of 0 at 0.
func Sqrt(x tensor.Value) tensor.Value { return constantAtZero(x).Sqrt() }

// constantAtZero returns x without a derivative where it is 0. Otherwise the infinite slope of a root would make the
// gradient NaN at a dose of 0, or where a spectral density underflows.
func constantAtZero(x tensor.Value) tensor.Value { return tensor.Select(x.Eq(0.0), 0.0, x) }

// Unary returns -x, +x or !x.
func (s *State) Unary(op string, x *Value) *Value {
	if x.Type.IsComplex() {
		return Linear(x, func(x *Value) *Value { return s.Unary(op, x) })
	}
	x = s.InLanes(x)
	switch op {
	case "+":
		return x
	case "!":
		return s.Binary("==", x, Int(0))
	}
	if x.Known() && x.Type.Kind == syntax.Int { // ints have no -0
		return s.zip(syntax.Int, "-", exactOps["-"], Int(0), x)
	}
	if x.Known() {
		return s.zip(syntax.Real, "negate", func(x, _ float64) float64 { return -x }, x, x)
	}
	return &Value{Type: x.Type, Shape: x.Shape, Lanes: x.Lanes, Traced: x.Traced.Neg()}
}

// Select returns x where cond is non-zero, and y elsewhere.
func (s *State) Select(cond, x, y *Value) *Value {
	if x.Parts != nil {
		return MapParts(x.Type, []*Value{x, y}, func(_ syntax.Type, a []*Value) *Value { return s.Select(cond, a[0], a[1]) })
	}
	kind := syntax.Real
	if x.Type.Kind == syntax.Int && y.Type.Kind == syntax.Int {
		kind = syntax.Int
	}
	if !slices.Equal(x.Shape, y.Shape) {
		Fail("sizes differ: %s and %s", FormatShape(x.Shape), FormatShape(y.Shape))
	}
	if cond, x, y := s.InLanes(cond), s.InLanes(x), s.InLanes(y); AllKnown([]*Value{cond, x, y}) && len(cond.Shape) == 0 {
		out := &Value{Type: x.Type, Shape: x.Shape, Lanes: cmp.Or(cond.Lanes, x.Lanes, y.Lanes)}
		if out.Type.Kind == syntax.Int {
			out.Type.Kind = kind
		}
		out.Numbers = Memoize(s.LoopMemo(), "select", func() []float64 {
			Reserve(out.Lanes, out.Shape...)
			z := make([]float64, 0, out.Size()*out.Lanes.Len())
			for l := range out.Lanes.Len() {
				if cond.Scalar(l) != 0 {
					z = append(z, x.Lane(l)...)
				} else {
					z = append(z, y.Lane(l)...)
				}
			}
			return z
		}, cond, x, y)
		return out
	}
	return s.Map(kind, []*Value{x, y, cond}, func(v []tensor.Value) tensor.Value { return tensor.Select(v[2].Ne(0.0), v[0], v[1]) })
}

// FormatShape formats a shape for messages: 3 × 4.
func FormatShape(shape []int) string {
	if len(shape) == 0 {
		return "a single number"
	}
	out := ""
	for i, n := range shape {
		if i > 0 {
			out += " × "
		}
		out += fmt.Sprint(n)
	}
	return out
}

// Sum returns the sum of the elements.
func (s *State) Sum(x *Value) *Value {
	t := syntax.Of(syntax.Real)
	if x.Type.Kind == syntax.Int {
		t = syntax.Of(syntax.Int)
	}
	x = s.InLanes(x)
	if len(x.Shape) == 0 {
		return x
	}
	out := &Value{Type: t, Lanes: x.Lanes}
	if !x.Known() {
		out.Traced = x.Traced.Sum(LastAxes(len(x.Shape))...)
		return out
	}
	out.Numbers = Memoize(s.LoopMemo(), "sum", func() []float64 {
		if t.Kind == syntax.Real && x.Size() > 1 { // add in the same order as traced programs do
			return s.Fold([]*Value{x}, func(s *State, a []*Value) *Value { return s.Sum(a[0]) }).Numbers
		}
		sums := make([]float64, x.Lanes.Len())
		for l := range sums {
			for _, y := range x.Lane(l) {
				sums[l] += y
			}
		}
		return sums
	}, x, t.Kind == syntax.Real)
	return out
}

// LastAxes returns the last n axes as negative numbers. They address a value's own axes whether or not it has lanes.
func LastAxes(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i - n
	}
	return out
}

// RequireInt returns a known int that is the same in all active lanes, or panics. what names it in messages.
func RequireInt(v *Value, what string) int {
	if !v.Known() {
		Fail("%s depends on parameters", what)
	}
	x, differ := math.NaN(), false
	for i, y := range v.Numbers {
		if v.Lanes.IsActive(i) {
			differ = differ || x == x && y != x
			x = y
		}
	}
	if differ {
		panic(sizesDiffer(what+" differs between the iterations of a loop", v))
	}
	if x != math.Trunc(x) {
		Fail("%s has no value yet", what)
	}
	return int(x)
}

// IntPower returns x to an integer power by repeated squaring, so that 2^k is exact and can be used as a size.
func IntPower(x, p float64) float64 {
	out := 1.0
	for n := int(math.Abs(p)); n > 0; n, x = n/2, x*x {
		if n%2 == 1 {
			out *= x
		}
	}
	if p < 0 {
		return 1 / out
	}
	return out
}
