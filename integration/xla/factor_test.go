package xla_test

// This file counts the kernels of a large Cholesky factorisation without a GPU.

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// launches returns the kernels and library calls that an instruction stands for. A loop counts for all its turns if their
// number is known, and otherwise once. A branch counts on its cheaper side.
func (c computations) launches(in instruction) int {
	sides := c.totals(in, c.launches)
	switch in.op {
	case "conditional":
		return slices.Min(sides)
	case "while":
		return max(1, in.turns) * (sides[0] + sides[1])
	case "fusion", "custom-call":
		return 1
	}
	return 0
}

// TestGPUFactorisation bounds the kernels in a step of NUTS for a Gaussian process of 2,000 points, and compares them with the
// estimate that plans use.
func TestGPUFactorisation(t *testing.T) {
	const chains, mostKernels, estimateFactor = 8, 1500, 1.1
	target := openTarget(t, "NVIDIA H200 141GB HBM3e")
	cfg, seed := plan.DefaultConfig(), uint64(56)
	cfg.Seed, cfg.Engine, cfg.Kernel, cfg.Chains, cfg.Batch = &seed, "xla:cuda", string(chain.NUTS), chains, chains
	j, _, err := dispatch.Manifest(cfg, largeModel(t, "gp", "1"), dispatch.DefaultClusterOptions())
	if err != nil {
		t.Fatal(err)
	}
	worker := &collector{platform: "cuda"}
	if _, err := chain.Compile(worker, j.Bundle, j.Columns, j.Config.With(chain.Packing{Batch: chains}), j.Starts); err != nil {
		t.Fatal(err)
	}
	kernels := 0
	for _, p := range worker.programs {
		if p.role() != samplerRole {
			continue
		}
		began := watchdog.CPUTime()
		program, memory := compileFor(t, target, p.module(t, "cuda"), false)
		for _, in := range program.computations["ENTRY"] {
			kernels = max(kernels, program.launches(in))
		}
		t.Logf("%.1f CPU s to compile, %d kernels, %d MiB", (watchdog.CPUTime() - began).Seconds(), kernels, memory>>20)
		if trips := program.mainLoop().cost().host; trips > 0 {
			t.Errorf("a step returns to the host %d times", trips)
		}
	}
	estimate := plan.Loops{}.Estimate(j.Bundle.LogDensity).Kernels
	if kernels > mostKernels || float64(kernels) > estimateFactor*estimate || estimate > estimateFactor*float64(kernels) {
		t.Errorf("a step has %d kernels, want at most %d and about the estimate of %v", kernels, mostKernels, estimate)
	}
}
