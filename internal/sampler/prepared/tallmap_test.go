package prepared

import (
	"errors"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type crossedEvents struct {
	X    tensor.Value `drey:"x"`
	Rare tensor.Value `drey:"rare"`
	Y    tensor.Value `drey:"y"`
	A    model.Groups `drey:"a"`
	B    model.Groups `drey:"b"`
}

func crossedModel(c *model.Context, d crossedEvents) {
	b := c.Plate("coefficient", 3).Sample("beta", dist.Normal(0, 50))
	effects := func(name string, g model.Groups) tensor.Value {
		return c.Plate(name, g.Len()).Sample("r_"+name, dist.Normal(0, c.Sample("sd_"+name, dist.HalfNormal(1)))).At(g)
	}
	logits := b.At(0).Add(b.At(1).Mul(d.X)).Add(b.At(2).Mul(d.Rare)).Add(effects("a", d.A)).Add(effects("b", d.B))
	c.Plate("row", d.Y.Dim(0)).Observe("y", dist.BernoulliLogits(logits), d.Y)
}

// crossedData has two factors, and 60 rows of a rare category without events.
func crossedData(rows, levels int) model.Data {
	r := rand.New(rand.NewPCG(1, 2))
	x, rare, y, a, b := make([]float64, rows), make([]float64, rows), make([]int, rows), make([]int, rows), make([]int, rows)
	for i := range rows {
		x[i], a[i], b[i] = r.NormFloat64(), r.IntN(levels), r.IntN(levels)
		logit := -2.5 + 0.5*x[i] + 0.7*math.Sin(float64(a[i])) + 0.7*math.Cos(float64(3*b[i]))
		if i < 60 {
			rare[i] = 1
		} else if r.Float64() < 1/(1+math.Exp(-logit)) {
			y[i] = 1
		}
	}
	return model.Data{"x": x, "rare": rare, "y": y, "a": a, "b": b}
}

// planTall plans a run of tall data, whose passes the test may change first.
func planTall(t *testing.T, cfg plan.Config, m *model.Model, change func(*density.Density)) *builder {
	cfg.Engine, cfg.Kernel, cfg.Seed = "wasm", "split", new(uint64)
	b := &builder{Sampler: orPanic(compile(cfg, modeldata.Model{Model: m}))}
	if err := b.deriveFacts(); err != nil {
		t.Fatal(err)
	}
	change(orPanic(b.Posterior()))
	if err := errors.Join(b.decide(), b.explorer.Close()); err != nil {
		t.Fatal(err)
	}
	return b
}

// TestMapOfTallDataTakesFewPasses has the route of models to which a multilevel map does not apply.
func TestMapOfTallDataTakesFewPasses(t *testing.T) {
	m := orPanic(model.NewIn(model.F64, "m", crossedModel, crossedData(270_000, 150)))
	for _, thin := range []bool{false, true} {
		passes := 0
		b := planTall(t, plan.DefaultConfig(), m, func(d *density.Density) {
			d.Rows = nil
			tall := d.Tall
			pass := tall.Pass
			tall.Thin = thin
			tall.Pass = func(positions [][]float64) ([]float64, [][]float64, error) {
				passes++
				return pass(positions)
			}
		})
		fit := b.facts.Maps[plan.FirstRegression]
		if !b.UsesMap || fit.Reason != nil || fit.Steps > 5 || passes > 150 || b.explorer.ModeSearch.Optima != 1 || len(b.explorer.ModeSearch.Others) > 0 {
			t.Errorf("thin %v: after %d passes, the map is %+v and the audit %+v", thin, passes, fit, b.explorer.ModeSearch)
		}
	}
}

// TestManyLevelsGetMultilevelMap has the chains and threads with which a block map is begun beside the audit.
func TestManyLevelsGetMultilevelMap(t *testing.T) {
	m := orPanic(model.NewIn(model.F64, "m", crossedModel, crossedData(70_000, 900)))
	cfg := plan.DefaultConfig()
	cfg.Chains = 8
	cfg.Workers = explore.MinSpeculativeThreads
	b := planTall(t, cfg, m, func(*density.Density) {})
	fit := b.facts.Maps[plan.Multilevel]
	if fit == nil || !b.UsesMap || b.Attempt != plan.Multilevel || fit.Steps > 5 || len(b.explorer.ModeSearch.Others) > 0 {
		t.Fatalf("the map is %+v and the audit %+v", fit, b.explorer.ModeSearch)
	}
	if recorded := b.Record().Facts.MapGradients; recorded != fit.Gradients || recorded == 0 || recorded > 1000 {
		t.Errorf("the plan records %d gradients of %d", recorded, fit.Gradients)
	}
}
