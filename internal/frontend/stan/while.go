package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/cost"
)

// This file runs while loops: unrolled as long as the condition is known, and as a traced loop once it is not.

// maxWhileIterations limits the iterations of an unrolled while loop. A traced one has about the same limit.
const maxWhileIterations = 10_000_000

func (m *interpreter) while(s *syntax.While, then *continuation) outcome {
	unrolled := loopRun{pos: s.Pos, how: runsUnrolled}
	defer func() {
		if unrolled.iterations > 0 {
			m.noteLoop(unrolled)
		}
	}()
	for turn := 0; ; turn++ {
		m.pos = s.Pos
		cond := m.state.InLanes(m.eval(s.Cond))
		if !cond.Known() {
			m.tracedWhile(s, cond)
			return outcome{}
		}
		again := func() outcome { return m.while(s, then) }
		switch these := m.lanesWhere(cond, true); {
		case len(these) == 0:
			return outcome{}
		case len(these) != m.state.Lanes.Len():
			return m.continueIn(these, again)
		case turn == maxWhileIterations, turn == 50*maxUnrolled && m.state.Trace.IsValid():
			panic(syntax.Errorf(s.Pos, "this loop has turned %d times: does it ever end?", turn))
		}
		unrolled.iterations += m.state.Lanes.Len()
		switch out := m.step(sequentialLoop{body: s.Body, then: then, rest: again}); out.signal {
		case sigBreak:
			return outcome{}
		case sigReturn:
			return out
		}
	}
}

// forAsWhile runs a for loop with traced bounds as a while loop.
func (m *interpreter) forAsWhile(s *syntax.For, ends []*values.Value, then *continuation) outcome {
	i, last, one := &syntax.Variable{Name: s.Name}, &syntax.Variable{Name: s.Name + " at last"}, &syntax.Number{Value: 1, IsInt: true}
	more := &syntax.Binary{Op: "<", X: i, Y: last}
	for _, e := range []syntax.Expr{i, last, one, more} {
		e.SetType(syntax.Of(syntax.Int))
	}
	body := &syntax.Block{Pos: s.Pos, Statements: []syntax.Statement{&syntax.Assignment{Pos: s.Pos, LHS: i, Op: "+", Value: one}, s.Body}}
	return m.scoped(func() outcome {
		m.declare(i.Name, m.state.Binary("-", ends[0], values.Int(1)), false)
		m.declare(last.Name, ends[1], false)
		return m.while(&syntax.While{Pos: s.Pos, Cond: more, Body: body}, then)
	})
}

// whileState returns the initial state of a traced while loop: the iteration count, the condition and the variables.
func (m *interpreter) whileState(cond *values.Value, vars []*variable, whole func(*values.Value) tensor.Value) []tensor.Value {
	state := []tensor.Value{tensor.In(m.state.Trace, int32(0)), whole(cond)}
	for _, v := range vars {
		if v.lanes != m.state.Lanes || v.window != nil {
			panic(&values.VectorizeError{Reason: "a while within it changes " + v.name})
		}
		state = append(state, whole(m.read(v)))
	}
	return state
}

// tracedWhile runs a loop whose condition depends on parameters or random numbers; cond is its initial value. The loop
// runs until it has ended in all lanes. In lanes where it never ends, the variables become NaN.
func (m *interpreter) tracedWhile(s *syntax.While, cond *values.Value) {
	if mayExit(s.Body) {
		panic(syntax.Errorf(s.Pos, "how often this loop turns depends on parameters: then it can't have break, continue or return"))
	}
	sp, here := m.state, m.state.Lanes
	for _, c := range m.conditions { // the loop might never end in a branch that is not taken
		cond = sp.Binary("&&", cond, c.holds)
	}
	vars := m.assignedVariables(s.Body)
	whole := func(v *values.Value) tensor.Value { return tensor.In(sp.Trace, sp.Tensor(sp.Broadcast(v, here))) }
	state := m.whileState(cond, vars, whole)
	var checks *term // argument checks of _rng functions; if the loop calls any, their sum is the last element of the state
	draws := statementDependsOn(s, nil)
	if draws {
		state = append(state, whole(values.Real(0)))
	}
	enter := func(p []tensor.Value) *values.Value {
		for i, v := range vars {
			m.set(v, &values.Value{Type: v.typ, Shape: v.value.Shape, Lanes: here, Traced: p[i+2]})
		}
		return &values.Value{Type: syntax.Of(syntax.Int), Lanes: here, Traced: p[1]}
	}
	trace, turns, terms := sp.Trace, m.loopIndices, len(m.terms)
	m.opaque++
	defer func() { sp.Trace, m.loopIndices, m.opaque = trace, turns, m.opaque-1 }()
	state = tensor.WhileN(state, func(p []tensor.Value) tensor.Value {
		return p[1].Ne(0.0).Reshape(-1).Any().And(p[0].Lt(cost.SourceLimit(slices.Index(m.source.Files(), s.Pos.File), s.Pos.Line)))
	}, func(p []tensor.Value) []tensor.Value {
		sp.Trace, m.loopIndices = p[0], append(slices.Clip(turns), p[0])
		on := enter(p)
		m.ifConvert(on, func() outcome { return m.iteration(s.Body) }, func() outcome { return outcome{} })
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
		panic(syntax.Errorf(s.Pos, "how often this loop turns depends on parameters: then it can't add to the density, or reject"))
	}
	if checks.reason != "" {
		checks.value = &values.Value{Type: syntax.Of(syntax.Real), Lanes: here, Traced: state[len(state)-1]}
		m.terms = append(m.terms, checks)
	}
	m.noteWhile(s.Pos, state[1:])
	endless := enter(state)
	for _, v := range vars {
		m.set(v, sp.Select(endless, unassigned(v.typ, v.value.Shape), v.value))
	}
}
