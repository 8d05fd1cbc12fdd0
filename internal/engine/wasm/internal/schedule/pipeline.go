package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// A pipeline runs several items over the same rows block by block: X·beta, the link function and Xᵀ·residual visit a
// block of rows while it is in the cache, and what passes between them stays small. Sums go on from block to block in
// the same order, so blocks change no bit.

// pipelines joins runs of items of a region, and of the regions inside, into pipelines.
func (p *Plan) pipelines(rp *Region) {
	for _, it := range rp.Items {
		for _, sub := range it.Regions {
			p.pipelines(sub)
		}
	}
	var done []*Item
	for rest := rp.Items; len(rest) > 0; {
		settled := 1
		if n := p.stageRows(rest[0]); n >= p.Options.Limits.Rows {
			var moved int
			rest, moved = p.join(rest, n)
			if settled += moved; moved > 0 && n >= p.Options.Limits.Large || slices.ContainsFunc(rest[:moved], p.isLongPass) {
				settled = 0 // what moved may form pipelines too
			}
		}
		done, rest = append(done, rest[:settled]...), rest[settled:]
	}
	rp.Items = done
}

func (p *Plan) isLongPass(it *Item) bool { return p.stageRows(it) >= p.Options.Limits.Large }

// staysApart reports whether an item joins no pipeline because it has no 256-bit code, as with a division of indices. One such
// stage would leave all the others with 128-bit code.
func (p *Plan) staysApart(it *Item) bool {
	n := it.Nodes[0]
	scalar := it.Kind == Loop && it.Lanes == 1 && !it.FoldsRows() && !p.HasWordCode(it)
	strided := n.Op == tensor.OpScatterAdd && !p.View(n.In[2]).dense(n.In[2].Shape())
	return p.Options.MachineCode && (scalar || strided) && Work([]*Item{it}) <= p.Options.Limits.Cached*len(it.Nodes)
}

// join makes a pipeline of the first item and what can follow it over the same n rows: so the gradients of several chains in one
// program read the data once. It returns the new items, and the number of those that moved before the pipeline.
func (p *Plan) join(items []*Item, n int) ([]*Item, int) {
	r := &run{p: p, n: n, made: map[*tensor.Node]bool{}}
	before, behind, end := r.collect(items, func(it *Item) bool {
		return p.stageRows(it) == n && !p.staysApart(items[0]) && !p.staysApart(it) && r.fits(it)
	})
	if len(r.stages) < 2 && Work(r.stages) < p.Options.Limits.Heavy {
		items[0].After = r.after
		return items, 0
	}
	pl := &Item{Kind: Pipeline, Stages: r.stages, Rows: n, After: r.after, Heavy: Work(r.stages) >= p.Options.Limits.Heavy}
	for _, s := range r.stages {
		pl.Nodes = append(pl.Nodes, s.Nodes...)
	}
	return replaceHead(items, end, slices.Concat(before, []*Item{pl}, behind)), len(before)
}

// replaceHead replaces items[:end] in place by at most as many others, without moving the rest.
func replaceHead(items []*Item, end int, head []*Item) []*Item {
	items = items[end-len(head):]
	copy(items, head)
	return items
}

// nearSearch is how many items after the last stage the search examines once Limits.Search is spent. Until then it goes
// on to the end of the region, which is quadratic.
const nearSearch = 8

// collect adds items[0] to the run, and the later items that joins accepts, the last of which is items[end-1]. Of the items
// in between, it returns those that need nothing of the run and can move before it, and those that must move behind it.
func (r *run) collect(items []*Item, joins func(*Item) bool) (before, behind []*Item, end int) {
	r.add(items[0])
	late := &run{p: r.p, made: map[*tensor.Node]bool{}}
	var moved [2]int // how many of each lie before the last stage
	end = 1
	for k, it := range items[1:] {
		if r.p.looked > r.p.Options.Limits.Search && k+1-end >= nearSearch {
			break
		}
		stays := late.needs(it)
		switch {
		case !stays && joins(it):
			r.add(it)
			moved, end = [2]int{len(before), len(behind)}, k+2
		case stays || r.needs(it) || len(behind) > 0 && changes(it):
			late.note(it)
			behind = append(behind, it)
		default:
			before = append(before, it)
		}
	}
	return before[:moved[0]], behind[:moved[1]], end
}

// run is a pipeline that is being put together.
type run struct {
	p      *Plan
	n      int
	stages []*Item
	after  []*tensor.Node
	made   map[*tensor.Node]bool // what the stages and the scalars after them compute
}

func (r *run) add(it *Item) {
	r.note(it)
	r.stages = append(r.stages, it)
	r.after = append(r.after, it.After...)
	it.After = nil
}

// note remembers what an item and the scalars after it compute.
func (r *run) note(it *Item) {
	for _, n := range slices.Concat(it.Nodes, it.After) {
		for _, v := range n.Results() {
			r.made[v.Node()] = true
		}
	}
}

// changes reports whether an item may change what others read: ahead of them it would need a copy.
func changes(it *Item) bool { return len(it.Regions) > 0 || it.Nodes[0].Op.IsUpdate() }

// needs reports whether an item uses anything that the run computes.
func (r *run) needs(it *Item) bool {
	return slices.ContainsFunc(it.Nodes, r.uses) || slices.ContainsFunc(it.After, r.uses)
}

func (r *run) uses(n *tensor.Node) bool {
	r.p.looked++
	if slices.ContainsFunc(n.In, r.isMade) {
		return true
	}
	for _, reg := range n.Regions {
		if slices.ContainsFunc(reg.Results, r.isMade) || slices.ContainsFunc(reg.Nodes, r.uses) {
			return true
		}
	}
	return false
}

// isMade reports whether v, or what it is a view of, comes from the run.
func (r *run) isMade(v tensor.Value) bool {
	w := r.p.View(v)
	return r.made[v.Node()] || r.made[w.Root.Node()] || slices.ContainsFunc(w.Dyn, func(t DynTerm) bool { return r.isMade(t.Start) })
}

// fits reports whether an item can be the next stage: what it takes from the run it reads row for row, and no stage before
// it collects that over rows.
func (r *run) fits(it *Item) bool {
	for _, n := range it.Nodes {
		for i, x := range n.In {
			if !r.isMade(x) || r.p.InRegister(it, n, i) {
				continue
			}
			w := r.p.View(x)
			if !perRow(w.Root.Node(), r.n) {
				return false
			}
			inLoop := (n.Op.IsElementwise() || n.Op.IsReduction()) && (w.Off == 0 || r.p.Options.Limits.IsPacked(it.Domain))
			byRow := n.Op == tensor.OpTake && i == 1 && len(Squeezed(n.Shape[:n.Attr.Axis])) == 0 ||
				n.Op == tensor.OpDot && n.Attr.Dot.Order == tensor.SumIndex && x.Rank() == 1 || n.Op == tensor.OpScatterAdd && i > 0 ||
				r.p.IsWeightedSums(n) || r.p.IsStacking(n)
			if !(inLoop && w.byRow(x.Shape(), r.n) || byRow && w.identity(x.Shape()) && firstLong(x.Shape()) == r.n) {
				return false
			}
		}
	}
	return true
}

// firstLong returns the first dimension that is not one.
func firstLong(shape []int) int {
	if s := Squeezed(shape); len(s) > 0 {
		return s[0]
	}
	return 1
}

// perRow reports whether a stage computes one block of n's result per block of rows.
func perRow(n *tensor.Node, rows int) bool {
	if n.Op == tensor.OpScatterAdd || n.Op == tensor.OpDot && n.Attr.Dot.Order == tensor.SumIndex || IsScalar(n.Results()[0]) {
		return false
	}
	if n.Op.IsReduction() && len(Squeezed(n.In[0].Shape()[:n.Attr.Axis])) == 0 { // over the rows
		return false
	}
	return firstLong(n.Shape) == rows
}

// stageRows returns the rows over which an item can run block by block, 0 if it can't.
func (p *Plan) stageRows(it *Item) int {
	n := it.Nodes[0]
	switch {
	case it.Kind == Loop && len(it.Domain) > 0:
		if slices.ContainsFunc(it.Nodes, Standalone) || tensor.NumElements(it.Domain) == 0 {
			return 0
		}
		return it.Domain[0]
	case it.Kind != Template:
		return 0
	case n.Op == tensor.OpScatterAdd:
		if (n.Attr.Axis == 0 && n.In[2].Rank() == 1) || p.IsRowScatter(n) {
			return n.In[1].Shape()[0]
		}
	case n.Op == tensor.OpDot:
		return p.DotRows(n)
	case p.IsStacking(n):
		return n.Shape[0]
	}
	return 0
}

// DotRows returns the rows of a matrix-vector product of floats that can run block by block: along the rows of the
// matrix for lane sums, over them for sums in index order. Weighted sums are several of the latter.
func (p *Plan) DotRows(n *tensor.Node) int {
	if p.IsWeightedSums(n) {
		return n.In[0].Dim(0)
	}
	d := n.Attr.Dot
	m, v := n.In[0], n.In[1]
	cm := d.ContractA
	if m.Rank() == 1 {
		m, v, cm = v, m, d.ContractB
	}
	if !n.DType.IsFloat() || len(d.BatchA) > 0 || m.Rank() != 2 || v.Rank() != 1 || len(cm) != 1 {
		return 0
	}
	w := p.View(m)
	if IsScalar(w.Root) || IsScalar(p.View(v).Root) || w.Strides[1] != 1 || m.Shape()[1] < 2 {
		return 0
	}
	lanes := d.Order == tensor.SumLanes
	if lanes && cm[0] == 1 && p.View(v).Strides[0] == 1 || !lanes && cm[0] == 0 {
		return m.Shape()[0]
	}
	return 0
}

// Work estimates the operations of items, all rows together, on one element each.
func Work(items []*Item) int {
	w := 0
	for _, it := range items {
		k := tensor.NumElements(it.Domain)
		if it.Kind == Template {
			k = 0
			for _, x := range it.Nodes[0].In {
				k = max(k, x.Size())
			}
		}
		w += k * len(it.Nodes)
	}
	return w
}
