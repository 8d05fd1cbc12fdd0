package stan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
)

// Where Stan throws in 'generated quantities', the draw is rejected: all its generated quantities are NaN. A compiled
// program can't throw, so each check is a term that is -∞ where it fails.

// literally runs f with known arrays as literals of the program. Otherwise they would be added to the model's data, and
// a run's copy of these has to stay valid when a check is added.
func (m *machine) literally(f func(s *lanes.Space)) {
	defer func(constants *lanes.Constants) { m.space.Constants = constants }(m.space.Constants)
	m.space.Constants = nil
	f(m.space)
}

// checkRandom rejects the draw where the arguments of a _rng function are invalid. In transformed data that is an error.
func (m *machine) checkRandom(function string, args []*lanes.Value) {
	m.literally(func(s *lanes.Space) {
		for _, c := range library.RNGChecks(s, function, args) {
			if c.Holds.Known() && !slices.Contains(c.Holds.Numbers, 0) {
				continue
			}
			x := m.counted(s.Choose(c.Holds, lanes.Number(0), lanes.Number(impossible)))
			if s.Trace.IsValid() {
				m.terms = append(m.terms, &term{at: m.at, what: c.Otherwise, argument: true, value: x})
			} else if slices.ContainsFunc(x.Numbers, hopeless) {
				lanes.Fail("%s", c.Otherwise)
			}
		}
	})
}

func checksArgument(t *term) bool { return t.argument }

// inLanes returns a term's sum for each of the present lanes.
func (m *machine) inLanes(t *term) *lanes.Value {
	if t.value.Lanes == m.space.Lanes {
		return t.value
	}
	return m.space.SumTo(t.value, m.space.Lanes)
}

// takeChecks removes the checks of arguments among the terms from the first on, and returns them as one term. A traced
// while loop carries it in its state.
func (m *machine) takeChecks(first int) *term {
	sum, whats := &term{at: m.at, argument: true, value: lanes.Number(0)}, []string{}
	m.literally(func(s *lanes.Space) {
		for _, t := range m.terms[first:] {
			if !t.argument {
				continue
			}
			if sum.at, sum.value = t.at, s.Binary("+", sum.value, m.inLanes(t)); !slices.Contains(whats, t.what) {
				whats = append(whats, t.what)
			}
		}
	})
	m.terms = append(m.terms[:first:first], slices.DeleteFunc(slices.Clone(m.terms[first:]), checksArgument)...)
	sum.what = strings.Join(whats, ", or ")
	return sum
}

// rejection says why a draw's generated quantities are NaN.
type rejection struct {
	reasons []string
	first   *lanes.Value // the number, from 1, of the first reason that holds; 0 where none does
}

// rejected returns what the terms so far reject a draw for.
func (m *machine) rejected() rejection {
	r := rejection{first: lanes.Number(0)}
	m.literally(func(s *lanes.Space) {
		for _, t := range slices.Backward(m.terms) {
			reason := fmt.Sprintf("%s (line %d)", t.what, t.at.Line)
			if !slices.Contains(r.reasons, reason) {
				r.reasons = append(r.reasons, reason)
			}
			number := lanes.Number(float64(1 + slices.Index(r.reasons, reason)))
			r.first = s.Choose(s.Binary("==", m.inLanes(t), lanes.Number(impossible)), number, r.first)
		}
	})
	return r
}

// generated returns a generated quantity, which is NaN in a draw that is rejected.
func (m *machine) generated(v *lanes.Value) *lanes.Value {
	if !slices.ContainsFunc(m.terms, checksArgument) {
		return m.unlessRejected(v)
	}
	if v.Size() > 0 {
		m.literally(func(s *lanes.Space) { v = s.Choose(m.rejection.first, unassigned(v.Type, v.Shape), v) })
	}
	return v
}
