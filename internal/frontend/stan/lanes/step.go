package lanes

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// step returns places of a step, each counted from base times the step: numbers where they are the same at all steps that count, else indices.
func (s *Space) step(at []int, count, base int) (same []int, index tensor.Value) {
	l := s.Lanes
	differ := false
	all := make([]float64, 0, len(at))
	for i := range l.Len() {
		here := make([]int, count)
		for k := range here {
			here[k] = at[i*count+k] - i*base
			all = append(all, float64(here[k]))
		}
		if l.Counts(i) {
			differ = differ || same != nil && !slices.Equal(here, same)
			same = here
		}
	}
	if !differ && same != nil {
		return same, index
	}
	c := s.constant(tensor.I32, []int{l.Len(), count}, all)
	return nil, tensor.In(l.Step, c).At(l.Step)
}

// takeStep is Take for what is traced at a step.
func (s *Space) takeStep(v *Value, p *Places) *Value {
	out := &Value{Type: p.Type, Shape: p.Shape, Lanes: s.Lanes}
	at := p.At
	if !p.Own {
		at = slices.Repeat(p.At, s.Lanes.Len())
	}
	same, index := s.step(at, p.Count, 0)
	flat := v.Traced.Reshape(-1)
	if same != nil {
		out.Traced = s.rows(flat, same).Reshape(p.Shape...)
	} else {
		out.Traced = flat.Take(index, 0).Reshape(p.Shape...)
	}
	return out
}

// putStep is Put for what is traced at a step. v has a value for each step.
func (s *Space) putStep(v *Value, at []int, x *Value) *Value {
	count := len(at) / s.Lanes.Len()
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: s.Lanes}
	same, index := s.step(at, count, v.Size())
	u := tensor.In(s.Lanes.Step, s.Tensor(x)).BroadcastTo(x.Shape...).Reshape(-1).BroadcastTo(count)
	if same != nil && inOrder(same, v.Size()) {
		out.Traced = u.Reshape(v.Shape...)
		return out
	}
	if same != nil {
		index = s.indices(same)
	}
	base := tensor.In(s.Lanes.Step, s.Tensor(v))
	out.Traced = base.Reshape(-1).Scatter(0, index, u).Reshape(v.Shape...)
	return out
}
