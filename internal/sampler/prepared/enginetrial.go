package prepared

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/engine"
)

// trySampler compiles the run's sampler for an XLA engine, times it against wasm's, and switches the run if it is
// faster. If XLA cannot compile or run it, the run stays on wasm and the notice says why. XLA keeps compiled programs on
// disk, so the run does not compile them again.
func (p *Sampler) trySampler(eng engine.Engine, c *engineChoice) {
	trial, err := p.on(eng)
	var step float64
	if err == nil {
		step, err = trial.stepSeconds()
	}
	if err != nil {
		p.notify(unusable(eng.Name(), err))
		return
	}
	if c.wasmStep, err = p.stepSeconds(); err != nil {
		*p = *trial
		p.notify(fmt.Sprintf(EngineLabel+"%s: %v", eng.Name(), err))
		return
	}
	c.step = packSpeed{trial.Batch, step}
	faster, why := c.verdict()
	if faster {
		*p = *trial
	}
	p.notify(why)
}

// unusable is the notice for an XLA engine that fails.
func unusable(name string, why error) string {
	return fmt.Sprintf(EngineLabel+"wasm, because %s cannot run this model here: %v", name, why)
}

// on returns a copy of the sampler for an XLA engine.
func (p *Sampler) on(eng engine.Engine) (*Sampler, error) {
	q := *p
	q.Engine, q.Plan = eng, p.OnXLA()
	q.Chain.HalveSteps = q.Config.HalveSteps
	if err := q.suitEngine(); err != nil {
		return nil, err
	}
	q.setBatch()
	return &q, nil
}

// stepSeconds compiles the sampler as a worker would, and returns its time per chain and leapfrog step.
func (p *Sampler) stepSeconds() (seconds float64, err error) {
	err = chain.Guard(func() (err error) {
		program, err := chain.CompileToFit(p.Engine, chain.Inputs{Bundle: p.Run.Bundle, Columns: p.Run.Columns, Starts: p.Starts}, p.Chain, p.Slots())
		if err != nil {
			return err
		}
		seconds, err = program.StepSeconds(p.Starts, p.Slots())
		return errors.Join(err, program.Close())
	})
	return seconds, err
}

// Slots returns how many packs a local run advances at once: one per device, or else one per thread.
func (p *Sampler) Slots() int {
	if n := engine.DevicesOf(p.Engine).Count; n > 0 {
		return min(n, p.Packs())
	}
	return min(p.Config.Threads(), p.Packs())
}
