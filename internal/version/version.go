// Package version identifies the software versions on which bitwise reproducibility of draws depends.
package version

import (
	"runtime"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Of returns the versions that can affect the bits of an engine's draws.
func Of(eng engine.Engine) store.Versions {
	v := store.Versions{Drey: build.Drey(), Go: runtime.Version(), CodeGenerator: eng.Name(), CanonicalText: tensor.TextVersion}
	if e, ok := eng.(interface{ Version() string }); ok {
		v.CodeGenerator = e.Version()
	}
	return v
}

// SamePrograms reports whether two versions trace a model to the same program. If so, a different program implies a
// different model.
func SamePrograms(a, b store.Versions) bool {
	return a.Drey == b.Drey && a.CanonicalText == b.CanonicalText
}

// SameBits reports whether two versions produce bitwise identical draws.
func SameBits(a, b store.Versions) bool {
	return SamePrograms(a, b) && a.CodeGenerator == b.CodeGenerator
}
