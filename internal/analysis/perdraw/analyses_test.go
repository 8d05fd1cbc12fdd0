package perdraw_test

import (
	"errors"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/perdraw"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const chains, draws = 2, 200

// counts returns a Poisson regression, whose predictions have a rejection loop, and a run of it.
func counts(t *testing.T, rows int) (modeldata.Model, results.Draws) {
	x, y := make([]float64, rows), make([]float64, rows)
	for i := range x {
		x[i], y[i] = float64(i%5), float64(8+i%7+2*(i%5))
	}
	m := modeldata.Model{Model: testmodels.Must(model.New("counts", tensor.F64, func(c *model.Context, d struct{ X, Y tensor.Value }) {
		base, slope := c.Sample("base", dist.HalfNormal(20)), c.Sample("slope", dist.Normal(0, 1))
		c.Plate("row", rows).Observe("y", dist.Poisson(base.Mul(slope.Mul(d.X).Exp())), d.Y)
	}, model.Data{"x": x, "y": y}))}
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Engine, cfg.Kernel, cfg.Chains, cfg.Draws = new(uint64(1)), engines.Wasm, "nuts", chains, draws
	r := testmodels.Must(local.Run(t.Context(), cfg, m, nil))
	t.Cleanup(func() { r.Draws.Close() })
	return m, r.Draws
}

// flat returns all draws of y.
func flat(t *testing.T, d results.Draws) (all []float64) {
	a := testmodels.Must(d.Site("y", store.Sampling))
	row := make([]float64, a.Site().Shape[0])
	for i := range chains * draws {
		if err := a.Draw(row, i/draws, i%draws); err != nil {
			t.Fatal(err)
		}
		all = append(all, row...)
	}
	return all
}

// TestAnalysesOnXLA checks that LOO and predictions make few calls to a virtual device, and agree with the host's. They
// must also work if the device is missing or too small.
func TestAnalysesOnXLA(t *testing.T) {
	require.SlowXLA(t)
	t.Setenv(xla.VirtualVariable, "1x2000MB")
	device, err := engines.Open(engines.XLACPU, 0)
	if err != nil {
		require.Skip(t, "xla", err.Error())
	}
	m, d := counts(t, 50)
	source := testmodels.Must(loo.FromModel(m, d.Run()))
	tall, tallDraws := counts(t, 11_000) // so many that LOO takes two passes
	pointwise := func(m modeldata.Model, d results.Draws) []float64 {
		return testmodels.Must(testmodels.Must(loo.FromModel(m, d.Run())).Estimate(t.Context(), d, "")).LOO.Pointwise
	}
	calls := func() int64 { return device.(engine.Metered).Usage()[0].Calls }
	for _, c := range []struct {
		name  string
		draws results.Draws
		calls int64
		run   func() []float64
	}{
		{"loo", d, chains, func() []float64 { return pointwise(m, d) }},
		{"loo in passes", tallDraws, 2 * chains, func() []float64 { return pointwise(tall, tallDraws) }},
		{"log likelihood", d, chains, func() []float64 { return flat(t, testmodels.Must(source.Draws(t.Context(), d, ""))) }},
		{"predict", d, chains, func() []float64 { return flat(t, testmodels.Must(predict.Posterior(t.Context(), d, m, nil))) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.draws.Run().Settings.Engine = engines.Wasm
			want := c.run()
			c.draws.Run().Settings.Engine = engines.XLACPU
			check := func(where string, eng engine.Engine, err error, wantCalls int64) {
				perdraw.UseDevice(t, func() (engine.Engine, error) { return eng, err })
				before := calls()
				got := c.run()
				if made := calls() - before; made != wantCalls || len(got) != len(want) {
					t.Fatalf("%s: %d calls and %d results, want %d and %d", where, made, len(got), wantCalls, len(want))
				}
				for i := range want {
					if !(math.Abs(got[i]-want[i]) <= 1e-10) { // rounding, in terms of up to 100
						t.Fatalf("%s: result %d is %v, want %v", where, i, got[i], want[i])
					}
				}
			}
			check("on the device", device, nil, c.calls)
			if c.draws == tallDraws {
				return
			}
			check("without the plugin", nil, errors.New("no plugin"), 0)
			check("on a full device", fullDevice{device.(engine.Accelerator)}, nil, 0)
		})
	}
}

// fullDevice has no room for any program.
type fullDevice struct{ engine.Accelerator }

func (fullDevice) Compile(*tensor.Func, engine.Options) (engine.Executable, error) {
	return nil, engine.ErrOutOfMemory
}
