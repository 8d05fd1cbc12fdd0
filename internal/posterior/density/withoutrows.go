package density

// This file makes programs independent of a model's columns.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// withoutRows returns f, whose parameters are a position and some columns, as an f64 function of the position alone. Totals
// and other data become constants. A result that needs the rows themselves becomes a scalar NaN, and complete is then false.
func withoutRows(f *tensor.Func, columns []dataset.Column, rows int) (_ *tensor.Func, complete bool, err error) {
	data := func(param int) *tensor.Array { return columns[param-1].Shared() }
	isRows := func(shape []int) bool { return len(shape) > 0 && shape[0] == rows }
	isStreamed := func(c dataset.Column) bool { return isRows(c.Shape) && len(c.Bytes) == 0 }
	var hoisted []*tensor.Array
	if !slices.ContainsFunc(columns, isStreamed) { // otherwise the totals are constants already
		if f, hoisted, err = reduce.HoistData(f, data); err != nil {
			return nil, false, err
		}
	}
	constants, err := retrace(f, slices.Concat([]tensor.Param{wideVector(f.In[0])}, f.In[1:]), func(args []tensor.Value) []tensor.Value {
		args = slices.Clone(args)
		for i, p := range f.In {
			switch {
			case i == 0 || isRows(p.Shape):
			case i <= len(columns):
				args[i] = tensor.In(args[0], tensor.Lift(data(i)))
			default:
				args[i] = tensor.In(args[0], tensor.Lift(hoisted[i-1-len(columns)]))
			}
		}
		return applyPromoted(f, args...)
	})
	if err != nil {
		return nil, false, err
	}
	return dropParams(constants, 1)
}

// wideVector returns a parameter in f64.
func wideVector(p tensor.Param) tensor.Param {
	p.DType = tensor.F64
	return p
}

// dropParams returns f with only its first n parameters. A result that needs the others becomes a scalar NaN.
func dropParams(f *tensor.Func, n int) (_ *tensor.Func, complete bool, _ error) {
	f = simplify.Run(f)
	lost := map[*tensor.Node]bool{}
	isLost := func(v tensor.Value) bool { return lost[v.Node()] }
	for _, v := range f.Body.Params[n:] {
		lost[v.Node()] = true
	}
	kept := &tensor.Region{Params: f.Body.Params[:n]}
	for _, n := range f.Body.Nodes {
		lost[n] = slices.ContainsFunc(n.Inputs(), isLost)
		if !lost[n] {
			kept.Nodes = append(kept.Nodes, n)
		}
	}
	g, err := retrace(f, f.In[:n], func(args []tensor.Value) (out []tensor.Value) {
		env := tensor.Env{}
		tensor.CopyRegion(kept, env, args, nil)
		for _, v := range f.Body.Results {
			if isLost(v) {
				env[v] = tensor.In(args[0], math.NaN())
			}
			out = append(out, env[v])
		}
		return out
	})
	if err != nil {
		return nil, false, err
	}
	g = simplify.Run(g) // removes the broadcasts to all rows, which are now unused
	return g, !slices.ContainsFunc(f.Body.Results, isLost), nil
}
