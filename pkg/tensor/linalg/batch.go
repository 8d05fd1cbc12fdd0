package linalg

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the helpers for batches of matrices.

// transposed swaps the last two axes.
func transposed(a tensor.Value) tensor.Value { return a.SwapAxes(-1, -2) }

// eye returns a rows × columns identity matrix for each matrix in the batch a.
func eye(a tensor.Value, rows, columns int) tensor.Value {
	one := tensor.In(a, tensor.Iota(tensor.I32, 0, rows, columns)).Eq(tensor.Iota(tensor.I32, 1, rows, columns))
	return one.Convert(a.DType()).BroadcastTo(slices.Concat(a.Shape()[:a.Rank()-2], []int{rows, columns})...)
}

func mustBeSquare(op string, a tensor.Value) {
	if a.Rank() < 2 || a.Dim(-1) != a.Dim(-2) {
		tensor.Fail(op, "%s is no square matrix", a)
	}
}

// perMatrix reshapes one number for each matrix so that it broadcasts against the batch.
func perMatrix(x tensor.Value) tensor.Value { return x.ExpandDims(-1).ExpandDims(-1) }

// indices returns 0, …, n-1 in the trace of a.
func indices(a tensor.Value, n int) tensor.Value { return tensor.In(a, tensor.Iota(tensor.I32, 0, n)) }

// function is the body of a program.
type function = func(in []tensor.Value) []tensor.Value

// traced returns f as a program for arguments like the given ones. The first is a float.
func traced(name string, f function, like ...tensor.Value) *tensor.Func {
	params := make([]tensor.Param, len(like))
	for i, x := range like {
		params[i] = tensor.Param{DType: x.DType(), Shape: x.Shape()}
	}
	return must(tensor.Trace(name, like[0].DType(), params, f))
}

// must fails the enclosing trace if there is an error.
func must(f *tensor.Func, err error) *tensor.Func {
	if err != nil {
		tensor.Fail("linalg", "%v", err)
	}
	return f
}

// eachMatrix applies a function of single matrices to non-empty batches of the same shape. Vectors run along the batch
// if it is longer than a row, and otherwise within each matrix in turn. The bits are the same.
func eachMatrix(f function, args ...tensor.Value) (out []tensor.Value) {
	batch := args[0].Shape()[:args[0].Rank()-2]
	if len(batch) == 0 {
		return f(args)
	}
	count := tensor.NumElements(batch)
	flat := mapped(args, func(x tensor.Value) tensor.Value { return x.Reshape(count, x.Dim(-2), x.Dim(-1)) })
	if count > args[0].Dim(-1) {
		out = vectorised(f, flat)
	} else {
		_, out = tensor.ScanN(nil, flat, count, false, func(_, x []tensor.Value) (_, _ []tensor.Value) { return nil, f(x) })
	}
	return mapped(out, func(x tensor.Value) tensor.Value { return x.Reshape(slices.Concat(batch, x.Shape()[1:])...) })
}

// vectorised maps f over the first of the three axes of its arguments.
func vectorised(f function, args []tensor.Value) []tensor.Value {
	count := args[0].Dim(0)
	single := traced("matrix", f, mapped(args, func(x tensor.Value) tensor.Value { return x.At(0) })...)
	all := must(vmap.Of(single, count, slices.Repeat([]bool{true}, len(args))))
	out := all.ApplyWith(nil, mapped(args, func(x tensor.Value) tensor.Value { return x.Transpose(1, 2, 0) })...)
	return mapped(out, func(x tensor.Value) tensor.Value {
		axes := []int{x.Rank() - 1}
		for axis := range x.Rank() - 1 {
			axes = append(axes, axis)
		}
		return x.Transpose(axes...)
	})
}

func mapped(in []tensor.Value, f func(tensor.Value) tensor.Value) []tensor.Value {
	out := make([]tensor.Value, len(in))
	for i, x := range in {
		out[i] = f(x)
	}
	return out
}
