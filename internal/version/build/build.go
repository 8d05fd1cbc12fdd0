// Package build reports the version of drey that a program was built with. It has few imports, because programs that
// only trace a model link it too.
package build

import (
	"fmt"
	"runtime/debug"
	"sync"
)

// ModulePath is the path of drey's Go module.
const ModulePath = "github.com/drey-sampler/drey"

// Release returns the version of drey in this program, or "" if it was built from a checkout or a replaced module.
func Release() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, m := range append(info.Deps, &info.Main) {
		if m.Path == ModulePath && m.Replace == nil && m.Sum != "" {
			return m.Version
		}
	}
	return ""
}

// Drey returns the release or, for a development build, a digest that identifies it. Different versions may trace the
// same model to different programs. Runs and workers are compared by it, so unlike [Version] it is the same for all
// development builds of the same sources, however they were built.
func Drey() string {
	if v := Release(); v != "" {
		return v
	}
	if Stamp == "v"+Number {
		return Stamp
	}
	return fmt.Sprintf("(devel %s)", digest())
}

// digest has this value only in tests of packages below the root, whose runs meet no other build.
var digest = func() string { return "unknown" }

// SetDigest supplies the digest of the sources that determine the draws. The root package calls it when it is initialised,
// so every program that makes or serves runs must import that package.
func SetDigest(compute func() string) { digest = sync.OnceValue(compute) }
