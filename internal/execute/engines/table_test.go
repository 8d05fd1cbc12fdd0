package engines_test

import (
	"math"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// counting is an engine of its own, which counts the programs that it compiles.
type counting struct{ programs atomic.Int64 }

func (*counting) Name() string { return "counting" }

func (c *counting) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	c.programs.Add(1)
	return engines.Host().Compile(f, opt)
}

// TestNewEngineNeedsOneRow: a run accepts the engine's name, compiles with it, and packs its chains as its traits say.
func TestNewEngineNeedsOneRow(t *testing.T) {
	for wantBatch, traits := range map[int]engines.Traits{1: {CPU: true}, 3: {CPU: true, Pack: 3}} {
		t.Run("", func(t *testing.T) {
			e := &counting{}
			engines.AddRow(t, e, traits)
			m, err := model.New("normal", tensor.F64, func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(3, 1)) }, nil)
			if err != nil {
				t.Fatal(err)
			}
			cfg := plan.DefaultConfig()
			cfg.Seed, cfg.Engine, cfg.Kernel, cfg.Chains, cfg.Draws = new(uint64(1)), e.Name(), "nuts", 6, 20
			r, err := local.Run(t.Context(), cfg, modeldata.Model{Model: m}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Draws.Close()
			if s := r.Draws.Run().Settings; s.Engine != e.Name() || s.Batch != wantBatch || e.programs.Load() == 0 {
				t.Errorf("%+v: %s with packs of %d, after %d compilations", traits, s.Engine, s.Batch, e.programs.Load())
			}
		})
	}
}

func TestTraitsByName(t *testing.T) {
	for _, platform := range plugin.Platforms {
		if !slices.Contains(engines.Names(), xla.Prefix+platform) {
			t.Errorf("the table lacks the platform %s", platform)
		}
	}
	for name, isDevice := range map[string]bool{"xla:cuda 0.11 H200": true, "xla:rocm": true, "xla:cpu 0.11": false, "xla": false, "auto": false} {
		if engines.Named(name).Device != isDevice {
			t.Errorf("%s has the traits %+v", name, engines.Named(name))
		}
	}
}

// TestCosts checks that the host's price is the bound itself, and that a device pays for the scarcer of memory and arithmetic.
func TestCosts(t *testing.T) {
	e := workload.Estimate{Seconds: 0.1, Kernels: 40, Bytes: 1e6, SharedBytes: 4e9}
	if got := engines.Of(engines.Host()).Costs.Seconds(e, 1); got != e.Seconds {
		t.Errorf("the host takes %v s, want %v", got, e.Seconds)
	}
	const launches = 40 * 50e-6 / 30
	for chains, want := range map[int]float64{1: launches + 4.001e9/4e12, 100: launches + 100*0.1/2500} {
		if got := engines.Named("xla:cuda").Costs.Seconds(e, chains); math.Abs(got/want-1) > 1e-12 {
			t.Errorf("%d chains take %v s on a device, want %v", chains, got, want)
		}
	}
}

// TestCardCosts checks that an H200 gets its measured costs, and that slow f64 costs a consumer's card nothing in f32.
func TestCardCosts(t *testing.T) {
	if got := engines.CardCosts(xla.Peaks{F32: 33.5e12, F64: 16.7e12, Bytes: 4.8e12}); got != engines.DeviceCosts {
		t.Errorf("an H200 has %+v, want %+v", got, engines.DeviceCosts)
	}
	slow := engines.CardCosts(xla.Peaks{F32: 33.5e12, F64: 16.7e12 / 32, Bytes: 4.8e12})
	product := workload.Estimate{Seconds: 1, Products: 1}
	in64 := slow.Seconds(product, 1) / engines.DeviceCosts.Seconds(product, 1)
	if in64 != 32 || slow.Operation <= engines.DeviceCosts.Operation || slow.InF32() != engines.DeviceCosts.InF32() {
		t.Errorf("a product takes %v times as long with the costs %+v", in64, slow)
	}
}
