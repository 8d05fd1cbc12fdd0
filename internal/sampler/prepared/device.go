package prepared

// This file gives a run on XLA, and on a GPU or TPU, the plan and the programs that suit it.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// A Chooser returns the engine of a run, or nil for wasm. It gets the sampler before any measurement, with the plan that would
// apply if they found nothing. The run then goes on as if the settings had named that engine.
type Chooser func(traced *Sampler) engine.Engine

// chooseEngine asks the Chooser, once the facts that don't depend on the engine are known.
func (b *builder) chooseEngine() {
	if b.choose == nil {
		return
	}
	traced := *b.Sampler
	traced.Plan, _ = plan.Decide(b.given, b.facts) // decide reports the error
	if eng := b.choose(&traced); eng != nil {
		b.Engines = engines.SetOf(eng)
	}
}

// suitEngine calls SuitDevice if the chains of a local run are on one.
func (p *Sampler) suitEngine() error {
	if !engines.OnDevice(p.Engines.Main) {
		return nil
	}
	return p.SuitDevice()
}

// SuitDevice takes back the order and the parts that the rows and subjects have for a CPU's cores. A device would launch
// kernels for each part, and its compiler joins the parts of a matrix again in every step. The work on the host, which
// comes before, keeps them.
func (p *Sampler) SuitDevice() error {
	if !p.Arranged || p.Form != plan.InChains {
		return nil
	}
	p.Arranged = false
	p.Divided = false
	modes := p.Run.Manifest.Modes
	if err := p.sample(p.whole); err != nil {
		return err
	}
	p.Run.Manifest.Modes = modes
	return nil
}

// offerXLAPlan sets XLAPlan, if the only plugin is for CPUs. A run whose engine is left to drey is planned for wasm, so that the plugin
// changes nothing unless the run moves to it. But shared rows are slow on XLA, which therefore gets a second plan from the same
// measurements. It is made only if the run is long enough for a trial.
func (b *builder) offerXLAPlan() error {
	if platform, _ := engines.BestPlatform(); platform != "cpu" || b.given.Engine != engines.Auto || b.given.Cluster != nil || b.choose != nil {
		return nil
	}
	starts := slices.Clone(b.Starts) // build changes them
	b.XLAPlan = func() (*Sampler, error) {
		facts := b.facts
		facts.XLATrial = true
		second, err := plan.Decide(b.given, facts)
		isSame := second.Form == b.Form && !b.Divided
		if err != nil || second.Next != plan.Nothing || isSame { // what the measurements had opened is closed by now
			return b.Sampler, nil
		}
		x := *b
		x.Sampler = new(*b.Sampler)
		x.Plan, x.Starts, x.wholeBatches = second, slices.Clone(starts), true
		x.XLAPlan, x.Arranged, x.Divided = nil, false, false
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

// On returns a copy of the sampler for XLA on a CPU.
func (p *Sampler) On(eng engine.Engine) *Sampler {
	q := *p
	q.Engines.Main, q.Plan = eng, p.OnXLA()
	q.Chain.HalveSteps = q.Config.HalveSteps
	q.setBatch()
	return &q
}
