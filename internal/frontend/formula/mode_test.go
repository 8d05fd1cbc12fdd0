package formula

import (
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// laplace is the normal approximation of a formula's posterior: the mode and the standard deviation of each site's elements. The site "eta" is the linear
// predictor of the last outcome. Unlike draws it has no Monte Carlo error, so it shows a small pull of the priors.
type laplace struct{ mode, sd map[string][]float64 }

func laplaceOf(t *testing.T, text string, data model.Data) laplace {
	t.Helper()
	_, b := built(t, text, data)
	if p := b.current.mean; p != nil && p.value != nil {
		b.emit(&callExpr{
			name: "Deterministic", receiver: rootContext(), args: toExprs([]any{"eta", p.value}),
			function: reflect.ValueOf((*model.Context).Deterministic),
		})
	}
	bound := b.bound()
	m, err := model.FunctionOn(bound.Fields, bound.Function).New(model.F64, "m", bound.Data)
	if err != nil {
		t.Fatal(err)
	}
	programs, err := model.Compile(m, model.Options{Chains: true})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	density, constrain := evaluator(t, programs.LogDensity, m), evaluator(t, programs.Constrain, m)
	position, axes, ok := climb(programs.Manifest.Dimension, func(x []float64) (float64, []float64) {
		out := density(x)
		return out[0][0], out[1]
	})
	if !ok {
		t.Fatalf("%s: Newton's method finds no mode", text)
	}
	out, sites := laplace{map[string][]float64{}, map[string][]float64{}}, programs.Manifest.Kept()
	for k, values := range constrain(position) {
		out.mode[sites[k].Name], out.sd[sites[k].Name] = values, make([]float64, len(values))
	}
	const h = 1e-3
	for _, axis := range axes { // the delta method
		for k, values := range constrain(along(position, axis, h)) {
			sd := out.sd[sites[k].Name]
			for i, v := range values {
				sd[i] = math.Hypot(sd[i], (v-out.mode[sites[k].Name][i])/h)
			}
		}
	}
	return out
}

// evaluator returns a program of a position and a model's columns as a function of the position.
func evaluator(t *testing.T, f *tensor.Func, m *model.Model) func(position []float64) [][]float64 {
	t.Helper()
	program, err := eval.Compile(f)
	if err != nil {
		t.Fatal(err)
	}
	in := []*tensor.Array{nil}
	for _, c := range m.Columns {
		in = append(in, c.Array())
	}
	return func(position []float64) (out [][]float64) {
		in[0] = tensor.ArrayOf(tensor.F64, []int{len(position)}, position)
		results, err := program.Run(in)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range results {
			out = append(out, r.Float64s())
		}
		return out
	}
}

// climb finds a maximum from the origin by Newton's method, and returns it with axes along which the Hessian is minus the identity. Each Hessian is taken
// by finite differences along the axes of the one before, so that collinear coefficients keep their digits.
func climb(n int, f func(x []float64) (float64, []float64)) (x []float64, axes [][]float64, ok bool) {
	const h, firstScale = 1e-3, 1e-3
	x = make([]float64, n)
	for k := range n {
		axes = append(axes, make([]float64, n))
		axes[k][k] = firstScale
	}
	for range 200 {
		value, gradient := f(x)
		curvature := make([][]float64, n)
		for k, axis := range axes {
			_, moved := f(along(x, axis, h))
			for _, other := range axes {
				curvature[k] = append(curvature[k], -inner(along(moved, gradient, -1), other)/h)
			}
		}
		l, concave := cholesky(curvature)
		for damping, definite := 1e-6, concave; !definite; damping *= 4 {
			if damping > 1e30 {
				return nil, nil, false
			}
			for k := range n {
				curvature[k][k] += damping * math.Max(1, math.Abs(curvature[k][k]))
			}
			l, definite = cholesky(curvature)
		}
		step, decrement := make([]float64, n), 0.0
		for k := range axes {
			for j := range k {
				axes[k] = along(axes[k], axes[j], -l[k][j])
			}
			axes[k] = along(make([]float64, n), axes[k], 1/l[k][k])
			slope := inner(gradient, axes[k])
			step, decrement = along(step, axes[k], slope), decrement+slope*slope
		}
		if concave && decrement < 1e-5 { // 0.003 standard deviations from the mode
			return x, axes, true
		}
		for length := 1.0; length > 1e-12; length /= 2 {
			if next, _ := f(along(x, step, length)); next > value {
				x = along(x, step, length)
				break
			}
		}
	}
	return nil, nil, false
}

// along returns x + length·direction.
func along(x, direction []float64, length float64) []float64 {
	out := slices.Clone(x)
	for i, d := range direction {
		out[i] += length * d
	}
	return out
}

func inner(a, b []float64) (sum float64) {
	for i, x := range a {
		sum += x * b[i]
	}
	return sum
}

// cholesky returns the lower factor of a symmetric matrix; ok is false unless that is positive definite.
func cholesky(a [][]float64) (l [][]float64, ok bool) {
	for i := range a {
		l = append(l, make([]float64, len(a)))
		for j := range i {
			l[i][j] = (a[i][j] - inner(l[i][:j], l[j])) / l[j][j]
		}
		if l[i][i] = math.Sqrt(a[i][i] - inner(l[i][:i], l[i])); !(l[i][i] > 0) {
			return nil, false
		}
	}
	return l, true
}

// forward solves l·x = b for a lower triangular l.
func forward(l [][]float64, b []float64) (x []float64) {
	for i, row := range l {
		x = append(x, (b[i]-inner(x, row))/row[i])
	}
	return x
}
