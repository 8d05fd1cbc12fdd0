package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
)

// variable is a variable of the running program.
type variable struct {
	name       string
	number     int // position in the order of declaration
	typ        syntax.Type
	lanes      *values.Lanes // the lanes in which it was declared; it has a value in each
	value      *values.Value
	log        *accessLog // set while an enclosing vectorized loop assigns to it
	private    *privateCopy
	lengths    *values.Value // set if it is ragged
	raggedAxis int           // the dimension that has those lengths
	reference  *reference    // set for an argument that has no elements of its own; value then only says if it is known
	// The next five are for a variable that stands for an outer one inside a scan.
	dims    []int         // of the outer variable
	record  *accessRecord // set while the scan is analysed
	window  *window       // set if value holds only some elements, or is updated in place
	isSum   bool          // the steps only add to it
	renewal *renewalState // set if the scan has one

	isVar    bool   // see autodiffLevel
	set      string // a set, such as simplex, that it is known to lie in
	unshared bool   // no other value shares its elements, so they can be changed in place
}

// shape returns the dimensions of the variable.
func (v *variable) shape() []int {
	if v.reference != nil {
		return v.reference.shape()
	}
	if v.window != nil {
		return v.dims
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

// read returns the value of a variable.
func (m *interpreter) read(v *variable) *values.Value {
	if v.reference != nil {
		return m.readReference(v.reference).As(v.typ)
	}
	if v.lengths != nil {
		return m.take(v, m.selectFrom(v, nil))
	}
	return m.readPadded(v)
}

// readPadded is read, but returns all elements of a ragged variable, as a rectangular value.
func (m *interpreter) readPadded(v *variable) *values.Value {
	if v.record != nil || v.window != nil {
		return m.takeInScan(v, values.SelectAll(v.typ, v.shape()))
	}
	v.unshared = false
	if m.tracked(v) {
		m.trackAccesses(v, m.state.FlatOffsets(v.lanes, v.value.Size(), values.SelectAll(v.typ, v.value.Shape)), reading)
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
		m.accesses[i].undo()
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
	if v.record != nil || v.window != nil {
		return m.takeInScan(v, p)
	}
	if m.tracked(v) {
		m.trackAccesses(v, m.state.FlatOffsets(v.lanes, v.value.Size(), p), reading)
	}
	return m.state.Take(v.value, p)
}

// store assigns to elements of a variable, or adds to them.
func (m *interpreter) store(v *variable, p *values.Selection, x *values.Value, add bool) {
	x = m.state.InLanes(x)
	if !slices.Equal(x.Shape, p.Shape) {
		values.Fail("the sizes of an assignment differ: %s has %s, and the value %s", v.name, values.FormatShape(p.Shape), values.FormatShape(x.Shape))
	}
	m.state.SameLengths(p.Lengths, x.Lengths)
	switch x = x.WithLengths(nil); {
	case p.Count == 0:
	case m.state.Lanes.IsScan():
		m.storeInScan(v, p, x, add)
	case !m.state.Trace.IsValid() && m.state.Lanes == nil:
		m.overwrite(v, p, x)
	default:
		m.storeInLanes(v, p, m.maskStore(v, p, x, add), add)
	}
}

// storeInLanes is store outside scans.
func (m *interpreter) storeInLanes(v *variable, p *values.Selection, x *values.Value, add bool) {
	if !add && isWhole(p, v) && v.lanes == m.state.Lanes && !m.tracked(v) {
		m.set(v, x.As(v.typ))
		return
	}
	at := m.state.FlatOffsets(v.lanes, v.value.Size(), p)
	kind := writing
	if add {
		kind = adding
	}
	m.trackAccesses(v, at, kind)
	m.set(v, m.state.Put(m.state.Broadcast(v.value, v.lanes), at, x, add))
}

// isWhole reports whether a selection is all of a variable, in its own shape and order.
func isWhole(p *values.Selection, v *variable) bool {
	return !p.PerLane && slices.Equal(p.Shape, v.shape()) && p.IsPrefix()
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
			x = m.state.Select(c.holds, x, m.take(v, p).WithLengths(nil))
		}
	}
	return x
}
