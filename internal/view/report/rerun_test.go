package report

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
)

// TestRerunBesideXLA has a run that was planned for a cluster with both kinds of workers.
func TestRerunBesideXLA(t *testing.T) {
	run := store.Run{Cluster: "r", Settings: settings.Default(), Plan: &store.Plan{}, Defaults: map[string]string{}}
	for _, key := range []string{"engine", "batch", "kernel", "halve_steps", "adapt"} {
		run.Defaults[key] = "the plan chose it"
	}
	run.Settings.Kernel, run.Settings.Batch, run.Settings.HalveSteps = "nuts", 4, plan.No
	run.Settings.Precision = "f64"
	for engine, want := range map[string]string{
		"xla:cuda": "--seed 0 --engine xla:cuda --batch 4",
		"wasm":     "--seed 0 --halve-steps no",
	} {
		run.Settings.Engine = engine
		if got := strings.Join(RerunFlags(run, 1000), " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if local := plan.ConfigOf(&run).Engine; local != "wasm" {
			t.Errorf("a run of %s workers is evaluated on %s", engine, local)
		}
	}
}
