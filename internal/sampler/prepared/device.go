package prepared

// This file gives a run on a GPU or TPU the programs and the blocks that suit one.

import (
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/rows/pass"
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
	costs := engines.DeviceCosts
	switch {
	case !onDevice:
	case usesPasses(p.Config): // the host drives a pass, with a call for each shard
		step += float64(costs.Call * float64(p.Facts.Rows/pass.ShardRows))
	default:
		costs.Byte *= slowCard
		costs.Operation *= slowCard
		step = plan.StepSeconds(costs, p.Facts.Loops.Estimate(p.Run.LogDensity), width)
	}
	return plan.TypicalSteps * step
}

// slowCard is how much slower the memory and the f64 arithmetic of a consumer's card may be. A block that takes too long delays
// checkpoints, and one that is too short costs little.
const slowCard = 10

// deviceBlockRows returns the most draws of each chain in a device's block, given the bytes of a draw of all chains.
func deviceBlockRows(rowBytes int) int {
	rows := max(min(deviceRows, maxDeviceBytes/rowBytes), deviceBytes/rowBytes)
	return min(max(rows, 1), packRows)
}
