package module

import (
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// rowScatterStage adds rows of whole vectors into those of a matrix, in index order. Indices out of range are dropped.
type rowScatterStage struct {
	e             *emitter
	n             *tensor.Node
	out, upd, idx schedule.Access
}

func (s *rowScatterStage) open() {
	s.out, s.upd, s.idx = s.e.resultAccess(s.n), s.e.accessOf(s.n.In[2]), s.e.accessOf(s.n.In[1])
}

func (s *rowScatterStage) init() { s.e.inPlace(s.n) }

func (s *rowScatterStage) finish() {}

func (s *rowScatterStage) carried() []local { return nil }

func (s *rowScatterStage) rows(first local, count int) {
	e, a := s.e, s.e.a
	pi, pu := e.blockStart(s.idx, first, s.idx.Strides), e.blockStart(s.upd, first, s.upd.Strides)
	a.prove(pi)
	a.prove(pu)
	k, bytes := a.newLocal(tI32), s.out.Strides[0]
	for i := range count {
		e.loadFrom(tensor.I32, pi, s.idx.Addr+i*s.idx.Strides[0])
		a.tee(k)
		a.i32c(s.n.Shape[0])
		a.op(opI32LtU)
		a.ifThen()
		to := e.affine(a.base, []local{k}, s.out.Strides)
		for at := 0; at < bytes; at += 16 {
			a.get(to)
			e.loadVector(to, s.out.Addr+at)
			e.loadVector(pu, s.upd.Addr+i*bytes+at)
			a.simd(floatsOf(s.n.DType).add)
			a.simdMem(vStore, s.out.Addr+at)
		}
		a.end()
	}
}

func (e *emitter) longRowScatter(n *tensor.Node) *longStage {
	s := rowScatterStage{e: e, n: n}
	s.open()
	if s.upd.Dyn != 0 || s.idx.Dyn != 0 || s.idx.Strides[0] != 4 {
		return nil
	}
	s.init()
	updates := avx.Rows{DType: n.DType, Addr: s.upd.Addr, Width: tensor.NumElements(n.Shape[1:]), Short: s.upd.Short}
	if e.p.SumsLanes(n) {
		return &longStage{Stage: &avx.LaneSums{Updates: updates, Out: s.out.Addr}}
	}
	return &longStage{Stage: avx.RowScatters{{Updates: updates, Out: s.out.Addr, Length: n.Shape[0], Indices: s.idx.Addr}}}
}
