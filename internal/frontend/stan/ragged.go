package stan

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file evaluates what may be ragged: containers whose first dimension differs between the iterations of a loop,
// such as x[1:t]. They are padded (see package values), and may be indexed, assigned, passed to user-defined functions,
// computed with elementwise, reduced, and given to univariate distributions. Any other use panics with their sizes, and
// the loop is split by size. A variable may be ragged in a later dimension instead, and can then only be indexed.

// resolve returns the selection that indices make from a container. lengths is set if that is ragged along the axis.
func (m *interpreter) resolve(t syntax.Type, shape []int, lengths *values.Value, axis int, by []values.Index) *values.Selection {
	if m.padding || lengths != nil {
		return m.state.ResolveRagged(t, shape, lengths, axis, by)
	}
	return m.state.Resolve(t, shape, by)
}

// selectFrom is resolve for a variable.
func (m *interpreter) selectFrom(v *variable, by []values.Index) *values.Selection {
	return m.resolve(v.typ, v.shape(), v.lengths, v.raggedAxis, by)
}

// raggedValues is values for operands that may be ragged.
func (m *interpreter) raggedValues(list []syntax.Expr) []*values.Value {
	out := make([]*values.Value, len(list))
	for i, e := range list {
		out[i] = m.evalRagged(e)
	}
	return out
}

func isRagged(v *values.Value) bool { return v.Lengths != nil }

func rectangular(list []*values.Value) []*values.Value {
	for _, v := range list {
		values.RequireRectangular(v)
	}
	return list
}

// operator returns x op y for an operator that is not && or ||.
func (m *interpreter) operator(op string, x, y *values.Value) *values.Value {
	s := m.state
	switch linear := len(x.Shape) > 0 && len(y.Shape) > 0 && (op == "*" || op == "/" || op == `\`); {
	case !isRagged(x) && !isRagged(y):
		return s.Binary(op, x, y)
	case !linear:
		a, lengths := s.Unpad([]*values.Value{x, y})
		return s.Binary(op, a[0], a[1]).WithLengths(lengths)
	case op == "*" && x.Type.Is(syntax.RowVector) && y.Type.Is(syntax.Vector):
		s.SameLengths(x.Lengths, y.Lengths)
		return s.Binary(op, s.Fill(x, 0), s.Fill(y, 0))
	case op == "*" && x.Type.Is(syntax.Matrix):
		return s.Binary(op, x.WithLengths(nil), values.RequireRectangular(y)).WithLengths(x.Lengths)
	}
	return s.Binary(op, values.RequireRectangular(x), values.RequireRectangular(y))
}

// transpose returns x'.
func (m *interpreter) transpose(x *values.Value) *values.Value {
	if len(x.Shape) > 1 {
		values.RequireRectangular(x)
	}
	return m.state.Transpose(x).WithLengths(x.Lengths)
}

// uninitializedRagged is uninitializedOf for a local variable, of which one dimension may be ragged. It returns that
// axis too. Unless it is 0, the value is only good for declareRagged.
func (m *interpreter) uninitializedRagged(d *syntax.SizedType) (x *values.Value, axis int) {
	sizes := slices.Concat(d.ArrayDims, d.Sizes)
	for axis := 0; axis < len(sizes) && m.padding && d.Type().PartTypes() == nil; axis++ {
		size := m.eval(sizes[axis])
		if !size.Known() || size.Lanes == nil {
			continue
		}
		if width, lengths := m.state.Width(size); lengths != nil {
			sizes[axis] = intLiteral(float64(width))
			return unassigned(d.Type(), m.shape(&syntax.SizedType{Sizes: sizes})).WithLengths(lengths), axis
		}
	}
	return m.uninitializedOf(d), 0
}

// declareRagged declares a variable that is ragged along a later axis, such as matrix[K, T[s]]. No other value is, so its
// initial value can only be a repeated scalar.
func (m *interpreter) declareRagged(d *syntax.Declaration, x *values.Value, axis int) {
	if d.Value != nil {
		call, ok := d.Value.(*syntax.Call)
		if !ok || call.UserFunc != nil || call.Name != "rep_matrix" && call.Name != "rep_array" ||
			!slices.EqualFunc(call.Args[1:], slices.Concat(d.Type.ArrayDims, d.Type.Sizes), sameExpr) {
			values.RequireRectangular(x)
		}
		flat := library.Find("rep_vector").Call(m.state, []*values.Value{m.eval(call.Args[0]), values.Int(x.Size())})
		x = flat.Reshaped(x.Type, x.Shape...).WithLengths(x.Lengths)
	}
	m.declare(d.Name, x, m.level.localsAreVars)
	m.scope.names[d.Name].raggedAxis = axis
}

// isSizeQuery reports whether a call asks only for the sizes of its argument, which is no tuple or complex value.
func isSizeQuery(e *syntax.Call) bool {
	return e.UserFunc == nil && len(e.Args) == 1 && slices.Contains(library.SizeFunctions, e.Name) && e.Args[0].Type().PartTypes() == nil
}

// perElement runs a statement about a univariate distribution once for each element of its ragged arguments. list holds
// their expressions, and statement builds the statement from those of one element.
func (m *interpreter) perElement(f *library.Distribution, list []syntax.Expr, args []*values.Value, statement func([]syntax.Expr) syntax.Statement) {
	if !f.IsUnivariate() {
		rectangular(args)
	}
	_, lengths := m.state.Unpad(args)
	whole := syntax.Of(syntax.Int)
	index, length := typed(&syntax.Variable{Name: "#index"}, whole), typed(&syntax.Variable{Name: "#length"}, whole)
	var varies []bool
	for _, e := range list {
		varies = append(varies, m.isVar(e))
	}
	m.scoped(func() outcome {
		m.declare(length.Name, lengths, false)
		elements := make([]syntax.Expr, len(args))
		for i, v := range args {
			name, _ := baseVariable(list[i])
			x := typed(&syntax.Variable{Name: fmt.Sprintf("%s#%d", rootName(name), i)}, v.Type)
			if m.declare(x.Name, m.state.InLanes(v), varies[i]); len(v.Shape) == 0 {
				elements[i] = x
				continue
			}
			elements[i] = typed(&syntax.Indexed{X: x, Indices: []syntax.Index{{Expr: index}}}, values.IndexedType(v.Type, []bool{true}))
		}
		return m.statement(&syntax.For{Pos: m.pos, Name: index.Name, From: intLiteral(1), To: length, Body: statement(elements)}, nil)
	})
}

// raggedDensityCall returns the value of a call such as normal_lpdf(…) that has ragged arguments.
func (m *interpreter) raggedDensityCall(f *library.Distribution, e *syntax.Call, args []*values.Value) (out *values.Value) {
	if _, suffix := library.SplitSuffix(e.Name); suffix == "_rng" || suffix == "_cdf" {
		rectangular(args)
	}
	sum := typed(&syntax.Variable{Name: "#sum"}, e.Type())
	m.scoped(func() outcome {
		m.declare(sum.Name, values.Real(0), true)
		m.perElement(f, e.Args, args, func(elements []syntax.Expr) syntax.Statement {
			return &syntax.Assignment{Pos: m.pos, LHS: sum, Op: "+", Value: typed(&syntax.Call{Name: e.Name, Args: elements}, e.Type())}
		})
		out = m.eval(sum)
		return outcome{}
	})
	return out
}
