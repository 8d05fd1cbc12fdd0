package vmap

import "github.com/drey-sampler/drey/pkg/tensor"

// mask marks the lanes that are active in a branch or loop iteration. Results in the other lanes are ignored.
type mask struct {
	v     tensor.Value // bool[width]
	outer *mask        // the enclosing mask; nil means all lanes
}

// isPartOf reports whether m is q or is nested in it.
func (m *mask) isPartOf(q *mask) bool {
	for m != nil && m != q {
		m = m.outer
	}
	return m != nil
}

// origin records that a Value equals another in the lanes outside a mask.
type origin struct {
	from tensor.Value
	mask *mask
}

// masks tracks the active lanes and the history of masked updates.
type masks struct {
	active *mask
	origin map[tensor.Value]origin
	newest map[tensor.Value]tensor.Value // see current
}

func newMasks() masks {
	return masks{origin: map[tensor.Value]origin{}, newest: map[tensor.Value]tensor.Value{}}
}

// among returns the mask of the active lanes in which p is true.
func (m *masks) among(p tensor.Value) *mask {
	if m.active != nil {
		p = m.active.v.And(p)
	}
	return &mask{p, m.active}
}

// under calls f with the given mask active.
func (m *masks) under(active *mask, f func()) {
	before := m.active
	m.active = active
	f()
	m.active = before
}

// changed records that v equals from outside the active lanes.
func (m *masks) changed(v, from tensor.Value) {
	if m.active != nil && v != from {
		m.origin[v] = origin{from, m.active}
	}
}

// source follows the masked updates under within back from v, and returns the Value that they started from.
func (m *masks) source(v tensor.Value, within *mask) tensor.Value {
	for {
		o, ok := m.origin[v]
		if !ok || !o.mask.isPartOf(within) {
			return v
		}
		v = o.from
	}
}

// derives reports whether v equals from outside the lanes of a mask.
func (m *masks) derives(v, from tensor.Value, within *mask) bool {
	for v != from {
		o, ok := m.origin[v]
		if !ok || !o.mask.isPartOf(within) {
			return false
		}
		v = o.from
	}
	return true
}

// ancestor returns the nearest Value that both v and w equal outside the lanes of a mask.
func (m *masks) ancestor(v, w tensor.Value, within *mask) (from tensor.Value, ok bool) {
	for !m.derives(w, v, within) {
		o, ok := m.origin[v]
		if !ok || !o.mask.isPartOf(within) {
			return v, false
		}
		v = o.from
	}
	return v, true
}

// current returns the Value to use for v. In the second branch of a Cond, this is the array as updated by the first
// branch, which changed only lanes that are now inactive. The updates of both branches thus form a chain, and no array
// is used again after it has been updated.
func (m *masks) current(v tensor.Value) tensor.Value {
	for {
		w, ok := m.newest[v]
		if !ok {
			return v
		}
		v = w
	}
}

// continuing calls f with vs substituted for the Values that they were updated from under a mask.
func (m *masks) continuing(vs []lanes, within *mask, f func()) {
	var replaced []tensor.Value
	for _, l := range vs {
		from := m.source(l.v, within)
		if _, ok := m.newest[from]; !ok && from != l.v {
			m.newest[from] = l.v
			replaced = append(replaced, from)
		}
	}
	f()
	for _, v := range replaced {
		delete(m.newest, v)
	}
}

// merge returns x in the lanes of the mask of, and y, computed earlier under the mask ofY, in the others.
func (b *batcher) merge(x, y lanes, of, ofY *mask) lanes {
	if x == y {
		return x
	}
	at := common([]lanes{x, y})
	v, w := b.as(x, at), b.as(y, at)
	switch {
	case b.derives(v, w, of):
		return lanes{v, at}
	case b.derives(w, v, ofY):
		return lanes{w, at}
	}
	out := b.choose(of.v, lanes{v, at}, lanes{w, at})
	b.origin[out.v] = origin{w, of}
	return out
}
