package autoengine

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// trySampler compiles a sampler with an XLA engine, and times it against p on wasm. If XLA cannot compile or run it, wasm
// wins.
func trySampler(p, trial *prepared.Sampler, c *engineChoice) engineVerdict {
	step, err := stepSeconds(trial)
	if err != nil {
		return unusable(trial.Engines.Main.Name(), err)
	}
	if c.wasmStep, err = stepSeconds(p); err != nil {
		return engineVerdict{onXLA: trial, why: err.Error()}
	}
	c.step = packSpeed{trial.Batch, step}
	faster, why := c.verdict()
	if faster {
		return engineVerdict{onXLA: trial, why: why}
	}
	return engineVerdict{why: why}
}

// unusable is the verdict on an XLA engine that fails.
func unusable(name string, why error) engineVerdict {
	return engineVerdict{why: fmt.Sprintf("%s cannot run this model here: %v", name, why)}
}

// compile compiles the sampler as a worker would, and passes it to use. XLA keeps compiled programs on disk, so the run does not
// compile them again.
func compile(p *prepared.Sampler, use func(*chain.Program) error) error {
	return chain.Guard(func() error {
		program, err := chain.CompileToFit(p.Engines.Main, chain.Inputs{Bundle: p.Run.Bundle, Columns: p.Run.Columns, Starts: p.Starts}, p.Chain, p.Slots())
		if err != nil {
			return err
		}
		return errors.Join(use(program), program.Close())
	})
}

// stepSeconds returns the sampler's time per chain and leapfrog step.
func stepSeconds(p *prepared.Sampler) (seconds float64, err error) {
	err = compile(p, func(program *chain.Program) (err error) {
		seconds, err = program.StepSeconds(p.Starts, p.Slots())
		return err
	})
	return seconds, err
}

// maxFirstCallRatio bounds how much slower than wasm XLA's first gradient, which warms up memory and threads, may be
// for the benchmark to continue.
const maxFirstCallRatio = 5

// measure times XLA's gradient with the pack width that an XLA run would use.
func measure(p *prepared.Sampler, eng engine.Engine, c *engineChoice) error {
	width, _ := p.BatchOn(eng)
	threads := min(p.Config.Threads(), (p.Config.Chains+width-1)/width)
	seconds, err := chain.GradientSeconds(eng, p.Run.Bundle, p.Run.Columns, width, threads, maxFirstCallRatio*float64(threads)*c.wasm)
	c.pack = packSpeed{width, seconds}
	return err
}
