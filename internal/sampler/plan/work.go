package plan

// This file estimates the time of a whole run on a device or on this machine's cores, for --engine auto. Unlike the bounds in
// cost.go, these are typical times.

import (
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/settings"
)

// Estimates. The measurements are in bench/gpu/records/fit.jsonl.
const (
	// The search for modes, the fit of a map and the checks take as long as stageGradients of the chains. Measured: 360 for
	// logistic, 3,700 for crossed, and more for tennis, whose gradient is quick.
	stageGradients = 1000
	// A device evaluates stageLanes positions of theirs in a call, once it has spent stageCompileSeconds on their programs.
	stageLanes, stageCompileSeconds = 4, 2

	// serialShare of a gradient stays on its chain's core, however many idle ones help. Measured: four chains of tennis,
	// crossed and logistic run about nine times as fast on 16 cores as on one.
	serialShare = 0.25

	// BarrierSlowdown is the factor by which pooled warmup slows a pack, whose lanes wait for the longest trajectories
	// at the end of each window. It is the geometric mean of 1.6, 2.1 and 8.3, measured on radon, linear-regression and
	// mixture with 64 chains.
	BarrierSlowdown = 3

	// A subsample has typicalSubsample rows until its size is known, and checkedShare of its draws read all rows.
	typicalSubsample, checkedShare = 1000, 0.03
	// A fit that ends once its loss has converged takes about typicalFitSteps.
	typicalFitSteps = 1000
)

// work is what one chain of a run is expected to compute.
type work struct {
	steps      float64 // leapfrog steps, or those of an optimiser
	gradients  float64 // of all rows, or as many rows in subsamples
	f32Share   float64 // of the gradients
	mapSeconds float64 // a bound on what a transport map adds to a step
	loopSteps  float64 // and the iterations of its sequential loops
}

// expectedWork describes a plan at any stage: a map that is still to be fitted counts as a typical one. Warmup counts
// warmupWeight times.
func (p *Plan) expectedWork(warmupWeight float64) (w work) {
	c, f := &p.Config, &p.Facts
	warmup, sampling := c.ExpectedTransitions()
	transitions := float64(warmupWeight*warmup) + sampling
	fit := f.Maps[p.Attempt]
	switch trait := c.Traits().Likelihood; {
	case c.IsVariational():
		steps := f.Fit.Steps
		if p.given.Fit.Steps == 0 {
			steps = min(steps, typicalFitSteps)
		}
		w.steps = float64(steps)
		w.gradients = w.steps * float64(max(1, f.Fit.Particles))
	case trait == settings.SurrogateLikelihood:
		w.steps = TypicalSteps * transitions * float64(max(1, c.Transitions))
		w.gradients = sampling
	case trait == settings.SubsampledLikelihood:
		w.steps = TypicalSteps * transitions
		w.gradients = float64(w.steps*p.subsampleShare()) + float64(checkedShare*sampling)
	case p.UsesMap && fit != nil:
		w = work{steps: fit.Steps * transitions, mapSeconds: fit.Seconds, loopSteps: float64(fit.LoopSteps)}
		w.gradients = w.steps
	case p.UsesMap || isPending(p.noMap):
		w.steps = underMap.steps * sampling
		w.gradients = w.steps
	default:
		w.steps = max(TypicalSteps, p.nutsSteps()) * transitions
		w.gradients = w.steps
	}
	if c.StepPrecision == settings.StepsF32 || (isPending(p.noMap) && p.MayStepInF32()) {
		w.f32Share = 1 - 1/underMap.steps // each draw ends with a pass in f64
	}
	if !f.F64 {
		w.f32Share = 1
	}
	return w
}

// subsampleShare returns the share of the rows that a gradient of hmcecs reads.
func (p *Plan) subsampleShare() float64 {
	_, text, _ := strings.Cut(p.Config.Subsample, "=")
	size, err := strconv.Atoi(text)
	if err != nil {
		size = typicalSubsample
	}
	return min(1, float64(size)/float64(max(1, p.Facts.Rows)))
}

// Times are those of a run's parts on one engine, in seconds.
type Times struct {
	Stages float64 // the search for modes, the fit of a map and the checks
	Chains float64 // warmup and sampling
}

// TimesOnCores estimates them for wasm. divisible says that idle cores can help with a gradient.
func (p *Plan) TimesOnCores(divisible bool) Times {
	host := p.replanned(func(f *Facts) { f.XLA, f.Device, f.HoldsRows = false, false, false })
	c, f := &host.Config, &host.Facts
	w := host.expectedWork(1)
	busy := float64(min(c.Chains, c.Threads()))
	gradient := engines.CoreCosts.Seconds(f.Gradient, 1)
	if divisible {
		gradient *= serialShare + (1-serialShare)*busy/float64(c.Threads())
	}
	step := float64(OverheadSeconds*float64(f.Dimension)) + engines.CoreCosts.Seconds(workload.Estimate{Seconds: w.mapSeconds}, 1)
	t := Times{Chains: (float64(w.steps*step) + float64(w.gradients*gradient)) * float64(c.Chains) / busy}
	if !c.IsVariational() {
		t.Stages = stageGradients * gradient / busy
	}
	return t
}

// TimesOnDevice estimates them for a device, without opening it or compiling the chains. Its stages stay on the host, where they take
// hostStages, if that is sooner.
func (p *Plan) TimesOnDevice(costs engines.Costs, hostStages float64) Times {
	device := p.replanned(func(f *Facts) {
		f.XLA, f.Device, f.HoldsRows = true, true, true
		f.DeviceCosts = costs
	})
	c, f := &device.Config, &device.Facts
	warmupWeight := 1.0
	if c.Pooled() && !c.Traits().Lockstep {
		warmupWeight = BarrierSlowdown
	}
	w := device.expectedWork(warmupWeight)
	arithmetic := f.Gradient
	arithmetic.Kernels = 0 // a subsample or an expansion launches about as many in each step
	inF32, inF64 := costs.InF32().Seconds(arithmetic, c.Chains), costs.Seconds(arithmetic, c.Chains)
	gradient := float64(w.f32Share*inF32) + float64((1-w.f32Share)*inF64)
	rest := workload.Estimate{
		Seconds: device.stepSeconds(w.mapSeconds),
		Kernels: f.Gradient.Kernels + float64(loopKernels*w.loopSteps),
	}
	calls := float64(stageGradients / stageLanes * (costs.Call + costs.Seconds(f.Gradient, stageLanes)))
	return Times{
		Stages: min(hostStages, stageCompileSeconds+calls),
		Chains: float64(w.steps*StepSeconds(costs, rest, c.Chains)) + float64(w.gradients*gradient),
	}
}

// replanned returns the plan that the measurements so far would give for another engine.
func (p *Plan) replanned(change func(*Facts)) *Plan {
	f := p.Facts
	change(&f)
	other, _ := Decide(p.given, f) // a plan that fails there fails when it is executed, with its own error
	return &other
}

// nutsSteps returns the leapfrog steps of a transition where no map is found.
func (p *Plan) nutsSteps() float64 {
	return min(math.Round(nutsStepsFactor*math.Cbrt(float64(p.Facts.Dimension))), nutsMaxSteps)
}
