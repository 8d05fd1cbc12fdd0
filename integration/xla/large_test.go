package xla_test

// This file tests the large models of bench/gpu without a GPU.

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	xlaengine "github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/frontend/dreyfile"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// python returns the output of PYTHON, run in the repository's root on the CPU. It skips the test without NumPyro.
func python(t *testing.T, arguments ...string) []byte {
	t.Helper()
	interpreter := cmp.Or(os.Getenv("PYTHON"), "python3")
	if err := exec.Command(interpreter, "-c", "import numpyro").Run(); err != nil {
		require.Skip(t, "python", "set PYTHON to an interpreter that has NumPyro")
	}
	script := exec.Command(interpreter, arguments...)
	script.Dir, script.Stderr = "../..", os.Stderr
	script.Env = append(os.Environ(), "XLA_FLAGS=", "JAX_PLATFORMS=cpu", "PYTHONPATH=.:python")
	output, err := script.Output()
	if err != nil {
		t.Fatal(err)
	}
	return output
}

// largeModel returns a model of bench/gpu, with a fraction of its rows and levels.
func largeModel(t *testing.T, name, size string) modeldata.Model {
	t.Helper()
	path := filepath.Join(t.TempDir(), name+dreyfile.Extension)
	python(t, "-m", "bench.gpu.models", name, path, "--size", size)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	m, err := dreyfile.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m, File: modeldata.ProgramFile(text, name)}
}

// compiledStep describes a sampler's main program.
type compiledStep struct {
	iteration
	bytes   int
	compile time.Duration // of CPU time
}

// compileStep compiles a module, whose leapfrog step lies within the given number of loops.
func compileStep(t *testing.T, target *xlaengine.Target, module string, plain bool, loops int) compiledStep {
	t.Helper()
	began := watchdog.CPUTime()
	program, _ := compileFor(t, target, module, plain)
	took := watchdog.CPUTime() - began
	step := program.thunk
	for range loops {
		step = step.mainLoop()
	}
	return compiledStep{step.cost(), program.stepBytes(loops), took}
}

// TestGPULargeModels compares a step of NUTS, as a cluster's GPU worker gets it, with NumPyro's.
func TestGPULargeModels(t *testing.T) {
	const chains = 8
	// With the default metric a step moves 150 MB more than with a diagonal one. An array of rows by chains would add 128.
	const mostOfCrossed = 400_000_000
	target := openTarget(t, "NVIDIA H200 141GB HBM3e")
	for _, name := range []string{"tennis", "crossed", "irt", "logistic"} {
		t.Run(name, func(t *testing.T) {
			module := python(t, "integration/xla/testdata/numpyro_nuts.py", name, strconv.Itoa(chains))
			theirs := compileStep(t, target, string(module), true, 3) // draws, doublings, leaves

			cfg, seed := plan.DefaultConfig(), uint64(56)
			cfg.Seed, cfg.Engine, cfg.Kernel, cfg.Chains, cfg.Batch = &seed, "xla:cuda", string(chain.NUTS), chains, chains
			j, _, err := dispatch.Manifest(cfg, largeModel(t, name, "1"), dispatch.DefaultClusterOptions())
			if err != nil {
				t.Fatal(err)
			}
			worker := &collector{platform: "cuda"}
			if _, err := chain.Compile(worker, j.Bundle, j.Columns, j.Config.With(chain.Packing{Batch: chains}), j.Starts); err != nil {
				t.Fatal(err)
			}
			for _, p := range worker.programs {
				prologue, module := p.modules(t, "cuda")
				if strings.Contains(prologue+module, "stablehlo.sort") {
					t.Errorf("%s sorts", p.Name)
				}
				if prologue != "" {
					compileFor(t, target, prologue, false)
				}
				if p.role() != samplerRole {
					compileFor(t, target, module, false)
					continue
				}
				ours := compileStep(t, target, module, false, 1)
				t.Logf("drey and NumPyro: %.1f and %.1f CPU s to compile, %d and %d kernels, %.0f and %.0f MB",
					ours.compile.Seconds(), theirs.compile.Seconds(), ours.kernels, theirs.kernels, float64(ours.bytes)/1e6, float64(theirs.bytes)/1e6)
				if float64(ours.kernels) > numpyroFactor*float64(theirs.kernels) || float64(ours.bytes) > numpyroFactor*float64(theirs.bytes) {
					t.Errorf("a step has over %v times NumPyro's kernels or bytes", numpyroFactor)
				}
				if name == "crossed" && ours.bytes > mostOfCrossed {
					t.Errorf("a step moves %d bytes, want at most %d", ours.bytes, mostOfCrossed)
				}
			}
		})
	}
}

// TestDeviceTraffic checks that a default run moves at most four times the bytes of its data and its draws. The draws
// outweigh the data at any size of the model, so a small one does.
func TestDeviceTraffic(t *testing.T) {
	require.Devices(t)
	needXLA(t)
	t.Setenv(xlaengine.VirtualVariable, "1")
	cfg, seed := plan.DefaultConfig(), uint64(56)
	cfg.Seed, cfg.Engine, cfg.Dir = &seed, "xla:cpu", filepath.Join(t.TempDir(), "run")
	r, err := local.Run(t.Context(), cfg, largeModel(t, "crossed", "0.1"), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	run := r.Draws.Run()
	needed := run.Plan.Facts.DataBytes + int64(run.Settings.Chains*run.Settings.Draws*run.Schema.RowBytes())
	moved := run.Device.BytesToDevice + run.Device.BytesFromDevice
	t.Logf("%s: %.0f MB move for %.0f MB", run.Settings.Kernel, float64(moved)/1e6, float64(needed)/1e6)
	if run.Settings.Draws != 1000 || moved < needed/2 || moved > 4*needed {
		t.Errorf("%d bytes move for %d of data and %d draws", moved, needed, run.Settings.Draws)
	}
}
