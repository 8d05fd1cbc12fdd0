package xla_test

import (
	"math"
	"path/filepath"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// TestDeviceExplores plans a Gaussian process that is just costly enough for the device to serve its audit, map and checks.
// They find what the host does. A second run with the same seed has the same map, and is extended and checked.
func TestDeviceExplores(t *testing.T) {
	onlyForDevices(t)
	cfg, m := onVirtual(t, "1x4000MB"), largeModel(t, "gp", "0.26")
	cfg.Kernel, cfg.Chains, cfg.Warmup, cfg.Draws = "split", 2, 20, 30
	plans := map[string]*prepared.Sampler{}
	for _, cfg.Engine = range []string{"wasm", "xla:cpu"} {
		p, err := prepared.New(cfg, m)
		if err != nil {
			t.Fatal(err)
		}
		plans[cfg.Engine] = p
	}
	want, got := plans["wasm"], plans["xla:cpu"]
	calls, fit, hostFit := engines.Usage(got.Engines.Main).Calls, got.Facts.Maps[got.Attempt], want.Facts.Maps[want.Attempt]
	t.Logf("%d calls for %d gradients; step size %v, and %v on the host", calls, fit.Gradients, fit.StepSize, hostFit.StepSize)
	if calls == 0 {
		t.Error("the device was not used")
	}
	// Rounding reaches the step size through differences of gradients, whose steps are about 10⁻⁴.
	if got.Attempt != want.Attempt || got.Facts.Audit.Modes != want.Facts.Audit.Modes || math.Abs(fit.StepSize/hostFit.StepSize-1) > 1e-4 {
		t.Errorf("the plan is %q with %+v, and on the host %q with %+v", got.Record().Summary, fit, want.Record().Summary, hostFit)
	}

	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), 20
	first, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	begun := localtest.Elements(t, first.Draws, "length", 0)[:cfg.Draws]
	if size := float64(first.Draws.Run().Settings.StepSize); size != got.Config.StepSize {
		t.Errorf("the same seed gives the step sizes %v and %v", size, got.Config.StepSize)
	}
	first.Draws.Close()
	extended, err := local.Extend(t.Context(), cfg.Dir, 10, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer extended.Draws.Close()
	run := extended.Draws.Run()
	if !slices.Equal(localtest.Elements(t, extended.Draws, "length", 0)[:cfg.Draws], begun) || run.Settings.Draws != 30 {
		t.Errorf("the extended run has %d draws, or other first ones", run.Settings.Draws)
	}
	if run.TailCheck == nil || run.TailCheck.MissedMass != 0 {
		t.Errorf("the check of the tails is %+v: %+v", run.TailCheck, run.ChecksNotMade)
	}
}
