//go:build !(linux || (darwin && cgo)) || !(amd64 || arm64)

package xla

import (
	"errors"
	"runtime"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// errLeftOut says why there is no XLA here.
var errLeftOut = errors.New("this build has no XLA: drey has it on Linux and macOS, on amd64 and arm64")

func init() {
	if runtime.GOOS == "darwin" {
		errLeftOut = errors.New("this build has no XLA: on macOS build drey with CGO_ENABLED=1 and a C compiler")
	}
}

// Built reports whether this build has XLA; the error says why not.
func Built() error { return errLeftOut }

// Open returns the error of Built.
func Open(string, Config) (engine.Engine, error) { return nil, errLeftOut }

// Modules returns the error of Built.
func Modules(string, *tensor.Func, engine.Options) (prologue, rest string, err error) {
	return "", "", errLeftOut
}

// Target is not available in this build.
type Target struct{ Memory int64 }

// OpenTarget returns the error of Built.
func OpenTarget(string) (*Target, error) { return nil, errLeftOut }

// Compile returns the error of Built.
func (*Target) Compile(string, string, bool) (int64, error) { return 0, errLeftOut }

// Describe returns the error of Built.
func Describe(string, Config) (Info, error) { return Info{}, errLeftOut }

// GPUPeaks knows no GPU in this build.
func GPUPeaks() (_ Peaks, ok bool) { return Peaks{}, false }
