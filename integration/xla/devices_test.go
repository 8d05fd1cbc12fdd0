package xla_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type groupedRows struct {
	X tensor.Value `drey:"x"`
	G tensor.Value `drey:"g,index=3"`
	Y tensor.Value `drey:"y"`
}

// groupedModel is a logistic regression with three intercepts. A row has 20 bytes at most.
func groupedModel(t *testing.T, rows int) modeldata.Model {
	t.Helper()
	random := rand.New(rand.NewPCG(5, 6))
	x, g, y := make([]float64, rows), make([]int, rows), make([]int, rows)
	for i := range x {
		x[i], g[i] = random.NormFloat64(), random.IntN(3)
		if random.Float64()*(1+math.Exp(1-x[i]-float64(g[i]))) < 1 {
			y[i] = 1
		}
	}
	m, err := model.New("grouped", tensor.F64, func(c *model.Context, d groupedRows) {
		a, b := c.Plate("group", 3).Sample("a", dist.Normal(0, 1)), c.Sample("b", dist.Normal(0, 1))
		c.Plate("row", d.X.Dim(0)).Observe("obs", dist.BernoulliLogits(a.Take(d.G, 0).Add(d.X.Mul(b))), d.Y)
	}, model.Data{"x": x, "g": g, "y": y})
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}

// onVirtual returns a configuration for virtual devices.
func onVirtual(t *testing.T, devices string) plan.Config {
	t.Helper()
	require.SlowXLA(t)
	t.Setenv(xla.VirtualVariable, devices)
	cfg := localtest.Config(7)
	cfg.Engine, cfg.HalveSteps = "xla:cpu", plan.No
	return cfg
}

// TestPacksFitDevices runs packs that are too large for their two devices unless the rows are tiled. Their first draws
// are those of wasm, up to rounding.
func TestPacksFitDevices(t *testing.T) {
	cfg, m, said := onVirtual(t, "2x3MB"), groupedModel(t, 20_000), ""
	cfg.Chains, cfg.Warmup, cfg.Draws, cfg.StepSize, cfg.MaxTreeDepth = 16, 0, 3, 0.005, 3
	cfg.Notice = func(line string) { said += line }
	var draws [][]float64
	for _, cfg.Engine = range []string{"xla:cpu", "wasm"} {
		r, err := local.Run(t.Context(), cfg, m, nil)
		if err != nil {
			t.Fatal(err)
		}
		draws = append(draws, localtest.Elements(t, r.Draws, "a", 1))
	}
	if !strings.Contains(said, "chains at a time, with the rows in") {
		t.Errorf("notices: %q", said)
	}
	for i, x := range draws[0] {
		if !(math.Abs(x-draws[1][i]) < 1e-6) || i%cfg.Draws > 0 && x == draws[0][i-1] {
			t.Errorf("draw %d is %v, and %v on wasm", i, x, draws[1][i])
		}
	}
	cfg.Engine = "xla:cpu"
	if _, err := local.Run(t.Context(), cfg, groupedModel(t, 400_000), nil); err == nil || !strings.Contains(err.Error(), "of data, and a device has 3") {
		t.Errorf("data larger than a device: %v", err)
	}
}

func groupedPlan(t *testing.T, cfg plan.Config, rows int) *prepared.Sampler {
	t.Helper()
	p, err := prepared.New(cfg, groupedModel(t, rows))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestSubsamplesStayOnDevice checks that HMCECS gathers its subsamples on the device: once its first audit has loaded
// the table, 15 draws copy only positions to it, for audits and to be constrained.
func TestSubsamplesStayOnDevice(t *testing.T) {
	const positions = 15 * 8 * 4 * 8 // draws × lanes of a pass × parameters × bytes
	const picks = 2 * 128 * 4        // chains × rows of a chunk × bytes
	cfg := onVirtual(t, "1x100MB")
	cfg.Kernel, cfg.Chains, cfg.Warmup, cfg.Adapt = string(chain.HMCECS), 2, 20, plan.AdaptPerChain
	p := groupedPlan(t, cfg, 20_000)
	program, err := chain.Compile(p.Engines.Main, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts)
	if err != nil {
		t.Fatal(err)
	}
	w, err := program.NewWorker()
	if err != nil {
		t.Fatal(err)
	}
	chains := []*chain.Chain{program.NewChain(0, p.Starts[0]), program.NewChain(1, p.Starts[1])}
	var before int64
	for _, draws := range []int{15, 30, 45} { // the first two also fill both sets of buffers with zeros
		before = engines.Usage(p.Engines.Main).BytesToDevice
		if err := w.Advance(chains, chain.Goal{Draws: draws, Slice: time.Hour}, discard{}); err != nil {
			t.Fatal(err)
		}
	}
	if copied := engines.Usage(p.Engines.Main).BytesToDevice - before; !chains[1].Done(45) || copied > positions+picks+1000 {
		t.Errorf("%d bytes were copied to the device", copied)
	}
	if err := errors.Join(w.Close(), program.Close()); err != nil {
		t.Error(err)
	}
}

// costlyRounds is a device on which a round of lockstep warmup needs a tenth of the memory for each chain.
type costlyRounds struct{ collector }

func (*costlyRounds) Devices() engine.Devices { return engine.Devices{Count: 1, Memory: 10 << 30} }

func (*costlyRounds) Compile(f *tensor.Func, _ engine.Options) (engine.Executable, error) {
	if (emitted{Func: f}).role() != "round" {
		return planned{bytes: 1}, nil
	}
	return planned{bytes: int64(f.Out[0].Shape[1]) << 30}, nil
}

// planned is an Executable that only reports its memory.
type planned struct {
	notRun
	bytes int64
}

func (x planned) SessionBytes() int64 { return x.bytes }

func TestLockstepRoundsFitDevice(t *testing.T) {
	p := deviceRun{"eight-schools", "lockstep"}.plan(t, 32)
	in := chain.Inputs{Bundle: p.Run.Bundle, Columns: p.Run.Columns, Starts: p.Starts}
	program, err := chain.CompileToFit(&costlyRounds{collector{platform: "cuda"}}, in, p.Chain, 1)
	if err != nil {
		t.Fatal(err)
	}
	if got := program.Packing(); got.Batch != 8 {
		t.Errorf("%s, want 8", got)
	}
	if err := program.Close(); err != nil {
		t.Error(err)
	}
}
