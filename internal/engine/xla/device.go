package xla

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/internal/compiler/pieces"
	"github.com/drey-sampler/drey/internal/compiler/prologue"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Parts are the programs that an engine compiles for a Func, as prologue.Split describes them.
type Parts struct {
	Prologue *tensor.Func // nil if there is none
	Rest     *tensor.Func
}

// LowerParts is Lower with a prologue for the fixed parameters of opt, and on a GPU with sums by pieces. A program that runs
// seldom gets neither, since it would not repay their compilation.
func LowerParts(platform string, f *tensor.Func, opt engine.Options) (parts Parts, err error) {
	if len(opt.Fixed) == 0 || opt.Seldom {
		parts.Rest, err = Lower(platform, f)
		return parts, err
	}
	hasPieces := false
	if platform == lower.CUDA {
		if f, hasPieces, err = pieces.Rewrite(simplify.Exact(f), opt.Fixed); err != nil {
			return parts, err
		}
	}
	if f, err = Lower(platform, f); err == nil && hasPieces {
		f, err = joinShortSums(f, opt.Fixed)
	}
	if err != nil {
		return parts, err
	}
	parts.Prologue, parts.Rest, err = prologue.Split(f, opt.Fixed)
	return parts, err
}

// Lower returns the form of f that the engine of a platform (cpu, cuda or tpu) compiles if no parameter is fixed. Every
// engine can run it, so the forms for GPUs and TPUs can be tested without one.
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
