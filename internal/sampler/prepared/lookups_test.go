package prepared

import (
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestLookupsKeepStoredForms checks that a matrix of indicators stays dense wherever a stored run has that form.
func TestLookupsKeepStoredForms(t *testing.T) {
	const rows, levels = 1000, 100
	r := rand.New(rand.NewPCG(5, 6))
	x, y := make([][]float64, rows), make([]float64, rows)
	for i := range x {
		x[i], y[i] = make([]float64, levels), r.NormFloat64()
		x[i][i%levels] = 1
	}
	for name, c := range map[string]struct {
		kernel, gibbs, shareRows string
		isNormal, want           bool
	}{
		"in the chains":    {kernel: "nuts", want: true},
		"shared":           {kernel: "nuts", shareRows: plan.Yes, want: true},
		"summed":           {kernel: "nuts", isNormal: true, want: true},
		"shared, summable": {kernel: "nuts", shareRows: plan.Yes, isNormal: true},
		"Gibbs":            {kernel: "nuts", gibbs: "hmc: g"},
		"surrogate":        {kernel: "surrogate"},
	} {
		regression := func(m *model.Context, d outcomes) {
			level := m.Plate("level", levels)
			mean, sd := d.X.MatMul(level.Sample("b", dist.Normal(0, 1))), d.X.MatMul(level.Sample("g", dist.Normal(0, 0.1))).Exp()
			if c.isNormal {
				m.Plate("row", rows).Observe("y", dist.Normal(mean, sd), d.Y)
			} else {
				m.Plate("row", rows).Observe("y", dist.Logistic(mean, sd), d.Y)
			}
		}
		cfg := plan.DefaultConfig()
		cfg.Engine, cfg.Seed, cfg.Kernel, cfg.Gibbs, cfg.ShareRows = "wasm", new(uint64), c.kernel, c.gibbs, c.shareRows
		p, err := New(cfg, modeldata.Model{Model: orPanic(model.NewIn(model.F64, "m", regression, model.Data{"x": x, "y": y}))})
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := bundle.HasLookups(p.Run); got != c.want {
			t.Errorf("%s: has lookups: %t, want %t", name, got, c.want)
		}
	}
}
