package convert_test

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// results holds a model's recorded values, and under the name "" its log density without Jacobians.
type results map[string][]float64

func run(m *model.Model, f *tensor.Func, lead ...*tensor.Array) []*tensor.Array {
	for _, c := range m.Columns {
		lead = append(lead, c.Array())
	}
	return must(eval.Run(f, lead))
}

func resultsAt(m *model.Model, b *model.Bundle, position *tensor.Array) results {
	out := results{"": {0}}
	for i, x := range run(m, b.Constrain, position) {
		out[b.Constrain.Out[i].Name] = x.Float64s()
	}
	for _, x := range run(m, b.SiteLogDensity, position) {
		for _, term := range x.Float64s() {
			out[""][0] += term
		}
	}
	return out
}

// differences returns the names of the values in which a converted model differs from its program, at two points. The
// log density is named "" and may differ by a constant.
func differences(converted, program *model.Model) (names []string, density float64) {
	ours, theirs := must(model.Compile(converted, model.Options{Chains: true})), must(model.Compile(program, model.Options{Chains: true}))
	var constant, size float64
	near := func(a, b float64) bool {
		return a == b || a != a && b != b || math.Abs(a-b) < 1e-9*(1+math.Abs(b))+1e-14*size
	}
	for turn := range 2 {
		q := tensor.NewArray(tensor.F64, ours.Constrain.In[0].Shape).Float64s()
		for i := range q {
			q[i] = 0.4 * math.Sin(float64((i+2)*(i+3+turn)))
		}
		got := resultsAt(converted, ours, tensor.ArrayOf(tensor.F64, []int{len(q)}, q))
		var values []*tensor.Array
		for _, s := range theirs.Manifest.Sites {
			if s.IsLatent() {
				values = append(values, tensor.ArrayOf(tensor.F64, s.Shape, got[s.Name]))
			}
		}
		want := resultsAt(program, theirs, run(program, theirs.Unconstrain, values...)[0])
		if density = want[""][0]; turn == 0 && !math.IsInf(density, 0) {
			constant, size = density-got[""][0], math.Abs(density)
		}
		got[""][0] += constant
		for name, x := range got {
			if !slices.EqualFunc(x, want[name], near) {
				names = append(names, name)
			}
		}
	}
	return names, density
}
