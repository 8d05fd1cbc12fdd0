package reduce

import (
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// lowerTakeAlong rewrites Value.TakeAlong on varying rows, such as the probability of each row's category, as a masked
// sum within each row. As a gather it would index into all rows, so every shard would need all of them. If the rows
// are streamed, it also writes inner products as sums.
func lowerTakeAlong(f *tensor.Func, s *source) (*tensor.Func, error) {
	found := false
	out, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		return f.ApplyWith(func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
			if s.data == nil && n.Op == tensor.OpDot && len(n.Shape) == 0 && in[0].Rank() == 1 {
				found = true
				return []tensor.Value{in[0].Mul(in[1]).Sum()}, true
			}
			x, which, ok := tensor.Along(n, in)
			if !ok || s.isFixed(n.In[0]) {
				return nil, false
			}
			found = true
			shape := x.Shape()
			last := len(shape) - 1
			number := tensor.Iota(tensor.I32, 0, shape[last]).BroadcastInDim(shape, []int{last}) // the same for all rows
			is := number.Eq(which.Reshape(shape[:last]...).ExpandDims(last))
			return []tensor.Value{tensor.Select(is, x, 0.0).Sum(last).Reshape(n.Shape...)}, true
		}, args...)
	})
	if err != nil || !found {
		return f, err
	}
	return simplify.Run(out), nil
}
