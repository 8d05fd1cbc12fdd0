package sink

// This file records which engine computed a cluster run. The submitter can't know it, and describes its own.

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// recordEngine sets the engine of a cluster run from its workers' replay classes, each of which begins with the name of
// one. A run that mixes engines gets "auto". The classes also stand for the code generator, unless the run is on wasm
// as the submitter assumed.
func recordEngine(run *store.Run, classes []string) {
	if run.Cluster == "" || len(classes) == 0 {
		return
	}
	engine, _, _ := strings.Cut(classes[0], " ")
	if slices.ContainsFunc(classes[1:], func(class string) bool { return !strings.HasPrefix(class, engine+" ") }) {
		engine = settings.Auto
	}
	if engine != run.Settings.Engine || engines.Named(engine).Vectorises() {
		run.Settings.Engine = engine
		run.Versions.CodeGenerator = strings.Join(classes, "; ")
	}
}
