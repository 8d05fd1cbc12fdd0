package schedule

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// sink moves the scalars of a region, and of the regions inside, to right before their first use, or to the longest piece of straight
// code before that. A processor looks only some hundred instructions ahead: a long chain of operations on one number, the logarithm
// of a density for example, is waited for where it stands, unless what does not need it comes first or, in straight code, among it
// (arrange).
func (p *Plan) sink(rp *Region) {
	s := &sinker{p: p, rp: rp, slots: map[tensor.Value]int{}, updated: updateSites{}}
	lists := s.lists()
	for slot, ns := range lists {
		for _, n := range ns {
			s.slots[n.Results()[0]] = slot
		}
	}
	first := map[tensor.Value]int{} // slot before the first use
	use := func(v tensor.Value, slot int) {
		if _, ours := s.slots[v]; ours {
			if at, ok := first[v]; !ok || slot < at {
				first[v] = slot
			}
		}
	}
	for i, it := range rp.Items {
		s.reads(it.Nodes, func(v tensor.Value) { use(v, i) })
		s.updated.note(it.Nodes, i)
		for _, sub := range it.Regions {
			p.sink(sub)
		}
	}
	for _, v := range rp.Results {
		s.read(v, func(v tensor.Value) { use(v, len(rp.Items)) })
	}
	straight := newStretchTree(p.stretches(rp))
	sunk := make([][]*tensor.Node, len(lists))
	for slot, ns := range slices.Backward(lists) {
		for _, n := range slices.Backward(ns) {
			to := slot
			if at, ok := first[n.Results()[0]]; ok {
				to = s.beforeUpdate(n, slot, max(slot, at))
				to = straight.busiest(slot, to)
			}
			sunk[to] = append(sunk[to], n)
			s.reads([]*tensor.Node{n}, func(v tensor.Value) { use(v, to) })
		}
	}
	for slot, ns := range sunk {
		slices.Reverse(ns)
		if slot == 0 {
			rp.First = ns
		} else {
			rp.Items[slot-1].After = ns
		}
	}
}

type sinker struct {
	p       *Plan
	rp      *Region
	slots   map[tensor.Value]int // of the region's scalars: 0 before all items, i+1 after item i
	updated updateSites          // by item
}

// beforeUpdate returns the first slot from slot on, at most to, whose next item updates an array that scalar n reads: there n is
// computed, or the update would need a copy of the old elements.
func (s *sinker) beforeUpdate(n *tensor.Node, slot, to int) int {
	var w View
	switch {
	case IsView(n.Op):
		w = s.p.Through(n.Results()[0])
	case n.Op == tensor.OpTake:
		w = s.p.View(n.In[0])
	}
	if !w.Root.IsValid() || IsConstant(w.Root) {
		return to
	}
	if item, ok := s.updated.next(w.Root, slot); ok {
		return min(item, to)
	}
	return to
}

// lists returns the scalars of each slot.
func (s *sinker) lists() [][]*tensor.Node {
	out := [][]*tensor.Node{s.rp.First}
	for _, it := range s.rp.Items {
		out = append(out, it.After)
	}
	return out
}

// reads calls f with every Value that instructions, or those in their regions, read.
func (s *sinker) reads(ns []*tensor.Node, f func(tensor.Value)) {
	for _, n := range ns {
		for _, x := range n.In {
			s.read(x, f)
		}
		if IsView(n.Op) {
			s.read(n.Results()[0], f)
		}
		for _, r := range n.Regions {
			s.reads(r.Nodes, f)
			for _, x := range r.Results {
				s.read(x, f)
			}
		}
	}
}

// read calls f with v, what it is a view of, and the starts of that view.
func (s *sinker) read(v tensor.Value, f func(tensor.Value)) {
	f(v)
	w := s.p.View(v)
	if w.Root != v {
		f(w.Root)
	}
	for _, t := range w.Dyn {
		s.read(t.Start, f)
	}
}

// stretch is a row of slots with straight code between them.
type stretch struct{ first, last, work int }

// stretches returns the stretches of a region.
func (p *Plan) stretches(rp *Region) []stretch {
	out := []stretch{{}}
	for i, it := range rp.Items {
		work := p.straightWork(it)
		if work < 0 {
			out = append(out, stretch{i + 1, i + 1, 0})
			continue
		}
		r := &out[len(out)-1]
		r.last, r.work = i+1, r.work+work
	}
	return out
}

// straightWork returns about how many instructions the item has, -1 where there are loops or branches.
func (p *Plan) straightWork(it *Item) int {
	switch it.Kind {
	case Loop:
		if len(it.Domain) > 1 {
			return -1
		}
		n := 1
		if len(it.Domain) == 1 {
			n = it.Domain[0]
		}
		units := n / max(1, it.Lanes)
		if it.Unrolled(units) {
			return (units + n%max(1, it.Lanes)) * len(it.Nodes)
		}
	case Template:
		n := it.Nodes[0]
		copied := n.Results()[0]
		if n.Op == tensor.OpDynamicUpdate {
			copied = n.In[1]
		}
		if n.Op == tensor.OpConcat || n.Op == tensor.OpDynamicUpdate {
			if words := copied.Size() * n.DType.Size() / 8; words <= InlineCopy/8 {
				return words
			}
		}
	}
	return -1
}

// stretchTree is a segment tree over the stretches of a region. Its second half holds them in order, and element i
// before that is the busier of elements 2i and 2i+1.
type stretchTree []stretch

func newStretchTree(all []stretch) stretchTree {
	t := append(make(stretchTree, len(all), 2*len(all)), all...)
	for i := len(all) - 1; i > 0; i-- {
		t[i] = busier(t[2*i], t[2*i+1])
	}
	return t
}

// busier returns the stretch with more work, or else the later one.
func busier(a, b stretch) stretch {
	if cmp.Or(a.work-b.work, a.first-b.first) > 0 {
		return a
	}
	return b
}

// busiest returns the slot from slot to to where a scalar finds most to share its time with: the first one of the longest stretch.
func (t stretchTree) busiest(slot, to int) int {
	leaf := func(slot int) int {
		i, _ := slices.BinarySearchFunc(t[len(t)/2:], slot, func(r stretch, slot int) int { return r.last - slot })
		return len(t)/2 + i
	}
	best := stretch{work: -1}
	for lo, hi := leaf(slot), leaf(to); lo <= hi; lo, hi = (lo+1)/2, (hi-1)/2 {
		best = busier(best, busier(t[lo], t[hi]))
	}
	if best.work == 0 {
		return min(to, best.last)
	}
	return max(slot, best.first)
}

// InlineCopy is the number of bytes up to which a copy is written out: beyond it memory.copy is quicker.
const InlineCopy = 24 * 8
