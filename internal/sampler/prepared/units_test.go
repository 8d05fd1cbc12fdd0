package prepared

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func prepareUnits(t *testing.T, m *model.Model, change func(*plan.Config)) *Sampler {
	t.Helper()
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Seed = "wasm", new(uint64(1))
	change(&cfg)
	p, err := New(cfg, modeldata.Model{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestArrayOfUnits checks that counts of genes × samples take the route of their long table, with the same density.
func TestArrayOfUnits(t *testing.T) {
	const genes, samples = 2801, 48
	g := testmodels.NewGenerator(1)
	base, dose, y := g.Normals(genes, 1), g.Normals(genes*samples, 1), g.Normals(genes*samples, 1)
	for i, noise := range y {
		mean := math.Exp(3 + base[i/samples] + 0.2*dose[i])
		y[i] = math.Max(0, math.Round(mean+math.Sqrt(mean)*noise))
	}
	array := func(x []float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, []int{genes, samples}, x) }
	m := testmodels.Must(model.NewIn(model.F64, "m", func(c *model.Context, d struct{ Dose, Y tensor.Value }) {
		effects := testmodels.Standard(c, "z", genes).Mul(c.Sample("sd", dist.HalfNormal(2.0))).Add(c.Sample("mean", dist.Normal(0, 5)))
		rate := effects.ExpandDims(1).Add(d.Dose.Mul(c.Sample("slope", dist.Normal(0, 1)))).Exp()
		c.Observe("y", dist.ToEvent(dist.Poisson(rate), 2), d.Y)
	}, model.Data{"dose": array(dose), "y": array(y)}))

	p := prepareUnits(t, m, func(cfg *plan.Config) { cfg.ShareRows = plan.Yes })
	if p.Facts.Rows != genes*samples || !p.UsesMap || p.Attempt != plan.Multilevel || p.Form != plan.SharedRows {
		t.Errorf("%d rows as %s; map %t, of attempt %d", p.Facts.Rows, p.Form, p.UsesMap, p.Attempt)
	}
	if p = prepareUnits(t, m, func(*plan.Config) {}); p.Facts.Parts < 2 || p.Attempt != plan.Multilevel {
		t.Errorf("chains that hold the rows have %d parts, and the map of attempt %d", p.Facts.Parts, p.Attempt)
	}

	position := g.Normals(p.Facts.Dimension, 0.5)
	want, wantGradient := testmodels.Evaluator(p.Bundle.LogDensity, m.Columns)(position)
	check := func(form string, value float64, gradient []float64) {
		for i, x := range append(gradient, value) {
			if w := append(wantGradient, want...)[i]; !(math.Abs(x-w) <= 1e-9*(1+math.Abs(w))) {
				t.Fatalf("%s: result %d is %v, want %v", form, i, x, w)
			}
		}
	}
	value, gradient := testmodels.Evaluator(p.unmapped.LogDensity, p.unmapped.Columns)(position)
	check("in parts", value[0], gradient)
	d := testmodels.Must(p.Posterior())
	defer d.Close()
	values, gradients, err := testmodels.Must(d.Rows()).Pass([][]float64{position})
	if err != nil {
		t.Fatal(err)
	}
	check("by a pass", values[0], gradients[0])
}

func TestFactorsThatRotateGetNoMap(t *testing.T) {
	const users, items, factors = 12, 9, 2
	for _, c := range []struct {
		name    string
		sds     []float64
		rotates bool
	}{{"equal scales", []float64{1, 1}, true}, {"unequal scales", []float64{1, 0.3}, false}} {
		m := testmodels.Must(model.NewIn(model.F64, "m", func(k *model.Context, d struct{ Y tensor.Value }) {
			loadings := k.Sample("loadings", dist.Expand(dist.Normal(0, 1), factors, items)).Mul(k.Sample("sd", dist.HalfNormal(1.0)))
			mean := k.Sample("scores", dist.Expand(dist.Normal(0, 1), users, factors)).Mul(c.sds).MatMul(loadings)
			k.Plate("rating", users*items).Observe("y", dist.Normal(mean.Reshape(users*items), 1), d.Y)
		}, model.Data{"y": testmodels.NewGenerator(1).Normals(users*items, 2)}))
		p := prepareUnits(t, m, func(cfg *plan.Config) { cfg.DryRun = true })
		if got := strings.Join(p.Facts.Structure.Rotating, " "); (got == "loadings scores") != c.rotates || p.TriesMap == c.rotates {
			t.Errorf("%s: %q rotate, and a map is tried: %t", c.name, got, p.TriesMap)
		}
	}
}
