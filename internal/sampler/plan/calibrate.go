package plan

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/engine/xla"
)

// ChooseEngine takes the engine of a run of engines.Auto, and tells Config.Notice where it is a slow one.
func (p *Plan) ChooseEngine() error {
	err := p.choose()
	if slow := engines.Slow(p.Engine.Name()); slow != "" && err == nil {
		p.notify(slow)
	}
	return err
}

// choose takes XLA for a run of engines.Auto, and sets the width of packs, where a plugin of its is here and is faster than wasm by
// a short measurement, which Config.Notice is told of. Without a plugin nothing is measured, nor for a run that wasm has done
// before XLA has compiled. A run that wasm can't hold, whose data pass its memory, is XLA's.
func (p *Plan) choose() error {
	platform, ok := accelerator()
	if p.Config.Engine != engines.Auto || !ok {
		return nil
	}
	threads := min(p.Config.Threads(), p.Config.Chains)
	c := choice{platform: platform, leapfrogs: typicalLeapfrogs * float64(p.Config.Chains) * (float64(p.Config.Warmup) + float64(p.Config.Draws)*float64(p.Config.Thin))}
	each := float64(p.Bundle.Manifest.Dimension) / float64(threads)
	c.own = ownSeconds * each
	if p.Config.pooled() {
		c.waits = (waiting - 1) * typicalLeapfrogs * float64(p.Config.Chains) * float64(p.Config.Warmup)
	}
	if platform == "cpu" {
		c.rest, c.least = restSeconds*each, leastShare
	}
	if most, ok := workOf(p.Run.LogDensity.Body); ok {
		if c.wasm = most.all / float64(threads); c.hopeless() {
			return nil // nobody who has a plugin wants to hear of it at each short run
		}
		if platform == "cpu" {
			c.least = max(c.least, most.algebra/most.all)
		}
	}
	var err error
	if c.wasm, err = chain.GradientSeconds(p.Engine, p.Run.Bundle, p.Run.Columns, max(1, p.Chain.Batch), threads, math.Inf(1)); err != nil {
		name := xla.Prefix + platform
		return p.use(platform, p.Config.batch(name, p.Run.Read), fmt.Sprintf("engine auto: %s: %v", name, err))
	}
	if data := bytesOf(p.Run.Read); platform == "cpu" && data > trialBytes && !c.hopeless() {
		p.notify(fmt.Sprintf("engine auto: wasm: with %s of data a trial of XLA would take it many times their memory; --engine xla takes XLA", phrase.Bytes(data)))
		return nil
	}
	if !c.hopeless() {
		if err := p.measure(&c); err != nil {
			p.notify(fmt.Sprintf("engine auto: wasm: %s%s does not work here: %v", xla.Prefix, platform, err))
			return nil
		}
	}
	width, why := c.winner()
	if width == 0 {
		p.notify(why)
		return nil
	}
	return p.use(platform, width, why)
}

// trialBytes are the most data that XLA is tried with on a processor: it has copies for each chain of a pack, and no model with more was
// faster there (docs/benchmarks.md).
const trialBytes = 32 << 20

// slowFirst is how much slower than wasm's XLA's first call of a gradient may be, which finds memory and wakes threads, for
// others to be worth their time.
const slowFirst = 5

// measure times XLA's gradients in the packs of a run that asks for XLA.
func (p *Plan) measure(c *choice) error {
	eng, err := xla.Open(c.platform, xla.Config{GPUMemory: p.Config.GPUMemory})
	if err != nil {
		return err
	}
	width := p.Config.batch(eng.Name(), p.Run.Read)
	threads := min(p.Config.Threads(), (p.Config.Chains+width-1)/width)
	seconds, err := chain.GradientSeconds(eng, p.Run.Bundle, p.Run.Columns, width, threads, slowFirst*float64(threads)*c.wasm)
	c.pack = packSpeed{width, seconds}
	return err
}

// use takes one of XLA's engines for the run.
func (p *Plan) use(platform string, width int, why string) error {
	eng, err := xla.Open(platform, xla.Config{GPUMemory: p.Config.GPUMemory})
	if err != nil {
		return err
	}
	p.Engine, p.Config.Batch = eng, width
	p.resolve("halve-steps") // its default depends on the engine
	p.Chain.HalveSteps = p.Config.HalveSteps
	p.setBatch()
	p.notify(why)
	return nil
}

func (p *Plan) notify(line string) {
	if p.Config.Notice != nil {
		p.Config.Notice(line)
	}
}
