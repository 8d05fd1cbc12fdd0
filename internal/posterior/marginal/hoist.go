package marginal

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file hoists the terms that depend only on the data, such as spline bases, out of the programs that package structure
// derives from an unreduced density.

// OpenHoisted is Open for such a program: (a f[A], b f[B], columns…) → results. It reads the first of the given columns.
func (d *Density) OpenHoisted(f *tensor.Func, columns []dataset.Column) *compiled.Session {
	f, columns, err := hoist(f, columns[:len(f.In)-2])
	if err != nil {
		d.Err = cmp.Or(d.Err, err)
		return nil
	}
	return d.Open(f, columns)
}

// hoist returns f with its costly data-only terms as further columns.
func hoist(f *tensor.Func, columns []dataset.Column) (*tensor.Func, []dataset.Column, error) {
	// reduce.HoistData takes all parameters but the first for data, so it gets both vectors as one.
	split := f.In[0].Shape[0]
	size := split + f.In[1].Shape[0]
	in := slices.Clone(f.In[1:])
	in[0].Shape = []int{size}
	joined, err := tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		vectors := []tensor.Value{args[0].Slice(0, 0, split), args[0].Slice(0, split, size)}
		return f.ApplyWith(nil, slices.Concat(vectors, args[1:])...)
	})
	if err != nil {
		return nil, nil, err
	}
	joined, arrays, err := reduce.HoistData(joined, func(param int) *tensor.Array { return columns[param-1].Shared() })
	if err != nil || len(arrays) == 0 {
		return f, columns, err
	}
	var added []dataset.Column
	for i, a := range arrays {
		added = append(added, dataset.ColumnOf(fmt.Sprint("hoisted:", i), a))
	}
	hoisted, err := tensor.Trace(f.Name, f.Float, slices.Concat(f.In, DataParams(added)), func(args []tensor.Value) []tensor.Value {
		vector := []tensor.Value{tensor.Concat(0, args[0], args[1])}
		return joined.ApplyWith(nil, slices.Concat(vector, args[2:])...)
	})
	if err != nil {
		return nil, nil, err
	}
	return simplify.Exact(hoisted), slices.Concat(columns, added), nil
}
