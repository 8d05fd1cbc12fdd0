package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// updateSites lists, for each array, the ascending positions at which it may be updated in place.
type updateSites map[tensor.Value][]int

// note records the updates that instructions, or those in their regions, make at a position.
func (u updateSites) note(ns []*tensor.Node, position int) {
	add := func(v tensor.Value) {
		if at := u[v]; len(at) == 0 || at[len(at)-1] < position {
			u[v] = append(at, position)
		}
	}
	for _, n := range ns {
		switch {
		case n.Op.IsUpdate():
			add(n.In[0])
		case n.Op == tensor.OpWhile:
			for _, v := range n.In {
				add(v)
			}
		}
		for _, r := range n.Regions {
			u.note(r.Nodes, position)
		}
	}
}

// next returns the first position from the given one on at which v may be updated.
func (u updateSites) next(v tensor.Value, from int) (position int, ok bool) {
	if i, _ := slices.BinarySearch(u[v], from); i < len(u[v]) {
		return u[v][i], true
	}
	return 0, false
}

// updateIndex finds the slices of a region that an update would overwrite. Positions are indices into its nodes.
type updateIndex struct {
	p       *Plan
	nodes   []*tensor.Node
	updates updateSites
	lastUse map[tensor.Value]int // of a Value or a view of it; built on demand
}

func newUpdateIndex(p *Plan, r *tensor.Region) *updateIndex {
	x := &updateIndex{p: p, nodes: r.Nodes, updates: updateSites{}}
	for i := range r.Nodes {
		x.updates.note(r.Nodes[i:i+1], i)
	}
	return x
}

// clobbers reports whether the source of the slice at position i is updated before the slice's last use.
func (x *updateIndex) clobbers(i int) bool {
	n := x.nodes[i]
	source := x.p.View(n.In[0]).Root
	at, ok := x.updates.next(source, i+1)
	if !ok {
		return false
	}
	if x.lastUse == nil {
		x.lastUse = map[tensor.Value]int{}
		for k, m := range slices.Backward(x.nodes) {
			x.noteOperands(m, k)
		}
	}
	last, ok := x.lastUse[n.Results()[0]]
	if !ok { // only the results of the region use it
		return true
	}
	update := x.nodes[at] // it may write the slice to another row of the same array
	return last > at || last == at && update.Op.IsUpdate() && update.In[0] == source
}

// noteOperands records the Values that n and its regions use. Positions must come in descending order.
func (x *updateIndex) noteOperands(n *tensor.Node, position int) {
	x.noteUses(n.In, position)
	for _, r := range n.Regions {
		x.noteUses(r.Results, position)
		for _, m := range r.Nodes {
			x.noteOperands(m, position)
		}
	}
}

func (x *updateIndex) noteUses(vs []tensor.Value, position int) {
	for _, v := range vs {
		for _, seen := x.lastUse[v]; !seen; _, seen = x.lastUse[v] {
			x.p.Steps++
			if x.lastUse[v] = position; IsView(v.Node().Op) {
				v = v.Node().In[0]
			}
		}
	}
}
