package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// transform is a constraint transform that programs can call: NAME_constrain, NAME_unconstrain, and NAME_jacobian,
// which also adds the log Jacobian determinant to the log density.
type transform struct {
	name, set string
	from, to  string // the unconstrained and constrained types
	extraArgs string // bounds or sizes
}

// transforms returns the functions of all constraint transforms.
func transforms() []*Function {
	var out []*Function
	for _, t := range []transform{
		{"lower_bound", "", "each", "each", ", each"}, {"upper_bound", "", "each", "each", ", each"},
		{"lower_upper_bound", "", "each", "each", ", each, each"}, {"offset_multiplier", "", "each", "each", ", each, each"},
		{"ordered", "ordered", "vector", "vector", ""}, {"positive_ordered", "positive_ordered", "vector", "vector", ""},
		{"simplex", "simplex", "vector", "vector", ""}, {"unit_vector", "unit_vector", "vector", "vector", ""}, {"sum_to_zero", "sum_to_zero_vector", "vector", "vector", ""},
		{"cholesky_factor_corr", "cholesky_factor_corr", "vector", "matrix", ", int"}, {"cholesky_factor_cov", "cholesky_factor_cov", "vector", "matrix", ", int, int"},
		{"corr_matrix", "corr_matrix", "vector", "matrix", ", int"}, {"cov_matrix", "cov_matrix", "vector", "matrix", ", int"},
		{"stochastic_row", "row_stochastic_matrix", "matrix", "matrix", ""}, {"stochastic_column", "column_stochastic_matrix", "matrix", "matrix", ""},
	} {
		to, back := t.from+t.extraArgs+" -> "+t.to, t.to+t.extraArgs+" -> "+t.from
		if t.set != "" {
			to, back = "[*]"+t.from+t.extraArgs+" -> [*]"+t.to, "[*]"+t.to+" -> [*]"+t.from
		}
		if t.name == "sum_to_zero" {
			to, back = to+"; [*]matrix -> [*]matrix", back+"; [*]matrix -> [*]matrix"
		}
		forward := t.apply(true, dist.Bijector.Forward)
		out = append(out,
			&Function{Name: t.name + "_constrain", signatures: signatures(to), eval: forward},
			&Function{Name: t.name + "_jacobian", signatures: signatures(to), eval: forward, Jacobian: t.apply(true, LogJacobian)},
			&Function{Name: t.name + "_unconstrain", signatures: signatures(back), eval: t.apply(false, dist.Bijector.Inverse)})
	}
	return out
}

// apply returns a function that calls f with the transform and its first argument, which is unconstrained if free is
// set and constrained otherwise.
func (t transform) apply(free bool, f func(b dist.Bijector, x tensor.Value) tensor.Value) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if t.set == "" {
			return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value {
				shape, _ := tensor.BroadcastShapes(x[0].Shape(), x[1].Shape(), x[len(x)-1].Shape())
				return f(Bijector(t.bounds(x[1:])), x[0].BroadcastTo(shape...))
			})
		}
		set, shape := t.set, a[0].Shape
		if t.name == "sum_to_zero" && a[0].Type.Kind == syntax.Matrix {
			set = "sum_to_zero_matrix"
		}
		if free {
			shape = constrainedShape(set, a)
		}
		b := Bijector(Constraint(set, shape))
		if want := b.UnconstrainedShape(shape); free && !slices.Equal(want, a[0].Shape) {
			values.Fail("%s wants %s numbers here, and gets %s", t.name, values.FormatShape(want), values.FormatShape(a[0].Shape))
		}
		return s.Apply(a[:1], func(s *values.State, a []*values.Value) *values.Value {
			x := f(b, a[0].Traced)
			return s.Wrap(syntax.Of(syntax.Real), x.Shape()[a[0].Traced.Rank()-len(a[0].Shape):], a[0].Lanes, x)
		})
	}
}

func (t transform) bounds(x []tensor.Value) dist.Constraint {
	switch t.name {
	case "lower_bound":
		return possiblyInfiniteBounds(x[0], tensor.Lift(math.Inf(1)))
	case "upper_bound":
		return possiblyInfiniteBounds(tensor.Lift(math.Inf(-1)), x[0])
	case "lower_upper_bound":
		return possiblyInfiniteBounds(x[0], x[1])
	}
	return affine(x[0], x[1])
}

// constrainedShape returns the shape of the result of NAME_constrain.
func constrainedShape(set string, a []*values.Value) []int {
	shape := slices.Clone(a[0].Shape)
	last := len(shape) - 1
	if len(a) > 1 {
		return append(shape[:last], size(a[1]), size(a[len(a)-1]))
	}
	if slices.Contains([]string{"simplex", "sum_to_zero_vector", "sum_to_zero_matrix", "row_stochastic_matrix"}, set) {
		shape[last]++
	}
	if set == "sum_to_zero_matrix" || set == "column_stochastic_matrix" {
		shape[last-1]++
	}
	return shape
}
