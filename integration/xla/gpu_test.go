package xla_test

import (
	"cmp"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	xlaengine "github.com/drey-sampler/drey/pkg/engine/xla"
	"github.com/drey-sampler/drey/pkg/engine/xla/plugin"
)

// gpus are the GPUs that programs are compiled for, by the names that the CUDA plugin has for them.
var gpus = []struct{ name, description string }{{"A100", "NVIDIA A100-SXM4-80GB"}, {"H100", "NVIDIA H100 80GB HBM3"}}

// gpuChains is the width of the packs.
const gpuChains = 64

// kernelLimits bound the kernels of a leapfrog step after warmup.
var kernelLimits = map[deviceRun]int{{"eight-schools", "nuts"}: 25, {"radon", "nuts"}: 25}

// onlyForDevices leaves a test to make test-devices.
func onlyForDevices(t *testing.T) {
	t.Helper()
	if !require.Required("devices") {
		t.Skip("skipped: make test-devices runs it")
	}
}

func openTarget(t *testing.T, description string) *xlaengine.Target {
	t.Helper()
	onlyForDevices(t)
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

// compileFor compiles a module, and returns its thunks and its planned memory in bytes.
func compileFor(t *testing.T, target *xlaengine.Target, module string, plain bool) (*thunk, int64) {
	t.Helper()
	dump := t.TempDir()
	memory, err := target.Compile(module, dump, plain)
	if err != nil {
		t.Fatal(err)
	}
	if memory <= 0 || memory > target.Memory {
		t.Errorf("%d bytes are planned, and the GPU has %d", memory, target.Memory)
	}
	return readThunks(t, dump), memory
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
								checkRound(t, thunks, memory)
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
	python := cmp.Or(os.Getenv("PYTHON"), "python3")
	if err := exec.Command(python, "-c", "import numpyro").Run(); err != nil {
		require.Skip(t, "python", "set PYTHON to an interpreter that has NumPyro")
	}
	for _, name := range []string{"eight-schools", "radon"} {
		t.Run(name, func(t *testing.T) {
			script := exec.Command(python, "testdata/numpyro_nuts.py", name, strconv.Itoa(gpuChains))
			script.Stderr, script.Env = os.Stderr, append(os.Environ(), "XLA_FLAGS=", "JAX_PLATFORMS=cpu")
			module, err := script.Output()
			if err != nil {
				t.Fatal(err)
			}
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
				if ours.host >= theirs.host || ours.kernels >= theirs.kernels || memory >= theirMemory {
					t.Error("drey does not need fewer round trips, kernels and bytes than NumPyro")
				}
			}
		})
	}
}
