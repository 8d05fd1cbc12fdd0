package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// variable is a variable of the running program.
type variable struct {
	name     string
	number   int // position in the order of declaration
	typ      syntax.Type
	lanes    *values.Lanes // the lanes in which it was declared; it has a value in each
	value    *values.Value
	log      *accessLog // set while an enclosing vectorized loop assigns to it
	private  *privateCopy
	window   *slidingWindow // set for a recurrence inside a scan
	isVar    bool           // see autodiffLevel
	set      string         // a set, such as simplex, that it is known to lie in
	unshared bool           // no other value shares its elements, so they can be changed in place
}

// shape returns the dimensions of the variable.
func (v *variable) shape() []int {
	if v.window != nil {
		return v.window.shape
	}
	return v.value.Shape
}

// scope holds the variables of a block.
type scope struct {
	outer *scope
	names map[string]*variable
}

func (s *scope) find(name string) *variable {
	for ; s != nil; s = s.outer {
		if v := s.names[name]; v != nil {
			return v
		}
	}
	return nil
}

// flatOffsets returns the offsets of a selection within the elements of all of v's lanes, equally many for each current
// lane.
func (m *interpreter) flatOffsets(v *variable, p *values.Selection) []int {
	here := m.state.Lanes
	at := here.IndicesIn(v.lanes)
	size := v.value.Size()
	out := make([]int, 0, len(at)*p.Count)
	for l, home := range at {
		for _, i := range p.Lane(l) {
			out = append(out, home*size+i)
		}
	}
	return out
}

// read returns the value of a variable.
func (m *interpreter) read(v *variable) *values.Value {
	if v.window != nil {
		return m.readWindow(v, values.SelectAll(v.typ, v.shape()))
	}
	v.unshared = false
	if m.tracked(v) {
		m.trackAccesses(v, m.flatOffsets(v, values.SelectAll(v.typ, v.value.Shape)), reading)
	}
	return m.state.InLanes(v.value)
}

// set replaces the value of a variable, in a way that rollback can undo.
func (m *interpreter) set(v *variable, x *values.Value) {
	m.changes = append(m.changes, valueUndo{v, v.value})
	v.value, v.unshared = x, false
}

// valueUndo restores the previous value of a variable.
type valueUndo struct {
	of  *variable
	was *values.Value
}

// snapshot is a point to which the interpreter can roll back.
type snapshot struct{ changes, terms, accesses, firsts, told, when, loops int }

func (m *interpreter) snapshot() snapshot {
	return snapshot{len(m.changes), len(m.terms), len(m.accesses), len(m.firstWrites), len(m.printed), len(m.conditions), len(m.loopRuns)}
}

// rollback undoes everything since a snapshot.
func (m *interpreter) rollback(to snapshot) {
	for _, c := range slices.Backward(m.changes[to.changes:]) {
		c.of.value = c.was
	}
	m.rollbackWrites(to)
	m.changes, m.terms, m.printed, m.conditions = m.changes[:to.changes], m.terms[:to.terms], m.printed[:to.told], m.conditions[:to.when]
	for i := len(m.accesses) - 1; i >= to.accesses; i-- {
		*m.accesses[i].at = m.accesses[i].was
	}
	m.accesses, m.loopRuns = m.accesses[:to.accesses], m.loopRuns[:to.loops]
}

// rollbackWrites undoes and returns the first writes to private copies since a snapshot.
func (m *interpreter) rollbackWrites(to snapshot) []firstWrite {
	since := slices.Clone(m.firstWrites[to.firsts:])
	for _, w := range since {
		w.of.private.written[w.at] = false
	}
	m.firstWrites = m.firstWrites[:to.firsts]
	return since
}

// take returns elements of a variable. Only these count as read, which matters for dependences in loops.
func (m *interpreter) take(v *variable, p *values.Selection) *values.Value {
	if v.window != nil {
		return m.readWindow(v, p)
	}
	if m.tracked(v) {
		m.trackAccesses(v, m.flatOffsets(v, p), reading)
	}
	return m.state.Take(m.state.InLanes(v.value), p)
}

// store assigns to elements of a variable, or adds to them.
func (m *interpreter) store(v *variable, p *values.Selection, x *values.Value, add bool) {
	x = m.state.InLanes(x)
	if !slices.Equal(x.Shape, p.Shape) {
		values.Fail("the sizes of an assignment differ: %s has %s, and the value %s", v.name, values.FormatShape(p.Shape), values.FormatShape(x.Shape))
	}
	if p.Count == 0 {
		return
	}
	if v.window != nil {
		m.storeWindow(v, p, x, add)
		return
	}
	if !m.state.Trace.IsValid() && m.state.Lanes == nil {
		m.overwrite(v, p, x)
		return
	}
	x = m.maskStore(v, p, x, add)
	if whole := !p.PerLane && slices.Equal(p.Shape, v.value.Shape) && p.IsPrefix(); whole && !add && v.lanes == m.state.Lanes && !m.tracked(v) {
		m.set(v, x.As(v.typ))
		return
	}
	at := m.flatOffsets(v, p)
	kind := writing
	if add {
		kind = adding
	}
	m.trackAccesses(v, at, kind)
	m.set(v, m.state.Put(m.state.Broadcast(v.value, v.lanes), at, x, add))
}

// overwrite is store for sequential code in transformed data, which is never rolled back. It writes in place, so that
// its cost does not grow with the size of the variable.
func (m *interpreter) overwrite(v *variable, p *values.Selection, x *values.Value) {
	if !v.unshared {
		v.value, v.unshared = values.FromSlice(v.typ, v.value.Shape, slices.Clone(v.value.Numbers)), true
	}
	for i, at := range p.Offsets {
		v.value.Numbers[at] = x.Numbers[i]
	}
	m.changes = nil
}

// maskStore returns the value to store in a variable that the lanes share, such that lanes in which an enclosing
// condition is false change nothing.
func (m *interpreter) maskStore(v *variable, p *values.Selection, x *values.Value, add bool) *values.Value {
	for _, c := range m.conditions {
		if c.lanes == v.lanes || !c.lanes.Within(v.lanes) {
			continue // ifConvert handles these
		}
		if add {
			x = m.state.Select(c.holds, x, values.FromSlice(x.Type, x.Shape, make([]float64, x.Size())))
		} else {
			x = m.state.Select(c.holds, x, m.take(v, p))
		}
	}
	return x
}
