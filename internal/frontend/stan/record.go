package stan

import (
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// recorder notes which elements of variables the steps of a loop read and write, whether they could run side by side or not.
type recorder struct {
	steps *lanes.Lanes
	of    map[*variable]*accesses
}

// accesses are those to one variable: for each step the places that it writes, and those that it reads.
type accesses struct{ written, read []map[int]bool }

func (r *recorder) note(m *machine, v *variable, at []int, kind access) bool {
	a := r.of[v]
	if a == nil {
		return false
	}
	steps := m.space.Lanes.To(r.steps)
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

// record runs all iterations of a loop side by side for their places alone. It returns nil where that can't be done, or where known ints depend on
// the step before.
func (m *machine) record(it *iterations) (found map[*variable]*accesses) {
	start, outer, place := m.mark(), m.scope, m.at
	inner := &lanes.Lanes{From: it.from}
	defer func() {
		m.scope, m.space.Lanes, m.at, m.recorder = outer, nil, place, nil
		m.forget(start)
		if conflictOf(recover(), inner) != nil {
			found = nil
		}
	}()
	r := &recorder{inner, map[*variable]*accesses{}}
	for _, v := range m.assigned(it.Body) {
		r.of[v] = &accesses{make([]map[int]bool, len(it.at)), make([]map[int]bool, len(it.at))}
	}
	m.recorder, m.scope, m.space.Lanes = r, &scope{outer, map[string]*variable{}}, inner
	m.count(it, it.at)
	m.iteration(it.Body)
	for v, a := range r.of {
		reads := slices.ContainsFunc(a.read, func(at map[int]bool) bool { return len(at) > 0 })
		if v.value.Known() && reads && v.typ.Kind == syntax.Int {
			return nil
		}
	}
	return r.of
}

// stream is an array of which each step of a loop makes one row, from rows of steps before.
type stream struct {
	rows  []int // that each step makes
	back  int   // how many steps back it reads
	sign  int   // 1 where rows go up, -1 where they go down
	width int   // elements of a row
}

// streamOf returns how a loop goes through a variable, nil where not so.
func streamOf(v *variable, a *accesses) *stream {
	if len(v.value.Shape) == 0 || v.value.Shape[0] < 2 {
		return nil
	}
	t := &stream{width: v.value.Size() / v.value.Shape[0], sign: 1}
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
		t.sign = -1
	}
	for i, row := range t.rows {
		if row != t.rows[0]+i*t.sign {
			return nil
		}
	}
	for i, at := range a.read {
		for _, p := range slices.Sorted(maps.Keys(at)) {
			back := (t.rows[i] - p/t.width) * t.sign
			if back < 0 || back > mostBack {
				return nil
			}
			t.back = max(t.back, back)
		}
	}
	return t
}

// mostBack is how many rows a step may look back: they are all carried from step to step.
const mostBack = 60
