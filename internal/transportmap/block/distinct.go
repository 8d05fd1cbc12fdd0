package block

// This file merges the duplicate rows of the outer density, which package structure derives from the unreduced model.

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// onDistinctRows returns a program like structure.Cut.Outer with its columns. It reads each distinct row once, if the run
// does so for many rows, and has the run's lookups. Other sufficient statistics won't do: their
// rounding would blur the zeros of the Hessian.
func onDistinctRows(outer *tensor.Func, run *bundle.Reduced) (*tensor.Func, []dataset.Column, error) {
	columns := run.Columns[:len(outer.In)-2]
	isMerged := func(s reduce.Sum) bool { return s.Rows >= reduce.MinArrangedRows && s.Kinds > 0 && !s.Left }
	// A loop or a call may have derivative rules that its value alone lacks.
	hasRules := slices.ContainsFunc([]tensor.Op{tensor.OpCall, tensor.OpWhile, tensor.OpScan}, outer.Body.Contains)
	if (!bundle.HasLookups(run) && !slices.ContainsFunc(run.Sums, isMerged)) || hasRules {
		return outer, columns, nil
	}
	// reduce.Run takes all parameters but the first for data, so it gets the effects and the position as one.
	split := outer.In[0].Shape[0]
	size := split + outer.In[1].Shape[0]
	in := slices.Clone(outer.In[1:])
	in[0].Shape = []int{size}
	joined, err := tensor.Trace(outer.Name, outer.Float, in, func(args []tensor.Value) []tensor.Value {
		vectors := []tensor.Value{args[0].Slice(0, 0, split), args[0].Slice(0, split, size)}
		return outer.ApplyWith(nil, slices.Concat(vectors, args[1:])...)[:1]
	})
	if err != nil {
		return nil, nil, err
	}
	r, err := reduce.Run(simplify.Run(joined), func(param int) *tensor.Array { return columns[param-1].Shared() })
	if r == nil || err != nil || slices.ContainsFunc(r.Sums, func(s reduce.Sum) bool { return s.Kinds == 0 }) {
		return outer, columns, err
	}
	var added []dataset.Column
	for i, a := range r.Data {
		added = append(added, dataset.ColumnOf(fmt.Sprint("distinct:", i), a))
	}
	merged, err := tensor.Trace(outer.Name, outer.Float, slices.Concat(outer.In, marginal.DataParams(added)), func(args []tensor.Value) []tensor.Value {
		vector := []tensor.Value{tensor.Concat(0, args[0], args[1])}
		return r.Func.ApplyWith(nil, slices.Concat(vector, args[2:])...)
	})
	if err != nil {
		return nil, nil, err
	}
	merged, err = bundle.WithGradient(simplify.Run(merged), false)
	return merged, slices.Concat(columns, added), err
}
