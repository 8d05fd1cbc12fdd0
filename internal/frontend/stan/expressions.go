package stan

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// notYet stands for elements that are not assigned yet, as in Stan.
var notYet = math.NaN()

// eval returns the value of an expression, in the present lanes or the same in all.
func (m *machine) eval(e syntax.Expr) *lanes.Value {
	switch e := e.(type) {
	case *syntax.Number:
		if e.Whole {
			return lanes.Whole(int(e.Value))
		}
		return lanes.Number(e.Value)
	case *syntax.Imaginary:
		return lanes.Pair(lanes.Number(0), lanes.Number(e.Value))
	case *syntax.Name, *syntax.Indexed, *syntax.Part:
		return m.part(e)
	case *syntax.Unary:
		return m.space.Unary(e.Op, m.eval(e.X))
	case *syntax.Binary:
		return m.binary(e)
	case *syntax.Transposed:
		return m.space.Transpose(m.eval(e.X))
	case *syntax.Choice:
		return m.choice(e)

	case *syntax.Call:
		return m.call(e)
	case *syntax.Array:
		return m.space.Stack(e.Type(), m.promoted(e.Elements, e.Type()))
	case *syntax.Row:
		if len(e.Elements) == 0 {
			return lanes.Numbers(e.Type(), []int{0}, nil)
		}
		elements := m.values(e.Elements)
		for i := 0; i < len(elements) && e.Type().IsComplex(); i++ {
			elements[i] = lanes.Promoted(elements[i])
		}
		return m.space.Stack(e.Type(), elements)
	case *syntax.Tupled:
		return &lanes.Value{Type: e.Type(), Parts: m.values(e.Elements)}
	}
	panic("stan: unknown expression")
}

func (m *machine) values(list []syntax.Expr) []*lanes.Value {
	out := make([]*lanes.Value, len(list))
	for i, e := range list {
		out[i] = m.eval(e)
	}
	return out
}

// promoted returns values as elements of an array of type t.
func (m *machine) promoted(list []syntax.Expr, t syntax.Type) []*lanes.Value {
	out := m.values(list)
	t.Depth--
	for i, v := range out {
		out[i] = v.As(t)
	}
	return out
}

// binary computes the right side of && and || only where it counts: it may be wrong otherwise, as in n > 1 && x[n-1] > 0.
func (m *machine) binary(e *syntax.Binary) *lanes.Value {
	x := m.eval(e.X)
	if e.Op != "&&" && e.Op != "||" {
		return m.space.Binary(e.Op, x, m.eval(e.Y))
	}
	x = m.space.Here(x)
	if !x.Known() {
		counts := x
		if e.Op == "||" {
			counts = m.space.Unary("!", x)
		}
		return m.space.Binary(e.Op, x, m.provided(counts, func() *lanes.Value { return m.eval(e.Y) }))
	}
	open := m.where(x, e.Op == "&&")
	decided := lanes.Truth(e.Op == "||")
	switch {
	case len(open) == 0:
		return decided
	case len(open) == m.space.Lanes.Len():
		return m.space.Binary("!=", m.eval(e.Y), lanes.Whole(0))
	}
	return m.some(m.space.Binary(map[bool]string{true: "!=", false: "=="}[e.Op == "&&"], x, lanes.Whole(0)), open, func() *lanes.Value { return m.space.Binary("!=", m.eval(e.Y), lanes.Whole(0)) }, func() *lanes.Value { return decided })
}

// where returns the present lanes in which a known condition is true, or false. Lanes that don't count go with those that do.
func (m *machine) where(cond *lanes.Value, want bool) []int {
	var out []int
	some := false
	for l := range m.space.Lanes.Len() {
		counts := m.space.Lanes.Counts(l)
		if (cond.Lane(l)[0] != 0) == want || !counts {
			out, some = append(out, l), some || counts
		}
	}
	if !some {
		return nil
	}
	return out
}

// provided returns the value of what counts only where a condition holds: so does what it adds to the density.
func (m *machine) provided(cond *lanes.Value, f func() *lanes.Value) *lanes.Value {
	m.when = append(m.when, condition{cond, m.space.Lanes})
	out := f()
	m.when = m.when[:len(m.when)-1]
	return out
}

// some returns values of one expression for some of the present lanes, and of another for the others.
func (m *machine) some(cond *lanes.Value, these []int, yes, no func() *lanes.Value) *lanes.Value {
	if m.space.Lanes.Stepped() {
		var sides [2]*lanes.Value
		for i, side := range []func() *lanes.Value{yes, no} {
			holds := m.space.Binary([]string{"!=", "=="}[i], cond, lanes.Whole(0))
			m.active(cond, i == 0, func() outcome { sides[i] = m.provided(holds, side); return outcome{} })()
		}
		return m.space.Choose(cond, sides[0], sides[1])
	}
	others := rest(these, m.space.Lanes.Len())
	var parts []*lanes.Value
	for i, side := range []func() *lanes.Value{yes, no} {
		m.within([][]int{these, others}[i], func() outcome {
			parts = append(parts, m.space.Here(side()))
			return outcome{}
		})
	}
	return m.space.Merge(m.space.Lanes, parts, [][]int{these, others})
}

// rest returns which of n lanes are not among these.
func rest(these []int, n int) []int {
	var out []int
	for l, i := 0, 0; l < n; l++ {
		if i < len(these) && these[i] == l {
			i++
			continue
		}
		out = append(out, l)
	}
	return out
}

func (m *machine) choice(e *syntax.Choice) *lanes.Value {
	cond := m.space.Here(m.eval(e.Cond))
	yes := func() *lanes.Value { return m.eval(e.Then).As(e.Type()) }
	no := func() *lanes.Value { return m.eval(e.Else).As(e.Type()) }
	if !cond.Known() {
		return m.space.Choose(cond, m.provided(cond, yes), m.provided(m.space.Unary("!", cond), no))
	}
	switch these := m.where(cond, true); len(these) {
	case 0:
		return no()
	case m.space.Lanes.Len():
		return yes()
	default:
		return m.some(cond, these, yes, no)
	}
}

// part returns a variable, elements of something, or a part of a tuple.
func (m *machine) part(e syntax.Expr) *lanes.Value {
	if name, by := root(e); name != "" {
		return m.load(name, e.Type(), m.indices(by))
	}
	if p, ok := e.(*syntax.Part); ok {
		return m.eval(p.X).Parts[p.Index-1]
	}
	x := e.(*syntax.Indexed)
	return m.elementsOf(m.eval(x.X), e.Type(), m.indices(x.By))
}

// elementsOf returns those of a value that indices choose, which are of type t.
func (m *machine) elementsOf(v *lanes.Value, t syntax.Type, by []lanes.Index) *lanes.Value {
	return lanes.Partwise(t, []*lanes.Value{m.space.Here(v)}, func(_ syntax.Type, a []*lanes.Value) *lanes.Value {
		if lanes.Traced(by) {
			return m.space.TakeTraced(a[0], by)
		}
		return m.space.Take(a[0], m.space.Find(a[0].Type, a[0].Shape, by))
	})
}

// load returns the elements of a variable that indices choose, which are of type t.
func (m *machine) load(name string, t syntax.Type, by []lanes.Index) *lanes.Value {
	if t.Split() != nil {
		return lanes.Tuple(t, func(i int, part syntax.Type) *lanes.Value { return m.load(partName(name, t, i), part, by) })
	}
	v := m.scope.find(name)
	switch {
	case len(by) == 0:
		return m.read(v)
	case lanes.Traced(by):
		return m.space.TakeTraced(m.read(v), by)
	}
	return m.take(v, m.space.Find(v.typ, v.shape(), by))
}

// root returns the variable that an expression is elements of, and their indices: those of x[i][j] in one list. It returns "" for other expressions, and
// for elements of a slice.
func root(e syntax.Expr) (name string, by []syntax.Index) {
	switch x := e.(type) {
	case *syntax.Name:
		return x.Name, nil
	case *syntax.Part:
		if name, by = root(x.X); name != "" {
			return partName(name, x.X.Type(), x.Index-1), by
		}
	case *syntax.Indexed:
		if name, by = root(x.X); name != "" && !slices.ContainsFunc(by, several) {
			return name, slices.Concat(by, x.By)
		}
	}
	return "", nil
}

// several reports whether an index is a range or an array.
func several(by syntax.Index) bool { return by.One == nil || by.One.Type().Depth > 0 }

func (m *machine) indices(list []syntax.Index) []lanes.Index {
	out := make([]lanes.Index, len(list))
	for i, by := range list {
		for _, x := range []struct {
			e  syntax.Expr
			to **lanes.Value
		}{{by.One, &out[i].One}, {by.From, &out[i].From}, {by.To, &out[i].To}} {
			if x.e != nil {
				*x.to = m.eval(x.e)
			}
		}
	}
	return out
}
