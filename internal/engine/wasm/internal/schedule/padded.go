package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Vectors that lie across two lines of the caches take two reads. So the rows of a large matrix that is only ever multiplied begin with whole vectors
// in memory: the program sees a wider matrix, and a slice of it.

// paddedFrom is the size, in bytes, from which on a matrix is worth it.
const paddedFrom = 64 << 10

// padded returns f with wider parameters for such matrices. The parameters' numbers stay.
func padded(f *tensor.Func, donated map[int]int) (*tensor.Func, error) {
	in := slices.Clone(f.In)
	for i, v := range f.Body.Params {
		s := v.Shape()
		if _, ok := donated[i]; ok || v.DType() != tensor.F64 || len(s) != 2 || s[1]%4 == 0 || s[1] < 16 || 8*v.Size() < paddedFrom || !onlyMultiplied(f.Body, v) {
			continue
		}
		in[i].Shape = []int{s[0], (s[1] + 3) &^ 3}
	}
	if slices.EqualFunc(in, f.In, func(a, b tensor.Param) bool { return slices.Equal(a.Shape, b.Shape) }) {
		return f, nil
	}
	return tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		for i, v := range f.Body.Params {
			if args[i].Size() != v.Size() {
				args[i] = args[i].Slice(1, 0, v.Shape()[1])
			}
		}
		return f.ApplyWith(func(*tensor.Node, []tensor.Value) ([]tensor.Value, bool) { return nil, false }, args...)
	})
}

// onlyMultiplied reports whether v is nothing but an operand of products in a region.
func onlyMultiplied(r *tensor.Region, v tensor.Value) bool {
	return !slices.Contains(r.Results, v) && !slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool {
		return n.Op != tensor.OpDot && slices.Contains(n.In, v) || slices.ContainsFunc(n.Regions, func(sub *tensor.Region) bool { return !onlyMultiplied(sub, v) })
	})
}
