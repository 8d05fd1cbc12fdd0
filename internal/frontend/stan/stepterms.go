package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file carries the terms of the log density out of a scan. Their traced values become outputs of the steps, and
// afterwards have an ordinary lane for each step. An observation keeps its arguments, so that its density is evaluated
// for all steps at once, and is a site for predictions and drey loo.

// stepTerms are the terms that the body of a scan has added.
type stepTerms struct {
	lanes   *values.Lanes
	terms   []*term
	outputs []*values.Value // the values in terms that the scan computes
}

// eachValue calls f for the values that a term holds.
func (t *term) eachValue(f func(**values.Value)) {
	if t.value != nil {
		f(&t.value)
	}
	if t.print != nil {
		t.print.eachLeaf(f)
	}
	if o := t.observation; o != nil {
		for i := range o.args {
			f(&o.args[i])
		}
		for _, bound := range []**values.Value{&o.low, &o.high} {
			if *bound != nil {
				f(bound)
			}
		}
	}
}

// takeStepTerms removes m.terms[first:], and appends their traced values to the results of the current step.
func (m *interpreter) takeStepTerms(first int, results []tensor.Value) (*stepTerms, []tensor.Value) {
	s := &stepTerms{lanes: m.state.Lanes, terms: slices.Clone(m.terms[first:])}
	m.terms = m.terms[:first:first]
	for _, t := range s.terms {
		t.eachValue(func(v **values.Value) {
			if (*v).Known() {
				return
			}
			x := **v
			if x.Lanes == nil || x.Lanes.IsScan() { // otherwise it has the steps of an inner scan
				x.Lanes = s.lanes
			}
			*v, s.outputs, results = &x, append(s.outputs, &x), append(results, tensor.In(s.lanes.Step, x.Traced))
		})
	}
	return s, results
}

// addStepTerms adds the terms of a scan that has ended, given their stacked values.
func (m *interpreter) addStepTerms(s *stepTerms, stacked []tensor.Value) {
	for i, v := range s.outputs {
		if x, ok := invariantMatrix(stacked[i], v.Shape); ok && m.watcher == nil {
			v.Traced, v.Lanes = x, m.state.Lanes
		} else {
			v.Traced = stacked[i].Reshape(slices.Concat([]int{-1}, v.Shape)...)
		}
	}
	s.lanes.Step, s.lanes.Active = tensor.Value{}, nil
	for _, t := range s.terms {
		switch o := t.observation; {
		case m.state.Lanes != nil && t.value != nil && t.value.Lanes != nil:
			t.value = m.sumSteps(t.value)
		case m.state.Lanes == nil && o != nil && o.active != nil:
			m.dropInactive(t)
		case m.state.Lanes == nil && o != nil:
			m.moveTo(t, t.lanes())
		}
	}
	m.terms = append(m.terms, s.terms...)
}

// invariantMatrix returns the matrix that all steps have output, if it is the same. A density then factorises it once.
func invariantMatrix(stacked tensor.Value, shape []int) (tensor.Value, bool) {
	n := stacked.Node()
	if len(shape) != 2 || n.Op != tensor.OpBroadcast || stacked.Rank() != 3 || !slices.Equal(n.Attr.Axes, []int{1, 2}) {
		return stacked, false
	}
	return n.In[0], slices.Equal(n.In[0].Shape(), shape)
}

// sumSteps returns the sum of a scalar over the steps of a scan, in the current lanes.
func (m *interpreter) sumSteps(x *values.Value) *values.Value {
	steps := &values.Value{Type: syntax.Of(syntax.Vector), Shape: []int{x.Lanes.Steps()}, Lanes: m.state.Lanes, Numbers: x.Numbers, Traced: x.Traced}
	return m.state.Sum(steps)
}

// dropInactive restricts an observation to the steps that made it.
func (m *interpreter) dropInactive(t *term) {
	all := t.lanes()
	m.moveTo(t, &values.Lanes{Parent: all, ParentLane: (&values.Lanes{ParentLane: all.ParentLane, Active: t.observation.active}).ActiveLanes()})
	t.observation.active = nil
}

// moveTo puts the values of a term into lanes that are nested in their own. Those without lanes stay shared.
func (m *interpreter) moveTo(t *term, lanes *values.Lanes) {
	s := *m.state
	s.Lanes = lanes
	t.eachValue(func(v **values.Value) { *v = s.InLanes(*v) })
}
