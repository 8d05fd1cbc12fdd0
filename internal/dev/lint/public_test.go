package lint

import (
	"slices"
	"strings"
	"testing"
)

// public lists the packages of pkg: those that the manual shows or whose types it needs, and the sampler's own parts.
var public = strings.Fields(`model dist dataset regress gp gmrf ode network rng records bundle
	tensor tensor/linalg tensor/special tensor/solve tensor/eval tensor/stablehlo kernels adapt diag`)

// TestPublicPackages keeps new code under internal, where it promises nothing.
func TestPublicPackages(t *testing.T) {
	for _, p := range packages(t) {
		name, inPkg := strings.CutPrefix(p.path, "pkg/")
		if inPkg && !slices.Contains(public, name) && !within(name, "transport") {
			t.Errorf("%s is importable: move it under internal", p.path)
		}
	}
}

// TestEnginesComeFromTable: other code asks package engines for the host's engine, and for traits.
func TestEnginesComeFromTable(t *testing.T) {
	// The last two name the version of its code generator.
	allowed := []string{"internal/engine", "internal/execute/engines", "internal/version", "internal/cluster/worker"}
	for _, p := range packages(t) {
		isProduct := within(p.path, "internal") && !within(p.path, "internal/dev")
		if isProduct && slices.Contains(p.imports, module+"/internal/engine/wasm") && !withinAny(p.path, allowed) {
			t.Errorf("%s imports the engine wasm: use engines.Host or engines.Of", p.path)
		}
	}
}
