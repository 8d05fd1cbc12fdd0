package stan

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// condition is one under which statements run, though both sides of it are run: it depends on parameters, or differs between the steps of a traced loop.
type condition struct {
	holds *lanes.Value
	lanes *lanes.Lanes // in which it stands
}

// branch runs an if. then is what follows it.
func (m *machine) branch(s *syntax.If, then *follow) outcome {
	cond := m.space.Here(m.eval(s.Cond))
	scope, place := m.scope, m.at
	side := func(b syntax.Statement, whole bool) func() outcome {
		return func() outcome {
			m.scope, m.at = scope, place
			out := outcome{}
			if b != nil {
				out = m.inner(func() outcome { return m.run([]syntax.Statement{b}, then) })
			}
			if whole || !leaves(s) {
				return out
			}
			if out.ending == goesOn { // the other side may not come to what follows
				out = m.finish(then)
			}
			out = m.leave(out)
			m.scope, m.at = scope, place
			return out
		}
	}
	if !cond.Known() {
		return m.either(cond, side(s.Then, false), side(s.Else, false))
	}
	these := m.where(cond, true)
	switch len(these) {
	case 0:
		return side(s.Else, true)()
	case m.space.Lanes.Len():
		return side(s.Then, true)()
	}
	if m.space.Lanes.Stepped() {
		return m.either(cond, m.active(cond, true, side(s.Then, false)), m.active(cond, false, side(s.Else, false)))
	}
	return m.apart(these, side(s.Then, false), side(s.Else, false))
}

// apart runs yes in some of the present lanes, and no in the others.
func (m *machine) apart(these []int, yes, no func() outcome) outcome {
	others := rest(these, m.space.Lanes.Len())
	a, b := m.within(these, yes), m.within(others, no)
	if (a.value == nil) != (b.value == nil) {
		panic(&lanes.Conflict{Why: "some steps of a loop end a function, and others don't"})
	}
	return m.joined(a, b, func() *lanes.Value {
		return m.space.Merge(m.space.Lanes, []*lanes.Value{a.value, b.value}, [][]int{these, others})
	})
}

// active runs f for the steps in which a known condition is true, or false: for the others only its values are wanted, and not that they are right.
func (m *machine) active(cond *lanes.Value, want bool, f func() outcome) func() outcome {
	return func() outcome {
		l := m.space.Lanes
		before := l.Active
		defer func() { l.Active = before }()
		now := make([]bool, l.Len())
		for i := range now {
			now[i] = (before == nil || before[i]) && (cond.Lane(i)[0] != 0) == want
		}
		l.Active = now
		return f()
	}
}

// leaves reports whether a statement may end the iteration, loop or function that it is in.
func leaves(s syntax.Statement) bool { return returns(s) || jumps(s, true) || jumps(s, false) }

// jumps reports whether a statement has a continue, or else a break, of the loop that it is in.
func jumps(s syntax.Statement, continues bool) (found bool) {
	syntax.Walk(s, func(s syntax.Statement) bool {
		switch s := s.(type) {
		case *syntax.For, *syntax.While:
			return false
		case *syntax.Jump:
			found = found || s.Continue == continues
		}
		return true
	})
	return found
}

// returns reports whether a statement may end the function that it is in.
func returns(s syntax.Statement) (found bool) {
	syntax.Walk(s, func(s syntax.Statement) bool {
		_, is := s.(*syntax.Return)
		found = found || is
		return !found
	})
	return found
}

// joined returns what came of both sides of a condition. A side of a function that has no value has rejected the parameters.
func (m *machine) joined(yes, no outcome, value func() *lanes.Value) outcome {
	switch {
	case yes.ending != no.ending:
		panic(&lanes.Conflict{Why: "some steps of a loop end it, and others don't"})
	case yes.value == nil:
		return no
	case no.value == nil:
		return yes
	}
	return outcome{ending: returned, value: value()}
}

// either runs both sides of a condition. What they assign is chosen between, and what they add to the density counts where its side does.
func (m *machine) either(cond *lanes.Value, yes, no func() outcome) outcome {
	a, b := m.side(cond, yes), m.side(m.space.Unary("!", cond), no)
	for _, v := range touched(a.changed, b.changed) {
		x, y := cmp.Or(a.changed[v], v.value), cmp.Or(b.changed[v], v.value)
		if x != y {
			x = m.space.Choose(cond, x, y).As(x.Type)
		}
		m.set(v, x)
	}
	sides := map[firstWrite]int{}
	for _, w := range slices.Concat(a.written, b.written) {
		sides[w]++
	}
	for _, w := range slices.Concat(a.written, b.written) {
		if sides[w] == 1 {
			panic(&clash{"a step may leave " + w.of.name + " as it is", w.of.copy.of, w.of.lanes})
		}
		m.written(w)
	}
	return m.joined(a.outcome, b.outcome, func() *lanes.Value { return m.space.Choose(cond, a.value, b.value) })
}

// sideEffects are what one side of a condition did.
type sideEffects struct {
	outcome
	changed map[*variable]*lanes.Value
	written []firstWrite
}

// side runs one side of a condition, and then gives the variables of the present lanes the values that they had. Those that these lanes share are changed
// only where the condition holds: see conditional.
func (m *machine) side(holds *lanes.Value, f func() outcome) sideEffects {
	start, declared := m.mark(), m.declared
	out := sideEffects{changed: map[*variable]*lanes.Value{}}
	m.provided(holds, func() *lanes.Value { out.outcome = f(); return nil })
	for _, c := range m.changes[start.changes:] {
		if v := c.of; v.lanes == m.space.Lanes && v.number <= declared && out.changed[v] == nil {
			out.changed[v] = v.value
			m.set(v, c.was)
		}
	}
	out.written = slices.DeleteFunc(m.unwrite(start), func(w firstWrite) bool { return w.of.number > declared })
	return out
}

// touched returns the variables that either side changed, by name: programs don't depend on the order of a map.
func touched(sides ...map[*variable]*lanes.Value) []*variable {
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
