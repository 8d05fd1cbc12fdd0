// Package engines opens engines by the names that a run has for them.
package engines

import (
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/reference"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/engine/xla"
	"github.com/drey-sampler/drey/pkg/engine/xla/plugin"
)

// Names of engines. Auto is wasm, or the XLA engine at hand where a measurement finds it faster. XLA is the platform that
// plugin.Best finds; xla.Prefix and a platform name one.
const (
	Auto      = "auto"
	Wasm      = "wasm"
	Reference = "reference"
	XLA       = "xla"
)

// Names returns the names that there are.
func Names() []string {
	names := []string{Auto, Wasm, Reference, XLA}
	for _, platform := range slices.Backward(plugin.Platforms) {
		names = append(names, xla.Prefix+platform)
	}
	return names
}

// XLAPlatform returns the platform of one of XLA's engines, "" for XLA; ok is false for other engines.
func XLAPlatform(engine string) (platform string, ok bool) {
	if engine == XLA {
		return "", true
	}
	return strings.CutPrefix(engine, xla.Prefix)
}

// Open returns the engine of a name that Names has. gpuMemory is the part of a GPU's memory that XLA may take, 0 to 1; 0 is
// xla.DefaultGPUMemory.
func Open(name string, gpuMemory float64) (engine.Engine, error) {
	if platform, ok := XLAPlatform(name); ok {
		return xla.Open(platform, xla.Config{GPUMemory: gpuMemory})
	}
	switch name {
	case Auto, Wasm:
		return wasm.Engine{}, nil
	case Reference:
		return reference.New(), nil
	}
	return nil, fmt.Errorf("unknown engine %q (want one of %s)", name, strings.Join(Names(), ", "))
}

// Slow says that an engine interprets programs on this machine, "" where it runs them as machine code.
func Slow(name string) string {
	if name != Wasm || !wasm.Interpreted() {
		return ""
	}
	return fmt.Sprintf("engine wasm interprets programs on %s/%s, about a hundred times slower than machine code: run them on a machine with an amd64 or arm64 processor, or with --engine xla",
		runtime.GOOS, runtime.GOARCH)
}
