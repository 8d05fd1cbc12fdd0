package schedule

import "github.com/drey-sampler/drey/pkg/tensor"

// class is a set of Values that share one buffer, each at its own offset.
type class struct {
	members []memID
	index   []*box // of the members: complete binary trees of descending heights
	bytes   span   // offsets that the members cover
	addr    int    // of the buffer's first byte
	margin  int    // unused bytes before and after the members
	live    spans  // when any member is live; set by assign
}

// box is a node of a bounding-volume hierarchy over the members of a class, in ticks and bytes. Members join in the order
// of time (updates) or of address (concatenation), so the boxes of neighbours are tight.
type box struct {
	ticks, bytes span
	id           memID // of a leaf
	left, right  *box
}

// placement gives every Value in memory its address.
type placement struct {
	l     *liveness
	class []*class
	off   []int
	top   int // end of static memory
}

func newPlacement(l *liveness) *placement {
	pl := &placement{l: l, class: make([]*class, len(l.of)), off: make([]int, len(l.of)), top: firstAddress}
	for id := range l.of {
		pl.add(&class{}, memID(id), 0)
	}
	pl.mergeYields(l.p.Func.Body.Results, l.outs)
	pl.mergeControl(l.p.Root)
	pl.mergeInPlace(l.p.Root)
	pl.mergeInits(l.p.Root)
	pl.separateParts(l.p.Root)
	pl.assign()
	return pl
}

func (pl *placement) addr(id memID) int {
	c := pl.class[id]
	return c.addr + c.margin + pl.off[id] - c.bytes.from
}

// leaf returns the box of a Value at an offset.
func (pl *placement) leaf(id memID, off int) box {
	t := &pl.l.of[id]
	return box{ticks: t.spans.hull(), bytes: span{off, off + t.size}, id: id}
}

// add makes a Value a member of c.
func (pl *placement) add(c *class, id memID, off int) {
	b := pl.leaf(id, off)
	pl.class[id], pl.off[id] = c, off
	c.members, c.bytes, c.index = append(c.members, id), c.bytes.hull(b.bytes), append(c.index, &b)
	for n := len(c.members); n%2 == 0; n /= 2 {
		k := len(c.index) - 2
		x, y := c.index[k], c.index[k+1]
		c.index = append(c.index[:k], &box{ticks: x.ticks.hull(y.ticks), bytes: x.bytes.hull(y.bytes), left: x, right: y})
	}
}

// merge puts b at delta bytes after a, unless members of their classes would conflict. The smaller class moves.
func (pl *placement) merge(a, b memID, delta int) {
	if len(pl.class[a].members) < len(pl.class[b].members) {
		a, b, delta = b, a, -delta
	}
	ca, cb := pl.class[a], pl.class[b]
	if ca == cb {
		return
	}
	shift := pl.off[a] + delta - pl.off[b] // of b's class within a's
	for _, m := range cb.members {
		moved := pl.leaf(m, pl.off[m]+shift)
		for _, tree := range ca.index {
			if pl.conflict(tree, &moved) {
				return
			}
		}
	}
	for _, m := range cb.members {
		pl.add(ca, m, pl.off[m]+shift)
	}
}

// conflict reports whether a leaf conflicts with any in a tree.
func (pl *placement) conflict(tree, leaf *box) bool {
	pl.l.p.Steps++
	switch {
	case !tree.ticks.overlaps(leaf.ticks) || !tree.bytes.overlaps(leaf.bytes):
		return false
	case tree.left == nil:
		return pl.l.conflict(tree.id, leaf.id, leaf.bytes.from-tree.bytes.from)
	}
	return pl.conflict(tree.right, leaf) || pl.conflict(tree.left, leaf)
}

func (pl *placement) mergeYields(results []tensor.Value, places []memID) {
	for i, v := range results {
		if id, ok := pl.l.ids[v]; ok && !pl.l.p.InLocal(v) {
			pl.merge(places[i], id, 0)
		}
	}
}

// mergeControl lets loop bodies and branches compute their results where they belong, outer instructions first.
func (pl *placement) mergeControl(rp *Region) {
	for _, it := range rp.Items {
		switch it.Kind {
		case While:
			pl.mergeYields(it.Regions[1].Results, pl.l.idsOf(it.Nodes[0].Results()))
		case Cond:
			for _, arm := range it.Regions {
				pl.mergeYields(arm.Results, pl.l.idsOf(it.Nodes[0].Results()))
			}
		}
		for _, sub := range it.Regions {
			pl.mergeControl(sub)
		}
	}
}

// mergeInPlace lets updates change their operand and parts of a concatenation be computed in their place.
func (pl *placement) mergeInPlace(rp *Region) {
	for _, it := range rp.Items {
		if it.Kind == Template {
			n := it.Nodes[0]
			for i, at := range inPlaceOffsets(n) {
				if x := n.In[i]; pl.l.p.View(x).Root == x {
					if id, ok := pl.l.ids[x]; ok {
						pl.merge(pl.l.ids[n.Results()[0]], id, at)
					}
				}
			}
		}
		for _, sub := range it.Regions {
			pl.mergeInPlace(sub)
		}
	}
}

func (pl *placement) mergeInits(rp *Region) {
	for _, it := range rp.Items {
		if it.Kind == While {
			pl.mergeYields(it.Nodes[0].In, pl.l.idsOf(it.Nodes[0].Results()))
		}
		for _, sub := range it.Regions {
			pl.mergeInits(sub)
		}
	}
}

// separateParts gives margins to what concurrent parts write. Each adds to its gradient after every block of rows, and
// a few coefficients would share a cache line with those of the next part.
func (pl *placement) separateParts(rp *Region) {
	for _, it := range rp.Items {
		for _, part := range it.Parts {
			for _, n := range part.Nodes {
				if id, ok := pl.l.ids[n.Results()[0]]; ok {
					pl.class[id].margin = FalseSharing
				}
			}
		}
		for _, sub := range it.Regions {
			pl.separateParts(sub)
		}
	}
}
