package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
)

// constraint returns the constraint of a declared type with the given shape.
func (m *interpreter) constraint(d *syntax.SizedType, shape []int) dist.Constraint {
	switch {
	case d.Constraint != "":
		return library.Constraint(d.Constraint, shape)
	case d.Offset != nil || d.Multiplier != nil:
		return library.Affine(m.state, m.bound(d.Offset, shape), m.bound(d.Multiplier, shape))
	}
	return library.Bounds(m.state, m.bound(d.Lower, shape), m.bound(d.Upper, shape))
}

// bound evaluates a bound, offset or multiplier of a variable with the given shape. It returns nil if e is nil.
func (m *interpreter) bound(e syntax.Expr, shape []int) *values.Value {
	if e == nil {
		return nil
	}
	v := m.eval(e)
	if m.frame != nil && m.hasRows(v) {
		v = m.frame.row(v)
	}
	if n := len(shape) - len(v.Shape); n < 0 || !slices.Equal(v.Shape, shape[n:]) {
		panic(syntax.Errorf(e.Position(), "this has %s elements, and its variable %s", values.FormatShape(v.Shape), values.FormatShape(shape)))
	}
	return v
}

// validate checks a variable's constraints at the end of its block. A violation by known values is an error. A
// violation that depends on parameters makes the density 0, because Stan rejects those parameters.
func (m *interpreter) validate(d *syntax.Declaration) {
	m.pos = d.Pos
	defer m.profiler.line(d.Pos)()
	variable := m.scope.names[d.Name]
	if variable.value.Size() == 0 {
		return
	}
	variable.set = setOf(d.Type)
	m.checkByRow(variable.value, d.Type.Constraint, func(v *values.Value) { m.validateValue(d, v) })
}

// validateValue is validate for the variable's value, or for one of its streamed rows.
func (m *interpreter) validateValue(d *syntax.Declaration, v *values.Value) {
	sp := m.state
	for _, b := range []struct {
		e        syntax.Expr
		op, word string
	}{{d.Type.Lower, ">=", "below lower"}, {d.Type.Upper, "<=", "above upper"}} {
		limit := m.bound(b.e, v.Shape)
		if limit == nil {
			continue
		}
		if len(limit.Shape) > 0 {
			limit = library.Repeat(sp, limit, v.Shape[:len(v.Shape)-len(limit.Shape)])
		}
		inside := sp.Binary(b.op, v, limit)
		if i := slices.Index(inside.Numbers, 0); i >= 0 && v.Numbers[i] != v.Numbers[i] {
			values.Fail("%s has no value, and so is not within its bounds", elementName(d.Name, v.Shape, i))
		} else if i >= 0 {
			values.Fail("%s is %v, which is %s=%v", elementName(d.Name, v.Shape, i), v.Numbers[i], b.word, limit.Numbers[i%limit.Size()])
		}
		m.rejectUnless(sp.Binary("==", sp.Sum(inside), values.Int(v.Size())), d.Name+" is "+b.word)
	}
	if set := setOf(d.Type); d.Type.Constraint != "" {
		inside := library.Contains(sp, set, v)
		if slices.Contains(inside.Numbers, 0) {
			values.Fail("%s is no %s", d.Name, set)
		}
		m.rejectUnless(inside, d.Name+" is no "+set)
	}
}

// rejectUnless makes the density 0 where a condition does not hold. otherwise describes the violation.
func (m *interpreter) rejectUnless(holds *values.Value, otherwise string) {
	if !holds.Known() || slices.Contains(holds.Numbers, 0) {
		m.addTerm(&term{pos: m.pos, reason: otherwise, value: m.state.Select(holds, values.Real(0), values.Real(logZero))})
	}
}

// setOf returns the set that a declaration confines its values to, or "" if none is known.
func setOf(d *syntax.SizedType) string {
	_, low := d.Lower.(*syntax.Number) // a literal is never negative: a minus sign is an operator
	high, _ := d.Upper.(*syntax.Number)
	switch {
	case low && high != nil && high.Value <= 1:
		return library.Probability
	case low:
		return library.Positive
	}
	return d.Constraint
}
