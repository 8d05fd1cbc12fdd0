package xla_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestGPUResidentStep compiles the default sampler of crossed for an H200, with its table on the device. A leapfrog step must
// not return to the host, and it and its pass in 32 bits must move few bytes.
func TestGPUResidentStep(t *testing.T) {
	const chains, mostOfStep, mostOfPass = 8, 300e6, 75e6
	target := openTarget(t, "NVIDIA H200 141GB HBM3e")
	cfg, seed := plan.DefaultConfig(), uint64(56)
	cfg.Seed, cfg.Engine, cfg.Chains, cfg.ShareRows = &seed, "wasm", chains, plan.Yes // the plan of a device
	p, err := prepared.New(cfg, largeModel(t, "crossed", "1"))
	if err != nil {
		t.Fatal(err)
	}
	if p.Form != plan.SharedRows || p.Config.StepPrecision != settings.StepsF32 {
		t.Fatalf("the plan is %s, with steps in %q", p.Record().Summary, p.Config.StepPrecision)
	}
	for _, program := range programsFor(t, "cuda", p) {
		if program.role() != samplerRole {
			continue
		}
		step := compileStep(t, target, program.module(t, "cuda"), false, 1)
		t.Logf("a step: %.1f CPU s to compile, %d kernels, %d copies, %.0f MB", step.compile.Seconds(), step.kernels, step.copies, float64(step.bytes)/1e6)
		if step.host > 0 || step.bytes > mostOfStep {
			t.Errorf("a step returns to the host %d times, and moves %d bytes", step.host, step.bytes)
		}
	}

	holder, err := pass.NewPass(&collector{platform: "cuda"}, p.Run.Surrogate, p.Run.Columns, nil, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer holder.Close()
	force, err := holder.Resident().Program(pass.Force)
	if err != nil {
		t.Fatal(err)
	}
	compiled := compileStep(t, target, inLanes(t, force, chains).module(t, "cuda"), false, 0)
	t.Logf("its pass: %.1f CPU s to compile, %d kernels, %.0f MB", compiled.compile.Seconds(), compiled.kernels, float64(compiled.bytes)/1e6)
	if compiled.bytes == 0 || compiled.bytes > mostOfPass {
		t.Errorf("the pass moves %d bytes", compiled.bytes)
	}
}

// inLanes returns a program of a resident table for several positions.
func inLanes(t *testing.T, f *tensor.Func, lanes int) emitted {
	t.Helper()
	batched := make([]bool, len(f.In))
	batched[0] = true
	f, err := vmap.Of(f, lanes, batched)
	if err != nil {
		t.Fatal(err)
	}
	return emitted{f, engine.Options{Fixed: pass.Range{From: 1, Until: len(f.In)}.List()}}
}
