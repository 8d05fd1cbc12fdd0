package stan

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file reports an invalid index in a long loop as Stan would, rather than as a loop that can't be compiled.

// reachedError is an error in a scan that every evaluation of the program would meet. It is raised as a panic.
type reachedError struct {
	at     syntax.Pos
	reason string
	steps  int // of the whole nest
}

// locateError is deferred by the step of a scan. Under conditions on data alone, the active steps are exactly those that
// run, so an invalid index in one of them is a reachedError.
func (m *interpreter) locateError() {
	r := recover()
	if e, ok := r.(*values.VectorizeError); ok && e.Invalid {
		if m.conditionsKnown(0) && m.opaque == 0 {
			panic(&reachedError{m.pos, e.Reason, m.state.Lanes.Len()})
		}
		e.Invalid = false
	}
	if r != nil {
		panic(r)
	}
}

// escalate returns a panic that was recovered from a scan. It raises a reachedError again, since no other strategy
// would avoid it. A short nest is unrolled instead, so that its print and reject statements run up to the error.
func (m *interpreter) escalate(r any) any {
	e, ok := r.(*reachedError)
	if !ok {
		return r
	}
	if m.state.Lanes.IsScan() || e.steps > maxUnrolled || forceScan {
		panic(e)
	}
	return &values.VectorizeError{Reason: e.reason}
}
