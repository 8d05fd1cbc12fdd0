package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file moves a variable into and out of a scan. The steps never touch the variable itself: before the loop it is
// read, and after the loop it is assigned, like by any other statement. Scans therefore nest.

// carried is a variable that a scan assigns to.
type carried struct {
	outer, inner *variable
	*window
	sum   bool          // steps only add to it: each starts from zero, and the results are added afterwards
	plain bool          // the inner variable holds the whole value, and no window
	state *values.Value // the initial carry, nil if there is none
	input *values.Value // the fresh elements of all steps, nil if there are none
}

// maxSelected is the size up to which a variable is copied for a conditional assignment, rather than changed in place.
const maxSelected = 64

// carry reads what the steps need of a variable.
func (m *interpreter) carry(v *variable, r *accessRecord, w *window) *carried {
	c := &carried{outer: v, window: w, sum: r.sumOnly && !r.needsAll()}
	c.plain = r.size == 1 || w.elements == nil && w.fixed && (r.size <= maxSelected || r.replaced)
	switch {
	case c.sum:
	case r.needsAll():
		c.state = m.take(v, values.SelectAll(v.typ, v.shape())).Reshaped(syntax.Of(syntax.Vector), r.size)
	case len(w.initial) > 0:
		c.state = m.takeSome(v, w.initial)
	}
	if len(w.fresh) > 0 {
		c.input = m.takeSome(v, w.inputs)
	}
	return c
}

// takeSome returns the given elements of v for each current lane. If there are none, it does not read v.
func (m *interpreter) takeSome(v *variable, offsets []int) *values.Value {
	p := vectorSelection(m.state.Lanes, offsets)
	if slices.Max(offsets) == values.None {
		return zeros(p.Count)
	}
	return m.take(v, p)
}

func zeros(n int) *values.Value {
	return values.FromSlice(syntax.Of(syntax.Vector), []int{n}, make([]float64, n))
}

// enter returns the value of the inner variable at the start of a step. state is the carry, if there is one, and inputs
// has the fresh elements of each step.
func (c *carried) enter(s *values.State, state, inputs tensor.Value) *values.Value {
	vector := func(x tensor.Value) *values.Value {
		return &values.Value{Type: syntax.Of(syntax.Vector), Shape: x.Shape(), Lanes: s.Lanes, Traced: x}
	}
	value := vector(tensor.In(s.Trace, tensor.Zeros(s.Float, c.slots)))
	if c.fixed && state.IsValid() {
		value = vector(state)
	} else if state.IsValid() {
		value = s.PutStep(value, vectorSelection(nil, c.carried), vector(state), false, nil)
	}
	if inputs.IsValid() {
		at, fresh := vectorSelection(nil, c.fresh), vector(inputs.At(s.Lanes.Step))
		if c.mixed {
			isFresh := &values.Value{Type: fresh.Type, Shape: fresh.Shape, Lanes: s.Lanes, Numbers: make([]float64, len(c.inputs))}
			for i, element := range c.inputs {
				if element != values.None {
					isFresh.Numbers[i] = 1
				}
			}
			fresh = s.Select(isFresh, fresh, s.Take(value, at))
		}
		value = s.PutStep(value, at, fresh, false, nil)
	}
	if c.plain {
		return value.Reshaped(c.outer.typ, c.outer.shape()...)
	}
	return value
}

// leave returns the next carry and the step's output, each of which may be invalid.
func (c *carried) leave(s *values.State) (next, output tensor.Value) {
	value := c.inner.value.Reshaped(syntax.Of(syntax.Vector), c.slots)
	traced := func(v *values.Value) tensor.Value { return tensor.In(s.Trace, s.Tensor(v)) }
	switch {
	case c.fixed && c.sum:
		return next, traced(value)
	case c.fixed:
		return traced(value), output
	}
	if len(c.carried) > 0 {
		next = traced(s.Take(value, vectorSelection(s.Lanes, c.keep)))
	}
	if len(c.results) > 0 {
		output = traced(s.Take(value, vectorSelection(nil, c.results)))
	}
	return next, output
}

// hasOutput reports whether leave returns an output.
func (c *carried) hasOutput() bool { return c.fixed && c.sum || len(c.results) > 0 }

// storeBack assigns to the outer variable, given the last carry and the outputs of all steps.
func (m *interpreter) storeBack(c *carried, last, outputs tensor.Value) {
	v, here := c.outer, m.state.Lanes
	result := last
	if c.fixed && c.sum {
		result = outputs.Sum(0)
	} else if !c.fixed {
		result = outputs
	}
	if !result.IsValid() {
		return
	}
	x := &values.Value{Type: syntax.Of(syntax.Vector), Shape: []int{result.Size()}, Lanes: here, Traced: result.Reshape(-1)}
	p := vectorSelection(here, c.outputs)
	if c.fixed && c.outputs == nil || selectsAll(p, here, c.size) {
		m.store(v, values.SelectAll(v.typ, v.shape()), x.Reshaped(v.typ, v.shape()...), c.sum)
		return
	}
	at := values.Memoize(m.state.Memo, "stored", func() [2][]int {
		positions, offsets := withoutEmptyColumns(p.Offsets, p.Count)
		return [2][]int{positions, offsets}
	}, p)
	m.store(v, vectorSelection(here, at[1]), m.state.Take(x, vectorSelection(nil, at[0])), c.sum)
}

// selectsAll reports whether a selection is all of size elements, in order, in every active lane.
func selectsAll(p *values.Selection, lanes *values.Lanes, size int) bool {
	for l := 0; l < lanes.Len() && p.Count == size; l++ {
		for k, offset := range p.Lane(l) {
			if offset != k && lanes.IsActive(l) {
				return false
			}
		}
	}
	return p.Count == size
}

// takeInScan is take for a variable that an enclosing scan assigns to.
func (m *interpreter) takeInScan(v *variable, p *values.Selection) *values.Value {
	m.record(v, p, reading)
	here := m.state.Lanes
	switch {
	case v.record != nil && len(v.dims) > 0:
		return m.state.Wrap(p.Type, p.Shape, here, m.state.Placeholder).WithLengths(p.Lengths)
	case v.window == nil:
		return m.state.Take(v.value, p)
	case !p.PerLane: // once per step, rather than for each step of an inner loop
		m.state.Lanes = v.lanes
		defer func() { m.state.Lanes = here }()
	}
	return m.state.Broadcast(m.state.Take(v.value, v.window.translate(m.state, p)), here)
}

// storeInScan is store inside a scan.
func (m *interpreter) storeInScan(v *variable, p *values.Selection, x *values.Value, add bool) {
	kind := writing
	if add {
		kind = adding
	}
	m.record(v, p, kind)
	switch {
	case v.record != nil && len(v.dims) > 0:
	case v.window != nil:
		m.set(v, m.state.PutStep(v.value, v.window.translate(m.state, p), x, add, m.mask(v.lanes)))
	case !add && isWhole(p, v):
		m.set(v, x.As(v.typ))
	default:
		m.set(v, m.state.PutStep(v.value, p, x, add, nil))
	}
}

// mask returns the conjunction of the conditions that were evaluated in the given lanes, or nil if there are none.
func (m *interpreter) mask(lanes *values.Lanes) (all *values.Value) {
	for _, c := range m.conditions {
		if c.lanes == lanes && all == nil {
			all = c.holds
		} else if c.lanes == lanes {
			all = m.state.Binary("&&", all, c.holds)
		}
	}
	return all
}
