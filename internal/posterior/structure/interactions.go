package structure

// interactions records which sets meet in a nonlinear operation: each parameter of one may share a second derivative
// with each parameter of the other.
type interactions struct {
	pairs  [][2]int32  // from short arrays
	layers []layerPair // from long arrays, element by element
	seen   map[[2]*layer]bool
	recent pairCache
}

type layerPair struct {
	a, b  *layer
	count int
}

// pairCache recognises most repeated pairs of sets in constant memory.
type pairCache []uint64

// repeated reports whether the unordered pair was seen recently, and remembers it.
func (c *pairCache) repeated(a, b int32) bool {
	const bits = 15
	if *c == nil {
		*c = make(pairCache, 1<<bits)
	}
	key := uint64(min(a, b)+1)<<32 | uint64(max(a, b))
	slot := &(*c)[key*0x9e3779b97f4a7c15>>(64-bits)] // Fibonacci hashing
	if *slot == key {
		return true
	}
	*slot = key
	return false
}

// interact records the elementwise product of two arrays of count elements.
func (in *interpreter) interact(a, b dependence, count int) {
	r := &in.interactions
	for _, x := range a {
		for _, y := range b {
			switch {
			case x.isUniform() && y.isUniform():
				in.meet(x.all, y.all)
			case count <= few:
				ys := in.elements(y, count)
				for i, id := range in.elements(x, count) {
					in.meet(id, ys[i])
				}
			case !r.seen[[2]*layer{x, y}] && !r.seen[[2]*layer{y, x}]:
				if r.seen == nil {
					r.seen = map[[2]*layer]bool{}
				}
				r.seen[[2]*layer{x, y}] = true
				r.layers = append(r.layers, layerPair{x, y, count})
			}
		}
	}
}

func (in *interpreter) meet(a, b int32) {
	if a == none || b == none || a == b && a < in.sets.dimension || in.sets.spent[a] || in.sets.spent[b] {
		return
	}
	if r := &in.interactions; !r.recent.repeated(a, b) {
		r.pairs = append(r.pairs, [2]int32{a, b})
	}
}

// finish restores the recorded layers that were patched later.
func (in *interpreter) finish() {
	for _, p := range in.interactions.layers {
		for _, l := range []*layer{p.a, p.b} {
			if !l.isUniform() {
				in.elements(l, p.count)
			}
		}
	}
}

// each calls f for every recorded pair of sets, some of which may be none.
func (r *interactions) each(f func(a, b int32)) {
	for _, p := range r.pairs {
		f(p[0], p[1])
	}
	for _, p := range r.layers {
		a, b := p.a.all, p.b.all
		for i := range p.count {
			if p.a.ids != nil {
				a = p.a.ids[i]
			}
			if p.b.ids != nil {
				b = p.b.ids[i]
			}
			f(a, b)
		}
	}
}
