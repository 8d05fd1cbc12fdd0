package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Long loops run as machine code of their own, on vectors of 256 bits. The module puts what is in its locals where that code finds it, calls it once
// for all rows, and takes the sums back. What can't be written so stays with the module.

// longStage is an item that machine code runs.
type longStage struct {
	avx.Stage
	begin   func() // before a call that the module's own machine code can make
	collect func() // behind the call
}

// longLoops writes a call of machine code that runs the items over all rows. It reports false if there is none: then the module has to run them.
func (e *emitter) longLoops(items []*schedule.Item, rows int) bool {
	work, limits := schedule.Work(items), e.p.Options.Limits
	if !e.p.Options.MachineCode || work < limits.Long && (len(items) > 1 || work < limits.Brief) {
		return false
	}
	return e.attempt(func() bool {
		c := e.compileLong(items, rows)
		if c == nil {
			return false
		}
		if c.Routine {
			if begin := c.stages[0].begin; begin != nil {
				begin()
			}
			e.routines[len(e.natives)] = c.Bytes
		}
		code := c.Code // the call must not keep the plan alive
		e.callNative(func(mem []byte, _ [3]int) { code.Run(mem) }, [3]local{e.a.base, e.a.base, e.a.base})
		e.collect(c)
		return true
	})
}

// longProduct is longLoops for a matrix-vector product outside a pipeline. Its code grows with the length of the rows.
func (e *emitter) longProduct(it *schedule.Item) bool {
	n, items, limits := it.Nodes[0], []*schedule.Item{it}, e.p.Options.Limits
	if n.Op != tensor.OpDot {
		return false
	}
	rows, work := e.p.DotRows(n), schedule.Work(items)
	return rows > 1 && work >= limits.Long && work/rows <= limits.Large && e.longLoops(items, rows)
}

// longCode is the machine code of some items.
type longCode struct {
	*avx.Code
	stages []*longStage
}

// compileLong returns machine code that runs the items over all rows, and writes what that takes from the module. It
// returns nil if there is none; then the caller must discard what was written.
func (e *emitter) compileLong(items []*schedule.Item, rows int) *longCode {
	var describe []func() *longStage
	for _, it := range items {
		d := e.longStageOf(it, len(items) > 1)
		if d == nil {
			return nil
		}
		describe = append(describe, d)
	}
	c := &longCode{}
	var code []avx.Stage
	for _, d := range describe {
		s := d()
		if s == nil {
			return nil
		}
		c.stages, code = append(c.stages, s), append(code, s.Stage)
	}
	c.Code = avx.Compile(code, rows, schedule.Work(items), e.p.Options.Limits.Long, avx.Memory{Alloc: e.allocVector, Quad: e.quad})
	if c.Code == nil {
		return nil
	}
	return c
}

// collect writes what follows a call of c, and has c loaded with the module.
func (e *emitter) collect(c *longCode) {
	e.codes = append(e.codes, c.Code)
	for _, s := range c.stages {
		if s.collect != nil {
			s.collect()
		}
	}
}

// longStageOf returns what describes an item to machine code, and writes what that takes from the module, before everything; nil if there is no machine
// code for such items. It may find out that there is none for this one, and return nil.
func (e *emitter) longStageOf(it *schedule.Item, within bool) func() *longStage {
	n := it.Nodes[0]
	switch {
	case it.Kind == schedule.Loop && it.Lanes == 2 && len(it.Domain) > 0 && !schedule.Standalone(n):
		return func() *longStage { return e.longLoop(it, within) }
	case e.p.HasWordCode(it):
		return func() *longStage { return e.longLoop(it, within) }
	case it.Kind == schedule.Loop && it.FoldsRows():
		return func() *longStage { return e.longFold(it, within) }
	case it.Kind == schedule.Template && n.Op == tensor.OpScatterAdd && e.p.IsRowScatter(n):
		return func() *longStage { return e.longRowScatter(n) }
	case it.Kind == schedule.Template && e.p.IsStacking(n):
		return func() *longStage { return e.longStacking(n) }
	case it.Kind == schedule.Template && e.p.IsWeightedSums(n):
		return func() *longStage { return e.longWeightedSums(n) }
	case it.Kind == schedule.Template && n.Op == tensor.OpScatterAdd && n.DType.IsFloat():
		return func() *longStage { return e.longScatter(n) }
	case it.Kind == schedule.Template && n.Op == tensor.OpDot && n.DType == tensor.F64:
		return func() *longStage { return e.longDot(n) }
	}
	return nil
}

func (e *emitter) longLoop(it *schedule.Item, within bool) *longStage {
	l := e.newNest(it, within)
	if l.Lanes == 1 { // words, which only machine code has in vectors
		l.Lanes = 4
	}
	l.splats()
	s := avx.NewLoop(l.Nest, within, avx.Memory{Alloc: e.allocVector, Quad: e.quad})
	if s == nil {
		return nil
	}
	if within && len(l.Domain) == 1 && l.Lanes == 2 {
		s.Quads = e.quadsOf(l.Nest)
	}
	a := e.a
	for _, f := range s.Shared {
		for half := range 2 {
			a.get(a.base)
			a.get(l.splatted[f])
			a.simdMem(vStore, s.Places[f]+16*half)
		}
	}
	for _, x := range s.Offsets {
		a.get(a.base)
		a.get(x)
		a.mem(opI32Store, s.Starts[x])
	}
	begin := func() {
		for _, f := range l.Folds {
			e.fill(f.Node)
		}
	}
	return &longStage{s, begin, func() { // takes the sums over all rows to where the module has them
		for _, x := range l.Sums {
			if x.Full {
				for half, lane := range l.lanesOf(x) {
					a.get(a.base)
					a.simdMem(vLoad, s.Sums[x]+16*half)
					a.set(lane)
				}
			}
		}
		l.finish()
	}}
}

// mostQuads bounds the indices for which a loop has a variant, each of which is as long as the loop itself.
const mostQuads = 4

// quadsOf returns the indices of a loop's gathers that may come in quads.
func (e *emitter) quadsOf(l *schedule.Nest) (all []avx.Quads) {
	for _, n := range l.Nodes {
		if n.Op != tensor.OpTake || n.In[1].Size() != l.Domain[0] || len(all) == mostQuads {
			continue
		}
		index := l.Leaves[n.In[1]]
		param, ok := e.p.Clamped(n.In[1], n.In[0].Dim(n.Attr.Axis))
		if ok && !slices.ContainsFunc(all, func(q avx.Quads) bool { return q.Index == index }) {
			all = append(all, avx.Quads{Index: index, Limit: e.indexRuns(param, l.Domain[0], e.p.In[param].Below).quads})
		}
	}
	return all
}

func (e *emitter) longFold(it *schedule.Item, within bool) *longStage {
	f := avx.NewFold(e.newNest(it, within).Nest, within)
	if f == nil {
		return nil
	}
	return &longStage{Stage: f}
}

func (e *emitter) longDot(n *tensor.Node) *longStage {
	s := dotStage{e: e, n: n}
	s.open()
	p := s.p
	d := &avx.Dot{InOrder: n.Attr.Dot.Order == tensor.SumIndex, A: p.a.Addr, B: p.b.Addr, Out: p.out.Addr, Short: p.a.Short || p.out.Short}
	if p.a.Dyn != 0 || p.b.Dyn != 0 || !d.InOrder && p.rows.out[0] != 8 {
		return nil
	}
	if d.InOrder {
		d.StepA, d.StepB, d.Width = p.inner.a[0], p.inner.b[0], p.cols.dims[0]
	} else {
		d.StepA, d.Rows, d.Width = p.rows.a[0], p.rows.dims[0], p.inner.dims[0]
	}
	return &longStage{Stage: d}
}

func (e *emitter) longWeightedSums(n *tensor.Node) *longStage {
	a, b := e.accessOf(n.In[0]), e.accessOf(n.In[1])
	if a.Dyn != 0 || b.Dyn != 0 {
		return nil
	}
	return &longStage{Stage: &avx.WeightedSums{
		A: a.Addr, Columns: n.Shape[0], Down: a.Strides[0], Across: a.Strides[1], Short: a.Short,
		B:   avx.Rows{DType: n.DType, Addr: b.Addr, Width: n.Shape[1], Short: b.Short},
		Out: e.resultAccess(n).Addr,
	}}
}

func (e *emitter) longScatter(n *tensor.Node) *longStage {
	s := scatterStage{e: e, n: n}
	s.open()
	if slices.ContainsFunc([]schedule.Access{s.out, s.upd, s.idx}, func(x schedule.Access) bool { return x.Dyn != 0 || x.Strides[0] != x.DType.Size() }) {
		return nil
	}
	e.inPlace(n)
	if s.runs == nil {
		updates := avx.Rows{DType: n.DType, Addr: s.upd.Addr, Width: 1, Short: s.upd.Short}
		return &longStage{Stage: avx.RowScatters{{Updates: updates, Out: s.out.Addr, Length: n.Shape[0], Indices: s.idx.Addr}}}
	}
	d := &avx.Scatter{
		DType: n.DType, Out: s.out.Addr, Updates: s.upd.Addr, Short: s.upd.Short, Indices: s.idx.Addr,
		Kind: s.runs.kind, Masks: s.runs.masks, Quads: s.runs.quads, Sums: s.sums, Carry: e.alloc(8),
	}
	return &longStage{Stage: d, collect: s.finish}
}
