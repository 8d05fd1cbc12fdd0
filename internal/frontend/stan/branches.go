package stan

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file runs conditionals. A known condition selects a branch, or splits the lanes of a vectorized loop between
// the two. A traced condition is if-converted.

// condition guards statements that are run whether or not it holds, because it depends on parameters or differs between
// the steps of a scan.
type condition struct {
	holds *values.Value
	lanes *values.Lanes // the lanes in which it was evaluated
}

// conditionsKnown reports whether the current conditions, from the given depth on, depend only on data. The active
// lanes then are exactly those in which they hold.
func (m *interpreter) conditionsKnown(depth int) bool {
	return !slices.ContainsFunc(m.conditions[depth:], func(c condition) bool { return !c.holds.Known() })
}

// branch runs an if statement. then is the code that follows it.
func (m *interpreter) branch(s *syntax.If, then *continuation) outcome {
	cond := m.state.InLanes(m.eval(s.Cond))
	scope, place := m.scope, m.pos
	side := func(b syntax.Statement, whole bool) func() outcome {
		return func() outcome {
			m.scope, m.pos = scope, place
			out := outcome{}
			if b != nil {
				out = m.scoped(func() outcome { return m.run([]syntax.Statement{b}, then) })
			}
			if whole || !mayExit(s) {
				return out
			}
			if out.signal == sigNone { // the other branch may exit, so this one runs the continuation too
				out = m.finish(then)
			}
			out = m.runToCommonExit(out)
			m.scope, m.pos = scope, place
			return out
		}
	}
	if !cond.Known() {
		return m.ifConvert(cond, side(s.Then, false), side(s.Else, false))
	}
	these := m.lanesWhere(cond, true)
	switch len(these) {
	case 0:
		return side(s.Else, true)()
	case m.state.Lanes.Len():
		return side(s.Then, true)()
	}
	if m.state.Lanes.IsScan() {
		return m.ifConvert(cond, m.withActive(cond, true, side(s.Then, false)), m.withActive(cond, false, side(s.Else, false)))
	}
	return m.splitLanes(these, side(s.Then, false), side(s.Else, false))
}

// splitLanes runs yes in the given subset of the current lanes, and no in the rest.
func (m *interpreter) splitLanes(these []int, yes, no func() outcome) outcome {
	others := complement(these, m.state.Lanes.Len())
	a, b := m.inLaneSubset(these, yes), m.inLaneSubset(others, no)
	if (a.value == nil) != (b.value == nil) {
		panic(&values.VectorizeError{Reason: "some iterations of a loop end a function, and others don't"})
	}
	return m.joinOutcomes(a, b, func() *values.Value {
		return m.state.Merge(m.state.Lanes, []*values.Value{a.value, b.value}, [][]int{these, others})
	})
}

// withActive returns a function that runs f with only those steps of a scan active in which a known condition equals
// want. The other steps still compute values, but these may be wrong and raise no errors.
func (m *interpreter) withActive(cond *values.Value, want bool, f func() outcome) func() outcome {
	return func() outcome {
		l := m.state.Lanes
		before := l.Active
		defer func() { l.Active = before }()
		l.Active = values.Memoize(m.state.Memo, "active", func() []bool {
			now := make([]bool, l.Len())
			for i := range now {
				now[i] = (before == nil || before[i]) && (cond.Scalar(i) != 0) == want
			}
			return now
		}, l.Len(), before, cond, want)
		return f()
	}
}

// mayExit reports whether a statement may leave the enclosing iteration, loop or function.
func mayExit(s syntax.Statement) bool { return hasReturn(s) || hasJump(s, true) || hasJump(s, false) }

// hasJump reports whether a statement contains a continue (or, if continues is false, a break) of the enclosing loop.
func hasJump(s syntax.Statement, continues bool) (found bool) {
	syntax.Walk(s, func(s syntax.Statement) bool {
		switch s := s.(type) {
		case *syntax.For, *syntax.While:
			return false
		case *syntax.BreakOrContinue:
			found = found || s.Continue == continues
		}
		return true
	})
	return found
}

// hasReturn reports whether a statement contains a return.
func hasReturn(s syntax.Statement) (found bool) {
	syntax.Walk(s, func(s syntax.Statement) bool {
		_, is := s.(*syntax.Return)
		found = found || is
		return !found
	})
	return found
}

// joinOutcomes merges the outcomes of two branches. A branch that returns no value has rejected the parameters.
func (m *interpreter) joinOutcomes(yes, no outcome, value func() *values.Value) outcome {
	values.RequireRectangular(yes.value)
	values.RequireRectangular(no.value)
	switch {
	case yes.signal != no.signal:
		panic(&values.VectorizeError{Reason: "some iterations of a loop end it, and others don't"})
	case yes.value == nil:
		return no
	case no.value == nil:
		return yes
	}
	return outcome{signal: sigReturn, value: value()}
}

// ifConvert runs both branches of a condition (if-conversion). Assigned variables select between the two results, and
// terms of the log density count only where their branch is taken.
func (m *interpreter) ifConvert(cond *values.Value, yes, no func() outcome) outcome {
	a, b := m.side(cond, yes), m.side(m.state.Unary("!", cond), no)
	for _, v := range changedVariables(a.changed, b.changed) {
		x, y := cmp.Or(a.changed[v], v.value), cmp.Or(b.changed[v], v.value)
		if x != y {
			x = m.state.Select(cond, x, y).As(x.Type)
		}
		m.set(v, x)
	}
	sides := map[firstWrite]int{}
	for _, w := range slices.Concat(a.written, b.written) {
		sides[w]++
	}
	for _, w := range slices.Concat(a.written, b.written) {
		if sides[w] == 1 {
			panic(&dependence{"an iteration may leave " + w.of.name + " as it is", w.of.private.original, w.of.lanes})
		}
		m.markWritten(w)
	}
	return m.joinOutcomes(a.outcome, b.outcome, func() *values.Value {
		if cond.Known() && !slices.Equal(a.value.Shape, b.value.Shape) {
			values.RequireInt(m.state.Unary("!", cond), "the size of a function's result")
		}
		return m.state.Select(cond, a.value, b.value)
	})
}

// sideEffects are the effects of one branch.
type sideEffects struct {
	outcome
	changed map[*variable]*values.Value
	written []firstWrite
}

// side runs one branch and then restores the variables of the current lanes. Variables that the lanes share, and windows,
// are changed only where the condition holds: see maskStore and storeInScan.
func (m *interpreter) side(holds *values.Value, f func() outcome) sideEffects {
	start, declared := m.snapshot(), m.declared
	out := sideEffects{changed: map[*variable]*values.Value{}}
	m.underCondition(holds, func() *values.Value { out.outcome = f(); return nil })
	for _, c := range m.changes[start.changes:] {
		if v := c.of; v.lanes == m.state.Lanes && v.window == nil && v.number <= declared && out.changed[v] == nil {
			out.changed[v] = v.value
			m.set(v, c.was)
		}
	}
	out.written = slices.DeleteFunc(m.rollbackWrites(start), func(w firstWrite) bool { return w.of.number > declared })
	return out
}

// changedVariables returns the variables that either branch changed, in order of declaration, so that the traced
// program does not depend on map order.
func changedVariables(sides ...map[*variable]*values.Value) []*variable {
	var out []*variable
	for _, side := range sides {
		for v := range side {
			if !slices.Contains(out, v) {
				out = append(out, v)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b *variable) int { return a.number - b.number })
	return out
}
