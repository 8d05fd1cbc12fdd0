package subjects

import (
	"cmp"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// batch is a set of subjects, with the layouts of the arrays in which they lie side by side. Propagation only proposes
// the layouts. An instruction runs in parts if verify finds that they agree with the rules of everything in it.
type batch struct {
	*program
	partition
	layouts map[tensor.Value]layout // in which Values are computed; whole if missing
	rules   map[*tensor.Node]*rule  // likewise
	inputs  map[*tensor.Node][]use  // what verified instructions of the body read from it
	members []*tensor.Node          // those instructions, in program order
	reached map[use]bool
	queue   []use
}

// findBatches sets batchOf. It tries each axis of each loop's carries as that of the subjects.
func (p *program) findBatches() {
	tried := map[seed]bool{}
	for _, n := range p.f.Body.Nodes {
		for _, s := range seedsOf(n.Results()[:carries(n)]) {
			if p.batchOf[n] != nil || tried[s] {
				continue
			}
			b := p.newBatch(s)
			for u := range b.reached {
				tried[seed{u, s.subjects}] = true
			}
			if !slices.ContainsFunc(b.members, func(m *tensor.Node) bool { return carries(m) > 0 }) || !b.chooseParts() {
				continue
			}
			for _, m := range b.members {
				p.batchOf[m] = b
			}
		}
	}
}

// findUnits sets batchOf for a program without loops. Of the axes of its largest sums, it takes the one along which parts
// would do the most work.
func (p *program) findUnits() {
	var sums []tensor.Value
	for _, n := range p.f.Body.Nodes {
		if n.Op == tensor.OpReduceSum && len(n.Shape) == 0 && !p.fixed[n] {
			sums = append(sums, n.In[0])
		}
	}
	slices.SortStableFunc(sums, func(a, b tensor.Value) int { return b.Size() - a.Size() })
	var best map[*tensor.Node]*batch
	most := 0.0
	for _, s := range seedsOf(sums[:min(len(sums), triedSums)]) {
		b := p.newBatch(s)
		if !b.chooseParts() {
			continue
		}
		for _, m := range b.members {
			p.batchOf[m] = b
		}
		if gain := p.gain(p.schedule()); gain > most {
			best, most = p.batchOf, gain
		}
		p.batchOf = map[*tensor.Node]*batch{}
	}
	maps.Copy(p.batchOf, best)
}

// triedSums bounds the sums whose axes are tried. Each axis costs a walk over the program.
const triedSums = 3

// seed is an axis that may be that of subjects.
type seed struct {
	use
	subjects int
}

// seedsOf returns the axes of some arrays, beginning with the lengths that most of them have.
func seedsOf(arrays []tensor.Value) (seeds []seed) {
	count := map[int]int{}
	for _, v := range arrays {
		for axis, length := range v.Shape() {
			if length < 2 || v.Size() == 0 {
				continue
			}
			seeds = append(seeds, seed{use{v, along(v.Shape(), axis, 1)}, length})
			if slices.Index(v.Shape(), length) == axis {
				count[length]++
			}
		}
	}
	slices.SortStableFunc(seeds, func(a, b seed) int {
		return cmp.Or(count[b.subjects]-count[a.subjects], b.subjects-a.subjects)
	})
	return seeds
}

func (p *program) newBatch(s seed) *batch {
	b := &batch{
		program:   p,
		partition: partition{subjects: s.subjects},
		layouts:   map[tensor.Value]layout{},
		rules:     map[*tensor.Node]*rule{},
		inputs:    map[*tensor.Node][]use{},
		reached:   map[use]bool{},
	}
	b.reach(s.use)
	for i := 0; i < len(b.queue); i++ {
		b.propagate(b.queue[i])
	}
	for v := range b.layouts {
		b.members = append(b.members, p.top[v.Node()])
	}
	slices.SortFunc(b.members, func(m, n *tensor.Node) int { return m.ID - n.ID })
	b.members = slices.DeleteFunc(slices.Compact(b.members), func(n *tensor.Node) bool { return !b.verify(n) })
	return b
}

// reach queues a Value whose layout its neighbours may adopt. Partial sums outside loops are combined at once.
func (b *batch) reach(u use) {
	n := u.v.Node()
	spreads := b.source(u).as.isDivided() || (u.as == partialSum && b.nested[n])
	if spreads && !b.fixed[n] && !b.reached[u] {
		b.reached[u] = true
		b.queue = append(b.queue, u)
	}
}

// propagate passes a layout on to the instructions that use a Value and, if it is divided, to the one that computes it.
func (b *batch) propagate(u use) {
	if n := u.v.Node(); u.as.isDivided() && n.Op != tensor.OpParam && n.Op != tensor.OpGet {
		b.adopt(n, len(n.In), u.as)
	}
	for _, n := range b.users[u.v] {
		if !n.Op.HasRegions() {
			b.adopt(n, slices.Index(n.In, u.v), u.as)
		}
	}
	for _, t := range b.ties[u.v] {
		first, all := t.defined[0], slices.Concat(t.defined, t.read)
		misfit := slices.ContainsFunc(all, func(v tensor.Value) bool { return !b.fits(v, u.as) })
		if misfit || b.layouts[first] != whole || b.batchOf[b.top[first.Node()]] != nil {
			continue
		}
		for _, v := range t.defined {
			b.layouts[v] = u.as
		}
		if !u.as.isDivided() {
			all = t.defined
		}
		for _, v := range all {
			b.reach(use{v, u.as})
		}
	}
}

// adopt gives an instruction without a rule the one in which operand i has the layout l. i is len(n.In) for the result.
func (b *batch) adopt(n *tensor.Node, i int, l layout) {
	if b.rules[n] != nil || b.batchOf[b.top[n]] != nil {
		return
	}
	var r *rule
	if l == partialSum {
		r = linearRule(n, i)
	} else if r = b.indexRule(n, i, l); r == nil {
		r = b.linkRule(n, i, l)
	}
	if r == nil {
		return
	}
	result := n.Results()[0]
	if n.Op != tensor.OpBroadcast {
		b.rules[n], b.layouts[result] = r, r.out
	}
	b.reach(use{result, r.out})
	for k, v := range n.In {
		if r.in[k].isDivided() {
			b.reach(use{v, r.in[k]})
		}
	}
}

// operands returns the operands of an instruction without regions, in the layouts that its rule needs.
func (b *batch) operands(n *tensor.Node) []use {
	r, uses := b.rules[n], make([]use, len(n.In))
	for k, v := range n.In {
		if uses[k].v = v; r != nil {
			uses[k].as = r.in[k]
		}
	}
	if r != nil && r.out == partialSum && isGuard(n) && b.layouts[b.source(uses[0]).v] == zeroTest {
		uses[0].as = zeroTest
	}
	return uses
}

// condition returns the predicate of a While or Cond. If that asks whether any subject is active, a part may ask only
// about its own, provided that nothing happens to the subjects of an idle part.
func (b *batch) condition(n *tensor.Node) use {
	v := n.In[0]
	if n.Op == tensor.OpWhile {
		v = n.Regions[0].Results[0]
	}
	if b.layouts[v] == partialAny && v.Node().Op == tensor.OpReduceAny && b.sparesIdle(n, b.operands(v.Node())[0]) {
		return use{v, partialAny}
	}
	return use{v, whole}
}

// uses returns what an instruction reads in a part, apart from its condition and the instructions in its regions.
func (b *batch) uses(n *tensor.Node) (uses []use) {
	switch n.Op {
	case tensor.OpGet, tensor.OpBroadcast:
	case tensor.OpWhile, tensor.OpCond, tensor.OpScan:
		for _, t := range tiesOf(n) {
			for _, v := range t.read {
				uses = append(uses, use{v, b.layouts[t.defined[0]]})
			}
		}
	default:
		uses = b.operands(n)
		if r := b.rules[n]; r != nil && r.index != nil {
			uses = slices.Replace(uses, 1, 2, r.index.uses()...)
		}
	}
	return uses
}

// verify reports whether a part can compute an instruction by itself, and records its inputs. Those can be had in any
// layout, between two stages. Within a loop or branch, only a whole Value can be converted to another layout.
func (b *batch) verify(n *tensor.Node) bool {
	uses := b.uses(n)
	if n.Op == tensor.OpWhile || n.Op == tensor.OpCond {
		uses = append(uses, b.condition(n))
	}
	for _, u := range uses {
		u = b.source(u)
		if !b.nested[u.v.Node()] {
			b.inputs[b.top[n]] = append(b.inputs[b.top[n]], u)
		} else if l := b.layouts[u.v]; l != u.as && l != whole {
			return false
		}
	}
	for _, r := range n.Regions {
		for _, m := range r.Nodes {
			if !b.verify(m) {
				return false
			}
		}
	}
	return true
}

// vectorWidth is the number of f64 in a 256-bit vector.
const vectorWidth = 4

// chooseParts completes the partition with as many parts as pay, and reports false if not even two do.
func (b *batch) chooseParts() bool {
	var divided, repeated, runs float64
	workload.Threads.Walk(b.members, func(i workload.Instruction) {
		work := float64(i.Executions * i.Price)
		r := b.rules[i.Node]
		if r == nil || !slices.ContainsFunc(r.in, layout.isDivided) {
			repeated += work
			return
		}
		divided += work
		runs += work / float64(slices.Max(r.in))
	})
	stride := divided / runs // the harmonic mean
	aligned := func(width int) int {
		if stride >= b.limits.elements { // vectors run within each subject
			return width
		}
		return (width + vectorWidth - 1) / vectorWidth * vectorWidth
	}
	pays := func(width int) bool {
		b.width, b.parts = width, (b.subjects+width-1)/width
		work := divided * float64(width) / float64(b.subjects)
		wasted := repeated*float64(b.parts-1)/divided + float64(b.parts*width)/float64(aligned(b.subjects)) - 1
		return b.parts > 1 && work >= b.limits.work && float64(width)*stride >= b.limits.elements && wasted <= b.limits.repeated
	}
	for parts := b.limits.parts; parts >= 2; parts /= 2 {
		width := (b.subjects + parts - 1) / parts
		if pays(aligned(width)) {
			return true
		}
	}
	return false
}
