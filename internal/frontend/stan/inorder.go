package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// mostWritten is how many steps of a loop are written out, one after the other.
const mostWritten = 2000

// openLoop is a loop whose steps run one after the other.
type openLoop struct {
	body  syntax.Statement
	rest  func() outcome // runs the steps after the present one, in the present lanes
	then  *follow        // what comes after the loop
	edge  ending         // of that
	outer *openLoop
}

// step runs the body of such a loop once.
func (m *machine) step(l openLoop) outcome {
	edge, outer := m.edge, m.open
	l.edge, l.outer = edge, outer
	rest, scope := l.rest, m.scope
	l.rest = func() outcome {
		edge, open, inner := m.edge, m.open, m.scope
		m.edge, m.open, m.scope = l.edge, outer, scope
		defer func() { m.edge, m.open, m.scope = edge, open, inner }()
		return rest()
	}
	m.edge, m.open = continued, &l
	defer func() { m.edge, m.open = edge, outer }()
	return m.inner(func() outcome { return m.run([]syntax.Statement{l.body}, nil) })
}

// leave goes on after one side of a condition, for as long as the other side may have left the loop or function: so both end in the same way.
func (m *machine) leave(out outcome) outcome {
	edge, open := m.edge, m.open
	defer func() { m.edge, m.open = edge, open }()
	for l := open; l != nil && out.ending != returned && (returns(l.body) || jumps(l.body, false)); l = l.outer {
		if out.ending == continued {
			if len(m.when) > 0 {
				m.forks++
			}
			if m.forks > mostWritten {
				panic(syntax.Errorf(m.at, "when this loop ends depends on parameters, in too many ways: give it a condition of its own, as in while (x < 0)"))
			}
			if out = l.rest(); out.ending == goesOn {
				out.ending = broke
			}
		}
		if out.ending == returned || !returns(l.body) {
			break
		}
		m.edge, m.open = l.edge, l.outer
		out = m.finish(l.then)
	}
	return out
}

// ordered is a for loop whose iterations run one after the other, those of all lanes at the same time.
type ordered struct {
	*iterations
	lanes  *lanes.Lanes // in which it stands
	byLane [][]float64  // the values of its variable
	then   *follow
	why    string
}

func (m *machine) inOrder(it *iterations, then *follow, why string) outcome {
	l := &ordered{it, m.space.Lanes, make([][]float64, m.space.Lanes.Len()), then, why}
	for i, lane := range it.from {
		l.byLane[lane] = append(l.byLane[lane], it.at[i])
	}
	return m.stepsFrom(l, 0)
}

// stepsFrom runs the steps of a loop from one on, in the present lanes: those of the loop, or some of them.
func (m *machine) stepsFrom(l *ordered, k int) outcome {
	home := m.space.Lanes.To(l.lanes)
	for ; ; k++ {
		var on []int
		var at []float64
		for lane, h := range home {
			if x := l.byLane[h]; k < len(x) {
				on, at = append(on, lane), append(at, x[k])
			}
		}
		switch {
		case len(on) == 0:
			return outcome{}
		case len(on) < len(home):
			return m.goOn(on, func() outcome { return m.stepsFrom(l, k) })
		case k == mostWritten && m.space.Trace.IsValid():
			panic(syntax.Errorf(l.Place, "this loop has more than %d steps that run one after the other, since %s", mostWritten, l.why))
		}
		scope := m.scope
		out := m.inner(func() outcome {
			m.count(l.iterations, at)
			return m.step(openLoop{body: l.Body, then: l.then, rest: func() outcome {
				m.scope = scope
				return m.stepsFrom(l, k+1)
			}})
		})
		switch out.ending {
		case broke:
			return outcome{}
		case returned:
			return out
		}
	}
}

// goOn runs the rest of a loop in the lanes for which it isn't over.
func (m *machine) goOn(these []int, rest func() outcome) outcome {
	if m.within(these, rest).ending == returned {
		panic(&lanes.Conflict{Why: "a step may end the function"})
	}
	return outcome{}
}

// mostTurns is how often a while may turn.
const mostTurns = 10_000_000

func (m *machine) while(s *syntax.While, then *follow) outcome {
	for turn := 0; ; turn++ {
		m.at = s.Place
		cond := m.space.Here(m.eval(s.Cond))
		if !cond.Known() {
			m.tracedWhile(s, cond)
			return outcome{}
		}
		again := func() outcome { return m.while(s, then) }
		switch these := m.where(cond, true); {
		case len(these) == 0:
			return outcome{}
		case len(these) != m.space.Lanes.Len():
			return m.goOn(these, again)
		case turn == mostTurns, turn == 50*mostWritten && m.space.Trace.IsValid():
			panic(syntax.Errorf(s.Place, "this loop has turned %d times: does it ever end?", turn))
		}
		switch out := m.step(openLoop{body: s.Body, then: then, rest: again}); out.ending {
		case broke:
			return outcome{}
		case returned:
			return out
		}
	}
}

// counting runs a for loop whose ends aren't known as a while.
func (m *machine) counting(s *syntax.For, ends []*lanes.Value, then *follow) outcome {
	i, last, one := &syntax.Name{Name: s.Name}, &syntax.Name{Name: s.Name + " at last"}, &syntax.Number{Value: 1, Whole: true}
	more := &syntax.Binary{Op: "<", X: i, Y: last}
	for _, e := range []syntax.Expr{i, last, one, more} {
		e.SetType(syntax.Of(syntax.Int))
	}
	body := &syntax.Block{Place: s.Place, Statements: []syntax.Statement{&syntax.Assignment{Place: s.Place, To: i, Op: "+", Value: one}, s.Body}}
	return m.inner(func() outcome {
		m.declare(i.Name, m.space.Binary("-", ends[0], lanes.Whole(1)), false)
		m.declare(last.Name, ends[1], false)
		return m.while(&syntax.While{Place: s.Place, Cond: more, Body: body}, then)
	})
}

// whileState returns what a traced while begins with: the number of turns, its condition, and the variables.
func (m *machine) whileState(cond *lanes.Value, vars []*variable, whole func(*lanes.Value) tensor.Value) []tensor.Value {
	state := []tensor.Value{tensor.In(m.space.Trace, int32(0)), whole(cond)}
	for _, v := range vars {
		if v.lanes != m.space.Lanes || v.stream != nil {
			panic(&lanes.Conflict{Why: "a while within it changes " + v.name})
		}
		state = append(state, whole(m.read(v)))
	}
	return state
}

// tracedWhile runs a loop whose condition depends on parameters or random numbers, and holds where cond does. Lanes turn until it is over for all. Where
// it never is, the variables have no values.
func (m *machine) tracedWhile(s *syntax.While, cond *lanes.Value) {
	if leaves(s.Body) {
		panic(syntax.Errorf(s.Place, "how often this loop turns depends on parameters: then it can't have break, continue or return"))
	}
	sp, here := m.space, m.space.Lanes
	for _, c := range m.when { // it may never end where it isn't reached
		cond = sp.Binary("&&", cond, c.holds)
	}
	vars := m.assigned(s.Body)
	whole := func(v *lanes.Value) tensor.Value { return tensor.In(sp.Trace, sp.Tensor(sp.Each(v, here))) }
	state := m.whileState(cond, vars, whole)
	var checks *term // of the arguments of _rng functions; the state of a loop that calls any ends with their sum
	draws := usesRandom(s, nil)
	if draws {
		state = append(state, whole(lanes.Number(0)))
	}
	enter := func(p []tensor.Value) *lanes.Value {
		for i, v := range vars {
			m.set(v, &lanes.Value{Type: v.typ, Shape: v.value.Shape, Lanes: here, Traced: p[i+2]})
		}
		return &lanes.Value{Type: syntax.Of(syntax.Int), Lanes: here, Traced: p[1]}
	}
	trace, turns, terms := sp.Trace, m.turns, len(m.terms)
	defer func() { sp.Trace, m.turns = trace, turns }()
	state = tensor.WhileN(state, func(p []tensor.Value) tensor.Value {
		return p[1].Ne(0.0).Reshape(-1).Any().And(p[0].Lt(mostTurns))
	}, func(p []tensor.Value) []tensor.Value {
		sp.Trace, m.turns = p[0], append(slices.Clip(turns), p[0])
		on := enter(p)
		m.either(on, func() outcome { return m.iteration(s.Body) }, func() outcome { return outcome{} })
		next := []tensor.Value{p[0].Add(1), whole(sp.Binary("&&", on, m.eval(s.Cond)))}
		for _, v := range vars {
			next = append(next, whole(v.value))
		}
		if checks = m.takeChecks(terms); draws {
			sum := p[len(p)-1].Add(whole(checks.value))
			next[1], next = tensor.Select(sum.Eq(0.0), next[1], 0.0), append(next, sum) // a rejection ends the loop
		}
		return next
	})
	if sp.Trace = trace; len(m.terms) > terms {
		panic(syntax.Errorf(s.Place, "how often this loop turns depends on parameters: then it can't add to the density, or reject"))
	}
	if checks.what != "" {
		checks.value = &lanes.Value{Type: syntax.Of(syntax.Real), Lanes: here, Traced: state[len(state)-1]}
		m.terms = append(m.terms, checks)
	}
	endless := enter(state)
	for _, v := range vars {
		m.set(v, sp.Choose(endless, unassigned(v.typ, v.value.Shape), v.value))
	}
}
