package xla

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Lower returns the form of f that the engine of a platform (cpu, cuda or tpu) compiles. Every engine can run it, so
// the forms for GPUs and TPUs can be tested without one.
func Lower(platform string, f *tensor.Func) (*tensor.Func, error) {
	f, changed, err := lower.For(platform, f)
	if err != nil {
		return nil, err
	}
	var rules []tensor.Rule
	switch platform {
	case lower.CPU:
		rules = []tensor.Rule{rowMajorProducts, vectorisedLogarithms}
	case lower.CUDA:
		rules = []tensor.Rule{forAccelerator}
	case lower.TPU:
		rules = []tensor.Rule{forAccelerator, forTPU, withoutBitcasts}
	}
	for _, rule := range rules {
		g := f
		if f, err = tensor.TraceLike(g, func(args []tensor.Value) []tensor.Value { return g.ApplyWith(rule, args...) }); err != nil {
			return nil, err
		}
	}
	if platform == lower.CUDA { // f is a copy by now
		if f, err = stackSums(f); err != nil {
			return nil, err
		}
	}
	if changed || len(rules) > 0 {
		f = simplify.Exact(f)
	}
	return f, nil
}

// mostSelected is the largest array, in elements, whose rows are written by a select. A pass over that many takes a GPU
// about as long as launching a kernel.
const mostSelected = 1 << 20

// mostSelectedRows is the largest number of vectors of which a select rewrites all to replace one: the checkpoints of the
// deepest tree of NUTS. A buffer of draws has more, unless it exceeds mostSelected.
const mostSelectedRows = 20

// forAccelerator replaces instructions that need a kernel of their own by ones that fuse with their neighbours.
func forAccelerator(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if n.Op != tensor.OpScatter || in[1].Dim(0) != 1 || in[0].Size() > mostSelected {
		return nil, false
	}
	x, idx, row := in[0], in[1], in[2]
	isScalar := row.Size() == idx.Size() // in each lane
	if !isScalar && x.Dim(n.Attr.Axis) > mostSelectedRows {
		return nil, false
	}
	return []tensor.Value{selectRow(x, idx, row, n.Attr.Axis)}, true
}

// selectRow is x.Scatter(axis, idx, row) for one index per lane.
func selectRow(x, idx, row tensor.Value, axis int) tensor.Value {
	shape, to := x.Shape(), []int{axis}
	for a := x.Rank() - (idx.Rank() - 1); a < x.Rank(); a++ {
		to = append(to, a)
	}
	here := idx.BroadcastInDim(shape, to).Eq(tensor.Iota(tensor.I32, axis, slices.Clone(shape)...))
	return tensor.Select(here, row.BroadcastTo(shape...), x)
}
