package stan

import (
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file detects loop-carried dependences while a vectorized loop runs. Indices are known at that point, so the test
// is exact for each element: vectorization fails if an access follows a conflicting one that a later iteration made.

// accessLog holds, for each element of a variable, the latest iteration that read it, wrote it and added to it.
type accessLog struct {
	latest   [3][]values.Access // by kind; nil until there is such an access
	elements int
	by       *values.Lanes // the lanes of the outermost loop that tracks the variable
	used     bool
	// first enters the first access into the log. That can't conflict with any, and often is the only one, so it is put off
	// until there is a second.
	first func()
}

// entry returns the latest access of a kind to an element.
func (w *accessLog) entry(kind access, element int) *values.Access {
	if w.latest[kind] == nil {
		w.latest[kind] = make([]values.Access, w.elements)
	}
	return &w.latest[kind][element]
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
	if len(at) == 0 || m.probing || !m.tracked(v) {
		return
	}
	here, count := m.state.Lanes, len(at)/m.state.Lanes.Len()
	each := func(f func(p, lane int)) {
		for lane := range here.Len() {
			if count == 1 && lane > 0 && lane+1 < len(at) && at[lane-1] == at[lane] && at[lane] == at[lane+1] {
				continue // of the lanes that share an element, only the first and the last matter
			}
			for _, p := range at[lane*count : (lane+1)*count] {
				if p != values.None {
					f(p, lane)
				}
			}
		}
	}
	if w := v.log; w != nil && !w.used && v.private == nil {
		m.accesses, w.used = append(m.accesses, accessUndo{log: w}), true
		w.first = func() {
			each(func(p, lane int) { *w.entry(kind, p) = values.Access{Lanes: here, Lane: int32(lane)} })
		}
		return
	}
	each(func(p, lane int) { m.trackAccess(v, p, lane, kind) })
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
	if w.used = true; w.first != nil {
		w.first()
		w.first = nil
	}
	for of, last := range &w.latest {
		if last == nil || access(of) == kind && kind != writing {
			continue // reads commute with reads, and additions with additions
		}
		if in := last[p].After(here, lane); in != nil {
			panic(&dependence{dependsThrough(v), v, in})
		}
	}
	last, now := w.entry(kind, p), values.Access{Lanes: here, Lane: int32(lane)}
	if *last != now && last.After(here, lane) == nil {
		m.accesses = append(m.accesses, accessUndo{at: last, was: *last})
		*last = now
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

// accessUndo restores an entry of an accessLog, or empties the log.
type accessUndo struct {
	at  *values.Access
	was values.Access
	log *accessLog // set instead of at for its first access
}

func (u accessUndo) undo() {
	if u.log != nil {
		*u.log = accessLog{elements: u.log.elements, by: u.log.by}
	} else {
		*u.at = u.was
	}
}

// tracked reports whether accesses to a variable must be logged.
func (m *interpreter) tracked(v *variable) bool { return v.log != nil || v.private != nil }
