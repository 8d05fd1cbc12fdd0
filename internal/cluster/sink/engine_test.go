package sink

import (
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

func TestRecordEngine(t *testing.T) {
	const cpu, a100, h100, submitted = "wasm 4 v1", "xla:cuda a100 v1", "xla:cuda h100 v1", "the submitter's"
	for _, c := range []struct {
		cluster, before   string
		classes           []string
		engine, generator string
	}{
		{"r", "wasm", nil, "wasm", submitted},
		{"r", "wasm", []string{cpu}, "wasm", submitted},
		{"r", "wasm", []string{a100}, "xla:cuda", a100},
		{"r", "xla:cuda", []string{a100}, "xla:cuda", a100},
		{"r", "xla:cuda", []string{cpu}, "wasm", cpu}, // it has migrated
		{"r", "xla", []string{a100, h100}, "xla:cuda", a100 + "; " + h100},
		{"r", "wasm", []string{cpu, a100}, "auto", cpu + "; " + a100},
		{"", "xla:cuda", []string{a100}, "xla:cuda", submitted},
	} {
		run := store.Run{Cluster: c.cluster, Settings: store.Settings{Engine: c.before}, Versions: store.Versions{CodeGenerator: submitted}}
		recordEngine(&run, c.classes)
		if run.Settings.Engine != c.engine || run.Versions.CodeGenerator != c.generator {
			t.Errorf("%+v: got %q and %q", c, run.Settings.Engine, run.Versions.CodeGenerator)
		}
	}
}
