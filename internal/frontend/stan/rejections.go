package stan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// Where Stan throws in 'generated quantities', the draw is rejected: all its generated quantities are NaN. A compiled
// program can't throw, so each check is a term that is -∞ where it fails.

// withLiterals runs f with known arrays embedded as literals. Otherwise they would be added to the model's data, and a
// stored run's copy of the data must stay valid when a check is added.
func (m *interpreter) withLiterals(f func(s *values.State)) {
	defer func(constants *values.Constants) { m.state.Constants = constants }(m.state.Constants)
	m.state.Constants = nil
	f(m.state)
}

// checkRandom rejects the draw if the arguments of a _rng function are invalid. In transformed data that is an error.
func (m *interpreter) checkRandom(function string, args []*values.Value) {
	m.withLiterals(func(s *values.State) {
		for _, c := range library.RNGChecks(s, function, args) {
			if c.Holds.Known() && !slices.Contains(c.Holds.Numbers, 0) {
				continue
			}
			x := m.masked(s.Select(c.Holds, values.Real(0), values.Real(logZero)))
			if s.Trace.IsValid() {
				m.terms = append(m.terms, &term{pos: m.pos, reason: c.Message, rngCheck: true, value: x})
			} else if slices.ContainsFunc(x.Numbers, isImpossible) {
				values.Fail("%s", c.Message)
			}
		}
	})
}

func isRNGCheck(t *term) bool { return t.rngCheck }

// inLanes returns the sum of a term for each of the current lanes.
func (m *interpreter) inLanes(t *term) *values.Value {
	if t.value.Lanes == m.state.Lanes {
		return t.value
	}
	return m.state.SumTo(t.value, m.state.Lanes)
}

// termKinds counts the kinds of terms that takeTerms keeps apart.
const termKinds = 3

// takeTerms removes m.terms[first:] and returns the sums of the _rng argument checks, of the other checks and of the
// remaining terms, which a traced while loop carries in its state. A sum without terms is nil.
func (m *interpreter) takeTerms(first int) (sums [termKinds]*term) {
	m.withLiterals(func(s *values.State) {
		for _, t := range m.terms[first:] {
			sum := &sums[2]
			if t.rngCheck {
				sum = &sums[0]
			} else if t.reason != "" {
				sum = &sums[1]
			}
			if *sum == nil {
				*sum = &term{reason: t.reason, rngCheck: t.rngCheck, value: values.Real(0)}
			} else if !strings.Contains((*sum).reason, t.reason) {
				(*sum).reason += ", or " + t.reason
			}
			(*sum).pos, (*sum).value = t.pos, s.Binary("+", (*sum).value, m.inLanes(t))
		}
	})
	m.terms = m.terms[:first:first]
	return sums
}

// rejection says why a draw's generated quantities are NaN.
type rejection struct {
	reasons []string
	first   *values.Value // one-based index of the first reason that applies; 0 if none does
}

// rejected returns the reasons for which the terms so far reject a draw.
func (m *interpreter) rejected() rejection {
	r := rejection{first: values.Real(0)}
	m.withLiterals(func(s *values.State) {
		for _, t := range slices.Backward(m.terms) {
			reason := fmt.Sprintf("%s (line %d)", t.reason, t.pos.Line)
			if !slices.Contains(r.reasons, reason) {
				r.reasons = append(r.reasons, reason)
			}
			number := values.Real(float64(1 + slices.Index(r.reasons, reason)))
			r.first = s.Select(s.Binary("==", m.inLanes(t), values.Real(logZero)), number, r.first)
		}
	})
	return r
}

// generated returns the value of a generated quantity, or NaN if the draw is rejected.
func (m *interpreter) generated(v *values.Value) *values.Value {
	if !slices.ContainsFunc(m.terms, isRNGCheck) {
		return m.unlessRejected(v)
	}
	if v.Size() > 0 {
		m.withLiterals(func(s *values.State) { v = s.Select(m.rejection.first, unassigned(v.Type, v.Shape), v) })
	}
	return v
}
