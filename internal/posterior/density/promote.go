package density

// This file retraces programs with f32 promoted to f64.

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Promote returns an unreduced model of any precision in f64. It shares the model's columns.
func Promote(m *bundle.Reduced) (*bundle.Reduced, error) {
	promote := func(f *tensor.Func) (*tensor.Func, error) { return PromoteFunc(f, len(m.Columns)) }
	b, err := variant(m.Bundle, m.Columns, promote)
	if err != nil {
		return nil, err
	}
	if m.Density == nil { // only LogDensity has the custom derivatives
		b.LogDensity, err = promote(m.LogDensity)
	} else if b.Density, err = promote(m.Density); err == nil {
		b.LogDensity, err = bundle.WithGradient(b.Density, false)
	}
	if err != nil {
		return nil, err
	}
	return b.Whole(m.Columns), nil
}

// PromoteFunc returns f with all arithmetic in f64. The given number of last parameters are columns, which keep their
// dtypes. Constants keep their values, so those that were rounded to f32 stay rounded, and solvers keep their tolerances.
func PromoteFunc(f *tensor.Func, columns int) (*tensor.Func, error) {
	in := slices.Clone(f.In)
	for i := range len(in) - columns {
		if in[i].DType == tensor.F32 {
			in[i].DType = tensor.F64
		}
	}
	return retrace(f, in, func(args []tensor.Value) []tensor.Value { return applyPromoted(f, args...) })
}

// applyPromoted inlines f with all arithmetic in f64. Float arguments may have either dtype.
func applyPromoted(f *tensor.Func, args ...tensor.Value) []tensor.Value {
	wide := make([]tensor.Value, len(args))
	for i, v := range args {
		wide[i] = widen(v)
	}
	return promotion{env: tensor.Env{}}.copy(f.Body, wide)
}

func widen(v tensor.Value) tensor.Value {
	if v.DType() == tensor.F32 {
		return v.Convert(tensor.F64)
	}
	return v
}

// promotion copies a program so that each f32 value becomes an f64 one.
type promotion struct{ env tensor.Env }

func (p promotion) copy(r *tensor.Region, params []tensor.Value) []tensor.Value {
	return tensor.CopyRegion(r, p.env, params, p.rule)
}

// rule rewrites the instructions that state a dtype. All others infer theirs from their operands.
func (p promotion) rule(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	var out tensor.Value
	switch {
	case n.Op == tensor.OpCall && n.Attr.Custom != nil:
		custom := &tensor.Custom{VJP: promoteDerivative(n.Attr.Custom.VJP), JVP: promoteDerivative(n.Attr.Custom.JVP)}
		body := func(args []tensor.Value) []tensor.Value { return p.copy(n.Regions[0], args) }
		return tensor.CallN(n.Attr.Name, custom, in, body), true
	case n.Op == tensor.OpBitcast: // the integer code around it expects the original layout
		out = widen(in[0].Convert(n.In[0].DType()).Bitcast(n.DType))
	case n.Op == tensor.OpConvert && n.DType.IsFloat():
		out = in[0].Convert(tensor.F64)
	case n.Op == tensor.OpConst && n.DType == tensor.F32:
		out = tensor.Lift(tensor.ArrayOf(tensor.F64, n.Shape, n.Attr.Array.Float64s()))
	case n.Op == tensor.OpIota && n.DType == tensor.F32:
		out = tensor.Iota(tensor.F64, n.Attr.Axis, n.Shape...)
	default:
		return nil, false
	}
	return []tensor.Value{out}, true
}

// promoteDerivative promotes a custom derivative, which may be nil. An error fails the enclosing trace.
func promoteDerivative(f *tensor.Func) *tensor.Func {
	if f == nil {
		return nil
	}
	g, err := PromoteFunc(f, 0)
	if err != nil {
		tensor.Fail(f.Name, "%v", err)
	}
	return g
}
