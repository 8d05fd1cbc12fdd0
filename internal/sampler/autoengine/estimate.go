package autoengine

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/execute/engines"
)

// Constants of the cost model that decides whether XLA is tried on a CPU.
const (
	// minTimeRatio is a lower bound on XLA's gradient time relative to wasm's on a CPU, whose vectors are up to four
	// times as wide as WebAssembly's.
	minTimeRatio = 0.25
	// compileSeconds is the time that XLA takes to load its plugin and compile a sampler.
	compileSeconds = 3.0
	// xlaOverheadSeconds is plan.OverheadSeconds for XLA, per chain and CPU core: 0.2 µs for the 10 dimensions of eight
	// schools (docs/inference/gpus-and-tpus.md).
	xlaOverheadSeconds = 0.02e-6
	// advantage is the ratio of predicted run times below which XLA is chosen. The margin matches the model's error.
	advantage = 0.9
)

// engineChoice holds the estimates that decide between wasm and XLA on a CPU.
type engineChoice struct {
	leapfrogs                 float64   // estimated total over all chains
	waits                     float64   // waiting time of XLA's lanes, in leapfrog steps
	xlaOverhead, wasmOverhead float64   // leapfrog overhead per chain on XLA and on wasm, in seconds
	wasm                      float64   // seconds per chain and gradient, with all threads busy
	minRatio                  float64   // lower bound on XLA's time, as a fraction of that
	pack                      packSpeed // of XLA's gradient
	wasmStep                  float64   // seconds per chain and step of the whole sampler
	step                      packSpeed // the same on XLA
}

// packSpeed is the measured time per chain at a pack width.
type packSpeed struct {
	width   int
	seconds float64
}

// onWasm returns the predicted run time on wasm, in seconds.
func (c *engineChoice) onWasm() float64 { return c.leapfrogs * (c.wasm + c.wasmOverhead) }

// xlaFaster reports whether XLA wins if its gradient takes the given seconds per chain.
func (c *engineChoice) xlaFaster(gradient float64) bool {
	return compileSeconds+float64((c.leapfrogs+c.waits)*(float64(gradient)+c.xlaOverhead)) < advantage*c.onWasm()
}

// hopeless reports whether XLA loses even with its fastest possible gradient.
func (c *engineChoice) hopeless() bool { return !c.xlaFaster(c.minRatio * c.wasm) }

// whyWasm says why a run stays on wasm without a trial of XLA's sampler.
func (c *engineChoice) whyWasm() string {
	wasm := fmt.Sprintf("a gradient takes %s per chain on wasm", duration(c.wasm))
	if c.hopeless() {
		return fmt.Sprintf("%s and the run about %s: XLA would not finish sooner", wasm, duration(c.onWasm()))
	}
	return fmt.Sprintf("%s, %s in packs of %d %s", wasm, engines.XLACPU, c.pack.width, duration(c.pack.seconds))
}

// verdict reports whether XLA wins, given the times of both samplers, and why. Compilation no longer counts,
// since the trial has paid for it.
func (c *engineChoice) verdict() (xlaWins bool, why string) {
	measured := fmt.Sprintf("a step of the sampler takes %s per chain on wasm, and %s on %s in packs of %d",
		duration(c.wasmStep), duration(c.step.seconds), engines.XLACPU, c.step.width)
	return (c.leapfrogs+c.waits)*c.step.seconds < advantage*c.leapfrogs*c.wasmStep, measured
}

// duration formats seconds with three significant digits.
func duration(seconds float64) string {
	for _, u := range []struct {
		of   float64
		name string
	}{{1, "s"}, {1e-3, "ms"}, {1e-6, "µs"}} {
		if seconds >= u.of {
			return fmt.Sprintf("%.3g %s", seconds/u.of, u.name)
		}
	}
	return fmt.Sprintf("%.3g ns", seconds*1e9)
}
