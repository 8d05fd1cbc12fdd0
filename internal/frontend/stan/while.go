package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file runs while loops. One whose condition depends only on data becomes a scan, unless it is short. Otherwise it
// is unrolled as long as the condition is known, and becomes a traced loop once it is not.

// Limits on the iterations of a while loop in transformed data, and of one that is run while the log density is traced. A
// traced loop has about the first limit too.
const maxWhileIterations, maxKnownIterations = 10_000_000, 1_000_000

func endless(pos syntax.Pos, iterations int) error {
	return syntax.Errorf(pos, "this loop has turned %d times: does it ever end?", iterations)
}

// while runs a while loop. then is the code that follows it.
func (m *interpreter) while(s *syntax.While, then *continuation) outcome {
	if !m.state.Trace.IsValid() || forceUnroll {
		return m.unrollWhile(s, then, 0)
	}
	if leavesLoop(s.Body) {
		flagged := func() *continuation {
			return m.withExitFlags(s.Pos, s.Body, func(body syntax.Statement, running syntax.Expr) {
				m.while(&syntax.While{Pos: s.Pos, Cond: typed(&syntax.Binary{Op: "&&", X: running, Y: s.Cond}, running.Type()), Body: body}, nil)
			})
		}
		if m.state.Lanes.HasAxis() { // a failure concerns the vectorized loop
			return m.afterLoop(flagged(), then)
		}
		if rest, failure := m.tryScan(s, flagged); failure == "" {
			return m.afterLoop(rest, then)
		}
	} else if !m.state.Lanes.HasAxis() {
		if rest, _ := m.tryScan(s, func() *continuation { return m.scanWhile(s) }); rest != nil {
			return outcome{}
		}
	}
	return m.unrollWhile(s, then, 0)
}

// scanWhile traces a long loop whose condition depends only on data as a scan. For other loops it returns nil.
func (m *interpreter) scanWhile(s *syntax.While) *continuation {
	l := &scan{m: m, pos: s.Pos, body: s.Body, cond: s.Cond, splittable: true}
	switch {
	case m.usesOnlyData(s):
		m.runOnData(s)
	case l.knownPart(s) && m.wantsScan(s, l.counts, false):
		l.announce()
		l.run("")
	default:
		return nil
	}
	return &continuation{scope: m.scope}
}

// unrollWhile unrolls a while loop as long as its condition is known, from the given iteration on.
func (m *interpreter) unrollWhile(s *syntax.While, then *continuation, first int) outcome {
	unrolled := loopRun{pos: s.Pos, how: runsUnrolled}
	defer func() {
		if unrolled.iterations > 0 {
			m.noteLoop(unrolled)
		}
	}()
	for turn := first; ; turn++ {
		m.pos = s.Pos
		cond := m.state.InLanes(m.eval(s.Cond))
		if !cond.Known() {
			m.tracedWhile(s, cond)
			return outcome{}
		}
		again := func() outcome { return m.unrollWhile(s, then, turn+1) }
		switch these := m.lanesWhere(cond, true); {
		case len(these) == 0:
			return outcome{}
		case len(these) != m.state.Lanes.Len() && m.state.Lanes.IsScan():
			m.tracedWhile(s, cond)
			return outcome{}
		case len(these) != m.state.Lanes.Len():
			return m.continueIn(these, func() outcome { return m.unrollWhile(s, then, turn) })
		case turn == maxShortLoop && m.state.Lanes.HasAxis():
			m.wantsScan(s, []int{turn + 1}, false)
		case turn == maxWhileIterations, turn == 50*maxUnrolled && m.state.Trace.IsValid():
			panic(endless(s.Pos, turn))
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
	whole := syntax.Of(syntax.Int)
	i, last := typed(&syntax.Variable{Name: s.Name}, whole), typed(&syntax.Variable{Name: s.Name + " at last"}, whole)
	more := typed(&syntax.Binary{Op: "<", X: i, Y: last}, whole)
	body := &syntax.Block{Pos: s.Pos, Statements: []syntax.Statement{&syntax.Assignment{Pos: s.Pos, LHS: i, Op: "+", Value: intLiteral(1)}, s.Body}}
	return m.scoped(func() outcome {
		m.declare(i.Name, m.state.Binary("-", ends[0], values.Int(1)), false)
		m.declare(last.Name, ends[1], false)
		return m.while(&syntax.While{Pos: s.Pos, Cond: more, Body: body}, then)
	})
}

// whileVariables returns the variables that a traced while loop carries.
func (m *interpreter) whileVariables(s *syntax.While) []*variable {
	vars := m.assignedVariables(s.Body)
	for _, v := range vars {
		if v.lanes != m.state.Lanes {
			panic(&values.VectorizeError{Reason: "a while within it changes " + v.name})
		}
		if v.window == nil && v.record == nil {
			m.readPadded(v) // which an enclosing loop may have to know
		}
	}
	return vars
}

// tracedWhile runs a loop whose condition depends on parameters or random numbers; cond is its initial value. The loop
// runs until it has ended in all lanes. In lanes where it never ends, the variables and the log density become NaN.
func (m *interpreter) tracedWhile(s *syntax.While, cond *values.Value) {
	if leavesLoop(s.Body) {
		panic(syntax.Errorf(s.Pos, "the length of this loop depends on parameters, and its break or return could not be compiled: put that in its condition"))
	}
	sp, here := m.state, m.state.Lanes
	for _, c := range m.conditions { // the loop might never end in a branch that is not taken
		cond = sp.Binary("&&", cond, c.holds)
	}
	vars := m.whileVariables(s)
	whole := func(v *values.Value) tensor.Value { return tensor.In(sp.Trace, sp.Tensor(sp.Broadcast(v, here))) }
	scalar := func(x tensor.Value) *values.Value {
		return &values.Value{Type: syntax.Of(syntax.Real), Lanes: here, Traced: x}
	}
	// The state is the iteration count, the condition, the sums of the terms, and the variables.
	const count, running, firstSum, firstVariable = 0, 1, 2, 2 + termKinds
	state := append([]tensor.Value{tensor.In(sp.Trace, int32(0)), whole(cond)}, slices.Repeat([]tensor.Value{whole(values.Real(0))}, termKinds)...)
	for _, v := range vars {
		state = append(state, whole(v.value))
	}
	enter := func(p []tensor.Value) {
		for i, v := range vars {
			m.set(v, &values.Value{Type: v.value.Type, Shape: v.value.Shape, Lanes: here, Traced: p[firstVariable+i]})
		}
	}
	var sums [termKinds]*term
	start, first := m.position(), len(m.terms)
	m.opaque++
	defer func() { m.opaque-- }()
	state = tensor.WhileN(state, func(p []tensor.Value) tensor.Value {
		limit := cost.SourceLimit(slices.Index(m.source.Files(), s.Pos.File), s.Pos.Line)
		return p[running].Ne(0.0).Reshape(-1).Any().And(p[count].Lt(limit))
	}, func(p []tensor.Value) []tensor.Value {
		defer m.restore(start)
		sp.Trace, m.loopIndices = p[count], append(slices.Clip(m.loopIndices), p[count])
		enter(p)
		on := scalar(p[running])
		m.ifConvert(on, func() outcome { return m.iteration(s.Body) }, func() outcome { return outcome{} })
		next := []tensor.Value{p[count].Add(1), whole(sp.Binary("&&", on, m.underCondition(on, func() *values.Value { return m.eval(s.Cond) })))}
		sums = m.takeTerms(first)
		for i, t := range sums {
			sum := p[firstSum+i]
			if t != nil {
				sum = sum.Add(whole(t.value))
				next[running] = tensor.Select(sum.Gt(logZero), next[running], 0.0) // a rejection ends the loop
			}
			next = append(next, sum)
		}
		for _, v := range vars {
			next = append(next, whole(v.value))
		}
		return next
	})
	m.noteLoop(loopRun{pos: s.Pos, how: runsAsWhile})
	endless := scalar(state[running])
	for i, t := range sums {
		if t != nil && t.reason == "" {
			t.value = sp.Select(endless, values.Real(uninitialized), scalar(state[firstSum+i]))
		} else if t != nil {
			t.value = scalar(state[firstSum+i])
		}
	}
	m.terms = append(m.terms, slices.DeleteFunc(sums[:], func(t *term) bool { return t == nil })...)
	enter(state)
	for _, v := range vars {
		m.set(v, sp.Select(endless, unassigned(v.value.Type, v.value.Shape), v.value))
	}
}
