package prepared

import (
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type indicators struct {
	A tensor.Value `drey:"a"`
	B tensor.Value `drey:"b"`
	Y tensor.Value `drey:"y"`
}

// interaction has an intercept, two slopes and their interaction, which are its first four parameters.
func interaction(c *model.Context, d indicators) {
	beta := c.Plate("k", 4).Sample("beta", dist.Normal(0, 10))
	mean := beta.At(0).Add(beta.At(1).Mul(d.A)).Add(beta.At(2).Mul(d.B)).Add(beta.At(3).Mul(d.A).Mul(d.B))
	c.Plate("row", d.Y.Dim(0)).Observe("y", dist.Cauchy(mean, c.Sample("sigma", dist.HalfNormal(1))), d.Y)
}

// rareCell has only twelve rows in which both indicators have the given value. They form two clusters, of which one is so
// far out that its gradients are tiny.
func rareCell(rows int, both float64, seed uint64) model.Data {
	r := rand.New(rand.NewPCG(seed, 2))
	a, b, y := make([]float64, rows), make([]float64, rows), make([]float64, rows)
	for i := range rows {
		cell := [][2]float64{{0, 1}, {1, 0}, {1 - both, 1 - both}}[r.IntN(3)]
		a[i], b[i], y[i] = cell[0], cell[1], r.NormFloat64()
	}
	for k, i := range r.Perm(rows)[:12] {
		a[i], b[i] = both, both
		y[i] = 1 + r.Float64() + float64(300*(k%2))
	}
	return model.Data{"a": a, "b": b, "y": y}
}

// TestSubsampleHasRareCell moves the mean of the rare cell alone, which changes the density of all rows through those twelve.
// The subsample's density changes by as much if it has each of them once.
func TestSubsampleHasRareCell(t *testing.T) {
	for _, c := range []struct {
		name, kernel string
		rows, tables int
	}{
		{"uniform", "nuts", 20_000, 6}, // half of these subsamples have a row of the near cluster
		{"for an expansion", "surrogate", 20_000, 2},
		{"stratified", "nuts", 1 << 18, 2},
	} {
		for i := range c.tables {
			direction := [][]float64{{300, -300, -300, 300, 0}, {0, 0, 0, 300, 0}}[i%2]
			m := orPanic(model.NewIn(model.F64, "m", interaction, rareCell(c.rows, float64(i%2), uint64(i))))
			d := orPanic(plannedWith(modeldata.Model{Model: m}, func(cfg *plan.Config) { cfg.Kernel = c.kernel }).Posterior())
			change := func(f *tensor.Func, columns []model.Column) []float64 {
				e := orPanic(compiled.NewEvaluator(wasm.Engine{}, f, columns...))
				defer e.Close()
				return []float64{orPanic(e.At(direction))[0].Float64s()[0] - orPanic(e.At(make([]float64, 5)))[0].Float64s()[0]}
			}
			all := orPanic(model.Compile(m, model.Options{AllRows: true, Chains: true}))
			requireRelative(t, c.name, change(d.Subsample.LogDensity, d.Subsample.Columns), change(all.LogDensity, m.Columns), 1e-6)
			if d.MayLackRows {
				t.Errorf("%s: the subsample may lack rows", c.name)
			}
		}
	}
}

// TestUnmeasuredLevelsMakeSearchCoarse has too many levels for the leverage of their rows to be measured.
func TestUnmeasuredLevelsMakeSearchCoarse(t *testing.T) {
	const rows, levels = 90_000, 210
	r := rand.New(rand.NewPCG(1, 2))
	g, x, y := make([]int, rows), make([]float64, rows), make([]float64, rows)
	for i := range rows {
		g[i], x[i], y[i] = r.IntN(levels), r.NormFloat64(), float64(r.IntN(2))
	}
	f := orPanic(formula.Read("y ~ x + (1 | g); family bernoulli"))
	p := plannedWith(modeldata.Model{Model: orPanic(f.New(model.F64, "m", model.Data{"g": g, "x": x, "y": y}))}, nil)
	if d := orPanic(p.Posterior()); d.Subsample == nil || !d.MayLackRows || !p.modeSearch.Coarse {
		t.Errorf("the density is %+v, and the search %+v", d, p.modeSearch)
	}
}
