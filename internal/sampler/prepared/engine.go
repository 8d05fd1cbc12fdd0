package prepared

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/xla"
)

// ChooseEngine resolves engines.Auto, and warns through Config.Notice if the engine is slow on this machine.
func (p *Sampler) ChooseEngine() error {
	err := p.choose()
	if slow := engines.Slow(p.Engine.Name()); slow != "" && err == nil {
		p.notify(slow)
	}
	return err
}

// choose switches a run with engines.Auto to XLA, and sets the pack width, if a plugin is installed and a short
// benchmark finds it faster than wasm. It reports the outcome to Config.Notice. It measures nothing without a plugin,
// or if wasm would finish before XLA has compiled. A run whose data exceed wasm's memory goes to XLA.
func (p *Sampler) choose() error {
	platform, ok := accelerator()
	if p.Config.Engine != engines.Auto || !ok {
		return nil
	}
	// On a CPU, XLA compiles a map for longer than wasm samples with it.
	if (p.UsesMap && platform == "cpu") || p.HasSequentialMap() {
		return nil
	}
	if platform == "cpu" && p.arranged && p.Form == plan.InChains && (p.divided || p.Config.Chains <= fewChains) {
		return nil
	}
	threads := min(p.Config.Threads(), p.Config.Chains)
	warmup, sampling := p.Config.ExpectedTransitions()
	c := engineChoice{platform: platform, leapfrogs: plan.TypicalSteps * float64(p.Config.Chains) * (warmup + sampling)}
	each := float64(p.Bundle.Manifest.Dimension) / float64(threads)
	c.wasmOverhead = plan.OverheadSeconds * each
	if p.Config.Pooled() {
		c.waits = (barrierSlowdown - 1) * plan.TypicalSteps * float64(p.Config.Chains) * warmup
	}
	if platform == "cpu" {
		c.xlaOverhead, c.minRatio = xlaOverheadSeconds*each, minTimeRatio
	} else {
		c.xlaOverhead = plan.DeviceStepSeconds / float64(p.Config.Chains)
	}
	most := workOf(p.Run.LogDensity.Body)
	bound := most.seconds(p.Facts.Loops)
	if c.wasm = bound / float64(threads); c.hopeless() {
		return nil // stay quiet: a notice on every short run would be noise
	}
	if platform == "cpu" {
		c.minRatio = max(c.minRatio, most.algebra/bound)
	}
	var err error
	if c.wasm, err = chain.GradientSeconds(p.Engine, p.Run.Bundle, p.Run.Columns, max(1, p.Chain.Batch), threads, math.Inf(1)); err != nil {
		if watchdog.ErrorIn(err) != nil { // the chains may never come near the origin, and wasm can interrupt them
			return nil
		}
		name := xla.Prefix + platform
		return p.use(platform, fmt.Sprintf(EngineLabel+"%s: %v", name, err))
	}
	if platform == "cpu" && p.Config.Chains <= fewChains && isFineGrained(p.Run.LogDensity.Body) {
		return nil
	}
	if data := bytesOf(p.Run.Read); platform == "cpu" && data > trialBytes && !c.hopeless() {
		p.notify(fmt.Sprintf(EngineLabel+"wasm: with %s of data, benchmarking XLA would need many times that memory; --engine xla forces XLA", phrase.Bytes(data)))
		return nil
	}
	p.compare(&c)
	return nil
}

// compare benchmarks XLA unless it is hopeless. On a CPU, where it rarely wins, the gradient alone is tried first, which
// compiles much sooner than the sampler.
func (p *Sampler) compare(c *engineChoice) {
	if c.hopeless() {
		p.notify(c.whyWasm())
		return
	}
	eng, err := xla.Open(c.platform, engines.XLAConfig(p.Config.GPUMemory))
	if err == nil && c.platform == "cpu" {
		if err = p.measure(eng, c); err == nil && !c.xlaFaster(c.pack.seconds) {
			p.notify(c.whyWasm())
			return
		}
	}
	if err != nil {
		p.notify(unusable(xla.Prefix+c.platform, err))
		return
	}
	p.trySampler(eng, c)
}

// EngineLabel begins the notice that says which engine was chosen, and why.
const EngineLabel = "engine auto: "

// fewChains is the number of chains up to which XLA is not benchmarked on a CPU for arranged rows or fine-grained programs.
// It needs many chains to fill its vectors there, and benchmarking it costs seconds and hundreds of MB.
const fewChains = 8

// trialBytes is the largest data size for which XLA is benchmarked on a CPU. It copies the data for each chain of a
// pack, and no larger model was faster there.
const trialBytes = 32 << 20

// maxFirstCallRatio bounds how much slower than wasm XLA's first gradient, which warms up memory and threads, may be
// for the benchmark to continue.
const maxFirstCallRatio = 5

// measure times XLA's gradient with the pack width that an XLA run would use.
func (p *Sampler) measure(eng engine.Engine, c *engineChoice) error {
	width, _ := p.batchOn(eng)
	threads := min(p.Config.Threads(), (p.Config.Chains+width-1)/width)
	seconds, err := chain.GradientSeconds(eng, p.Run.Bundle, p.Run.Columns, width, threads, maxFirstCallRatio*float64(threads)*c.wasm)
	c.pack = packSpeed{width, seconds}
	return err
}

// use switches the run to an XLA engine.
func (p *Sampler) use(platform, why string) error {
	eng, err := xla.Open(platform, engines.XLAConfig(p.Config.GPUMemory))
	if err != nil {
		return err
	}
	q, err := p.on(eng)
	if err != nil {
		return err
	}
	*p = *q
	p.notify(why)
	return nil
}

func (p *Sampler) notify(line string) {
	if p.Config.Notice != nil {
		p.Config.Notice(line)
	}
}
