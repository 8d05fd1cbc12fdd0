package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// variable is a variable of the program while it runs.
type variable struct {
	name   string
	number int // counts variables, in the order in which they were declared
	typ    syntax.Type
	lanes  *lanes.Lanes // the iterations that it was declared in: it has a value for each
	value  *lanes.Value
	watch  *watch // what was read and written, while a loop around assigns to it
	copy   *copied
	stream *streamed // in a loop that is traced once
	varies bool      // see typing
	set    string    // the type, such as simplex, that it is known to have
	alone  bool      // nothing else has its numbers, so that they can be changed in place
}

// shape returns the dimensions of the variable.
func (v *variable) shape() []int {
	if v.stream != nil {
		return v.stream.shape
	}
	return v.value.Shape
}

// watch has the last accesses to each element: those of the latest iteration.
type watch struct {
	read, written, added []lanes.Access
	by                   *lanes.Lanes // the iterations of the outermost loop that watches
}

func newWatch(elements int, by *lanes.Lanes) *watch {
	return &watch{make([]lanes.Access, elements), make([]lanes.Access, elements), make([]lanes.Access, elements), by}
}

// copied is a variable's copy for each iteration.
type copied struct {
	of      *variable
	written []bool // which elements the iteration has written: it can read no others
}

// scope are the variables of a block.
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

// clash is that iterations of a loop depend on each other through a variable. It is a panic.
type clash struct {
	why string
	of  *variable
	in  *lanes.Lanes // the iterations
}

// access says what is done with elements.
type access int

const (
	reading access = iota
	writing
	adding
)

// touch notes an access to elements of v: at has their places, as many for each present iteration. It panics with a clash if the iterations can't be
// computed side by side.
func (m *machine) touch(v *variable, at []int, kind access) {
	if len(at) == 0 || m.guessing || m.recorder != nil && m.recorder.note(m, v, at, kind) {
		return
	}
	count := len(at) / m.space.Lanes.Len()
	for i, p := range at {
		m.note(v, p, i/count, kind)
	}
}

// note is touch for one element and a present lane.
func (m *machine) note(v *variable, p, lane int, kind access) {
	if c := v.copy; c != nil {
		if kind == writing {
			m.written(firstWrite{v, p})
		} else if !c.written[p] && v.watch != nil { // an earlier step of a loop further in may write it
			panic(&clash{"its steps depend on each other through " + v.name, v, v.watch.by})
		} else if !c.written[p] {
			panic(&clash{"a step reads " + v.name + " before it has written it", c.of, v.lanes})
		}
	}
	w, here := v.watch, m.space.Lanes
	if w == nil || here == nil {
		return
	}
	for of, last := range [][]lanes.Access{w.read, w.written, w.added} {
		if access(of) == kind && kind != writing {
			continue // what only reads, or only adds, can do so in any order
		}
		if in := last[p].Later(here, lane); in != nil {
			panic(&clash{"its steps depend on each other through " + v.name, v, in})
		}
	}
	last := &[][]lanes.Access{w.read, w.written, w.added}[kind][p]
	if last.Later(here, lane) == nil {
		m.accesses = append(m.accesses, accessed{last, *last})
		*last = lanes.Access{Lanes: here, Lane: int32(lane)}
	}
}

// firstWrite is that an iteration has written an element of its copy of a variable.
type firstWrite struct {
	of *variable
	at int
}

func (m *machine) written(w firstWrite) {
	if !w.of.copy.written[w.at] {
		w.of.copy.written[w.at] = true
		m.firsts = append(m.firsts, w)
	}
}

// accessed is what an access was before another.
type accessed struct {
	at  *lanes.Access
	was lanes.Access
}

// flat returns the places of elements among those of all iterations that v has values for: as many for each present iteration.
func (m *machine) flat(v *variable, p *lanes.Places) []int {
	here := m.space.Lanes
	at := here.To(v.lanes)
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
func (m *machine) read(v *variable) *lanes.Value {
	if v.stream != nil {
		return m.readStream(v, lanes.All(v.typ, v.shape()))
	}
	v.alone = false
	if m.watched(v) {
		m.touch(v, m.flat(v, lanes.All(v.typ, v.value.Shape)), reading)
	}
	return m.space.Here(v.value)
}

// watched reports whether somebody wants to know what is read of a variable.
func (m *machine) watched(v *variable) bool {
	return v.watch != nil || v.copy != nil || m.recorder != nil && m.recorder.of[v] != nil
}

// set replaces the value of a variable, so that it can be undone.
func (m *machine) set(v *variable, x *lanes.Value) {
	m.changes = append(m.changes, change{v, v.value})
	v.value, v.alone = x, false
}

// change is what a variable was.
type change struct {
	of  *variable
	was *lanes.Value
}

// mark is a point to which a run can go back.
type mark struct{ changes, terms, accesses, firsts, told, when int }

func (m *machine) mark() mark {
	return mark{len(m.changes), len(m.terms), len(m.accesses), len(m.firsts), len(m.told), len(m.when)}
}

// forget undoes everything since a point.
func (m *machine) forget(to mark) {
	for _, c := range slices.Backward(m.changes[to.changes:]) {
		c.of.value = c.was
	}
	m.unwrite(to)
	m.changes, m.terms, m.told, m.when = m.changes[:to.changes], m.terms[:to.terms], m.told[:to.told], m.when[:to.when]
	for i := len(m.accesses) - 1; i >= to.accesses; i-- {
		*m.accesses[i].at = m.accesses[i].was
	}
	m.accesses = m.accesses[:to.accesses]
}

// unwrite forgets which elements of copies were written since a point, and returns them.
func (m *machine) unwrite(to mark) []firstWrite {
	since := slices.Clone(m.firsts[to.firsts:])
	for _, w := range since {
		w.of.copy.written[w.at] = false
	}
	m.firsts = m.firsts[:to.firsts]
	return since
}

// take returns elements of a variable. Only these are read, which matters in loops.
func (m *machine) take(v *variable, p *lanes.Places) *lanes.Value {
	if v.stream != nil {
		return m.readStream(v, p)
	}
	if m.watched(v) {
		m.touch(v, m.flat(v, p), reading)
	}
	return m.space.Take(m.space.Here(v.value), p)
}

// store assigns elements of a variable, or adds to them.
func (m *machine) store(v *variable, p *lanes.Places, x *lanes.Value, add bool) {
	x = m.space.Here(x)
	if !slices.Equal(x.Shape, p.Shape) {
		lanes.Fail("the sizes of an assignment differ: %s has %s, and the value %s", v.name, lanes.Sizes(p.Shape), lanes.Sizes(x.Shape))
	}
	if p.Count == 0 {
		return
	}
	if v.stream != nil {
		m.storeStream(v, p, x, add)
		return
	}
	if !m.space.Trace.IsValid() && m.space.Lanes == nil {
		m.overwrite(v, p, x)
		return
	}
	x = m.conditional(v, p, x, add)
	if whole := !p.Own && slices.Equal(p.Shape, v.value.Shape) && p.InOrder(); whole && !add && v.lanes == m.space.Lanes && !m.watched(v) {
		m.set(v, x.As(v.typ))
		return
	}
	at := m.flat(v, p)
	kind := writing
	if add {
		kind = adding
	}
	m.touch(v, at, kind)
	m.set(v, m.space.Put(m.space.Each(v.value, v.lanes), at, x, add))
}

// overwrite is store in transformed data, outside of what may be undone: a loop in order takes time for what it writes, not for the size of the variable.
func (m *machine) overwrite(v *variable, p *lanes.Places, x *lanes.Value) {
	if !v.alone {
		v.value, v.alone = lanes.Numbers(v.typ, v.value.Shape, slices.Clone(v.value.Numbers)), true
	}
	for i, at := range p.At {
		v.value.Numbers[at] = x.Numbers[i]
	}
	m.changes = nil
}

// conditional returns what is stored of x in a variable that iterations share, where conditions hold for some of them: for the others nothing changes.
func (m *machine) conditional(v *variable, p *lanes.Places, x *lanes.Value, add bool) *lanes.Value {
	for _, c := range m.when {
		if c.lanes == v.lanes || !c.lanes.Within(v.lanes) {
			continue // either sees to these
		}
		if add {
			x = m.space.Choose(c.holds, x, lanes.Numbers(x.Type, x.Shape, make([]float64, x.Size())))
		} else {
			x = m.space.Choose(c.holds, x, m.take(v, p))
		}
	}
	return x
}
