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
// the loop is split by size or unrolled.

// resolve returns the selection that indices make from a container. lengths is set if that is ragged.
func (m *interpreter) resolve(t syntax.Type, shape []int, lengths *values.Value, by []values.Index) *values.Selection {
	if m.padding || lengths != nil {
		return m.state.ResolveRagged(t, shape, lengths, by)
	}
	return m.state.Resolve(t, shape, by)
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

// uninitializedRagged is uninitializedOf for a local variable, whose first dimension may be ragged.
func (m *interpreter) uninitializedRagged(d *syntax.SizedType) *values.Value {
	sizes := slices.Concat(d.ArrayDims, d.Sizes)
	if !m.padding || len(sizes) == 0 || d.Type().PartTypes() != nil {
		return m.uninitializedOf(d)
	}
	first := m.eval(sizes[0])
	if !first.Known() || first.Lanes == nil {
		return m.uninitializedOf(d)
	}
	width, lengths := m.state.Width(first)
	rest := &syntax.SizedType{Kind: d.Kind, Sizes: sizes[1:]}
	return unassigned(d.Type(), append([]int{width}, m.shape(rest)...)).WithLengths(lengths)
}

// sizeQueryOf returns the variable of which a call asks only the sizes, or nil.
func sizeQueryOf(e *syntax.Call) *syntax.Variable {
	if e.UserFunc != nil || len(e.Args) != 1 || !slices.Contains(library.SizeFunctions, e.Name) {
		return nil
	}
	if v, ok := e.Args[0].(*syntax.Variable); ok && v.Type().PartTypes() == nil {
		return v
	}
	return nil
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
