package prepared

import (
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file chooses how many chains share a pack, and how many are vectorised together, which does not change the draws.

// How a local run is divided into packs.
const (
	minLocalPacks = 32   // minimum number of packs, given enough chains
	maxLocalWidth = 64   // maximum chains per unbatched pack, within MaxPacks
	MaxPacks      = 1024 // packs that a worker holds at once
)

// maxChainsPerPass bounds the chains that share a pass over the rows, since with surrogate they all wait for the
// longest trajectory.
const maxChainsPerPass = 8

// maxChainsPerDevicePass is the same for shared rows on a device, and is enough to fill one. It doesn't depend on the number
// of devices, since the width of a pack changes the last bits.
const maxChainsPerDevicePass = 32

// batchWidth returns the number of chains per pack and the reason, balancing the packs of a run. On wasm, a pack has
// several chains only if they can share reads of the data and every worker still gets some.
func batchWidth(c plan.Config, engineName string, devices int, columns []model.Column) (chains int, why string) {
	if c.Batch > 0 {
		return min(c.Batch, c.Chains), ""
	}
	balanced := func(most int) int {
		if c.UsesPasses() { // a pass over a large table already uses all devices
			return BalancedWidth(c.Chains, most, 1)
		}
		return BalancedWidth(c.Chains, most, max(1, devices))
	}
	switch traits := engines.Named(engineName); {
	case c.ShareRows == plan.Yes && (traits.Device || devices > 0):
		return balanced(maxChainsPerDevicePass), "the chains of a pack share each pass over the rows"
	case c.UsesPasses():
		return balanced(maxChainsPerPass), "the chains of a pack share each pass over the rows"
	case traits.VectorisesOnCPU():
		return balanced(traits.Pack), "XLA fills the CPU's vectors with chains, and wider packs overflow its caches"
	case traits.Vectorises():
		return balanced(traits.Pack), "an accelerator's time per chain falls with the width of a pack"
	}
	if n := chain.BatchWidth(columns, (c.Chains+c.Threads()-1)/c.Threads()); n > 1 {
		return n, "the data exceed the CPU's caches, so chains share their reads"
	}
	return 1, "the data fit in the CPU's caches or are grouped rows, or each chain has its own thread"
}

// BalancedWidth returns the largest number of chains per pack, up to most, that gives each device as many equal packs.
func BalancedWidth(chains, most, devices int) int {
	packs := (chains + devices*most - 1) / (devices * most) * devices
	return (chains + packs - 1) / packs
}

// BatchOn returns the number of chains per pack on an engine, and the reason unless the user gave it.
func (p *Sampler) BatchOn(eng engine.Engine) (chains int, why string) {
	return batchWidth(p.Config, eng.Name(), engines.Devices(eng), p.Run.Read)
}

// setBatch sets the pack width once the engine is known, and records the reasons for both.
func (p *Sampler) setBatch() {
	var why string
	if p.Batch, why = p.BatchOn(p.Engines.Main); why != "" && !p.Config.Stored {
		p.Reasons["batch"] = why
	}
	if p.Chain.Batch = 0; p.Batch > 1 {
		p.Chain.Batch = p.Batch
	}
	switch {
	case p.Config.Engine != engines.Auto:
	case engines.Of(p.Engines.Main).Vectorises():
		p.Reasons["engine"] = "XLA is installed, and should end the run sooner than wasm or can run a model that wasm cannot"
	default:
		p.Reasons["engine"] = "wasm needs no installation and compiles quickly, and no XLA engine should end the run sooner"
	}
}

// Width returns the number of chains per pack: the batch size, or a few chains that run one after another.
func (p *Sampler) Width() int {
	if p.Chain.Batch > 0 {
		return p.Batch
	}
	atLeast, packs := (p.Config.Chains+MaxPacks-1)/MaxPacks, minLocalPacks
	// There may be a core for each chain. A stored run must get the packs that it began with.
	if p.Config.ManyShortChains() || p.Config.Traits().Lockstep {
		packs = plan.MaxAutoChains
	}
	return max(atLeast, min(maxLocalWidth, (p.Config.Chains+packs-1)/packs))
}

// Packs returns the number of packs.
func (p *Sampler) Packs() int { return (p.Config.Chains + p.Width() - 1) / p.Width() }

// Slots returns how many packs a local run advances at once: one per device, or else one per thread.
func (p *Sampler) Slots() int {
	if n := engine.DevicesOf(p.Engines.Main).Count; n > 0 {
		return min(n, p.Packs())
	}
	return min(p.Config.Threads(), p.Packs())
}
