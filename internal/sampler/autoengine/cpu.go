package autoengine

// This file chooses between wasm and XLA on a CPU.

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// fewChains is the number of chains up to which XLA is not benchmarked on a CPU for arranged rows or fine-grained programs.
// It needs many chains to fill its vectors there, and benchmarking it costs seconds and hundreds of MB.
const fewChains = 8

// trialBytes is the largest data size for which XLA is benchmarked on a CPU. It copies the data for each chain of a
// pack, and no larger model was faster there.
const trialBytes = 32 << 20

// chooseOnCPU moves a run with engines.Auto to XLA if the plugin for CPUs is installed and a short benchmark finds it faster than
// wasm. It measures nothing without the plugin, or if wasm would finish before XLA has compiled. A run whose data exceed wasm's
// memory goes to XLA. p itself stays as it is.
func chooseOnCPU(p *prepared.Sampler) (engineVerdict, error) {
	const tooShort = "the run is too short to repay compilation"
	switch {
	case p.XLAPlan == nil:
		return obviously("there is no choice"), nil
	case p.UsesMap:
		return obviously("on a CPU, XLA compiles a map for longer than wasm samples with it"), nil
	case p.Divided:
		return obviously("wasm divides the subjects among the cores"), nil
	}
	seconds := p.Facts.Loops.Estimate(p.Run.LogDensity).Seconds
	if p.Form == plan.SharedRows && !p.Facts.OutOfCore { // XLA's plan would have the rows in the chains
		seconds = p.Facts.GradientSeconds
	}
	if estimate(p, seconds).hopeless() {
		return obviously(tooShort), nil
	}
	q, err := p.XLAPlan()
	if err != nil {
		return unusable(engines.XLACPU, err), nil
	}
	if q.Arranged && q.Form == plan.InChains && q.Config.Chains <= fewChains {
		return obviously("XLA needs many chains to fill a CPU's vectors"), nil
	}
	gradient := q.Facts.Loops.Estimate(q.Run.LogDensity)
	c := estimate(q, gradient.Seconds)
	if c.hopeless() {
		return obviously(tooShort), nil
	}
	c.minRatio = max(c.minRatio, gradient.Algebra/gradient.Seconds)
	threads := min(q.Config.Threads(), q.Config.Chains)
	seconds, err = chain.GradientSeconds(q.Engines.Main, q.Run.Bundle, q.Run.Columns, max(1, q.Chain.Batch), threads, math.Inf(1))
	switch {
	case err == nil:
		c.wasm = seconds
	case watchdog.ErrorIn(err) != nil: // the chains may never come near the origin
		return obviously("a loop of the model may be endless, and only wasm can interrupt it"), nil
	case q.Form == p.Form: // otherwise wasm's own plan does not hold the rows in one program, and the bound stands
		eng, failure := xla.Open("cpu", engines.XLAConfig(q.Config.GPUMemory))
		if failure != nil {
			return engineVerdict{}, failure
		}
		return engineVerdict{onXLA: q.On(eng), why: err.Error()}, nil
	}
	if q.Config.Chains <= fewChains && workload.IsFineGrained(q.Run.LogDensity.Body) {
		return obviously("XLA needs many chains to fill a CPU's vectors"), nil
	}
	if data := modeldata.BytesOf(q.Run.Read); data > trialBytes && !c.hopeless() {
		why := fmt.Sprintf("with %s of data, benchmarking XLA would need many times that memory; --engine xla forces XLA", phrase.Bytes(data))
		return engineVerdict{why: why}, nil
	}
	return compare(p, q, c), nil
}

// estimate returns the cost model of a run, given the bound on the time of a gradient.
func estimate(p *prepared.Sampler, gradientSeconds float64) *engineChoice {
	threads := float64(min(p.Config.Threads(), p.Config.Chains))
	warmup, sampling := p.Config.ExpectedTransitions()
	each := float64(p.Bundle.Manifest.Dimension) / threads
	c := &engineChoice{
		leapfrogs:    plan.TypicalSteps * float64(p.Config.Chains) * (warmup + sampling),
		wasm:         gradientSeconds / threads,
		wasmOverhead: plan.OverheadSeconds * each,
		xlaOverhead:  xlaOverheadSeconds * each,
		minRatio:     minTimeRatio,
	}
	if p.Config.Pooled() {
		c.waits = (plan.BarrierSlowdown - 1) * plan.TypicalSteps * float64(p.Config.Chains) * warmup
	}
	return c
}

// compare benchmarks the sampler q on XLA against p on wasm, unless that is hopeless. XLA rarely wins, so the gradient alone is
// tried first, which compiles much sooner than the sampler.
func compare(p, q *prepared.Sampler, c *engineChoice) engineVerdict {
	if c.hopeless() {
		return engineVerdict{why: c.whyWasm()}
	}
	eng, err := xla.Open("cpu", engines.XLAConfig(p.Config.GPUMemory))
	if err == nil {
		err = measure(q, eng, c)
	}
	if err != nil {
		return unusable(engines.XLACPU, err)
	}
	if !c.xlaFaster(c.pack.seconds) {
		return engineVerdict{why: c.whyWasm()}
	}
	return trySampler(p, q.On(eng), c)
}
