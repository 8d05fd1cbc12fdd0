package prepared

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// auditRareCell audits a robust regression on two indicators and two large factors. Only twelve of its rows have neither
// indicator, and they form two clusters that are gap apart. Its coreset is too thin to be searched without a correction.
func auditRareCell(t *testing.T, gap float64) *builder {
	const rows, levels = 270_000, 600
	r := rand.New(rand.NewPCG(0, 2))
	u, v, y := make([]float64, rows), make([]float64, rows), make([]float64, rows)
	shop, product := make([]int, rows), make([]int, rows)
	for i := range rows {
		cell := [][2]float64{{0, 1}, {1, 0}, {1, 1}}[r.IntN(3)]
		noise := r.NormFloat64() / math.Sqrt((r.ExpFloat64()+r.ExpFloat64())/2) // Student's t with 4 degrees of freedom
		if i < 12 {
			cell, noise = [2]float64{}, 0.3*r.NormFloat64()+gap*float64(i%2)
		}
		u[i], v[i], shop[i], product[i] = cell[0], cell[1], r.IntN(levels), r.IntN(levels)
		y[i] = 0.7*math.Sin(float64(shop[i])) + 0.7*math.Cos(float64(3*product[i])) + noise
	}
	f := orPanic(formula.Read("y ~ u * v + (1 | shop) + (1 | product); family student"))
	m := orPanic(f.New(model.F64, "m", model.Data{"u": u, "v": v, "y": y, "shop": shop, "product": product}))
	cfg := plan.DefaultConfig()
	cfg.Engine, cfg.Seed = "wasm", new(uint64)
	b := &builder{Sampler: orPanic(compile(cfg, modeldata.Model{Model: m}))}
	t.Cleanup(func() { _ = b.explorer.Close() })
	if err := b.deriveFacts(); err != nil {
		t.Fatal(err)
	}
	for b.facts.Audit == nil {
		b.Plan = orPanic(plan.Decide(b.given, b.facts))
		if err := b.measure(); err != nil {
			t.Fatal(err)
		}
	}
	if !b.TriesMap || b.facts.Audit.NoPassMode != nil {
		t.Fatal("passes have found no first mode")
	}
	return b
}

// TestScreenOfManyLevelsRaisesNoAlarm has a correction that gives several levels a false mode, far from their rows.
func TestScreenOfManyLevelsRaisesNoAlarm(t *testing.T) {
	b := auditRareCell(t, 0)
	if modes := b.explorer.ModeSearch; !b.explorer.Audit.OnlyScreened() || !b.facts.Audit.FoundByPasses || len(modes.Others) > 0 || !modes.Coarse || modes.NotMade != "" {
		t.Errorf("after %d gradients, got %+v", b.explorer.Audit.Gradients(), modes)
	}
}

func TestRareCellBesideManyLevels(t *testing.T) {
	b := auditRareCell(t, 14)
	modes := b.explorer.ModeSearch
	if b.facts.Audit.Modes != plan.SeveralModes || len(modes.Others) != 1 {
		t.Fatalf("got %+v", modes)
	}
	if first := modes.Others[0].Parameters[0]; !(math.Abs(math.Abs(float64(first.Value-first.Main))-14) < 2) {
		t.Errorf("the modes differ in %+v, want a coefficient by 14", first)
	}
}
