// Package autoengine resolves --engine auto for a prepared run. An estimate rules XLA out where it can't win, and otherwise a
// short trial times both samplers.
package autoengine

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Choose resolves engines.Auto. It tells Config.Notice what it has measured, why a GPU stays unused, and whether the
// engine is slow on this machine.
func Choose(p *prepared.Sampler) error {
	v, err := choose(p)
	p.XLAPlan = nil // it keeps the measurements alive
	if err != nil {
		return err
	}
	adopt(p, v)
	if slow := engines.Slow(p.Engines.Main.Name()); slow != "" {
		notify(p, slow)
	}
	return nil
}

// engineVerdict is the outcome of the choice between wasm and XLA.
type engineVerdict struct {
	onXLA *prepared.Sampler // nil if the run keeps its engine
	why   string
	// obvious says that nothing was measured. A notice on every such run would be noise, unless a GPU stays idle.
	obvious bool
}

// obviously is the verdict for a run that keeps its engine without a measurement.
func obviously(why string) engineVerdict { return engineVerdict{why: why, obvious: true} }

// adopt applies a verdict, and reports it.
func adopt(p *prepared.Sampler, v engineVerdict) {
	before := p.Record()
	if v.onXLA != nil {
		*p = *v.onXLA
		p.XLAPlan = nil
	}
	var reasons []string
	if !v.obvious {
		reasons = append(reasons, v.why)
	}
	p.UnusedGPU = whyNoGPU(p, v)
	askedForCPU := p.Config.Engine != engines.Auto && p.Config.Engine != engines.XLA
	if p.UnusedGPU != "" && !askedForCPU {
		reasons = append(slices.DeleteFunc(reasons, func(why string) bool { return why == p.UnusedGPU }), "the GPU is unused: "+p.UnusedGPU)
	}
	if len(reasons) > 0 {
		notify(p, Label+p.Engines.Main.Name()+": "+strings.Join(reasons, "; "))
	}
	if after := p.Record(); after != nil && after.Summary != before.Summary {
		notify(p, prepared.PlanLabel+after.Summary)
	}
}

// hasGPU reports whether this machine has an NVIDIA GPU. Tests replace it.
var hasGPU = func() bool { return plugin.Present("cuda") }

// whyNoGPU returns plan.Plan.UnusedGPU, once the verdict has been applied.
func whyNoGPU(p *prepared.Sampler, v engineVerdict) string {
	if engines.Of(p.Engines.Main).Device || !hasGPU() {
		return ""
	}
	if given := p.Config.Engine; given != engines.Auto && given != engines.XLA {
		return "the engine " + given + " was given"
	}
	if err := xla.Built(); err != nil {
		return err.Error()
	}
	_, err := plugin.Find("cuda")
	if missing := new(plugin.MissingError); errors.As(err, &missing) {
		passedOver := strings.TrimPrefix(err.Error(), missing.Error())
		return "it needs XLA's plugin: run drey xla install cuda, or use a Python environment that has jax[cuda]" + passedOver
	} else if err != nil {
		return err.Error()
	}
	if best, _ := engines.BestPlatform(); engines.Named(xla.Prefix + best).CPU {
		return plugin.Variable + " names a plugin for CPUs"
	}
	return v.why
}

// choose moves a run with engines.Auto to XLA if a plugin is installed and a short benchmark finds it faster than wasm. It
// measures nothing without a plugin, or if wasm would finish before XLA has compiled. A run whose data exceed wasm's
// memory goes to XLA. p itself stays as it is.
func choose(p *prepared.Sampler) (engineVerdict, error) {
	platform, ok := engines.BestPlatform()
	onCPU := engines.Named(xla.Prefix + platform).CPU
	switch {
	case p.Config.Engine != engines.Auto || !ok:
		return obviously("there is no choice"), nil
	case p.HasSequentialMap():
		return obviously("the transport map has sequential solves, which suit a CPU"), nil
	case onCPU && p.UsesMap:
		return obviously("on a CPU, XLA compiles a map for longer than wasm samples with it"), nil
	case onCPU && p.Divided:
		return obviously("wasm divides the subjects among the cores"), nil
	}
	if p.Form == plan.SharedRows && !p.Facts.OutOfCore { // XLA's plan would have the rows in the chains
		if c := estimate(p, platform, workload.Estimate{Seconds: p.Facts.GradientSeconds}); c.hopeless() {
			return obviously(c.whyUntimed()), nil
		}
	} else if c := estimate(p, platform, p.Facts.Loops.Estimate(p.Run.LogDensity)); c.hopeless() {
		return obviously(whyHopeless(p, c)), nil
	}
	q, err := forXLA(p)
	if err != nil {
		return unusable(xla.Prefix+platform, err), nil
	}
	if onCPU && q.Arranged && q.Form == plan.InChains && q.Config.Chains <= fewChains {
		return obviously("XLA needs many chains to fill a CPU's vectors"), nil
	}
	gradient := q.Facts.Loops.Estimate(q.Run.LogDensity)
	c := estimate(q, platform, gradient)
	if c.hopeless() {
		return obviously(whyHopeless(q, c)), nil
	}
	if onCPU {
		c.minRatio = max(c.minRatio, gradient.Algebra/gradient.Seconds)
	}
	threads := min(q.Config.Threads(), q.Config.Chains)
	seconds, err := chain.GradientSeconds(q.Engines.Main, q.Run.Bundle, q.Run.Columns, max(1, q.Chain.Batch), threads, math.Inf(1))
	switch {
	case err == nil:
		c.wasm = seconds
	case watchdog.ErrorIn(err) != nil: // the chains may never come near the origin
		return obviously("a loop of the model may be endless, and only wasm can interrupt it"), nil
	case q.Form == p.Form: // otherwise wasm's own plan does not hold the rows in one program, and the bound stands
		eng, failure := xla.Open(platform, engines.XLAConfig(q.Config.GPUMemory))
		if failure != nil {
			return engineVerdict{}, failure
		}
		moved, failure := q.On(eng)
		return engineVerdict{onXLA: moved, why: err.Error()}, failure
	}
	if onCPU && q.Config.Chains <= fewChains && workload.IsFineGrained(q.Run.LogDensity.Body) {
		return obviously("XLA needs many chains to fill a CPU's vectors"), nil
	}
	if data := modeldata.BytesOf(q.Run.Read); onCPU && data > trialBytes && !c.hopeless() {
		why := fmt.Sprintf("with %s of data, benchmarking XLA would need many times that memory; --engine xla forces XLA", phrase.Bytes(data))
		return engineVerdict{why: why}, nil
	}
	return compare(p, q, c), nil
}

// estimate returns the cost model of a run, given the work of a gradient.
func estimate(p *prepared.Sampler, platform string, gradient workload.Estimate) *engineChoice {
	threads := float64(min(p.Config.Threads(), p.Config.Chains))
	warmup, sampling := p.Config.ExpectedTransitions()
	each := float64(p.Bundle.Manifest.Dimension) / threads
	c := &engineChoice{
		platform:     platform,
		leapfrogs:    plan.TypicalSteps * float64(p.Config.Chains) * (warmup + sampling),
		wasm:         engines.Of(p.Engines.Host).Costs.Seconds(gradient, 1) / threads,
		wasmOverhead: plan.OverheadSeconds * each,
	}
	if p.Config.Pooled() {
		c.waits = (barrierSlowdown - 1) * plan.TypicalSteps * float64(p.Config.Chains) * warmup
	}
	if c.traits().CPU {
		c.xlaOverhead, c.minRatio = xlaOverheadSeconds*each, minTimeRatio
	} else {
		fastest := c.traits().Costs
		fastest.Operation = 0 // a product of matrices is far quicker than its count, and the trial will tell
		c.xlaOverhead = plan.StepSeconds(fastest, gradient, p.Config.Chains) / float64(p.Config.Chains)
	}
	return c
}

// whyHopeless says why XLA can't win by an estimate from the chains' own program.
func whyHopeless(p *prepared.Sampler, c *engineChoice) string {
	if p.Config.UsesPasses() {
		return fmt.Sprintf("the rows are summed in passes, for which drey does not time a device; --engine %s%s uses it", xla.Prefix, c.platform)
	}
	return c.whyUntimed()
}

// compare benchmarks the sampler q on XLA against p on wasm, unless that is hopeless. On a CPU, where XLA rarely wins, the
// gradient alone is tried first, which compiles much sooner than the sampler.
func compare(p, q *prepared.Sampler, c *engineChoice) engineVerdict {
	if c.hopeless() {
		return engineVerdict{why: c.whyWasm()}
	}
	eng, err := xla.Open(c.platform, engines.XLAConfig(p.Config.GPUMemory))
	if err == nil && c.traits().CPU {
		if err = measure(q, eng, c); err == nil && !c.xlaFaster(c.pack.seconds) {
			return engineVerdict{why: c.whyWasm()}
		}
	}
	if err == nil {
		q, err = q.On(eng)
	}
	if err != nil {
		return unusable(xla.Prefix+c.platform, err)
	}
	return trySampler(p, q, c)
}

// Label begins the notice that says which engine was chosen, and why.
const Label = "engine auto: "

// fewChains is the number of chains up to which XLA is not benchmarked on a CPU for arranged rows or fine-grained programs.
// It needs many chains to fill its vectors there, and benchmarking it costs seconds and hundreds of MB.
const fewChains = 8

// trialBytes is the largest data size for which XLA is benchmarked on a CPU. It copies the data for each chain of a
// pack, and no larger model was faster there.
const trialBytes = 32 << 20

func notify(p *prepared.Sampler, line string) {
	if p.Config.Notice != nil {
		p.Config.Notice(line)
	}
}
