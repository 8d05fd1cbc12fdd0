package prepared

// This file gives a run on a GPU or TPU the programs and the blocks that suit one.

import (
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// A block ends with all chains waiting for the slowest, and with their states crossing to the host. On a device it therefore has
// deviceRows draws of each chain if they fit in maxDeviceBytes, and more within deviceBytes.
const (
	deviceRows     = 32
	deviceBytes    = 64 << 20
	maxDeviceBytes = 256 << 20
)

// suitEngine calls suitDevice if the chains of a local run are on one.
func (p *Sampler) suitEngine() error {
	if !engines.OnDevice(p.Engines.Main) {
		return nil
	}
	return p.suitDevice()
}

// suitDevice takes back the order and the parts that the rows and subjects have for a CPU's cores. A device would launch
// kernels for each part, and its compiler joins the parts of a matrix again in every step. The work on the host, which
// comes before, keeps them.
func (p *Sampler) suitDevice() error {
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

// drawSeconds returns a rough upper bound on the time of a transition of a pack.
func (p *Sampler) drawSeconds(width int, onDevice bool) float64 {
	step := p.GradientSeconds() * float64(width)
	if onDevice && !usesPasses(p.Config) { // the host drives a pass, shard by shard
		step = plan.DeviceStepSeconds + step/blockSpeedup
	}
	return plan.TypicalSteps * step
}

// blockSpeedup is a lower bound on a device's speed, as a multiple of the bound on wasm. It is a tenth of the plan's
// estimate, for cards with slow f64: a block that takes too long delays checkpoints, and one that is too short costs little.
const blockSpeedup = 100

// deviceBlockRows returns the most draws of each chain in a device's block, given the bytes of a draw of all chains.
func deviceBlockRows(rowBytes int) int {
	rows := max(min(deviceRows, maxDeviceBytes/rowBytes), deviceBytes/rowBytes)
	return min(max(rows, 1), packRows)
}
