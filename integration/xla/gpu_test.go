package xla_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	xlaengine "github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// gpus are the GPUs that programs are compiled for, by the names that the CUDA plugin has for them.
var gpus = []struct{ name, description string }{{"A100", "NVIDIA A100-SXM4-80GB"}, {"H100", "NVIDIA H100 80GB HBM3"}}

// gpuChains is the width of the packs.
const gpuChains = 64

// kernelLimits bound the kernels of a leapfrog step after warmup.
var kernelLimits = map[deviceRun]int{{"eight-schools", "nuts"}: 25, {"radon", "nuts"}: 25}

// numpyroFactor bounds the kernels and bytes of a step, as multiples of NumPyro's. drey's step also starts and stores a draw.
const numpyroFactor = 1.5

func openTarget(t *testing.T, description string) *xlaengine.Target {
	t.Helper()
	require.Devices(t)
	if err := xlaengine.Built(); err != nil {
		require.Skip(t, "cuda", err.Error())
	}
	target, err := xlaengine.OpenTarget(description)
	if missing := new(plugin.MissingError); errors.As(err, &missing) {
		require.Skip(t, "cuda", err.Error())
	} else if err != nil {
		t.Fatal(err)
	}
	return target
}

// dumped is a compiled program, as XLA's dump has it.
type dumped struct {
	*thunk
	computations
}

// compileFor compiles a module, and returns its dump and its planned memory in bytes. The compiler must not add a sort, as it
// does to make a scatter of floats deterministic.
func compileFor(t *testing.T, target *xlaengine.Target, module string, plain bool) (dumped, int64) {
	t.Helper()
	dump := t.TempDir()
	memory, err := target.Compile(module, dump, plain)
	if err != nil {
		t.Fatal(err)
	}
	if memory <= 0 || memory > target.Memory {
		t.Errorf("%d bytes are planned, and the GPU has %d", memory, target.Memory)
	}
	program := dumped{readThunks(t, dump), readComputations(t, dump)}
	if program.sorts() && !strings.Contains(module, "stablehlo.sort") {
		t.Error("the compiled program sorts")
	}
	return program, memory
}

func logStep(t *testing.T, who string, step iteration, memory int64) {
	t.Helper()
	t.Logf("%s: %d host round trips, %d kernels (at most %d), %d copies, %.1f MiB",
		who, step.host, step.kernels, step.most, step.copies, float64(memory)/(1<<20))
}

// TestGPU compiles all programs of each run with XLA's CUDA plugin, which needs no GPU for that.
func TestGPU(t *testing.T) {
	for _, gpu := range gpus {
		t.Run(gpu.name, func(t *testing.T) {
			target := openTarget(t, gpu.description)
			for _, r := range deviceRuns() {
				t.Run(r.String(), func(t *testing.T) {
					sampler := r.plan(t, gpuChains)
					if r.kernel == "split" && (!sampler.UsesMap || sampler.Config.HalveSteps != plan.Yes) {
						t.Errorf("want a transport map with step halving: %s", sampler.Record().Summary)
					}
					for _, p := range programsFor(t, "cuda", sampler) {
						t.Run(p.role(), func(t *testing.T) {
							thunks, memory := compileFor(t, target, p.module(t, "cuda"), false)
							switch p.role() {
							case samplerRole:
								checkStep(t, r, thunks.mainLoop().cost(), memory)
							case "climb", "round":
								checkRound(t, thunks.thunk, memory)
							}
						})
					}
				})
			}
		})
	}
}

func checkStep(t *testing.T, r deviceRun, step iteration, memory int64) {
	logStep(t, "drey", step, memory)
	if (r.kernel == "nuts" || r.kernel == "split") && step.host > 0 {
		t.Errorf("the host drives %d loops and branches of a leapfrog step", step.host)
	}
	if limit := kernelLimits[r]; limit > 0 && step.kernels > limit {
		t.Errorf("a leapfrog step launches %d kernels, want at most %d", step.kernels, limit)
	}
}

// checkRound checks that a round of lockstep warmup runs on the GPU from its beginning to its end.
func checkRound(t *testing.T, program *thunk, memory int64) {
	logStep(t, "a step of the round", program.mainLoop().cost(), memory)
	if n := program.cost().host; n > 0 {
		t.Errorf("the host drives %d loops and branches of a round", n)
	}
}

// TestGPUManyRows checks that smaller packings of a million rows and 1,000 chains need less of a GPU's memory.
func TestGPUManyRows(t *testing.T) {
	target := openTarget(t, gpus[0].description)
	cfg := localtest.Config(7)
	cfg.Engine, cfg.Chains, cfg.Batch, cfg.HalveSteps, cfg.ShareRows = "wasm", 1000, 1000, plan.No, plan.No
	p, err := prepared.New(cfg, groupedModel(t, 1_000_000))
	if err != nil {
		t.Fatal(err)
	}
	last := target.Memory
	for _, packing := range []chain.Packing{{Batch: 1000}, {Batch: 63}, {Batch: 63, Tiles: 16}} {
		p.Chain = p.Chain.With(packing)
		for _, program := range programsFor(t, "cuda", p) {
			if program.role() != samplerRole {
				continue
			}
			program.options.Fixed = nil // with sums by pieces, this model would have no array of rows by chains to tile
			_, memory := compileFor(t, target, program.module(t, "cuda"), false)
			t.Logf("%s: %.0f MiB", packing, float64(memory)/(1<<20))
			if memory > last/2 {
				t.Errorf("%s: %d bytes are planned, want less than half of %d", packing, memory, last)
			}
			last = memory
		}
	}
}

// TestGPUNumPyro compares with NumPyro's vectorised NUTS, compiled by the same plugin with XLA's default options.
func TestGPUNumPyro(t *testing.T) {
	target := openTarget(t, gpus[0].description)
	for _, name := range []string{"eight-schools", "radon"} {
		t.Run(name, func(t *testing.T) {
			module := python(t, "integration/xla/testdata/numpyro_nuts.py", name, strconv.Itoa(gpuChains))
			thunks, theirMemory := compileFor(t, target, string(module), true)
			theirs := thunks.mainLoop().mainLoop().mainLoop().cost() // draws, doublings, leaves
			logStep(t, "NumPyro", theirs, theirMemory)
			for _, p := range programsFor(t, "cuda", deviceRun{name, "nuts"}.plan(t, gpuChains)) {
				if p.role() != samplerRole {
					continue
				}
				thunks, memory := compileFor(t, target, p.module(t, "cuda"), false)
				ours := thunks.mainLoop().cost()
				logStep(t, "drey", ours, memory)
				if ours.host >= theirs.host || memory >= theirMemory || float64(ours.kernels) > numpyroFactor*float64(theirs.kernels) {
					t.Error("drey needs no fewer round trips or bytes than NumPyro, or many more kernels")
				}
			}
		})
	}
}
