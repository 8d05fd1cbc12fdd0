package stan

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// uninitialized is the value of elements that have not been assigned, as in Stan.
var uninitialized = math.NaN()

// eval returns the value of an expression, either in the current lanes or shared by all of them.
func (m *interpreter) eval(e syntax.Expr) *values.Value {
	return values.RequireRectangular(m.evalRagged(e))
}

// evalRagged is eval for callers that accept a ragged value.
func (m *interpreter) evalRagged(e syntax.Expr) *values.Value {
	switch e := e.(type) {
	case *syntax.Number:
		if e.IsInt {
			return values.Int(int(e.Value))
		}
		return values.Real(e.Value)
	case *syntax.Imaginary:
		return values.Complex(values.Real(0), values.Real(e.Value))
	case *syntax.Variable, *syntax.Indexed, *syntax.TupleProjection:
		return m.access(e)
	case *syntax.Unary:
		x := m.evalRagged(e.X)
		return m.state.Unary(e.Op, x).WithLengths(x.Lengths)
	case *syntax.Binary:
		return m.binary(e)
	case *syntax.Transpose:
		return m.transpose(m.evalRagged(e.X))
	case *syntax.Ternary:
		return m.ternary(e)

	case *syntax.Call:
		return m.call(e)
	case *syntax.ArrayExpr:
		return m.state.Stack(e.Type(), m.promoted(e.Elements, e.Type()))
	case *syntax.RowVectorExpr:
		if len(e.Elements) == 0 {
			return values.FromSlice(e.Type(), []int{0}, nil)
		}
		elements := m.values(e.Elements)
		for i := 0; i < len(elements) && e.Type().IsComplex(); i++ {
			elements[i] = values.ToComplex(elements[i])
		}
		return m.state.Stack(e.Type(), elements)
	case *syntax.TupleExpr:
		return &values.Value{Type: e.Type(), Parts: m.values(e.Elements)}
	}
	panic("stan: unknown expression")
}

func (m *interpreter) values(list []syntax.Expr) []*values.Value {
	out := make([]*values.Value, len(list))
	for i, e := range list {
		out[i] = m.eval(e)
	}
	return out
}

// promoted evaluates expressions and promotes them to the element type of the array type t.
func (m *interpreter) promoted(list []syntax.Expr, t syntax.Type) []*values.Value {
	out := m.values(list)
	t.ArrayRank--
	for i, v := range out {
		out[i] = v.As(t)
	}
	return out
}

// binary evaluates a binary operator. && and || short-circuit, since their right operand may otherwise be invalid, as
// in n > 1 && x[n-1] > 0.
func (m *interpreter) binary(e *syntax.Binary) *values.Value {
	if dot := m.slidingExpr(e); dot != nil {
		return dot
	}
	x := m.evalRagged(e.X)
	if e.Op != "&&" && e.Op != "||" {
		return m.operator(e.Op, x, m.evalRagged(e.Y))
	}
	x = m.state.InLanes(x)
	if !x.Known() {
		counts := x
		if e.Op == "||" {
			counts = m.state.Unary("!", x)
		}
		return m.state.Binary(e.Op, x, m.underCondition(counts, func() *values.Value { return m.eval(e.Y) }))
	}
	open := m.lanesWhere(x, e.Op == "&&")
	decided := values.Bool(e.Op == "||")
	switch {
	case len(open) == 0:
		return decided
	case len(open) == m.state.Lanes.Len():
		return m.state.Binary("!=", m.eval(e.Y), values.Int(0))
	}
	return m.selectByLane(m.state.Binary(map[bool]string{true: "!=", false: "=="}[e.Op == "&&"], x, values.Int(0)), open, func() *values.Value { return m.state.Binary("!=", m.eval(e.Y), values.Int(0)) }, func() *values.Value { return decided })
}

// lanesWhere returns the current lanes in which a known condition equals want. Inactive lanes are included, unless no
// active lane matches.
func (m *interpreter) lanesWhere(cond *values.Value, want bool) []int {
	lanes := m.state.Lanes
	return values.Memoize(m.state.LoopMemo(), "where", func() []int {
		out, some := make([]int, 0, lanes.Len()), false
		for l := range lanes.Len() {
			if counts := lanes.IsActive(l); (cond.Scalar(l) != 0) == want || !counts {
				out, some = append(out, l), some || counts
			}
		}
		if !some {
			return nil
		}
		return out
	}, lanes.Len(), lanes.ActiveMask(), cond, want)
}

// underCondition evaluates f, whose terms of the log density count only where cond holds.
func (m *interpreter) underCondition(cond *values.Value, f func() *values.Value) *values.Value {
	m.conditions = append(m.conditions, condition{cond, m.state.Lanes})
	out := f()
	m.conditions = m.conditions[:len(m.conditions)-1]
	return out
}

// selectByLane evaluates yes in the given subset of the current lanes and no in the rest, and merges the results.
func (m *interpreter) selectByLane(cond *values.Value, these []int, yes, no func() *values.Value) *values.Value {
	if m.state.Lanes.IsScan() {
		var sides [2]*values.Value
		for i, side := range []func() *values.Value{yes, no} {
			holds := m.state.Binary([]string{"!=", "=="}[i], cond, values.Int(0))
			m.withActive(cond, i == 0, func() outcome { sides[i] = m.underCondition(holds, side); return outcome{} })()
		}
		return m.state.Select(cond, sides[0], sides[1])
	}
	others := complement(these, m.state.Lanes.Len())
	var parts []*values.Value
	for i, side := range []func() *values.Value{yes, no} {
		m.inLaneSubset([][]int{these, others}[i], func() outcome {
			parts = append(parts, m.state.InLanes(side()))
			return outcome{}
		})
	}
	return m.state.Merge(m.state.Lanes, parts, [][]int{these, others})
}

// complement returns those of n lanes that are not in the sorted list these.
func complement(these []int, n int) []int {
	out := make([]int, 0, n-len(these))
	for l, i := 0, 0; l < n; l++ {
		if i < len(these) && these[i] == l {
			i++
			continue
		}
		out = append(out, l)
	}
	return out
}

func (m *interpreter) ternary(e *syntax.Ternary) *values.Value {
	cond := m.state.InLanes(m.eval(e.Cond))
	yes := func() *values.Value { return m.eval(e.Then).As(e.Type()) }
	no := func() *values.Value { return m.eval(e.Else).As(e.Type()) }
	if !cond.Known() {
		return m.state.Select(cond, m.underCondition(cond, yes), m.underCondition(m.state.Unary("!", cond), no))
	}
	switch these := m.lanesWhere(cond, true); len(these) {
	case 0:
		return no()
	case m.state.Lanes.Len():
		return yes()
	default:
		return m.selectByLane(cond, these, yes, no)
	}
}

// access evaluates a variable, an indexing expression or a tuple projection.
func (m *interpreter) access(e syntax.Expr) *values.Value {
	if name, by := baseVariable(e); name != "" {
		return m.load(name, e.Type(), m.indices(by))
	}
	if p, ok := e.(*syntax.TupleProjection); ok {
		return m.eval(p.X).Parts[p.Index-1]
	}
	x := e.(*syntax.Indexed)
	r, v := m.referOrEval(x.X)
	if r != nil {
		return m.loadReference(r, e.Type(), m.indices(x.Indices))
	}
	return m.index(v, e.Type(), m.indices(x.Indices))
}

// index applies indices to a value. t is the type of the result.
func (m *interpreter) index(v *values.Value, t syntax.Type, by []values.Index) *values.Value {
	if m.hasRows(v) {
		return m.indexRows(v, t, by)
	}
	if values.HasTracedIndex(by) {
		m.checkTracedIndices(values.RequireRectangular(v).Shape, by)
		return values.MapParts(t, []*values.Value{m.state.InLanes(v)}, func(_ syntax.Type, a []*values.Value) *values.Value {
			return m.state.TakeTraced(a[0], by)
		})
	}
	return values.MapParts(t, []*values.Value{v}, func(_ syntax.Type, a []*values.Value) *values.Value {
		x := m.state.Take(a[0], m.resolve(a[0].Type, a[0].Shape, a[0].Lengths, 0, by))
		if v.Parts != nil {
			values.RequireRectangular(x)
		}
		return x
	})
}

// checkTracedIndices rejects the parameters or the draw where a traced index is out of range.
func (m *interpreter) checkTracedIndices(shape []int, by []values.Index) {
	m.withLiterals(func(s *values.State) { m.rejectUnless(s.InRange(shape, by), "an index is out of range") })
}

// load applies indices to a variable. t is the type of the result.
func (m *interpreter) load(name string, t syntax.Type, by []values.Index) *values.Value {
	if t.PartTypes() != nil {
		return values.Tuple(t, func(i int, part syntax.Type) *values.Value {
			return values.RequireRectangular(m.load(partName(name, t, i), part, by))
		})
	}
	v := m.scope.find(name)
	switch {
	case len(by) == 0:
		return m.read(v)
	case v.reference != nil:
		return m.loadReference(v.reference, t, by)
	case m.hasRows(v.value):
		return m.loadRows(v, t, by)
	case values.HasTracedIndex(by):
		if v.record != nil {
			v.record.anywhere = true
		}
		return m.index(m.read(v), t, by)
	}
	return m.take(v, m.selectFrom(v, by))
}

// baseVariable returns the variable that an expression indexes, and the indices, with those of x[i][j] in one list. The
// name is "" for other expressions, including elements of a slice.
func baseVariable(e syntax.Expr) (name string, by []syntax.Index) {
	switch x := e.(type) {
	case *syntax.Variable:
		return x.Name, nil
	case *syntax.TupleProjection:
		if name, by = baseVariable(x.X); name != "" {
			return partName(name, x.X.Type(), x.Index-1), by
		}
	case *syntax.Indexed:
		if name, by = baseVariable(x.X); name != "" && !slices.ContainsFunc(by, isMultiIndex) {
			return name, slices.Concat(by, x.Indices)
		}
	}
	return "", nil
}

func isVariable(e syntax.Expr) bool {
	_, ok := e.(*syntax.Variable)
	return ok
}

// isMultiIndex reports whether an index is a range or an array.
func isMultiIndex(by syntax.Index) bool { return by.Expr == nil || by.Expr.Type().ArrayRank > 0 }

func (m *interpreter) indices(list []syntax.Index) []values.Index {
	out := make([]values.Index, len(list))
	for i, by := range list {
		for _, x := range []struct {
			e  syntax.Expr
			to **values.Value
		}{{by.Expr, &out[i].Value}, {by.From, &out[i].From}, {by.To, &out[i].To}} {
			if x.e != nil {
				*x.to = m.evalRagged(x.e)
			}
		}
	}
	return out
}
