package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
)

// constraint returns what values of a type and a shape satisfy.
func (m *machine) constraint(d *syntax.Declared, shape []int) dist.Constraint {
	switch {
	case d.Set != "":
		return library.Set(d.Set, shape)
	case d.Offset != nil || d.Multiplier != nil:
		return library.Affine(m.space, m.bound(d.Offset, shape), m.bound(d.Multiplier, shape))
	}
	return library.Bounds(m.space, m.bound(d.Low, shape), m.bound(d.High, shape))
}

// bound returns one of those of a variable that has a shape, nil where there is none.
func (m *machine) bound(e syntax.Expr, shape []int) *lanes.Value {
	if e == nil {
		return nil
	}
	v := m.eval(e)
	if n := len(shape) - len(v.Shape); n < 0 || !slices.Equal(v.Shape, shape[n:]) {
		panic(syntax.Errorf(e.At(), "this has %s elements, and its variable %s", lanes.Sizes(v.Shape), lanes.Sizes(shape)))
	}
	return v
}

// satisfies checks a variable at the end of its block. What is known is an error where it isn't as declared; for parameters at which it isn't the density
// is 0, as Stan rejects them.
func (m *machine) satisfies(d *syntax.Declaration) {
	m.at = d.Place
	variable := m.scope.names[d.Name]
	v, sp := variable.value, m.space
	if v.Size() == 0 {
		return
	}
	for _, b := range []struct {
		e        syntax.Expr
		op, word string
	}{{d.Type.Low, ">=", "below lower"}, {d.Type.High, "<=", "above upper"}} {
		limit := m.bound(b.e, v.Shape)
		if limit == nil {
			continue
		}
		if len(limit.Shape) > 0 {
			limit = library.Repeat(sp, limit, v.Shape[:len(v.Shape)-len(limit.Shape)])
		}
		inside := sp.Binary(b.op, v, limit)
		if i := slices.Index(inside.Numbers, 0); i >= 0 && v.Numbers[i] != v.Numbers[i] {
			lanes.Fail("%s has no value, and so is not within its bounds", element(d.Name, v.Shape, i))
		} else if i >= 0 {
			lanes.Fail("%s is %v, which is %s=%v", element(d.Name, v.Shape, i), v.Numbers[i], b.word, limit.Numbers[i%limit.Size()])
		}
		m.demand(sp.Binary("==", sp.Sum(inside), lanes.Whole(v.Size())), d.Name+" is "+b.word)
	}
	if variable.set = setOf(d.Type); d.Type.Set != "" {
		inside := library.Inside(sp, variable.set, v)
		if slices.Contains(inside.Numbers, 0) {
			lanes.Fail("%s is no %s", d.Name, variable.set)
		}
		m.demand(inside, d.Name+" is no "+variable.set)
	}
}

// demand makes the density 0 where something doesn't hold. otherwise says what is wrong then.
func (m *machine) demand(holds *lanes.Value, otherwise string) {
	if !holds.Known() || slices.Contains(holds.Numbers, 0) {
		m.add(&term{at: m.at, what: otherwise, value: m.space.Choose(holds, lanes.Number(0), lanes.Number(impossible))})
	}
}

// setOf returns the set that the values of a type are in, "" where none is known.
func setOf(d *syntax.Declared) string {
	_, low := d.Low.(*syntax.Number) // a minus would be an operator
	high, _ := d.High.(*syntax.Number)
	switch {
	case low && high != nil && high.Value <= 1:
		return library.Probability
	case low:
		return library.Positive
	}
	return d.Set
}
