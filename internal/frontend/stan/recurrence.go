package stan

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// This file finds the recurrences in a sequential loop, such as x[t] = f(x[t-1]). A scan carries only the last rows of
// such an array from step to step, rather than all of it.

// accessRecorder records which elements each iteration of a loop reads and writes, regardless of dependences.
type accessRecorder struct {
	steps *values.Lanes
	of    map[*variable]*stepAccesses
}

// stepAccesses holds, for one variable, the offsets that each iteration writes and reads.
type stepAccesses struct{ written, read []map[int]bool }

func (r *accessRecorder) note(m *interpreter, v *variable, at []int, kind access) bool {
	a := r.of[v]
	if a == nil {
		return false
	}
	steps := m.state.Lanes.IndicesIn(r.steps)
	count := len(at) / len(steps)
	for i, p := range at {
		list := a.written
		if kind == reading {
			list = a.read
		}
		step := steps[i/count]
		if list[step] == nil {
			list[step] = map[int]bool{}
		}
		list[step][p] = true
	}
	return true
}

// recordAccesses runs all iterations of a loop at once, only to record their accesses. It returns nil if that is
// impossible, or if a known int depends on the previous iteration.
func (m *interpreter) recordAccesses(it *iterations) (found map[*variable]*stepAccesses) {
	start, outer, place := m.snapshot(), m.scope, m.pos
	inner := &values.Lanes{ParentLane: it.parentLane}
	defer func() {
		m.scope, m.state.Lanes, m.pos, m.recorder = outer, nil, place, nil
		m.rollback(start)
		if vectorizeFailure(recover(), inner) != nil {
			found = nil
		}
	}()
	r := &accessRecorder{inner, map[*variable]*stepAccesses{}}
	for _, v := range m.assignedVariables(it.Body) {
		r.of[v] = &stepAccesses{make([]map[int]bool, len(it.index)), make([]map[int]bool, len(it.index))}
	}
	m.recorder, m.scope, m.state.Lanes = r, &scope{outer, map[string]*variable{}}, inner
	m.declareLoopVariable(it, it.index)
	m.iteration(it.Body)
	for v, a := range r.of {
		reads := slices.ContainsFunc(a.read, func(at map[int]bool) bool { return len(at) > 0 })
		if v.value.Known() && reads && v.typ.Kind == syntax.Int {
			return nil
		}
	}
	return r.of
}

// recurrence describes an array of which each iteration computes one row from the preceding rows.
type recurrence struct {
	rows      []int // the row that each iteration writes
	lag       int   // how many rows back an iteration reads
	direction int   // 1 if the rows ascend, -1 if they descend
	width     int   // elements per row
}

// recurrenceOf returns the recurrence that the accesses to a variable follow, or nil if they follow none.
func recurrenceOf(v *variable, a *stepAccesses) *recurrence {
	if len(v.value.Shape) == 0 || v.value.Shape[0] < 2 {
		return nil
	}
	t := &recurrence{width: v.value.Size() / v.value.Shape[0], direction: 1}
	if t.width == 0 {
		return nil
	}
	made := map[int]bool{}
	for _, at := range a.written {
		row := -1
		for p := range at {
			if row >= 0 && p/t.width != row {
				return nil
			}
			row = p / t.width
		}
		if row < 0 {
			return nil
		}
		t.rows = append(t.rows, row)
		made[row] = true
	}
	if len(t.rows) > 1 && t.rows[1] < t.rows[0] {
		t.direction = -1
	}
	for i, row := range t.rows {
		if row != t.rows[0]+i*t.direction {
			return nil
		}
	}
	for i, at := range a.read {
		for _, p := range slices.Sorted(maps.Keys(at)) {
			back := (t.rows[i] - p/t.width) * t.direction
			if back < 0 || back > maxLag {
				return nil
			}
			t.lag = max(t.lag, back)
		}
	}
	return t
}

// maxLag limits the order of a recurrence, because that many rows are carried in the scan's state.
const maxLag = 60
