package stan

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file detects loop-carried dependences while a vectorized loop runs. Indices are known at that point, so the test
// is exact for each element: vectorization fails if an access follows a conflicting one that a later iteration made.

// accessLog holds, for each element of a variable, the latest iteration that read it, wrote it and added to it.
type accessLog struct {
	read, written, added []values.Access
	by                   *values.Lanes // the lanes of the outermost loop that tracks the variable
}

func newAccessLog(elements int, by *values.Lanes) *accessLog {
	return &accessLog{make([]values.Access, elements), make([]values.Access, elements), make([]values.Access, elements), by}
}

// privateCopy marks a variable as the per-iteration copy of another.
type privateCopy struct {
	original *variable
	written  []bool // the elements that their iteration has written; it may read no others
}

// dependence is a loop-carried dependence through a variable. It is raised as a panic, and prevents vectorization.
type dependence struct {
	reason   string
	variable *variable
	lanes    *values.Lanes // the lanes of the loop
}

// dependsThrough is the reason for a loop-carried dependence through v.
func dependsThrough(v *variable) string {
	return "its iterations depend on each other through " + v.name
}

// access is a kind of access to elements.
type access int

const (
	reading access = iota
	writing
	adding
)

// trackAccesses logs accesses to elements of v. at holds their offsets, equally many for each current lane. It panics
// with a dependence if running the iterations at once would change the order of conflicting accesses.
func (m *interpreter) trackAccesses(v *variable, at []int, kind access) {
	if len(at) == 0 || m.probing {
		return
	}
	count := len(at) / m.state.Lanes.Len()
	for i, p := range at {
		if p != values.None {
			m.trackAccess(v, p, i/count, kind)
		}
	}
}

// trackAccess is trackAccesses for one element and one lane.
func (m *interpreter) trackAccess(v *variable, p, lane int, kind access) {
	if c := v.private; c != nil {
		if kind == writing {
			m.markWritten(firstWrite{v, p})
		} else if !c.written[p] && v.log != nil { // an earlier iteration of an inner loop may write it
			panic(&dependence{dependsThrough(v), v, v.log.by})
		} else if !c.written[p] {
			panic(&dependence{dependsThrough(v), c.original, v.lanes})
		}
	}
	w, here := v.log, m.state.Lanes
	if w == nil || here == nil {
		return
	}
	for of, last := range [][]values.Access{w.read, w.written, w.added} {
		if access(of) == kind && kind != writing {
			continue // reads commute with reads, and additions with additions
		}
		if in := last[p].After(here, lane); in != nil {
			panic(&dependence{dependsThrough(v), v, in})
		}
	}
	last := &[][]values.Access{w.read, w.written, w.added}[kind][p]
	if last.After(here, lane) == nil {
		m.accesses = append(m.accesses, accessUndo{last, *last})
		*last = values.Access{Lanes: here, Lane: int32(lane)}
	}
}

// firstWrite records that an iteration has written an element of its private copy.
type firstWrite struct {
	of *variable
	at int
}

func (m *interpreter) markWritten(w firstWrite) {
	if !w.of.private.written[w.at] {
		w.of.private.written[w.at] = true
		m.firstWrites = append(m.firstWrites, w)
	}
}

// accessUndo restores an entry of an accessLog.
type accessUndo struct {
	at  *values.Access
	was values.Access
}

// tracked reports whether accesses to a variable must be logged.
func (m *interpreter) tracked(v *variable) bool { return v.log != nil || v.private != nil }
