package engines

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
)

// This file is the table of engines. Other code asks it for a trait, and never tests a name. It goes by name because a
// submitter and a coordinator decide for engines that only their workers can open.

// Traits are what drey's decisions need to know of an engine. Those of an unknown engine are zero.
type Traits struct {
	// Host says that every machine has it and gets the same bits from it, so a peer can repeat its work. It knows a program's
	// exact memory once that is compiled.
	Host bool
	// CPU says that it runs on the cores of the machine.
	CPU bool
	// Device says that it runs on a GPU or a TPU, which has its own memory and launches a kernel for each step of a loop.
	Device bool
	// Platforms are the kinds of hardware that it may run on with a plugin, as in plugin.Platforms.
	Platforms []string
	// Pack is 0 if each chain runs on its own thread. Otherwise a pack of chains is one vectorised program, which uses
	// the whole machine or device, and Pack is the width beyond which a chain gets no faster.
	Pack int
	// VectorBytes bounds the lanes of a pass over rows, if it is positive: wider ones gain nothing, and crowd the cache.
	VectorBytes int
	// CompilesSlowly says that any program takes seconds to compile, and that some are refused.
	CompilesSlowly bool
	// Rematerialises says that it recomputes an instruction for each use of its result, and leaves loops as they are.
	Rematerialises bool
	// Interprets says that it makes no machine code.
	Interprets bool
	// EmulatesF64 says that it has no f64 arithmetic of its own.
	EmulatesF64 bool
	// Costs are zero if the engine's speed can only be measured.
	Costs Costs
}

// Vectorises reports whether a pack of chains is one program.
func (t Traits) Vectorises() bool { return t.Pack > 0 }

// VectorisesOnCPU reports whether that program takes the CPU time of the process.
func (t Traits) VectorisesOnCPU() bool { return t.Vectorises() && t.CPU }

// The widths of packs.
const (
	// CPUPack chains fill a CPU's vectors on XLA. Wider packs overflow the caches on large data.
	CPUPack = 64
	// DevicePack is the width at which a device's time per chain stops falling.
	DevicePack = 1024
)

// avx2Bytes is the size of AVX2's vectors.
const avx2Bytes = 32

// row is an engine that users can name.
type row struct {
	name   string
	traits Traits
	open   func(gpuMemory float64) (engine.Engine, error)
}

// table has the engines in the order in which the help lists them.
var table = []row{
	{Wasm, Traits{Host: true, CPU: true, VectorBytes: avx2Bytes, Costs: wasmBound}, always(Host())},
	{Reference, Traits{CPU: true, Interprets: true}, always(reference.New())},
	{XLA, Traits{Platforms: plugin.Platforms, Pack: DevicePack, CompilesSlowly: true}, openXLA("")}, // whose platform is not known before it is opened
	{XLACPU, Traits{CPU: true, Platforms: []string{"cpu"}, Pack: CPUPack, CompilesSlowly: true, Rematerialises: true}, openXLA("cpu")},
	{xla.Prefix + "cuda", xlaDevice("cuda"), openXLA("cuda")},
	{xla.Prefix + "tpu", xlaDevice("tpu"), openXLA("tpu")},
}

func xlaDevice(platform string) Traits {
	return Traits{
		Device: true, Platforms: []string{platform}, Pack: DevicePack, CompilesSlowly: true,
		EmulatesF64: platform == "tpu", Costs: DeviceCosts,
	}
}

func always(e engine.Engine) func(float64) (engine.Engine, error) {
	return func(float64) (engine.Engine, error) { return e, nil }
}

func openXLA(platform string) func(float64) (engine.Engine, error) {
	return func(gpuMemory float64) (engine.Engine, error) { return xla.Open(platform, XLAConfig(gpuMemory)) }
}

func find(name string) (row, bool) {
	i := slices.IndexFunc(table, func(r row) bool { return r.name == name })
	if i < 0 {
		return row{}, false
	}
	return table[i], true
}

// ForCPUs returns the names of the engines that compile for a CPU, the preferred one first.
func ForCPUs() (names []string) {
	for _, r := range table {
		if r.traits.CPU && !r.traits.Interprets {
			names = append(names, r.name)
		}
	}
	return names
}

// Host returns the engine for small programs, and for work whose bits must not depend on the machine.
func Host() engine.Engine { return wasm.Engine{} }

// Of returns the traits of an engine.
func Of(e engine.Engine) Traits { return Named(e.Name()) }

// Named returns the traits of the engine with a name, or of a worker's replay class, which begins with one.
func Named(name string) Traits {
	name, _, _ = strings.Cut(name, " ")
	r, ok := find(name)
	if platform, isXLA := strings.CutPrefix(name, xla.Prefix); isXLA && !ok { // that of a user's own plugin
		return xlaDevice(platform)
	}
	return r.traits
}
