package formula

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The typed expression tree that a formula compiles to (ADR 0060). Every node can print itself as Go source, for
// drey init, and evaluate itself, for drey run. Calls are type-checked when they are built.

// expr is an expression of the generated model: a literal, a variable, a columnRef or a *callExpr.
type expr interface {
	// String returns the expression as Go source.
	String() string
	// goType returns the type that the Go compiler gives that source, or nil for the literal nil.
	goType() reflect.Type
	// eval returns the value that the source would have.
	eval(s *scope) any
}

// scope is the environment in which expressions are evaluated.
type scope struct {
	variables map[string]any
	column    func(*column) any
}

// literal is a constant: a bool, an int, a float64, a string, a []float64 or nil. It may also be a package-level variable.
type literal struct {
	source string
	value  any
}

func (l literal) String() string       { return l.source }
func (l literal) goType() reflect.Type { return reflect.TypeOf(l.value) }
func (l literal) eval(*scope) any      { return l.value }

// variable is a local variable of the model function.
type variable struct {
	name string
	typ  reflect.Type
}

func (v variable) String() string       { return v.name }
func (v variable) goType() reflect.Type { return v.typ }
func (v variable) eval(s *scope) any    { return s.variables[v.name] }

// rootContext returns the first parameter of the model function.
func rootContext() variable { return variable{"c", reflect.TypeFor[*model.Context]()} }

// columnRef is a field of d, the model function's data.
type columnRef struct{ column *column }

func (r columnRef) String() string    { return "d." + r.column.ident }
func (r columnRef) eval(s *scope) any { return s.column(r.column) }

func (r columnRef) goType() reflect.Type {
	switch r.column.field.Kind {
	case dataset.Groups:
		return reflect.TypeFor[model.Groups]()
	case dataset.Partial:
		return reflect.TypeFor[model.Partial]()
	}
	return reflect.TypeFor[tensor.Value]()
}

// callExpr is a call of a function or method of the library.
type callExpr struct {
	name     string // "dist.Normal" for a function, "Add" for a method
	receiver expr   // nil for a function
	args     []expr
	function reflect.Value // a method takes its receiver as the first argument
}

// call returns a call of a library function. See toExprs for the arguments.
func call(name string, args ...any) *callExpr {
	return (&callExpr{name: name, args: toExprs(args)}).resolve(name)
}

// method returns a call of a library method. See toExprs for the arguments.
func method(receiver expr, name string, args ...any) *callExpr {
	t := receiver.goType()
	if t == reflect.TypeFor[model.Groups]() { // promoted from the embedded Value
		t = reflect.TypeFor[tensor.Value]()
	}
	return (&callExpr{name: name, receiver: receiver, args: toExprs(args)}).resolve(fmt.Sprint(t, ".", name))
}

// then chains a method call onto the result of c.
func (c *callExpr) then(name string, args ...any) *callExpr { return method(c, name, args...) }

// resolve looks the function up in the library and checks the number and types of the arguments.
func (c *callExpr) resolve(key string) *callExpr {
	f, ok := library()[key]
	if !ok {
		fail(-1, "cannot compile the formula: %s: %s is undefined", c, key)
	}
	c.function = reflect.ValueOf(f)
	t, operands := c.function.Type(), c.operands()
	if n := len(operands); n != t.NumIn() && (!t.IsVariadic() || n < t.NumIn()-1) {
		fail(-1, "cannot compile the formula: %s: wrong number of arguments", c)
	}
	for i := len(operands) - len(c.args); i < len(operands); i++ {
		if want := parameterType(t, i); !assignable(operands[i], want) {
			fail(-1, "cannot compile the formula: %s: %s does not have type %s", c, operands[i], want)
		}
	}
	return c
}

// operands returns the receiver, if any, followed by the arguments.
func (c *callExpr) operands() []expr {
	if c.receiver == nil {
		return c.args
	}
	return append([]expr{c.receiver}, c.args...)
}

// parameterType returns the type of a function's i-th argument.
func parameterType(f reflect.Type, i int) reflect.Type {
	if last := f.NumIn() - 1; f.IsVariadic() && i >= last {
		return f.In(last).Elem()
	}
	return f.In(i)
}

// assignable reports whether Go accepts e as a value of a type. An integer literal is an untyped constant.
func assignable(e expr, to reflect.Type) bool {
	l, isLiteral := e.(literal)
	if isLiteral && l.value == nil {
		return to.Kind() == reflect.Interface
	}
	return e.goType().AssignableTo(to) || isLiteral && e.goType().Kind() == reflect.Int && to.Kind() == reflect.Float64
}

func (c *callExpr) goType() reflect.Type { return c.function.Type().Out(0) }

func (c *callExpr) String() string {
	source := c.name + "(" + joinExprs(c.args, expr.String) + ")"
	if c.receiver != nil {
		return c.receiver.String() + "." + source
	}
	return source
}

// eval evaluates the operands from left to right, as Go does: their order is that of the traced operations.
func (c *callExpr) eval(s *scope) any {
	operands := c.operands()
	in := make([]reflect.Value, len(operands))
	for i, e := range operands {
		x, want := e.eval(s), parameterType(c.function.Type(), i)
		if g, ok := x.(model.Groups); ok && i == 0 && c.receiver != nil {
			x = g.Value
		}
		if in[i] = reflect.Zero(want); x != nil {
			in[i] = reflect.ValueOf(x).Convert(want)
		}
	}
	return c.function.Call(in)[0].Interface()
}

// asCall returns e if it is a call of one of the named functions or methods, and nil otherwise.
func asCall(e expr, names ...string) *callExpr {
	if c, ok := e.(*callExpr); ok && slices.Contains(names, c.name) {
		return c
	}
	return nil
}

// usesPackage reports whether e calls a function of the named package.
func usesPackage(e expr, name string) bool {
	c, ok := e.(*callExpr)
	return ok && (strings.HasPrefix(c.name, name+".") ||
		slices.ContainsFunc(c.operands(), func(e expr) bool { return usesPackage(e, name) }))
}

// leaves returns the variables or the column references in e.
func leaves[T expr](e expr) (all []T) {
	if leaf, ok := e.(T); ok {
		return []T{leaf}
	}
	if c, ok := e.(*callExpr); ok {
		for _, operand := range c.operands() {
			all = append(all, leaves[T](operand)...)
		}
	}
	return all
}

func joinExprs(all []expr, format func(expr) string) string {
	texts := make([]string, len(all))
	for i, e := range all {
		texts[i] = format(e)
	}
	return strings.Join(texts, ", ")
}

// toExprs converts the arguments of a call. A bool, int, float64, string, []float64 or nil becomes a literal; an []expr,
// []int or []string is spread over several arguments.
func toExprs(args []any) (out []expr) {
	for _, arg := range args {
		switch x := arg.(type) {
		case nil:
			out = append(out, literal{"nil", nil})
		case expr:
			out = append(out, x)
		case int:
			out = append(out, literal{strconv.Itoa(x), x})
		case bool:
			out = append(out, literal{strconv.FormatBool(x), x})
		case float64:
			out = append(out, numberLiteral(x))
		case string:
			out = append(out, literal{strconv.Quote(x), x})
		case []float64:
			out = append(out, sliceLiteral(x))
		case []expr:
			out = append(out, x...)
		case []int:
			for _, n := range x {
				out = append(out, toExprs([]any{n})...)
			}
		case []string:
			for _, text := range x {
				out = append(out, toExprs([]any{text})...)
			}
		default:
			panic(fmt.Sprintf("formula: no expression for a %T", arg))
		}
	}
	return out
}

// printsAsInt reports whether formatNumber writes x as an integer constant.
func printsAsInt(x float64) bool { return x == math.Trunc(x) && math.Abs(x) < 1e9 }

// formatNumber returns the shortest Go constant that equals x.
func formatNumber(x float64) string {
	if printsAsInt(x) {
		return strconv.Itoa(int(x))
	}
	return strconv.FormatFloat(x, 'g', -1, 64)
}

// numberLiteral returns x as the constant that formatNumber writes, so an int if x is a small whole number.
func numberLiteral(x float64) literal {
	if printsAsInt(x) {
		return literal{formatNumber(x), int(x)}
	}
	return literal{formatNumber(x), x}
}

// floatLiteral returns x as a floating-point constant. Go's constants have no negative zero.
func floatLiteral(x float64) literal {
	if printsAsInt(x) {
		return literal{formatNumber(x) + ".0", float64(int(x))}
	}
	return literal{formatNumber(x), x}
}

// powerOfTen returns the constant 1eN.
func powerOfTen(n int) literal {
	source := "1e" + strconv.Itoa(n)
	x, _ := strconv.ParseFloat(source, 64) // rounds as the compiler does, which math.Pow10 does not
	return literal{source, x}
}

func sliceLiteral(x []float64) literal {
	texts, values := make([]string, len(x)), make([]float64, len(x))
	for i, v := range x {
		texts[i], values[i] = formatNumber(v), floatLiteral(v).value.(float64)
	}
	return literal{"[]float64{" + strings.Join(texts, ", ") + "}", values}
}

// lifted returns x as a tensor.Value.
func lifted(x float64) expr { return call("tensor.Lift", floatLiteral(x)) }

// array returns a constant of the given shape, or a scalar if all its elements are equal.
func array(x []float64, shape []int) expr {
	switch {
	case slices.Min(x) == slices.Max(x):
		return numberLiteral(x[0])
	case len(shape) == 1:
		return sliceLiteral(x)
	}
	return call("tensor.Lift", x).then("Reshape", shape)
}

// labelledPlate returns a context with one more plate, whose elements have the given labels.
func labelledPlate(context expr, name string, labels []string) expr {
	return method(context, "Plate", name, len(labels), call("model.Coords", labels))
}
