package values

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// stepOffsets returns the offsets for the current step of a scan, after subtracting base times the step. They are
// returned as numbers if all active steps agree, and otherwise as a tensor.
func (s *State) stepOffsets(at []int, count, base int) (same []int, index tensor.Value) {
	l := s.Lanes
	differ := false
	all := make([]float64, 0, len(at))
	for i := range l.Len() {
		here := make([]int, count)
		for k := range here {
			here[k] = at[i*count+k] - i*base
			all = append(all, float64(here[k]))
		}
		if l.IsActive(i) {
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

// takeStep is Take for a traced value inside a scan.
func (s *State) takeStep(v *Value, p *Selection) *Value {
	out := &Value{Type: p.Type, Shape: p.Shape, Lanes: s.Lanes}
	at := p.Offsets
	if !p.PerLane {
		at = slices.Repeat(p.Offsets, s.Lanes.Len())
	}
	same, index := s.stepOffsets(at, p.Count, 0)
	flat := v.Traced.Reshape(-1)
	if same != nil {
		out.Traced = s.takeRows(flat, same).Reshape(p.Shape...)
	} else {
		out.Traced = flat.Take(index, 0).Reshape(p.Shape...)
	}
	return out
}

// putStep is Put for a traced value inside a scan. v has a value for each step.
func (s *State) putStep(v *Value, at []int, x *Value) *Value {
	count := len(at) / s.Lanes.Len()
	out := &Value{Type: v.Type, Shape: v.Shape, Lanes: s.Lanes}
	same, index := s.stepOffsets(at, count, v.Size())
	u := tensor.In(s.Lanes.Step, s.Tensor(x)).BroadcastTo(x.Shape...).Reshape(-1).BroadcastTo(count)
	if same != nil && isIota(same, v.Size()) {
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
