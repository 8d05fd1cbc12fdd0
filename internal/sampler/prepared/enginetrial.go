package prepared

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// offerXLAPlan sets xlaPlan. A run whose engine is left to drey is planned for wasm, so that a plugin changes nothing unless
// the run moves to it. But the forms that divide a gradient among cores are slow on XLA, which therefore gets a second
// plan from the same measurements. It is made only if the run is long enough for a trial.
func (b *builder) offerXLAPlan() error {
	if _, ok := accelerator(); !ok || b.given.Engine != engines.Auto || b.given.Cluster != nil {
		return nil
	}
	starts := slices.Clone(b.Starts) // build changes them
	b.xlaPlan = func() (*Sampler, error) {
		facts := b.facts
		facts.XLATrial = true
		second, err := plan.Decide(b.given, facts)
		isSame := second.Form == b.Form && !b.divided
		if err != nil || second.Next != plan.Nothing || isSame { // what the measurements had opened is closed by now
			return b.Sampler, nil
		}
		x := *b
		x.Sampler = new(*b.Sampler)
		x.Plan, x.Starts, x.wholeBatches = second, slices.Clone(starts), true
		x.xlaPlan, x.arranged, x.divided = nil, false, false
		if len(b.given.Transport.Text) == 0 { // a flow's density is not arranged
			x.inChains = x.arrangeRows
		}
		if err := x.build(); err != nil {
			return nil, err
		}
		x.Run.Manifest.Modes = b.Run.Manifest.Modes
		return x.Sampler, x.configureChains()
	}
	return nil
}

// forXLA returns the sampler that is tried on XLA, which may be p itself. Its engine is still wasm.
func (p *Sampler) forXLA() (*Sampler, error) {
	if p.xlaPlan == nil {
		return p, nil
	}
	return p.xlaPlan()
}

// trySampler compiles a sampler with an XLA engine, and times it against p on wasm. If XLA cannot compile or run it, wasm
// wins. XLA keeps compiled programs on disk, so the run does not compile them again.
func (p *Sampler) trySampler(trial *Sampler, c *engineChoice) engineVerdict {
	step, err := trial.stepSeconds()
	if err != nil {
		return unusable(trial.Engines.Main.Name(), err)
	}
	if c.wasmStep, err = p.stepSeconds(); err != nil {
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

// on returns a copy of the sampler for an XLA engine.
func (p *Sampler) on(eng engine.Engine) (*Sampler, error) {
	q := *p
	q.Engines.Main, q.Plan = eng, p.OnXLA()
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
		program, err := chain.CompileToFit(p.Engines.Main, chain.Inputs{Bundle: p.Run.Bundle, Columns: p.Run.Columns, Starts: p.Starts}, p.Chain, p.Slots())
		if err != nil {
			return err
		}
		seconds, err = program.StepSeconds(p.Starts, p.Slots())
		return errors.Join(err, program.Close())
	})
	return seconds, err
}
