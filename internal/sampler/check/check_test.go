package check_test

import (
	"context"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/ode"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestCheck checks that there is one line per site, and that a wrong derivative is attributed to its site.
func TestCheck(t *testing.T) {
	report, err := check.Model(context.Background(), localtest.Schools(t), check.Config{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if !report.OK() || report.Dimension != 10 {
		t.Errorf("%+v", report)
	}
	kinds := map[string]model.Kind{}
	for i := range report.Sites {
		s := &report.Sites[i]
		kinds[s.Name] = s.Kind
		if (s.Compared > 0) != (s.Kind == model.Latent || s.Kind == model.Auxiliary) || s.Compared > 0 && !(s.Error < 1e-6) {
			t.Error(s)
		}
	}
	want := map[string]model.Kind{"mu": model.Latent, "tau": model.Latent, "theta_base": model.Auxiliary, "theta": model.Deterministic, "obs": model.Observed}
	for name, kind := range want {
		if kinds[name] != kind {
			t.Errorf("%s: %s, want %s", name, kinds[name], kind)
		}
	}
	wrong := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, _ struct{}) {
		c.Sample("a", dist.Normal(0, 1))
		b := c.Plate("p", 3).Sample("b", dist.Normal(0, 1))
		c.Factor("f", tensor.CustomVJP("square", []tensor.Value{b},
			func(x []tensor.Value) []tensor.Value { return []tensor.Value{x[0].Square().Sum()} },
			func(x, _, ct []tensor.Value) []tensor.Value { return []tensor.Value{x[0].Mul(ct[0]).Mul(2.01)} },
		)[0])
	}, nil)}
	if report, err = check.Model(context.Background(), wrong, check.Config{Seed: 1}); err != nil {
		t.Fatal(err)
	}
	for _, s := range report.Sites {
		if s.OK != (s.Name != "b") {
			t.Error(s.String())
		}
	}
}

// TestCheckReportsMissingSamplers checks the note for distributions that predict cannot sample.
func TestCheckReportsMissingSamplers(t *testing.T) {
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d struct {
		Y tensor.Value `drey:"y"`
	}) {
		c.Observe("obs", dist.Normal(c.Sample("mu", dist.ImproperUniform(dist.Real, nil, nil)), 1), d.Y)
	}, model.Data{"y": []float64{1, 2}})}
	report, err := check.Model(context.Background(), m, check.Config{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if len(report.Notes) != 1 || !strings.HasPrefix(report.Notes[0], "no prior draws can be made: ") || !strings.Contains(report.Notes[0], "ImproperUniform") {
		t.Errorf("notes %q", report.Notes)
	}
}

// TestCheckODE checks that a model is not blamed for solver error. An adaptive solver's steps depend on the parameters,
// which the gradient ignores, so finite differences deviate where the density is steep.
func TestCheckODE(t *testing.T) {
	var days, ill []float64
	for day := range 40 {
		days, ill = append(days, float64(day+1)), append(ill, float64(200-(day-15)*(day-15)/4))
	}
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d struct{ Day, Ill tensor.Value }) {
		catch, heal := c.Sample("catch", dist.LogNormal(-1, 1)), c.Sample("heal", dist.LogNormal(-2, 1))
		people := ode.Solve(func(t, y tensor.Value) tensor.Value {
			caught := catch.Mul(y.At(0)).Mul(y.At(1)).Div(1000)
			return tensor.Stack(0, caught.Neg(), caught.Sub(heal.Mul(y.At(1))))
		}, []float64{990, 10}, 0, d.Day)
		c.Observe("ill", dist.Poisson(people.Take(1, 1)), d.Ill)
	}, model.Data{"day": days, "ill": ill})}
	solved := false
	for seed := range uint64(6) {
		report, err := check.Model(context.Background(), m, check.Config{Seed: seed})
		if err != nil || !report.OK() {
			t.Fatalf("seed %d: %+v, %v", seed, report, err)
		}
		solved = solved || report.Sites[0].Solved || report.Sites[1].Solved
	}
	if !solved {
		t.Error("finite differences agree everywhere, and the test says nothing")
	}
}

// TestCheckOfAllRows checks the requested form of the run, with or without sufficient statistics.
func TestCheckOfAllRows(t *testing.T) {
	y := make([]float64, 200)
	for i := range y {
		y[i] = float64(i % 7)
	}
	m := modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d struct{ Y tensor.Value }) {
		c.Observe("obs", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), 1), d.Y)
	}, model.Data{"y": y})}
	for _, all := range []bool{false, true} {
		report, err := check.Model(context.Background(), m, check.Config{Seed: 1, AllRows: all})
		if err != nil {
			t.Fatal(err)
		}
		if sums := strings.Contains(strings.Join(report.Notes, "\n"), "200 rows → sufficient statistics"); sums == all {
			t.Errorf("all rows %v: notes %q", all, report.Notes)
		}
	}
}

// TestRoundingIsNoMismatch gives a density the rounding error of a sum near 10⁸, which only a long step overcomes.
func TestRoundingIsNoMismatch(t *testing.T) {
	m := stanModel(t, "parameters { vector[8] x; real y; } model { real big = 1e8 + y; target += (big + sum(x)) - abs(big); }")
	r, err := check.Model(t.Context(), m, check.Config{})
	if err != nil || !r.OK() {
		t.Errorf("%+v, %v", r, err)
	}
}
