package stan

import (
	"maps"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
)

// manner is how a loop is run: what was found out the first time.
type manner struct {
	inOrder bool
	why     string          // it runs in order
	copies  map[string]bool // variables of which each iteration has a copy
	parts   [][]int         // of each iteration: sizes that differ between them; those that are alike run together
}

// manners are those of a program's loops. Several traces may use them at once.
type manners struct {
	mu sync.Mutex
	of map[*syntax.For]manner
}

func newManners() *manners { return &manners{of: map[*syntax.For]manner{}} }

func (l *manners) get(s *syntax.For) manner {
	l.mu.Lock()
	defer l.mu.Unlock()
	k := l.of[s]
	k.copies = maps.Clone(k.copies)
	return k
}

func (l *manners) put(s *syntax.For, k manner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k.parts = nil // another call may have other sizes
	l.of[s] = k
}

// iterations are those of a loop within all present lanes.
type iterations struct {
	*syntax.For
	in   *lanes.Value   // what it goes through, nil for a range
	ends []*lanes.Value // of a range that depends on parameters or random numbers, of which nothing else is known
	from []int          // the lane that each belongs to
	at   []float64      // the value of the loop's variable, or its place in what the loop goes through
}

// simplest has loops run one step after the other, each written out, for tests: it is what other manners are compared with.
var simplest bool

// loop runs a for loop. then is what follows it.
func (m *machine) loop(s *syntax.For, then *follow) outcome {
	it := m.iterations(s)
	if it.ends != nil {
		return m.counting(s, it.ends, then)
	}
	if len(it.at) == 0 {
		return outcome{}
	}
	how := m.known.get(s)
	if simplest || m.small(it) {
		return m.inOrder(it, then, how.why)
	}
	if !how.inOrder && len(it.at) > 1 && !m.space.Lanes.Stepped() {
		how.inOrder = !m.abreast(it, &how)
		if !m.guessing {
			m.known.put(s, how)
		}
		if !how.inOrder {
			return outcome{}
		}
	}
	if m.stepped(it) {
		return outcome{}
	}
	return m.inOrder(it, then, how.why)
}

func (m *machine) iterations(s *syntax.For) *iterations {
	it := &iterations{For: s}
	var from, to *lanes.Value
	if s.In != nil {
		it.in = m.space.Here(m.eval(s.In))
		if it.in.Type.Real().Is(syntax.Matrix) { // element by element, column by column
			it.in = library.Find("to_vector").Call(m.space, []*lanes.Value{it.in})
		}
		from, to = lanes.Whole(1), lanes.Whole(it.in.Shape[0])
	} else {
		from, to = m.space.Here(m.eval(s.From)), m.space.Here(m.eval(s.To))
		if slices.ContainsFunc(assigned(s.Body), func(name string) bool { return mentions(s.To, name) && !measures(s.To) }) {
			lanes.Fail("this loop changes what its end is computed from: keep the end in a variable of its own, or write a while")
		}
	}
	if !from.Known() || !to.Known() {
		it.ends = []*lanes.Value{from, to}
		return it
	}
	for l := range m.space.Lanes.Len() {
		first, last := from.Lane(l)[0], to.Lane(l)[0]
		if n := last - first; n != n && m.space.Lanes.Counts(l) {
			lanes.Fail("the range of this loop has no value yet")
		}
		for x := first; x <= last; x++ {
			it.from, it.at = append(it.from, l), append(it.at, x)
		}
	}
	return it
}

// measures reports whether an expression is the size of something, which no assignment changes.
func measures(e syntax.Expr) bool {
	if c, ok := e.(*syntax.Call); ok {
		return slices.Contains([]string{"size", "rows", "cols", "num_elements", "dims"}, c.Name)
	}
	_, name := e.(*syntax.Name)
	return !name && !slices.ContainsFunc(syntax.Children(e), func(x syntax.Expr) bool { return !measures(x) })
}

// small reports whether a loop of transformed data is short beside the variables that it changes: watching those would take longer than its steps.
func (m *machine) small(it *iterations) bool {
	return !m.space.Trace.IsValid() && m.space.Lanes == nil &&
		slices.ContainsFunc(m.assigned(it.Body), func(v *variable) bool { return v.value.Size() > 100*len(it.at) })
}

// abreast runs all iterations side by side, if they don't depend on each other. It tries again with copies of variables for each iteration, and with
// iterations of one size apart from others.
func (m *machine) abreast(it *iterations, how *manner) bool {
	if how.copies == nil {
		how.copies = map[string]bool{}
	}
	counters := m.counters(it)
	for {
		start := m.mark()
		a := &attempt{iterations: it, how: how, lanes: &lanes.Lanes{Up: m.space.Lanes, From: it.from}, counters: counters}
		guess := len(counters) > 0 && counters[0].starts == nil
		conflict := m.try(a, guess)
		if conflict == nil && !guess {
			if m.space.Lanes == nil {
				m.accesses = nil
			}
			return true
		}
		m.forget(start)
		switch c := conflict.(type) {
		case *clash:
			how.why = c.why
			if how.copies[c.of.name] || c.of.value.Size()*len(it.at) > mostCopied {
				return false
			}
			how.copies[c.of.name] = true
		case *lanes.Conflict:
			if how.why = c.Why; c.Sizes != nil && how.divide(c, a.lanes) {
				continue
			}
			if len(counters) == 0 {
				return false
			}
			counters = nil // sums of what isn't known, maybe
		}
	}
}

// mostCopied is how many elements copies of a variable may have: 32 MB.
const mostCopied = 1 << 22

// divide notes the sizes that differ between iterations. It reports false where that doesn't help.
func (k *manner) divide(c *lanes.Conflict, inner *lanes.Lanes) bool {
	n := inner.Len()
	if len(k.parts) > 0 && len(k.parts[0]) > 8 {
		return false
	}
	size := make([]int, n)
	for i := range size {
		size[i] = -1
	}
	if c.Of.Within(inner) {
		for l, i := range c.Of.To(inner) {
			if size[i] >= 0 && size[i] != c.Sizes[l] {
				return false // differs within an iteration
			}
			size[i] = c.Sizes[l]
		}
	} else {
		for i, l := range inner.To(c.Of) {
			size[i] = c.Sizes[l]
		}
	}
	if k.parts == nil {
		k.parts = make([][]int, n)
	}
	for i := range k.parts {
		k.parts[i] = append(k.parts[i], size[i])
	}
	return true
}

// together returns groups of iterations that are alike.
func (k *manner) together(n int) [][]int {
	if k.parts == nil {
		return nil
	}
	var groups [][]int
	for i := range n {
		j := slices.IndexFunc(groups, func(g []int) bool { return slices.Equal(k.parts[g[0]], k.parts[i]) })
		if j < 0 {
			groups = append(groups, nil)
			j = len(groups) - 1
		}
		groups[j] = append(groups[j], i)
	}
	return groups
}

// attempt is one way to run the iterations of a loop side by side.
type attempt struct {
	*iterations
	how      *manner
	lanes    *lanes.Lanes
	counters []*counter
}

// try runs all iterations side by side, and returns the *clash or *lanes.Conflict that shows that this can't be done. Any mistake of the program is such a
// conflict: it may come from a value that a step before would have changed. A guess is for what the counters gain alone.
func (m *machine) try(a *attempt, guess bool) (conflict any) {
	var watched, copies []*variable
	outer, place, guessing := m.scope, m.at, m.guessing
	defer func() {
		for _, v := range watched {
			v.watch = nil
		}
		m.scope, m.space.Lanes, m.at, m.guessing = outer, a.lanes.Up, place, guessing
		conflict = conflictOf(recover(), a.lanes)
	}()
	vars := m.assigned(a.Body)
	m.scope, m.guessing = &scope{outer, map[string]*variable{}}, guessing || guess
	for _, c := range a.counters {
		c.enter(m, a.lanes)
	}
	for _, v := range vars {
		switch {
		case m.scope.names[v.name] != nil:
		case a.how.copies[v.name]:
			copies = append(copies, m.copyOf(v, a.lanes))
		case v.watch == nil:
			v.watch = newWatch(v.value.Size()*v.lanes.Len(), a.lanes)
			watched = append(watched, v)
		}
	}
	m.space.Lanes = a.lanes
	m.count(a.iterations, a.at)
	body := func() outcome { return m.iteration(a.Body) }
	if groups := a.how.together(len(a.at)); groups != nil {
		for _, g := range groups {
			m.within(g, body)
		}
	} else {
		body()
	}
	m.space.Lanes = a.lanes.Up
	m.conclude(a, copies, guess)
	return nil
}

// conclude gives variables what the steps left in their copies and counters.
func (m *machine) conclude(a *attempt, copies []*variable, guess bool) {
	var ends []*lanes.Value
	for _, c := range a.counters {
		ends = append(ends, c.end(m, a.lanes, guess))
	}
	if guess {
		return
	}
	for _, v := range copies {
		m.last(v, a.lanes)
	}
	for i, c := range a.counters {
		m.store(c.of, lanes.All(c.of.typ, nil), ends[i], false)
	}
}

// conflictOf returns why iterations can't run side by side, given what was recovered. It panics on with what is about a loop further out.
func conflictOf(r any, inner *lanes.Lanes) any {
	if r == nil {
		return nil
	}
	switch c := r.(type) {
	case *lanes.Conflict:
		return r
	case *clash:
		if c.in.Within(inner) {
			return r
		}
	default:
		if why, ok := trouble(r); ok {
			return &lanes.Conflict{Why: why}
		}
	}
	panic(r)
}

// iteration runs the body of a loop for all its steps at once: none may end more than itself.
func (m *machine) iteration(body syntax.Statement) outcome {
	edge, open := m.edge, m.open
	m.edge, m.open = continued, nil
	defer func() { m.edge, m.open = edge, open }()
	if out := m.inner(func() outcome { return m.run([]syntax.Statement{body}, nil) }); out.ending == broke || out.ending == returned {
		panic(&lanes.Conflict{Why: "a step may end the loop"})
	}
	return outcome{}
}

// count declares the variable of a loop, for some of its steps.
func (m *machine) count(it *iterations, at []float64) {
	i := &lanes.Value{Type: syntax.Of(syntax.Int), Lanes: m.space.Lanes, Numbers: at}
	if !slices.ContainsFunc(at, func(x float64) bool { return x != at[0] }) {
		i.Lanes, i.Numbers = nil, at[:1]
	}
	if it.in == nil {
		m.declare(it.Name, i, false)
		return
	}
	m.declare(it.Name, m.elementsOf(it.in, lanes.IndexedType(it.in.Type, []bool{true}), []lanes.Index{{One: i}}), m.varies(it.In))
}

// copyOf declares a copy of a variable for each iteration.
func (m *machine) copyOf(v *variable, inner *lanes.Lanes) *variable {
	m.declared++
	c := &variable{
		name: v.name, number: m.declared, typ: v.typ, varies: v.varies, lanes: inner, value: unassigned(v.typ, v.value.Shape),
		copy: &copied{of: v, written: make([]bool, v.value.Size()*inner.Len())},
	}
	m.scope.names[v.name] = c
	return c
}

// last gives a variable what is left of its copies after the loop: what the last iteration wrote that wrote at all.
func (m *machine) last(c *variable, inner *lanes.Lanes) {
	v, size := c.copy.of, c.value.Size()
	home := inner.To(v.lanes)
	by := map[int]int{} // place of the variable → place among the copies
	for l, h := range home {
		for i := range size {
			if c.copy.written[l*size+i] {
				by[h*size+i] = l*size + i
			}
		}
	}
	if len(by) == 0 {
		return
	}
	to := slices.Sorted(maps.Keys(by))
	from := make([]int, len(to))
	for i, p := range to {
		from[i] = by[p]
	}
	flat, here := m.space.Each(c.value, inner).Elements(), m.space.Lanes
	if slices.ContainsFunc(m.when, func(c condition) bool { return c.lanes != v.lanes && c.lanes.Within(v.lanes) }) || m.recorder != nil && m.recorder.of[v] != nil {
		panic(&lanes.Conflict{Why: "each step writes " + v.name + ", which those of a loop further out share"})
	}
	m.space.Lanes = nil // the places are those of all lanes
	defer func() { m.space.Lanes = here }()
	x := m.space.Take(flat, &lanes.Places{At: from, Count: len(from), Shape: []int{len(from)}, Type: flat.Type})
	m.space.Lanes = here
	for i, p := range to {
		m.note(v, p, inner.From[from[i]/size], writing)
	}
	m.space.Lanes = nil
	m.set(v, m.space.Put(m.space.Each(v.value, v.lanes), to, x, false))
}

// assigned returns the names of the variables that a statement assigns to, in their order.
func assigned(s syntax.Statement) []string {
	found := map[string]bool{}
	syntax.Walk(s, func(s syntax.Statement) bool {
		if a, ok := s.(*syntax.Assignment); ok {
			targets(a.To, found)
		}
		return true
	})
	return slices.Sorted(maps.Keys(found))
}

// assigned returns the variables in sight that a statement assigns to.
func (m *machine) assigned(s syntax.Statement) []*variable {
	var out []*variable
	for _, name := range assigned(s) {
		if v := m.scope.find(name); v != nil && v.value.Size() > 0 {
			out = append(out, v)
		}
	}
	return out
}

func targets(e syntax.Expr, found map[string]bool) {
	if t, ok := e.(*syntax.Tupled); ok {
		for _, x := range t.Elements {
			targets(x, found)
		}
		return
	}
	var add func(name string, t syntax.Type)
	add = func(name string, t syntax.Type) {
		for i, p := range t.Split() {
			add(partName(name, t, i), p)
		}
		if t.Split() == nil {
			found[name] = true
		}
	}
	name, _ := root(e)
	add(name, e.Type())
}
