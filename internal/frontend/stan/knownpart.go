package stan

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file runs the part of a loop that depends only on data before the loop becomes a scan. Ints that change from step
// to step, such as the position in a ragged array, are then known in each step, so they can be sizes, and indices are
// checked. For a while loop, this also counts the iterations.

// knownVariable is a variable whose values in a loop depend only on data.
type knownVariable struct {
	outer *variable
	steps [][]float64   // before each step, in all enclosing lanes; nil if they are too many to keep, and empty if no step reads them
	last  *values.Value // after the loop
}

// maxKnownSteps limits the numbers in knownVariable.steps.
const maxKnownSteps = 1 << 22

// inSteps returns the values before each step.
func (k *knownVariable) inSteps(lanes *values.Lanes) *values.Value {
	if len(k.steps) == 0 {
		return unassigned(k.outer.typ, k.outer.shape())
	}
	v := &values.Value{Type: k.outer.typ, Shape: k.outer.shape(), Lanes: lanes}
	size := v.Size()
	v.Numbers = make([]float64, 0, size*lanes.Len())
	for run := range lanes.Parent.Len() {
		for _, step := range k.steps {
			v.Numbers = append(v.Numbers, step[run*size:(run+1)*size]...)
		}
	}
	return v
}

// knownPart computes the known variables of the loop, and the counts of a while loop. whole is the loop's statement. It
// reports false if the condition of a while loop is not known.
func (l *scan) knownPart(whole syntax.Statement) bool {
	m := l.m
	traced := m.tracedNames(whole)
	needed := map[string]bool{}
	if l.cond != nil {
		if traced.reach(l.cond) {
			return false
		}
		addNames(needed, l.cond)
	}
	assigned := m.assignedVariables(l.body)
	for _, v := range assigned {
		if v.typ.Kind == syntax.Int && !traced[rootName(v.name)] {
			needed[v.name] = true
		}
	}
	body := sliceOf(l.body, needed, traced)
	assigned = slices.DeleteFunc(assigned, func(v *variable) bool { return !needed[v.name] || traced[v.name] })
	if len(assigned) == 0 && l.cond == nil {
		return true
	}
	for _, v := range assigned {
		l.known = append(l.known, &knownVariable{outer: v, steps: [][]float64{}})
	}
	usesIndex := l.loop != nil && !traced[l.loop.Name]
	run := func(copies []*variable) { l.runKnown(body, copies, usesIndex) }
	if l.cond == nil && !slices.ContainsFunc(assigned, func(v *variable) bool { return !assignsFirst(l.body, v.name) }) {
		run = func([]*variable) { // only the values after the loop are needed
			l.knownStep(body, l.stillRunning(m.state.Lanes.ActiveLanes(), 0), usesIndex, func(lane int) int { return l.counts[lane] - 1 })
		}
	}
	for i, v := range m.onData(assigned, run) {
		l.known[i].last = v
	}
	return true
}

// runKnown runs a slice of the body, one step after another, and notes the values of some variables before each step.
func (l *scan) runKnown(body syntax.Statement, vars []*variable, usesIndex bool) {
	m, lanes := l.m, l.m.state.Lanes
	running := lanes.ActiveLanes()
	if l.cond != nil {
		l.counts = make([]int, lanes.Len())
	}
	for t := 0; ; t++ {
		if running = l.stillRunning(running, t); len(running) == 0 {
			return
		}
		for i, k := range l.known {
			if k.steps != nil && (t+1)*lanes.Len()*vars[i].value.Size() > maxKnownSteps {
				k.steps = nil
			} else if k.steps != nil {
				k.steps = append(k.steps, slices.Clone(m.state.Broadcast(vars[i].value, lanes).Numbers))
			}
		}
		l.knownStep(body, running, usesIndex, func(int) int { return t })
		m.changes = nil
	}
}

// knownStep runs a slice of the body in some enclosing lanes, for the given step of each.
func (l *scan) knownStep(body syntax.Statement, lanes []int, usesIndex bool, step func(lane int) int) {
	l.m.inDataLanes(lanes, func() {
		if usesIndex {
			at := make([]float64, len(lanes))
			for i, lane := range lanes {
				at[i] = l.loop.first.Scalar(lane) + float64(step(lane))
			}
			l.m.declareLoopVariable(l.loop, at)
		}
		l.m.iteration(body)
	})
}

// assignsFirst reports whether every path through a statement assigns to all of a variable before it reads it or exits.
func assignsFirst(s syntax.Statement, name string) bool {
	switch s := s.(type) {
	case *syntax.Assignment:
		v, ok := s.LHS.(*syntax.Variable)
		return ok && v.Name == name && s.Op == "" && !mentions(s.Value, name)
	case *syntax.If:
		return !mentions(s.Cond, name) && assignsFirst(s.Then, name) && assignsFirst(s.Else, name)
	case *syntax.Block:
		i := slices.IndexFunc(s.Statements, func(x syntax.Statement) bool { return mentionedNames(x)[name] || mayExit(x) })
		return i >= 0 && assignsFirst(s.Statements[i], name)
	}
	return false
}

// stillRunning returns those of some enclosing lanes in which the loop has a step t.
func (l *scan) stillRunning(lanes []int, t int) (these []int) {
	if l.cond == nil {
		return slices.DeleteFunc(lanes, func(lane int) bool { return t >= l.counts[lane] })
	}
	if t == maxKnownIterations {
		panic(endless(l.pos, t))
	}
	l.m.inDataLanes(lanes, func() {
		for _, i := range l.m.lanesWhere(l.m.state.InLanes(l.m.eval(l.cond)), true) {
			these = append(these, lanes[i])
			l.counts[lanes[i]]++
		}
	})
	return these
}

// inDataLanes runs f in a new scope and in some of the current lanes, as if they were those of a vectorized loop.
func (m *interpreter) inDataLanes(these []int, f func()) {
	defer m.restore(m.position())
	if m.scope = (&scope{m.scope, map[string]*variable{}}); m.state.Lanes != nil {
		m.state.Lanes = &values.Lanes{Parent: m.state.Lanes, ParentLane: these}
	}
	f()
}

// onData runs f, which uses only known values, like code in transformed data. f assigns to copies of the given
// variables, whose final values are returned.
func (m *interpreter) onData(vars []*variable, f func(copies []*variable)) (last []*values.Value) {
	var copies []*variable
	defer m.restore(m.position())
	m.scope = &scope{m.scope, map[string]*variable{}}
	for _, v := range vars {
		copies = append(copies, m.shadow(v, m.take(v, values.SelectAll(v.typ, v.shape()))))
	}
	changes, accesses, conditions, strategies, printed := m.changes, m.accesses, m.conditions, m.strategies, len(m.printed)
	defer func() {
		m.changes, m.accesses, m.conditions, m.strategies, m.printed = changes, accesses, conditions, strategies, m.printed[:printed]
	}()
	m.changes, m.accesses, m.conditions, m.strategies = nil, nil, nil, newStrategyCache()
	m.state.Trace, m.padding = tensor.Value{}, true
	f(copies)
	for _, v := range copies {
		last = append(last, v.value)
	}
	return last
}

// runOnData runs a loop that uses only known values. It leaves nothing in the program.
func (m *interpreter) runOnData(loop syntax.Statement) {
	vars := m.assignedVariables(loop)
	last := m.onData(vars, func([]*variable) {
		m.inDataLanes(m.state.Lanes.ActiveLanes(), func() { m.statement(loop, nil) })
	})
	for i, v := range vars {
		m.store(v, values.SelectAll(v.typ, v.shape()), last[i], false)
	}
}

// sliceOf returns the part of a loop's body that computes the needed variables, and adds those that they depend on to
// needed (program slicing: Weiser 1984). Of a traced variable, only the sizes can be needed.
func sliceOf(body syntax.Statement, needed map[string]bool, traced nameSet) syntax.Statement {
	for {
		before := maps.Clone(needed)
		out := slicer{needed, traced}.statement(body)
		if len(needed) == len(before) {
			return out
		}
	}
}

// slicer is one pass of sliceOf.
type slicer struct {
	needed map[string]bool
	traced nameSet
}

// assigns reports whether a statement assigns to a needed variable.
func (c slicer) assigns(s syntax.Statement) bool {
	return slices.ContainsFunc(assignedNames(s), func(name string) bool { return c.needed[name] && !c.traced[name] })
}

// statement returns the needed part of s, which may be an empty block.
func (c slicer) statement(s syntax.Statement) syntax.Statement {
	var out syntax.Statement
	switch s := s.(type) {
	case *syntax.Declaration:
		if c.needed[s.Name] && c.traced[s.Name] {
			out = &syntax.Declaration{Pos: s.Pos, Name: s.Name, Type: s.Type}
		} else if c.needed[s.Name] {
			out = s
		}
	case *syntax.Assignment:
		if c.assigns(s) {
			out = s
		}
	case *syntax.BreakOrContinue:
		if len(c.needed) > 0 {
			out = s
		}
	case *syntax.Block:
		block := &syntax.Block{Pos: s.Pos}
		for _, x := range s.Statements {
			if x = c.statement(x); !isEmpty(x) {
				block.Statements = append(block.Statements, x)
			}
		}
		return block
	case *syntax.If:
		if yes, no := c.statement(s.Then), c.statement(s.Else); !isEmpty(yes) || !isEmpty(no) {
			out = &syntax.If{Pos: s.Pos, Cond: s.Cond, Then: yes, Else: no}
		}
	case *syntax.For:
		if c.assigns(s.Body) {
			out = &syntax.For{Pos: s.Pos, Name: s.Name, From: s.From, To: s.To, In: s.In, Body: c.statement(s.Body)}
		}
	case *syntax.While:
		if c.assigns(s.Body) {
			out = &syntax.While{Pos: s.Pos, Cond: s.Cond, Body: c.statement(s.Body)}
		}
	}
	if out == nil {
		return &syntax.Block{}
	}
	for _, e := range syntax.Expressions(out) {
		addNames(c.needed, e)
	}
	return out
}

func isEmpty(s syntax.Statement) bool {
	b, ok := s.(*syntax.Block)
	return ok && len(b.Statements) == 0
}

// addNames adds the variables that an expression mentions to a set.
func addNames(names map[string]bool, e syntax.Expr) {
	if v, ok := e.(*syntax.Variable); ok {
		names[v.Name] = true
	}
	for _, x := range syntax.Children(e) {
		addNames(names, x)
	}
}
