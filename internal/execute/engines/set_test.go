package engines_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestStagesTakeTheirEnginesFromTheSet moves each stage in turn to the engine of the chains, which then compiles more programs.
func TestStagesTakeTheirEnginesFromTheSet(t *testing.T) {
	e := &counting{}
	engines.AddRow(t, e, engines.Traits{CPU: true})
	y := []float64{0.3, -1.2, 0.8, 2.1, -0.4, 1.5, 0.1, -0.7, 1.1, -1.9, 0.6, 0.2}
	effects := modeldata.Model{Model: testmodels.Must(model.New("effects", tensor.F64, func(c *model.Context, d struct{ Y tensor.Value }) {
		scales := c.Plate("term", 3).Sample("scale", dist.HalfNormal(1))
		factor := c.Sample("factor", dist.LKJCholesky(3, 2)) // so that the plan begins with a block map
		means := testmodels.Standard(c, "z", 4, 3).MatMul(factor.Transpose(1, 0)).Mul(scales)
		c.Plate("row", len(y)).Observe("y", dist.Normal(means.Reshape(len(y)), 1), d.Y)
	}, model.Data{"y": y}))}
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Engine, cfg.Kernel, cfg.Draws = new(uint64(1)), e.Name(), "nuts", 100

	x := make([]float64, 300_000)
	for i := range x {
		x[i] = math.Sin(float64(i))
	}
	tall := modeldata.Model{Model: testmodels.Must(model.New("tall", tensor.F64, func(c *model.Context, d struct{ X tensor.Value }) {
		c.Plate("row", len(x)).Observe("x", dist.Cauchy(c.Sample("mu", dist.Normal(0, 1)), 1), d.X)
	}, model.Data{"x": x}))}

	planned := func(kernel string, m modeldata.Model) *prepared.Sampler {
		cfg.Kernel = kernel
		return testmodels.Must(prepared.New(cfg, m))
	}
	for stage, work := range map[engines.Stage]func(){
		engines.Modes:  func() { planned("nuts", effects) },
		engines.MapFit: func() { planned("split", effects) },
		engines.AllRows: func() {
			d := testmodels.Must(planned("nuts", tall).Posterior())
			defer d.Close()
			testmodels.Must(d.Tall.Values([][]float64{{0}}))
		},
		engines.Checks: func() { testmodels.Must(planned("nuts", effects).OpenLogDensity()).Close() },
	} {
		t.Run("", func(t *testing.T) {
			before := e.programs.Load()
			work()
			onHost := e.programs.Load() - before
			engines.MoveToMain(t, stage)
			work()
			if moved := e.programs.Load() - before; onHost != 0 || moved == 0 {
				t.Errorf("stage %d: the main engine compiles %d programs at first, and %d after the move", stage, onHost, moved)
			}
		})
	}
}
