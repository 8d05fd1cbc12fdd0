package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// blockRows is the number of rows that a turn of a pipeline takes: a multiple of the four lanes of a sum.
const blockRows = 8

// stage is an item of a pipeline that is being written.
type stage interface {
	open()                       // before everything, also where a suspended pipeline goes on
	init()                       // before the first block
	rows(first local, count int) // count rows from row first on
	finish()                     // after the last block
	carried() []local            // vectors that hold running sums between blocks
}

// pipeline writes all stages, block by block.
func (e *emitter) pipeline(it *schedule.Item) {
	if e.longLoops(it.Stages, it.Rows) {
		return
	}
	var stages []stage
	for _, s := range it.Stages {
		stages = append(stages, e.stageOf(s))
	}
	for _, s := range stages {
		s.open()
	}
	a := e.a
	row := a.newLocal(tI32)
	start := func() {
		for _, s := range stages {
			s.init()
		}
		a.setI32(row, 0)
	}
	whole := it.Rows / blockRows * blockRows
	if it.Heavy && it.ID > 0 { // where it goes on after a pause it may have done the start, and all whole blocks
		pause := e.newPause(it, stages, row)
		pause.enter(func() { e.scoped(start) })
		a.get(row)
		a.i32c(whole)
		a.op(opI32LtU)
		a.ifThen()
		e.scoped(func() { e.blocks(stages, row, whole, pause) })
		a.end()
	} else {
		start()
		e.blocks(stages, row, whole, nil)
	}
	if rest := it.Rows - whole; rest > 0 {
		for _, s := range stages {
			s.rows(row, rest)
		}
	}
	for _, s := range stages {
		s.finish()
	}
}

// blocks writes the loop over whole blocks, up to row whole, which may pause after each.
func (e *emitter) blocks(stages []stage, row local, whole int, p *pause) {
	a := e.a
	a.loop()
	for _, s := range stages {
		s.rows(row, blockRows)
	}
	a.addI32(row, blockRows)
	if p != nil {
		p.check()
	}
	a.get(row)
	a.i32c(whole)
	a.op(opI32LtU)
	a.brIf(0)
	a.end()
}

func (e *emitter) stageOf(it *schedule.Item) stage {
	n := it.Nodes[0]
	switch {
	case it.Kind == schedule.Loop:
		return &loopStage{e: e, it: it}
	case n.Op == tensor.OpConcat:
		return &stackingStage{e: e, n: n}
	case n.Op == tensor.OpScatterAdd && e.p.IsRowScatter(n):
		return &rowScatterStage{e: e, n: n}
	case n.Op == tensor.OpScatterAdd:
		return &scatterStage{e: e, n: n}
	}
	return &dotStage{e: e, n: n}
}

// blockStart returns a new local with the offset of the block of x that begins at row first.
func (e *emitter) blockStart(x schedule.Access, first local, strides []int) local {
	if x.Short {
		return e.affine(x.Dyn, nil, nil)
	}
	return e.affine(x.Dyn, []local{first}, strides)
}

// loopStage is a fused loop.
type loopStage struct {
	e  *emitter
	it *schedule.Item
	l  *nest
}

func (s *loopStage) open() {
	s.l = s.e.newNest(s.it, true)
	s.l.splats()
	for _, x := range s.l.Sums {
		s.l.lanesOf(x)
	}
}

func (s *loopStage) init() { s.l.clearAll() }

func (s *loopStage) finish() { s.l.finish() }

func (s *loopStage) carried() []local {
	var out []local
	for _, x := range s.l.Sums {
		if x.Full {
			out = append(out, s.l.lanesOf(x)...)
		}
	}
	return out
}

// rows runs the nest over a block: every access starts at the block's first row.
func (s *loopStage) rows(first local, count int) {
	l, a := s.l, s.e.a
	type key struct {
		dyn    local
		stride int
	}
	starts := map[key]local{}
	saved := make([]local, len(l.Accesses))
	for i, x := range l.Accesses {
		saved[i] = x.Dyn
	}
	for i, x := range l.Accesses {
		k := key{saved[i], x.Strides[0]}
		if k.stride == 0 || x.Short {
			continue
		}
		p, ok := starts[k]
		if !ok {
			p = a.newLocal(tI32)
			a.get(first)
			s.e.times(k.stride)
			if k.dyn != a.base {
				a.get(k.dyn)
				a.op(opI32Add)
			}
			a.tee(p)
			a.drop()
			s.e.a.prove(p)
			starts[k] = p
		}
		x.Dyn = p
	}
	dims := l.Dims
	l.Dims = slices.Clone(dims)
	l.Dims[0] = count
	for _, m := range l.Folds {
		if m.Acc.Short {
			s.e.fill(m.Node)
		}
	}
	clear(l.ptrs)
	l.level(0)
	l.Dims = dims
	clear(l.ptrs)
	for i, x := range l.Accesses {
		x.Dyn = saved[i]
	}
}

// dotStage is a matrix-vector product: rows of lane sums, or a running sum of scaled rows. Weighted sums are several of the latter.
type dotStage struct {
	e *emitter
	n *tensor.Node
	p *dotPlan
}

func (s *dotStage) open() {
	s.p = s.e.planDot(s.n, s.e.accessOf(s.n.In[0]), s.e.accessOf(s.n.In[1]), s.e.resultAccess(s.n))
	if s.n.Attr.Dot.Order == tensor.SumIndex {
		s.p.preferColumns()
	} else if len(s.p.rows.dims) == 0 {
		s.p.swap()
	}
}

func (s *dotStage) init() {
	if s.n.Attr.Dot.Order == tensor.SumIndex {
		s.p.zeroRow(s.p.out.Dyn, tensor.NumElements(s.n.Shape))
	}
}

func (s *dotStage) finish() {}

func (s *dotStage) carried() []local { return nil }

func (s *dotStage) rows(first local, count int) {
	e, p := s.e, s.p
	if s.n.Attr.Dot.Order == tensor.SumIndex {
		pa, pb := e.blockStart(p.a, first, p.inner.a), e.blockStart(p.b, first, p.inner.b)
		if len(p.rows.dims) == 0 {
			p.indexTile(pa, pb, p.out.Dyn, count, p.cols.dims[0])
			return
		}
		e.nested(p.rows.dims, func(is []local) {
			p.indexTile(e.affine(pa, is, p.rows.a), pb, e.affine(p.out.Dyn, is, p.rows.out), count, p.cols.dims[0])
		})
		return
	}
	sa, so := p.rows.a[0], p.rows.out[0]
	pa, po := e.blockStart(p.a, first, p.rows.a), e.blockStart(p.out, first, p.rows.out)
	for done := 0; done < count; {
		r := min(p.v.rows, count-done)
		if r < p.v.rows {
			r = 1
		}
		p.lanesTile(pa, p.b.Dyn, po, r, sa, so)
		done += r
		if done < count {
			e.a.addI32(pa, r*sa)
			e.a.addI32(po, r*so)
		}
	}
}
