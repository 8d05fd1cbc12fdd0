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

// resized is the rule by which Resize copies a node. It panics with a *tensor.Error if the node mixes rows.
func resized(n *tensor.Node, in []tensor.Value, was, rows int) ([]tensor.Value, bool) {
	has := func(shape []int) bool { return len(shape) > 0 && shape[0] == was }
	taken := slices.ContainsFunc(n.In, func(v tensor.Value) bool { return has(v.Shape()) })
	if !has(n.Shape) && !taken && !n.Op.HasRegions() {
		return nil, false
	}
	at, ok := n.Attr.Clone(), has(n.Shape) && !slices.Contains(n.Shape[1:], was)
	switch {
	case n.Op.IsElementwise():
	case n.Op == tensor.OpBroadcast, n.Op == tensor.OpReshape && has(n.In[0].Shape()):
		at.Shape = append([]int{rows}, at.Shape[1:]...)
	case n.Op == tensor.OpDot:
		ok = ok && !has(n.In[1].Shape())
	case n.Op.IsReduction():
		ok = ok && at.Axis > 0
	case n.Op == tensor.OpTake:
		ok = ok && (at.Axis > 0 || !has(n.In[0].Shape()))
	default:
		ok = false
	}
	if !ok {
		tensor.Fail("resize", "%s does not compute each row independently", n.Op)
	}
	return []tensor.Value{tensor.Emit(n.Op, at, in...)}, true
}
