package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/loops"
)

// maxStepsWithoutScan is the length up to which a sequential loop is unrolled rather than lowered to a scan.
const maxStepsWithoutScan = 16

// slidingWindow is the part of a recurrence's array that one step of a scan sees: the lagged rows, followed by its own.
type slidingWindow struct {
	*recurrence
	shape []int // of the whole array
	outer *variable
}

// lowerToScan runs a loop whose iterations depend on each other as a scan, like jax.lax.scan: the body is traced once,
// and the assigned variables are carried from step to step. It reports whether that was possible.
func (m *interpreter) lowerToScan(all *iterations) (done bool) {
	if len(all.index) <= maxStepsWithoutScan || m.state.Lanes != nil || m.recorder != nil || !m.state.Trace.IsValid() {
		return false
	}
	found := m.recordAccesses(all)
	if found == nil {
		return false
	}
	start, outer, place, trace, turns := m.snapshot(), m.scope, m.pos, m.state.Trace, m.loopIndices
	defer func() {
		m.scope, m.state.Lanes, m.pos, m.state.Trace, m.loopIndices = outer, nil, place, trace, turns
		if vectorizeFailure(recover(), nil) != nil {
			m.rollback(start)
			done = false
		}
	}()
	l := &scan{m: m, all: all, outer: outer, lanes: &values.Lanes{ParentLane: all.parentLane}}
	for _, v := range m.assignedVariables(all.Body) {
		l.carry(v, found[v])
	}
	var state []tensor.Value
	for _, v := range l.vars {
		if v.state != nil {
			state = append(state, tensor.In(trace, m.state.Tensor(v.state)))
		}
	}
	params := make([]tensor.Param, len(state)+1)
	for i, v := range state {
		params[i] = tensor.Param{DType: v.DType(), Shape: v.Shape()}
	}
	params[len(state)] = tensor.Param{DType: tensor.I32}
	body := tensor.RegionOf(trace, params, func(p []tensor.Value) []tensor.Value {
		return l.body(p)
	})
	m.scope, m.state.Lanes, m.state.Trace = outer, nil, trace
	from := m.mark()
	last, made := loops.Run(body, state, len(all.index))
	if m.profiler != nil && m.opaque == 0 {
		m.profiler.scans = append(m.profiler.scans, copiedScan{span{from, m.mark()}, body})
	}
	l.finish(last, made)
	return true
}

// scan is a loop whose body is traced once.
type scan struct {
	m     *interpreter
	all   *iterations
	outer *scope
	lanes *values.Lanes // one lane per step, for the stacked outputs
	vars  []*carried
	terms []*term
	parts []*values.Value // the values in terms that are outputs of the scan
}

// carried is a variable that a scan assigns to.
type carried struct {
	outer, inner *variable
	recurrence   *recurrence   // nil if the whole value is carried
	state        *values.Value // the initial carry, nil if there is none
}

// carry decides how a variable is passed from step to step.
func (l *scan) carry(v *variable, a *stepAccesses) {
	c := &carried{outer: v, recurrence: recurrenceOf(v, a)}
	l.vars = append(l.vars, c)
	if c.recurrence == nil {
		if v.value.Size()*len(l.all.index) > 10_000_000 {
			panic(&values.VectorizeError{Reason: v.name + " is too large to carry between iterations"})
		}
		c.state = v.value
		return
	}
	if c.recurrence.lag == 0 {
		return
	}
	// The initial carry is the rows before the first one written. Those outside the array are clamped, and never read.
	t := c.recurrence
	rows := v.value.Reshaped(syntax.Of(syntax.Matrix), v.value.Shape[0], t.width)
	var before []*values.Value
	for k := t.lag; k > 0; k-- {
		row := min(max(t.rows[0]-k*t.direction, 0), v.value.Shape[0]-1)
		before = append(before, l.m.index(rows, syntax.Of(syntax.RowVector), []values.Index{{Value: values.Int(row + 1)}}))
	}
	c.state = l.m.state.Stack(syntax.Of(syntax.Matrix), before)
}

// body traces one step. p holds the carry, followed by the index of the step.
func (l *scan) body(p []tensor.Value) []tensor.Value {
	m := l.m
	step := p[len(p)-1]
	m.state.Lanes = &values.Lanes{ParentLane: l.all.parentLane, Step: step}
	m.watcher.enter(m.state.Lanes)
	m.state.Trace, m.loopIndices = step, append(slices.Clip(m.loopIndices), step)
	m.scope = &scope{l.outer, map[string]*variable{}}
	for _, c := range l.vars {
		var state *values.Value
		if c.state != nil {
			state = &values.Value{Type: c.state.Type, Shape: c.state.Shape, Lanes: m.state.Lanes, Traced: p[0]}
			p = p[1:]
		}
		m.declared++
		c.inner = &variable{name: c.outer.name, number: m.declared, typ: c.outer.typ, lanes: m.state.Lanes, value: state, isVar: c.outer.isVar}
		m.scope.names[c.outer.name] = c.inner
		if c.recurrence != nil {
			c.enter(m, state)
		}
	}
	m.declareLoopVariable(l.all, l.all.index)
	first := len(m.terms)
	m.iteration(l.all.Body)
	var next, made []tensor.Value
	for _, c := range l.vars {
		v := tensor.In(step, m.state.Tensor(c.inner.value))
		if c.recurrence == nil {
			next = append(next, v)
			continue
		}
		rows := c.recurrence.lag + 1
		if c.recurrence.lag > 0 {
			next = append(next, v.Slice(0, 1, rows))
		}
		made = append(made, v.Slice(0, rows-1, rows).Reshape(c.recurrence.width))
	}
	l.terms = slices.Clone(m.terms[first:])
	m.terms = m.terms[:first:first]
	return slices.Concat(next, made, l.termOutputs(step))
}

// enter sets up a recurrence's window: the lagged rows, and the current row with its value from before the loop.
func (c *carried) enter(m *interpreter, before *values.Value) {
	t := c.recurrence
	c.inner.window = &slidingWindow{t, c.outer.value.Shape, c.outer}
	at := make([]int, 0, len(t.rows)*t.width)
	for _, row := range t.rows {
		for i := range t.width {
			at = append(at, row*t.width+i)
		}
	}
	own := &values.Selection{Offsets: at, Count: t.width, PerLane: true, Shape: []int{1, t.width}, Type: syntax.Of(syntax.Matrix)}
	row := m.state.Take(m.state.InLanes(c.outer.value), own)
	if before == nil {
		c.inner.value = row
		return
	}
	c.inner.value = m.state.Concat(syntax.Of(syntax.Matrix), []int{t.lag + 1, t.width}, 0, []*values.Value{before, row}, false)
}

// termOutputs returns the values in the terms that were traced inside the step. They become outputs of the scan.
func (l *scan) termOutputs(step tensor.Value) []tensor.Value {
	var out []tensor.Value
	take := func(v **values.Value) {
		if *v == nil || !(*v).Lanes.IsScan() && (*v).Known() {
			return
		}
		x := **v
		*v, x.Lanes = &x, l.lanes
		if !x.Known() {
			l.parts = append(l.parts, &x)
			out = append(out, tensor.In(step, x.Traced))
		}
	}
	for _, t := range l.terms {
		take(&t.value)
		if t.print != nil {
			t.print.eachLeaf(take)
		}
		if t.observation != nil {
			for i := range t.observation.args {
				take(&t.observation.args[i])
			}
			take(&t.observation.low)
			take(&t.observation.high)
		}
	}
	return out
}

// finish assigns the scan's final carry and stacked outputs to the variables and terms.
func (l *scan) finish(last, made []tensor.Value) {
	m := l.m
	for _, c := range l.vars {
		if c.recurrence == nil {
			m.set(c.outer, &values.Value{Type: c.outer.typ, Shape: c.outer.value.Shape, Traced: last[0]})
			last = last[1:]
			continue
		}
		if c.recurrence.lag > 0 {
			last = last[1:]
		}
		t := c.recurrence
		at := make([]int, 0, len(t.rows)*t.width)
		for _, row := range t.rows {
			for i := range t.width {
				at = append(at, row*t.width+i)
			}
		}
		x := &values.Value{Type: syntax.Of(syntax.Vector), Shape: []int{len(at)}, Traced: made[0].Reshape(-1)}
		made = made[1:]
		m.set(c.outer, m.state.Put(c.outer.value, at, x, false))
	}
	for i, v := range l.parts {
		v.Traced = made[i]
	}
	m.terms = append(m.terms, l.terms...)
}

// readWindow reads elements of a recurrence's array.
func (m *interpreter) readWindow(v *variable, p *values.Selection) *values.Value {
	return m.state.Take(m.state.InLanes(v.value), m.windowSelection(v, p))
}

// storeWindow assigns to elements of the current row of a recurrence.
func (m *interpreter) storeWindow(v *variable, p *values.Selection, x *values.Value, add bool) {
	q := m.windowSelection(v, p)

	at := make([]int, 0, m.state.Lanes.Len()*q.Count)
	for l := range m.state.Lanes.Len() {
		for _, i := range q.Lane(l) {
			if i < v.window.lag*v.window.width && m.state.Lanes.IsActive(l) {
				panic(&values.VectorizeError{Reason: "iterations write rows of " + v.name + " that others have made"})
			}
			at = append(at, l*v.value.Size()+i)
		}
	}
	if add {
		x = m.state.Binary("+", m.state.Take(m.state.InLanes(v.value), q), x)
	}
	m.set(v, m.state.Put(m.state.Broadcast(v.value, m.state.Lanes), at, x, false))
}

// windowSelection translates a selection from the whole array into one from the window.
func (m *interpreter) windowSelection(v *variable, p *values.Selection) *values.Selection {
	t := v.window
	out := &values.Selection{Count: p.Count, PerLane: true, Shape: p.Shape, Type: p.Type, Offsets: make([]int, 0, len(t.rows)*p.Count)}
	for l, row := range t.rows {
		for _, i := range p.Lane(l) {
			back := (row - i/t.width) * t.direction
			if back < 0 || back > t.lag {
				if m.state.Lanes.IsActive(l) {
					panic(&values.VectorizeError{Reason: "iterations read rows of " + v.name + " far from their own"})
				}
				back = 0
			}
			out.Offsets = append(out.Offsets, (t.lag-back)*t.width+i%t.width)
		}
	}
	return out
}
