package stan

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

const towns = `
data { int N; int J; array[N] int<lower=1, upper=J> town; vector[N] x; array[N] int y; }
parameters { vector[J] a; ordered[2] c; }
model { a ~ std_normal(); c ~ std_normal(); y ~ ordered_logistic(a[town] + x, c); }
generated quantities { vector[N] log_lik = a[town] * 10; }`

func townsModel(t *testing.T) (*model.Model, *model.Bundle) {
	t.Helper()
	p, err := Read(towns, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := p.Function().New(model.F64, "m", model.Data{"town": []string{"Linz", "Graz", "Wien"}, "x": []float64{-99, 0, 99}, "y": []int{1, 2, 3}})
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return m, b
}

// results runs one of a model's programs with the given leading arguments, the model's columns, and zeros for the rest.
func results(t *testing.T, m *model.Model, f *tensor.Func, first ...[]float64) map[string][]float64 {
	t.Helper()
	var args []*tensor.Array
	for i, p := range f.In[:len(f.In)-len(m.Columns)] {
		if args = append(args, tensor.NewArray(p.DType, p.Shape)); i < len(first) {
			args[i] = tensor.ArrayOf(p.DType, p.Shape, first[i])
		}
	}
	for _, c := range m.Columns {
		args = append(args, c.Array())
	}
	values, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string][]float64{}
	for i, v := range values {
		out[f.Out[i].Name] = v.Float64s()
	}
	return out
}

func TestLogLik(t *testing.T) {
	m, b := townsModel(t)
	f, err := m.LogLikelihood(b)
	if err != nil {
		t.Fatal(err)
	}
	if got := results(t, m, f, []float64{1, 2, 3, -1, 1}); f.Out[0].Name != "log_lik" || !slices.Equal(got["log_lik"], []float64{20, 10, 30}) || len(got["y"]) != 3 {
		t.Errorf("the log likelihood has %s first, and is %v", f.Out[0].Name, got)
	}
}

// TestNewData predicts for rows that lack the outcome and cover only some groups. The groups keep their numbers, and
// categories start at 1.
func TestNewData(t *testing.T) {
	m, b := townsModel(t)
	other, err := m.WithRows(model.Data{"town": []string{"Wien", "Linz"}, "x": []float64{99, -99}}, false)
	if err != nil {
		t.Fatal(err)
	}
	predictions, err := model.CompilePredictions(other, map[string]model.SiteInfo{"a": *b.Manifest.Site("a"), "c": *b.Manifest.Site("c")}, false)
	if err != nil {
		t.Fatal(err)
	}
	if got := results(t, other, predictions.Predictive, []float64{1, 2, 3}, []float64{-1, 1}); !slices.Equal(got["log_lik"], []float64{30, 20}) || !slices.Equal(got["y"], []float64{3, 1}) {
		t.Errorf("predictions %v", got)
	}
	for want, data := range map[string]model.Data{
		"no such group": {"town": []string{"Bonn"}, "x": []float64{0}}, "no x": {"town": []string{"Wien"}}, "none of these": {"z": []float64{0}},
	} {
		if _, err := m.WithRows(data, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
	}
}
