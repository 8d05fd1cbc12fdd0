package prepared

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestIllScaledRowsKeepTheirBits checks the fallback from steps in 32 bits. Near 10⁷ such numbers are a whole residual apart.
func TestIllScaledRowsKeepTheirBits(t *testing.T) {
	for offset, want := range map[float64]string{0: settings.StepsF32, 1e7: settings.StepsFull} {
		line := func(c *model.Context, d outcomes) {
			a, b := c.Sample("a", dist.Normal(0, 5)), c.Sample("b", dist.Normal(0, 5))
			c.Plate("row", d.X.Dim(0)).Observe("y", dist.StudentT(4, a.Add(offset).Add(d.X.Mul(b)), 1), d.Y)
		}
		r := rand.New(rand.NewPCG(3, 4))
		x, y := make([]float64, 30), make([]float64, 30)
		for i := range x {
			x[i] = r.NormFloat64()
			y[i] = offset + 0.4 + x[i] + r.NormFloat64()
		}
		cfg := plan.DefaultConfig()
		cfg.Engine, cfg.Kernel, cfg.ShareRows, cfg.Seed = "wasm", "split", plan.Yes, new(uint64)
		cfg.TargetAccept = 0.999 // with few rows, so that a draw has several steps
		p, err := New(cfg, modeldata.Model{Model: orPanic(model.NewIn(model.F64, "m", line, model.Data{"x": x, "y": y}))})
		if err != nil {
			t.Fatal(err)
		}
		why := p.Reasons["step_precision"]
		if p.Chain.StepPrecision != want || !strings.Contains(why, "lower the acceptance rate") {
			t.Errorf("offset %g: the steps have the precision %q, want %s: %s", offset, p.Chain.StepPrecision, want, why)
		}
	}
}
