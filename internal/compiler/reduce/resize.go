package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Resize returns f for a different number of rows. The results, and the parameters from first on, must have one entry
// per row. Resize returns nil unless f computes each row independently.
func Resize(f *tensor.Func, first, rows int) *tensor.Func {
	was := f.In[first].Shape[0]
	in := slices.Clone(f.In)
	for i := range in {
		if i < first && slices.Contains(in[i].Shape, was) { // this axis would be mistaken for the rows
			return nil
		}
		if i >= first {
			in[i].Shape = append([]int{rows}, in[i].Shape[1:]...)
		}
	}
	out, err := tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		return tensor.CopyRegion(f.Body, tensor.Env{}, args, func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) { return resized(n, in, was, rows) })
	})
	if err != nil {
		return nil
	}
	copy(out.Out, f.Out)
	for i := range out.Out {
		if out.Out[i].Shape = out.Body.Results[i].Shape(); len(f.Out[i].Shape) == 0 || f.Out[i].Shape[0] != was {
			return nil
		}
	}
	return out
}

// resized is the rule by which Resize copies a node. It recognises the rows by their number, and panics with a
// *tensor.Error if the node mixes them.
func resized(n *tensor.Node, in []tensor.Value, was, rows int) ([]tensor.Value, bool) {
	has := func(shape []int) bool { return len(shape) > 0 && shape[0] == was }
	taken := make([]bool, len(n.In))
	for i, v := range n.In {
		taken[i] = has(v.Shape())
	}
	if !has(n.Shape) && !slices.Contains(taken, true) && !n.Op.HasRegions() {
		return nil, false
	}
	if has(n.Shape) && !slices.Contains(n.Shape[1:], was) {
		agrees := func(axis int, taken bool) bool { return (axis == 0 && taken) || (axis == Shared && !taken) }
		if of, ok := rowAxes(n, 0); ok && slices.EqualFunc(of, taken, agrees) {
			return []tensor.Value{emitRows(n, in, rows)}, true
		}
	}
	tensor.Fail("resize", "%s does not compute each row independently", n.Op)
	return nil, false
}
