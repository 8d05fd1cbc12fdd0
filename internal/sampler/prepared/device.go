package prepared

// This file gives a run on a GPU or TPU the programs that suit one.

import (
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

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
	if !p.arranged || p.Form != plan.InChains {
		return nil
	}
	p.arranged = false
	p.divided = false
	modes := p.Run.Manifest.Modes
	if err := p.sample(p.whole); err != nil {
		return err
	}
	p.Run.Manifest.Modes = modes
	return nil
}
