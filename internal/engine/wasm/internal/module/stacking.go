package module

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine/wasm/internal/avx"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// stackingStage concatenates the layers of a stack, row by row.
type stackingStage struct {
	e     *emitter
	n     *tensor.Node
	out   schedule.Access
	parts []schedule.Access
}

func (s *stackingStage) open() {
	s.out = s.e.resultAccess(s.n)
	for _, v := range s.n.In {
		s.parts = append(s.parts, s.e.accessOf(v))
	}
}

func (s *stackingStage) init() {}

func (s *stackingStage) finish() {}

func (s *stackingStage) carried() []local { return nil }

func (s *stackingStage) rows(first local, count int) {
	to := s.out
	to.Dyn = s.e.blockStart(to, first, to.Strides)
	for i, from := range s.parts {
		from.Dyn = s.e.blockStart(from, first, from.Strides)
		shape := slices.Clone(s.n.In[i].Shape())
		shape[0] = count
		s.e.copyStrided(shape, to, from)
		to.Addr += shape[1] * to.Strides[1]
	}
}

func (e *emitter) longStacking(n *tensor.Node) *longStage {
	s := stackingStage{e: e, n: n}
	s.open()
	rowsOf := func(x schedule.Access, shape []int) avx.Rows {
		return avx.Rows{DType: x.DType, Addr: x.Addr, Width: shape[1] * shape[2], Short: x.Short}
	}
	code := &avx.Stacking{Out: rowsOf(s.out, n.Shape)}
	for i, part := range s.parts {
		if part.Dyn != 0 {
			return nil
		}
		code.Parts = append(code.Parts, rowsOf(part, n.In[i].Shape()))
	}
	return &longStage{Stage: code}
}
