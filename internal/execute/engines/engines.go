// Package engines opens a compute backend by its name in a run's settings, and knows its traits. A new engine needs its own
// package, and a row in table.go.
package engines

import (
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
)

// ProgramsVariable names the environment variable with the directory for XLA's compiled programs. By default they are beside
// the installed plugins, which are read-only in a container.
const ProgramsVariable = "DREY_XLA_PROGRAMS"

// Engine names. Auto is wasm, or an installed XLA engine if that should end the run sooner. XLA is the platform that plugin.Best
// finds; xla.Prefix followed by a platform selects a specific one.
const (
	Auto      = "auto"
	Wasm      = "wasm"
	Reference = "reference"
	XLA       = "xla"
	XLACPU    = xla.Prefix + "cpu"
)

// Names returns all valid engine names.
func Names() []string {
	names := []string{Auto}
	for _, r := range table {
		names = append(names, r.name)
	}
	return names
}

// XLAPlatform returns the platform whose plugin an XLA engine needs, or "" for plain XLA and for other engines, for which ok is false.
func XLAPlatform(engine string) (platform string, ok bool) {
	if engine == XLA {
		return "", true
	}
	if platform, ok = strings.CutPrefix(engine, xla.Prefix); !ok {
		return "", false
	}
	return platform, true
}

// OnDevice reports whether an engine's sessions have their memory on a device, which may be a virtual one.
func OnDevice(e engine.Engine) bool { return Of(e).Device || Devices(e) > 0 }

// EmulatesF64 is that trait of the engine that a name would open here.
func EmulatesF64(name string) bool {
	if name == XLA && os.Getenv(plugin.Variable) == "" {
		platform, _, _ := plugin.Best() // Open reports its error
		name = xla.Prefix + platform
	}
	return Named(name).EmulatesF64
}

// Open returns the engine with one of Names. gpuMemory is the fraction of GPU memory that XLA may use; 0 means
// xla.DefaultGPUMemory.
func Open(name string, gpuMemory float64) (engine.Engine, error) {
	if name == Auto {
		return Host(), nil
	}
	if r, ok := find(name); ok {
		return r.open(gpuMemory)
	}
	return nil, fmt.Errorf("unknown engine %q (want one of %s)", name, strings.Join(Names(), ", "))
}

// Devices returns the number of GPUs or TPU cores that an engine uses.
func Devices(e engine.Engine) int { return engine.DevicesOf(e).Count }

// WithThreads returns an engine whose programs may use idle cores, up to the given number of busy threads in the
// process. Results do not change. It applies only to wasm, since XLA has its own thread pool.
func WithThreads(e engine.Engine, threads int) engine.Engine {
	if _, ok := e.(wasm.Engine); ok {
		return wasm.Engine{Threads: threads}
	}
	return e
}

// Slow returns a warning if the engine has to interpret programs on this machine, and "" if it compiles them.
func Slow(name string) string {
	if name != Wasm || !wasm.Interpreted() {
		return ""
	}
	return fmt.Sprintf("engine wasm interprets programs on %s/%s, about a hundred times slower than machine code: run them on a machine with an amd64 or arm64 CPU, or with --engine xla",
		runtime.GOOS, runtime.GOARCH)
}

// XLAConfig returns the configuration of an XLA engine that may take a share of a GPU's memory.
func XLAConfig(gpuMemory float64) xla.Config {
	return xla.Config{GPUMemory: gpuMemory, Programs: os.Getenv(ProgramsVariable)}
}

// BestPlatform returns the best available XLA platform, if this build supports XLA and a plugin is installed.
func BestPlatform() (platform string, ok bool) {
	if xla.Built() != nil {
		return "", false
	}
	platform, _, err := plugin.Best()
	return platform, err == nil
}
