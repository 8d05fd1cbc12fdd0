package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// liveness numbers the Values in memory, and finds out which interfere by walking the program backward.
type liveness struct {
	interference
	p    *Plan
	ids  map[tensor.Value]memID
	outs []memID // of the Func's results
}

// read is an access of an item to a Value in memory.
type read struct {
	v    tensor.Value
	safe bool // element i is read before element i of any result is written
	// at is the byte offset in the result where the read may already lie in place; -1 if nowhere.
	at int
	by *tensor.Node // the template that reads
}

func newLiveness(p *Plan, donated map[int]int) *liveness {
	l := &liveness{p: p, ids: map[tensor.Value]memID{}}
	l.hard, l.soft = map[pair]bool{}, map[pair]int{}
	body := p.Func.Body
	var params []memID
	for _, v := range body.Params {
		params = append(params, l.number(v))
	}
	l.collect(p.Root)
	l.results(body, donated)
	l.branch(func() { l.tick(slices.Concat(params, l.outs)...) })
	l.branch(func() {
		for i, id := range params {
			if _, ok := donated[i]; !ok {
				l.setLive(true, id)
			}
		}
		l.yields(body.Results, l.outs)
		l.region(p.Root)
		l.tick(params...)
	})
	return l
}

// results numbers the places of the Func's results; a donated parameter's place is that of its result.
func (l *liveness) results(body *tensor.Region, donated map[int]int) {
	param := map[int]int{}
	for in, out := range donated {
		param[out] = in
	}
	for i, v := range body.Results {
		if in, ok := param[i]; ok {
			l.outs = append(l.outs, l.ids[body.Params[in]])
			continue
		}
		l.outs = append(l.outs, l.place(v.Size()*v.DType().Size()))
	}
}

func (l *liveness) place(bytes int) memID {
	l.of = append(l.of, lifetime{size: max(8, bytes)})
	return memID(len(l.of) - 1)
}

func (l *liveness) number(v tensor.Value) memID {
	if id, ok := l.ids[v]; ok {
		return id
	}
	id := l.place(l.p.Elements(v) * v.DType().Size())
	l.ids[v] = id
	return id
}

// collect numbers what the items of a region keep in memory, and what they read from there.
func (l *liveness) collect(rp *Region) {
	for _, n := range rp.First {
		l.need(l.scalarReads(n))
	}
	for _, it := range rp.Items {
		switch it.Kind {
		case While:
			n := it.Nodes[0]
			for i, g := range n.Results() {
				id := l.number(g)
				l.ids[n.Regions[0].Params[i]] = id
				l.ids[n.Regions[1].Params[i]] = id
			}
		case Cond, Map:
			for _, g := range it.Nodes[0].Results() {
				l.number(g)
			}
		case Template:
			l.number(it.Nodes[0].Results()[0])
		case Loop, Pipeline:
			for _, n := range it.Nodes {
				if n.Op.IsReduction() && !SumsUp(n) || !isLoopOp(n.Op) && !IsView(n.Op) && !n.Op.IsReduction() || l.p.backed[n.Results()[0]] {
					l.number(n.Results()[0])
				}
			}
		}
		l.need(l.itemReads(it))
		for _, sub := range it.Regions {
			l.collect(sub)
		}
		for _, n := range it.After {
			l.need(l.scalarReads(n))
		}
	}
	l.need(l.resultReads(rp.Results))
}

// SumsUp reports whether a fused reduction ends in a local: a lane sum over everything.
func SumsUp(n *tensor.Node) bool {
	return n.Op == tensor.OpReduceSum && n.Attr.Order == tensor.SumLanes && len(Squeezed(n.Shape)) == 0
}

func (l *liveness) need(reads []read) {
	for _, r := range reads {
		l.number(r.v)
	}
}

// IsConstant reports whether v has its elements in the module from the start.
func IsConstant(v tensor.Value) bool {
	op := v.Node().Op
	return op == tensor.OpConst || op == tensor.OpIota
}

// InLocal reports whether v is a scalar that is computed into a local.
func (p *Plan) InLocal(v tensor.Value) bool {
	if !IsScalar(v) || IsConstant(v) || p.backed[v] {
		return false
	}
	n := v.Node()
	switch {
	case n.Op == tensor.OpParam || n.Op == tensor.OpGet:
		return false
	case n.Op.IsReduction() && p.where.of(n) != nil && p.where.of(n).Kind == Loop:
		return SumsUp(n)
	}
	return p.where.of(n) == nil
}

// memoryReads appends the reads that the view of x makes.
func (l *liveness) memoryReads(out []read, x tensor.Value) []read {
	return l.viewReads(out, l.p.View(x))
}

func (l *liveness) viewReads(out []read, w View) []read {
	if !IsConstant(w.Root) && !l.p.InLocal(w.Root) {
		out = append(out, read{v: w.Root, at: -1})
	}
	for _, t := range w.Dyn {
		out = l.memoryReads(out, t.Start)
	}
	return out
}

func (l *liveness) scalarReads(n *tensor.Node) []read {
	if IsView(n.Op) {
		return l.viewReads(nil, l.p.Through(n.Results()[0]))
	}
	var out []read
	for _, x := range n.In {
		out = l.memoryReads(out, x)
	}
	return out
}

func (l *liveness) resultReads(vs []tensor.Value) []read {
	var out []read
	for _, v := range vs {
		out = l.memoryReads(out, v)
	}
	return out
}

func (l *liveness) itemReads(it *Item) []read {
	n := it.Nodes[0]
	switch it.Kind {
	case Loop:
		return l.loopReads(it)
	case Pipeline:
		var out []read
		for _, s := range it.Stages {
			for _, r := range l.itemReads(s) {
				r.safe = false // another stage may write on other rows
				out = append(out, r)
			}
		}
		return out
	case While, Cond:
		return l.resultReads(n.In)
	case Map:
		return l.resultReads(MapOperands(n))
	}
	var out []read
	offsets := inPlaceOffsets(n)
	for i, x := range n.In {
		if w := l.p.View(x); l.p.InLocal(w.Root) && !takesLocals(n.Op) {
			out = append(out, read{v: w.Root, at: -1}) // templates read operands from memory
		}
		k := len(out)
		out = l.memoryReads(out, x)
		if i < len(offsets) && len(out) == k+1 && out[k].v == x {
			out[k].at, out[k].by = offsets[i], n
		}
	}
	return out
}

// takesLocals reports whether a template can take one-element operands from locals.
func takesLocals(op tensor.Op) bool {
	return op == tensor.OpConcat || op == tensor.OpPad || op == tensor.OpDynamicUpdate
}

// inPlaceOffsets returns the byte offsets within the result of template n where its first operands may already lie.
func inPlaceOffsets(n *tensor.Node) (offsets []int) {
	if n.Op.IsUpdate() {
		return []int{0}
	}
	if n.Op == tensor.OpConcat && tensor.NumElements(n.Shape[:n.Attr.Axis]) == 1 {
		at := 0
		for _, x := range n.In {
			offsets = append(offsets, at)
			at += x.Size() * n.DType.Size()
		}
	}
	return offsets
}

func (l *liveness) loopReads(it *Item) []read {
	var out []read
	for _, n := range it.Nodes {
		for i, x := range n.In {
			w := l.p.View(x)
			if l.p.InRegister(it, n, i) {
				continue
			}
			k := len(out)
			out = l.memoryReads(out, x)
			if len(out) > k && out[k].v == w.Root && n.Op.IsElementwise() || IsView(n.Op) && len(out) > k {
				out[k].safe = w.identity(x.Shape()) && sameDomain(it, x.Shape()) && n.In[i].DType().Size() == 8
			}
		}
		if IsView(n.Op) { // a solid view reads through its own strides
			k := len(out) - 1
			if k >= 0 {
				out[k].safe = false
			}
		}
	}
	return out
}

func sameDomain(it *Item, shape []int) bool { return slices.Equal(it.Domain, Squeezed(shape)) }

// InRegister reports whether operand i of n is made by the same loop and read element for element.
func (p *Plan) InRegister(it *Item, n *tensor.Node, i int) bool {
	if IsView(n.Op) || n.Op == tensor.OpTake && i == 0 || Standalone(n) {
		return false
	}
	x := n.In[i]
	w := p.View(x)
	m := w.Root.Node()
	return p.where.of(m) == it && m != n && isElementResult(w.Root) && w.identity(x.Shape()) && sameDomain(it, x.Shape())
}

// Standalone reports whether reduction n has a loop of its own, which reads its operand from memory.
func Standalone(n *tensor.Node) bool { return n.Op.IsReduction() && standalone(n) }

// region walks a region backward: the live set changes from what is needed after it to what is needed before.
func (l *liveness) region(rp *Region) {
	l.addReads(l.resultReads(rp.Results))
	for _, it := range slices.Backward(rp.Items) {
		l.scalars(it.After)
		switch it.Kind {
		case While:
			l.while(it)
		case Cond:
			l.cond(it)
		case Map:
			l.addReads(l.itemReads(it)) // first, so that no result overwrites an operand
			l.define(l.idsOf(it.Nodes[0].Results())...)
		default:
			l.item(it)
		}
	}
	l.scalars(rp.First)
}

// scalars accounts for scalar instructions: what they read, and the copy in memory of those that have one.
func (l *liveness) scalars(ns []*tensor.Node) {
	for _, n := range slices.Backward(ns) {
		if id, ok := l.ids[n.Results()[0]]; ok {
			l.define(id)
		}
		l.addReads(l.scalarReads(n))
	}
}

func (l *liveness) addReads(reads []read) {
	for _, r := range reads {
		l.setLive(true, l.ids[r.v])
	}
}

// define records that Values come to life together, beside all that are live.
func (l *liveness) define(defs ...memID) {
	l.tick(defs...)
	l.setLive(false, defs...)
}

// item accounts for a loop, a template or a pipeline.
func (l *liveness) item(it *Item) {
	var defs, reductions []memID
	for _, n := range it.Nodes {
		if id, ok := l.ids[n.Results()[0]]; ok {
			if defs = append(defs, id); n.Op.IsReduction() {
				reductions = append(reductions, id)
			}
		}
	}
	var safe, inPlace []read
	for _, r := range l.itemReads(it) {
		switch {
		case r.at >= 0:
			inPlace = append(inPlace, r)
		case r.safe:
			safe = append(safe, r)
		default:
			l.setLive(true, l.ids[r.v])
		}
	}
	l.tick(defs...)
	l.addReads(safe)
	for _, d := range defs {
		l.of[d].level = append(l.of[d].level, l.now)
	}
	l.tick(reductions...)
	for _, r := range inPlace {
		for _, d := range defs {
			if l.p.Steps++; d == l.ids[r.by.Results()[0]] {
				l.allow(d, l.ids[r.v], r.at)
			} else {
				l.forbid(d, l.ids[r.v])
			}
		}
	}
	l.addReads(inPlace)
	l.tick()
	l.setLive(false, defs...) // last, because a stage of a pipeline may read what another one makes
}

// idsOf returns the numbers of Values.
func (l *liveness) idsOf(vs []tensor.Value) []memID {
	out := make([]memID, len(vs))
	for i, v := range vs {
		out[i] = l.ids[v]
	}
	return out
}

func (l *liveness) cond(it *Item) {
	gets := l.idsOf(it.Nodes[0].Results())
	l.define(gets...)
	if len(it.IDs) > 0 { // the way back to a suspended pipeline reads the predicate again
		l.addReads(l.itemReads(it))
	}
	var needed []memID
	for _, arm := range it.Regions {
		l.yields(arm.Results, gets)
		needed = append(needed, l.branch(func() { l.region(arm) })...)
	}
	l.setLive(true, needed...)
	l.addReads(l.itemReads(it))
}

// yields records the copies from results to their places: a place is written while the other results are still read.
func (l *liveness) yields(results []tensor.Value, places []memID) {
	sources := map[memID][]tensor.Value{}
	l.branch(func() {
		for i, v := range results {
			root, d := l.p.View(v).Root, places[i]
			l.of[d].receives = append(l.of[d].receives, receipt{v, root == v, sources})
			l.setLive(true, d)
			if src, ok := l.ids[root]; ok && !IsConstant(root) {
				l.setLive(true, src)
				if len(sources[src]) < 2 && !slices.Contains(sources[src], v) {
					sources[src] = append(sources[src], v)
				}
			}
		}
		l.tick()
	})
}

func (l *liveness) while(it *Item) {
	n := it.Nodes[0]
	cond, body := it.Regions[0], it.Regions[1]
	carried := l.idsOf(n.Results())
	l.define(carried...)
	l.captured(it)
	l.setLive(false, carried...)
	l.yields(body.Results, carried)
	l.branch(func() {
		l.setLive(true, l.branch(func() { l.region(body) })...)
		l.tick(carried...)
		l.region(cond)
	})
	l.yields(n.In, carried)
	l.addReads(l.itemReads(it))
}

// captured makes live what the regions of a loop read and do not define themselves.
func (l *liveness) captured(it *Item) {
	inside := map[memID]bool{}
	var reads []read
	var visit func(rp *Region)
	visit = func(rp *Region) {
		for _, v := range rp.Params {
			inside[l.ids[v]] = true
		}
		scalars := func(ns []*tensor.Node) {
			for _, n := range ns {
				reads = append(reads, l.scalarReads(n)...)
				l.markInside(inside, n)
			}
		}
		scalars(rp.First)
		for _, sub := range rp.Items {
			reads = append(reads, l.itemReads(sub)...)
			for _, n := range sub.Nodes {
				l.markInside(inside, n)
			}
			for _, r := range sub.Regions {
				visit(r)
			}
			scalars(sub.After)
		}
		reads = append(reads, l.resultReads(rp.Results)...)
	}
	for _, r := range it.Regions {
		visit(r)
	}
	for _, r := range reads {
		if id := l.ids[r.v]; !inside[id] {
			l.setLive(true, id)
		}
	}
}

func (l *liveness) markInside(inside map[memID]bool, n *tensor.Node) {
	for _, v := range n.Results() {
		if id, ok := l.ids[v]; ok {
			inside[id] = true
		}
	}
}
