package plan

// This file decides whether the search for modes, the fit of a map and the check of the tails evaluate the density on a device,
// and how long a fit may keep that waiting.

import (
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/engines"
)

// Estimates. Where they decide wrongly, either choice takes about as long.
const (
	// Those stages take about gradientsPerParameter gradients for each parameter, up to hostGradients: 900 for a Gaussian
	// process with three.
	gradientsPerParameter = 300
	// The host evaluates about hostWidth of them at a time. The number of its cores must not count, since the choice changes the draws.
	hostWidth = 4
	// A byte beyond its caches takes it hostByteSeconds.
	hostByteSeconds = 1e-10
	// densityCompileSeconds are those of one program with a gradient, and transferByteSeconds of a byte to or from a device.
	densityCompileSeconds, transferByteSeconds = 4, 1e-10
)

const (
	// All lanes are computed in every call, and much of a search has one position at a time. So lanes are added until a call takes
	// widthSlowdown times as long as with one. mostLanes are the chains of a pilot.
	widthSlowdown, mostLanes = 3, 32
	// mostLaneBytes bounds what the lanes of a call read and write, and so their memory. A resource bound.
	mostLaneBytes = 4 << 30
)

// DeviceBatch describes the calls of a device that evaluates the density.
type DeviceBatch struct {
	Lanes   int
	Seconds float64 // of a call
}

// ExploresOnDevice reports whether those stages end sooner on a device with the given costs, its compilation included. gradient is
// the work of the density with its gradient.
//
// They do only where a map may be fitted: otherwise the audit's budget is a few seconds on the host. On a cluster, any worker must
// get the same bits for them, as only the host's engine does.
func ExploresOnDevice(given Config, f Facts, gradient workload.Estimate, costs engines.Costs) (_ DeviceBatch, pays bool) {
	p := &Plan{given: given, Facts: f}
	hasOpenLoops := gradient.Iteration > 0 // their cost is unknown, and no watchdog could end them
	if given.Cluster != nil || given.Series || hasOpenLoops || p.mapPossible() != nil {
		return DeviceBatch{}, false
	}
	call := func(lanes int) float64 {
		transfer := transferByteSeconds * float64(2*8*f.Dimension*lanes)
		return costs.Call + float64(transfer) + costs.Seconds(gradient, lanes)
	}
	lanes := 1
	for 2*lanes <= mostLanes && call(2*lanes) <= widthSlowdown*call(1) && float64(2*lanes)*gradient.Bytes <= mostLaneBytes {
		lanes *= 2
	}
	batch := DeviceBatch{Lanes: lanes, Seconds: call(lanes)}

	onHost := float64(max(engines.CoreCosts.Seconds(gradient, 1), hostByteSeconds*(gradient.Bytes+gradient.SharedBytes)) / hostWidth)
	onDevice := batch.Seconds / float64(min(lanes, hostWidth))
	gradients := float64(min(gradientsPerParameter*f.Dimension, hostGradients))
	return batch, gradients*(onHost-onDevice) > densityCompileSeconds
}

// besideDevice lowers the budget of a fit if the chains are on a device. That budget is a share of their gradients, but the host's own
// work on each can take far longer than a chain's whole step there. A small fit is always allowed.
func (p *Plan) besideDevice(budget int) int {
	if !p.onDevice() {
		return budget
	}
	chains := max(1, p.given.Chains)
	gradient := workload.Estimate{Seconds: p.stepSeconds(p.Facts.GradientSeconds), Kernels: fewestGradientKernels}
	ofChain := StepSeconds(engines.DeviceCosts, gradient, chains) / float64(chains)
	ofFit := p.hostSeconds(0) / hostWidth
	return min(budget, max(smallFit, int(float64(budget)*min(1, ofChain/ofFit))))
}
