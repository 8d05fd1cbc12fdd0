package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file unrolls loops: short ones, and those that can be neither vectorized nor lowered to a scan.

// maxUnrolled limits the number of iterations of an unrolled loop.
const maxUnrolled = 2000

// sequentialLoop is a running loop whose iterations are executed one after another.
type sequentialLoop struct {
	body    syntax.Statement
	rest    func() outcome // runs the remaining iterations, in the current lanes
	then    *continuation  // the code after the loop
	fallOff signal         // the signal at the end of that code
	outer   *sequentialLoop
}

// step runs one iteration of a sequential loop.
func (m *interpreter) step(l sequentialLoop) outcome {
	if m.wholeNest {
		panic(&values.VectorizeError{Reason: "it contains a sequential loop"})
	}
	edge, outer := m.fallOff, m.loop
	l.fallOff, l.outer = edge, outer
	rest, scope := l.rest, m.scope
	l.rest = func() outcome {
		edge, open, inner := m.fallOff, m.loop, m.scope
		m.fallOff, m.loop, m.scope = l.fallOff, outer, scope
		defer func() { m.fallOff, m.loop, m.scope = edge, open, inner }()
		return rest()
	}
	m.fallOff, m.loop = sigContinue, &l
	defer func() { m.fallOff, m.loop = edge, outer }()
	return m.scoped(func() outcome { return m.run([]syntax.Statement{l.body}, nil) })
}

// runToCommonExit continues after one branch of a condition, up to the end of the outermost loop or function that the
// other branch may have left. Both branches then end with the same signal.
func (m *interpreter) runToCommonExit(out outcome) outcome {
	edge, open := m.fallOff, m.loop
	defer func() { m.fallOff, m.loop = edge, open }()
	for l := open; l != nil && out.signal != sigReturn && leavesLoop(l.body); l = l.outer {
		if out.signal == sigContinue {
			if len(m.conditions) > 0 {
				m.forks++
			}
			if m.forks > maxUnrolled {
				panic(syntax.Errorf(m.pos, "when this loop ends depends on parameters, in too many ways: give it a condition of its own, as in while (x < 0)"))
			}
			if out = l.rest(); out.signal == sigNone {
				out.signal = sigBreak
			}
		}
		if out.signal == sigReturn || !hasReturn(l.body) {
			break
		}
		m.fallOff, m.loop = l.fallOff, l.outer
		out = m.finish(l.then)
	}
	return out
}

// unrolledLoop is a for loop whose iterations run sequentially, in all enclosing lanes at once.
type unrolledLoop struct {
	*iterations
	lanes   *values.Lanes // the enclosing lanes
	active  []bool        // of those, when the loop began
	then    *continuation
	reason  string
	longest int // of the counts
}

func (m *interpreter) unroll(it *iterations, then *continuation, why string) outcome {
	run, longest := loopRun{it.Pos, runsUnrolled, it.total, why}, slices.Max(it.counts)
	if m.state.Lanes.IsScan() && longest <= maxShortLoopInScan {
		run.reason = "it is short"
	}
	m.noteLoop(run)
	defer func(copies int) { m.copies = copies }(m.copies)
	m.copies = min(m.copies*longest, maxUnrolled)
	return m.unrollFrom(&unrolledLoop{it, m.state.Lanes, m.state.Lanes.ActiveMask(), then, why, longest}, 0)
}

// unrollFrom runs a loop from iteration k on, in the current lanes, which are the loop's own or a subset of them.
func (m *interpreter) unrollFrom(l *unrolledLoop, k int) outcome {
	for ; ; k++ {
		on := l.running(m.state, k)
		switch {
		case len(on) == 0:
			return outcome{}
		case len(on) < m.state.Lanes.Len():
			return m.continueIn(on, func() outcome { return m.unrollFrom(l, k) })
		case k == maxUnrolled && m.state.Trace.IsValid() && !m.usesOnlyData(l.For):
			panic(syntax.Errorf(l.Pos, "this loop has more than %d iterations that must be unrolled, since %s", maxUnrolled, l.reason))
		}
		scope := m.scope
		out := m.scoped(func() outcome {
			m.declareLoopVariable(l.iterations, m.state.Binary("+", l.first, values.Int(k)).Numbers)
			return m.step(sequentialLoop{body: l.Body, then: l.then, rest: func() outcome {
				m.scope = scope
				return m.unrollFrom(l, k+1)
			}})
		})
		switch out.signal {
		case sigBreak:
			return outcome{}
		case sigReturn:
			return out
		}
	}
}

// running returns the current lanes that have an iteration k. An inactive step does not end the loop early.
func (l *unrolledLoop) running(s *values.State, k int) []int {
	return values.Memoize(s.LoopMemo(), "running", func() []int {
		on := make([]int, 0, s.Lanes.Len())
		for lane, h := range s.Lanes.IndicesIn(l.lanes) {
			if k < l.counts[h] || k < l.longest && l.active != nil && !l.active[h] {
				on = append(on, lane)
			}
		}
		return on
	}, s.Lanes, l.lanes, l.counts, l.active, k)
}

// continueIn runs the rest of a loop in the lanes in which it has not ended.
func (m *interpreter) continueIn(these []int, rest func() outcome) outcome {
	if m.inLaneSubset(these, rest).signal == sigReturn {
		panic(&values.VectorizeError{Reason: "an iteration may end the function"})
	}
	return outcome{}
}
