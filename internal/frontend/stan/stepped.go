package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/loops"
)

// fewSteps is how many steps are written out rather than traced as a loop.
const fewSteps = 16

// streamed is what a step of a loop has of an array whose rows the steps make: those of some steps before, and its own, which is the last.
type streamed struct {
	*stream
	shape []int // of the array
	outer *variable
}

// stepped runs a loop whose steps depend on each other as a loop of drey's programs, which is traced once. It reports false where that can't be done.
func (m *machine) stepped(all *iterations) (done bool) {
	if len(all.at) <= fewSteps || m.space.Lanes != nil || m.recorder != nil || !m.space.Trace.IsValid() {
		return false
	}
	found := m.record(all)
	if found == nil {
		return false
	}
	start, outer, place, trace, turns := m.mark(), m.scope, m.at, m.space.Trace, m.turns
	defer func() {
		m.scope, m.space.Lanes, m.at, m.space.Trace, m.turns = outer, nil, place, trace, turns
		if conflictOf(recover(), nil) != nil {
			m.forget(start)
			done = false
		}
	}()
	l := &tracedLoop{m: m, all: all, outer: outer, lanes: &lanes.Lanes{From: all.from}}
	for _, v := range m.assigned(all.Body) {
		l.carry(v, found[v])
	}
	var state []tensor.Value
	for _, v := range l.vars {
		if v.state != nil {
			state = append(state, tensor.In(trace, m.space.Tensor(v.state)))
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
	last, made := loops.Run(body, state, len(all.at))
	m.scope, m.space.Lanes, m.space.Trace = outer, nil, trace
	l.end(last, made)
	return true
}

// tracedLoop is a loop that is traced once.
type tracedLoop struct {
	m     *machine
	all   *iterations
	outer *scope
	lanes *lanes.Lanes // the steps, as lanes of what they made
	vars  []*carried
	terms []*term
	parts []*lanes.Value // what the terms have that steps made
}

// carried is a variable that a loop assigns to.
type carried struct {
	outer, inner *variable
	stream       *stream      // nil: its value goes from step to step
	state        *lanes.Value // before the first step, nil for none
}

// carry finds out how a variable goes through the loop.
func (l *tracedLoop) carry(v *variable, a *accesses) {
	c := &carried{outer: v, stream: streamOf(v, a)}
	l.vars = append(l.vars, c)
	if c.stream == nil {
		if v.value.Size()*len(l.all.at) > 10_000_000 {
			panic(&lanes.Conflict{Why: v.name + " is too large to go from step to step"})
		}
		c.state = v.value
		return
	}
	if c.stream.back == 0 {
		return
	}
	// The rows before the first that is made, which may be outside of the array: those are never read.
	t := c.stream
	rows := v.value.Reshaped(syntax.Of(syntax.Matrix), v.value.Shape[0], t.width)
	var before []*lanes.Value
	for k := t.back; k > 0; k-- {
		row := min(max(t.rows[0]-k*t.sign, 0), v.value.Shape[0]-1)
		before = append(before, l.m.elementsOf(rows, syntax.Of(syntax.RowVector), []lanes.Index{{One: lanes.Whole(row + 1)}}))
	}
	c.state = l.m.space.Stack(syntax.Of(syntax.Matrix), before)
}

// body traces a step. p has the state and the number of the step.
func (l *tracedLoop) body(p []tensor.Value) []tensor.Value {
	m := l.m
	step := p[len(p)-1]
	m.space.Lanes = &lanes.Lanes{From: l.all.from, Step: step}
	m.space.Trace, m.turns = step, append(slices.Clip(m.turns), step)
	m.scope = &scope{l.outer, map[string]*variable{}}
	for _, c := range l.vars {
		var state *lanes.Value
		if c.state != nil {
			state = &lanes.Value{Type: c.state.Type, Shape: c.state.Shape, Lanes: m.space.Lanes, Traced: p[0]}
			p = p[1:]
		}
		m.declared++
		c.inner = &variable{name: c.outer.name, number: m.declared, typ: c.outer.typ, lanes: m.space.Lanes, value: state, varies: c.outer.varies}
		m.scope.names[c.outer.name] = c.inner
		if c.stream != nil {
			c.enter(m, state)
		}
	}
	m.count(l.all, l.all.at)
	first := len(m.terms)
	m.iteration(l.all.Body)
	var next, made []tensor.Value
	for _, c := range l.vars {
		v := tensor.In(step, m.space.Tensor(c.inner.value))
		if c.stream == nil {
			next = append(next, v)
			continue
		}
		rows := c.stream.back + 1
		if c.stream.back > 0 {
			next = append(next, v.Slice(0, 1, rows))
		}
		made = append(made, v.Slice(0, rows-1, rows).Reshape(c.stream.width))
	}
	l.terms = slices.Clone(m.terms[first:])
	m.terms = m.terms[:first:first]
	return slices.Concat(next, made, l.taken(step))
}

// enter gives a stream's variable the rows of steps before and one to make, which begins as the array has it.
func (c *carried) enter(m *machine, before *lanes.Value) {
	t := c.stream
	c.inner.stream = &streamed{t, c.outer.value.Shape, c.outer}
	at := make([]int, 0, len(t.rows)*t.width)
	for _, row := range t.rows {
		for i := range t.width {
			at = append(at, row*t.width+i)
		}
	}
	own := &lanes.Places{At: at, Count: t.width, Own: true, Shape: []int{1, t.width}, Type: syntax.Of(syntax.Matrix)}
	row := m.space.Take(m.space.Here(c.outer.value), own)
	if before == nil {
		c.inner.value = row
		return
	}
	c.inner.value = m.space.Joined(syntax.Of(syntax.Matrix), []int{t.back + 1, t.width}, 0, []*lanes.Value{before, row}, false)
}

// taken returns what the terms have that is traced in the step, so that it can be had outside.
func (l *tracedLoop) taken(step tensor.Value) []tensor.Value {
	var out []tensor.Value
	take := func(v **lanes.Value) {
		if *v == nil || !(*v).Lanes.Stepped() && (*v).Known() {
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
		if t.seen != nil {
			for i := range t.seen.args {
				take(&t.seen.args[i])
			}
			take(&t.seen.low)
			take(&t.seen.high)
		}
	}
	return out
}

// end gives variables and terms what the loop made.
func (l *tracedLoop) end(last, made []tensor.Value) {
	m := l.m
	for _, c := range l.vars {
		if c.stream == nil {
			m.set(c.outer, &lanes.Value{Type: c.outer.typ, Shape: c.outer.value.Shape, Traced: last[0]})
			last = last[1:]
			continue
		}
		if c.stream.back > 0 {
			last = last[1:]
		}
		t := c.stream
		at := make([]int, 0, len(t.rows)*t.width)
		for _, row := range t.rows {
			for i := range t.width {
				at = append(at, row*t.width+i)
			}
		}
		x := &lanes.Value{Type: syntax.Of(syntax.Vector), Shape: []int{len(at)}, Traced: made[0].Reshape(-1)}
		made = made[1:]
		m.set(c.outer, m.space.Put(c.outer.value, at, x, false))
	}
	for i, v := range l.parts {
		v.Traced = made[i]
	}
	m.terms = append(m.terms, l.terms...)
}

// readStream returns elements of an array whose rows the steps make.
func (m *machine) readStream(v *variable, p *lanes.Places) *lanes.Value {
	return m.space.Take(m.space.Here(v.value), m.inStream(v, p))
}

// storeStream assigns to elements of the row that the step makes.
func (m *machine) storeStream(v *variable, p *lanes.Places, x *lanes.Value, add bool) {
	q := m.inStream(v, p)

	at := make([]int, 0, m.space.Lanes.Len()*q.Count)
	for l := range m.space.Lanes.Len() {
		for _, i := range q.Lane(l) {
			if i < v.stream.back*v.stream.width && m.space.Lanes.Counts(l) {
				panic(&lanes.Conflict{Why: "steps write rows of " + v.name + " that others have made"})
			}
			at = append(at, l*v.value.Size()+i)
		}
	}
	if add {
		x = m.space.Binary("+", m.space.Take(m.space.Here(v.value), q), x)
	}
	m.set(v, m.space.Put(m.space.Each(v.value, m.space.Lanes), at, x, false))
}

// inStream returns places of the array as places among the rows that the step has.
func (m *machine) inStream(v *variable, p *lanes.Places) *lanes.Places {
	t := v.stream
	out := &lanes.Places{Count: p.Count, Own: true, Shape: p.Shape, Type: p.Type, At: make([]int, 0, len(t.rows)*p.Count)}
	for l, row := range t.rows {
		for _, i := range p.Lane(l) {
			back := (row - i/t.width) * t.sign
			if back < 0 || back > t.back {
				if m.space.Lanes.Counts(l) {
					panic(&lanes.Conflict{Why: "steps read rows of " + v.name + " far from their own"})
				}
				back = 0
			}
			out.At = append(out.At, (t.back-back)*t.width+i%t.width)
		}
	}
	return out
}
