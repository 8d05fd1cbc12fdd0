package plan

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/engine/xla"
	"github.com/drey-sampler/drey/pkg/engine/xla/plugin"
)

// Constants of the cost model that chooses an engine.
const (
	// typicalLeapfrogs is the length of a NUTS trajectory of depth 3; the built-in models average 3 to 10. Other
	// lengths affect both engines equally.
	typicalLeapfrogs = 7
	// barrierSlowdown is the factor by which pooled warmup slows a pack, whose lanes wait for the longest trajectories
	// at the end of each window. It is the geometric mean of 1.6, 2.1 and 8.3, measured on radon, linear-regression and
	// mixture with 64 chains.
	barrierSlowdown = 3
	// minTimeRatio is a lower bound on XLA's gradient time relative to wasm's on a CPU, whose vectors are up to four
	// times as wide as WebAssembly's.
	minTimeRatio = 0.25
	// compileSeconds is the time that XLA takes to load its plugin and compile a sampler (docs/benchmarks.md).
	compileSeconds = 3.0
	// xlaOverheadSeconds and wasmOverheadSeconds are the cost of a leapfrog step apart from the gradient, per
	// dimension, chain and CPU core: 0.2 and 0.1 µs for the 10 dimensions of eight schools
	// (docs/inference/gpus-and-tpus.md, docs/benchmarks.md). GPUs and TPUs have no such term, since a few kernel
	// launches serve a whole pack.
	xlaOverheadSeconds  = 0.02e-6
	wasmOverheadSeconds = 0.01e-6
	// advantage is the ratio of predicted run times below which XLA is chosen. The margin matches the model's error.
	advantage = 0.9
)

// engineChoice holds the estimates that decide between wasm and an XLA platform.
type engineChoice struct {
	leapfrogs                 float64 // estimated total over all chains
	waits                     float64 // waiting time of XLA's lanes, in leapfrog steps
	platform                  string
	xlaOverhead, wasmOverhead float64 // leapfrog overhead per chain on XLA and on wasm, in seconds
	wasm                      float64 // seconds per chain and gradient, with all threads busy
	minRatio                  float64 // lower bound on XLA's time, as a fraction of that
	pack                      packSpeed
}

// packSpeed is the measured time per chain and gradient at a pack width.
type packSpeed struct {
	width   int
	seconds float64
}

// onWasm returns the predicted run time on wasm, in seconds.
func (c *engineChoice) onWasm() float64 { return c.leapfrogs * (c.wasm + c.wasmOverhead) }

// xlaFaster reports whether XLA wins if its gradient takes the given seconds per chain.
func (c *engineChoice) xlaFaster(gradient float64) bool {
	return compileSeconds+(c.leapfrogs+c.waits)*(gradient+c.xlaOverhead) < advantage*c.onWasm()
}

// hopeless reports whether XLA loses even with its fastest possible gradient.
func (c *engineChoice) hopeless() bool { return !c.xlaFaster(c.minRatio * c.wasm) }

// winner returns XLA's pack width, or 0 if wasm is faster, and the reason.
func (c *engineChoice) winner() (width int, why string) {
	wasm := fmt.Sprintf("a gradient takes %s per chain on wasm", duration(c.wasm))
	if c.hopeless() {
		reason := fmt.Sprintf("and the run about %s: XLA would not finish sooner", duration(c.onWasm()))
		return 0, fmt.Sprintf("engine auto: wasm: %s %s", wasm, reason)
	}
	p := c.pack
	name := xla.Prefix + c.platform
	measured := fmt.Sprintf("%s, %s in packs of %d %s", wasm, name, p.width, duration(p.seconds))
	if c.xlaFaster(p.seconds) {
		return p.width, fmt.Sprintf("engine auto: %s, packs of %d: %s", name, p.width, measured)
	}
	return 0, fmt.Sprintf("engine auto: wasm: %s", measured)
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

// accelerator returns the best available XLA platform, if this build supports XLA and a plugin is installed.
func accelerator() (platform string, ok bool) {
	if xla.Built() != nil {
		return "", false
	}
	platform, _, err := plugin.Best()
	return platform, err == nil
}
