package plan

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/settings"
)

// TestSteps checks when chains under a map share their rows, the precision of their steps, and their thinning.
func TestSteps(t *testing.T) {
	checked := func(c ForceCheck) edit { return fit(MapFit{Steps: 3, StepSize: 0.5, Correlation: 0.5, Forces: &c}) }
	crossed := all(parameters(10_000, 4), checked(ForceCheck{SquareError: 1e-9}))
	tall := all(crossed, rows(1e6))
	holdsRows := func(f *Facts, _ *Config) { f.HoldsRows = true }
	imported := func(f *Facts, _ *Config) { f.CustomGradient = true }
	coreset := func(f *Facts, _ *Config) { f.Structure.Tall = true }
	wide := func(f *Facts, _ *Config) { f.DataBytes, f.Separation.Splines = 112*int64(f.Rows), true }
	for name, c := range map[string]struct {
		model edit
		want  string
	}{
		"many rows":                   {tall, "shared rows, f32, thin 1"},
		"one chain":                   {all(tall, set("chains", 1)), "shared rows, f32, thin 1"},
		"few rows a level":            {all(crossed, rows(manyRows)), "all rows, , thin 1"},
		"wide rows":                   {all(crossed, rows(70_000), wide), "shared rows, f32, thin 2"},
		"quick rows":                  {all(crossed, rows(400_000)), "all rows, , thin 1"},
		"quick rows on a device":      {all(crossed, rows(400_000), onXLA, holdsRows), "shared rows, f32, thin 1"},
		"few wide rows":               {all(parameters(1000, 4), checked(ForceCheck{}), rows(30_000), wide), "all rows, , thin 2"},
		"few rows":                    {all(crossed, rows(20_000)), "all rows, , thin 2"},
		"few, asked for":              {all(crossed, rows(20_000), set("share-rows", Yes)), "shared rows, f32, thin 2"},
		"refused":                     {all(tall, set("share-rows", No)), "all rows, , thin 1"},
		"inseparable":                 {all(tall, inseparable), "all rows, , thin 1"},
		"tried on XLA":                {all(tall, func(f *Facts, _ *Config) { f.XLATrial = true }), "all rows, , thin 1"},
		"on XLA":                      {all(tall, onXLA), "all rows, , thin 1"},
		"on a device":                 {all(tall, onXLA, holdsRows), "shared rows, f32, thin 1"},
		"few steps there":             {all(tall, onXLA, holdsRows, fit(MapFit{Steps: 1.2, StepSize: 1.3, Forces: &ForceCheck{}})), "shared rows, f32, thin 1"},
		"imported":                    {all(tall, imported, coreset), "all rows, , thin 1"},
		"imported, on a device":       {all(tall, onXLA, holdsRows, imported, coreset), "shared rows, f32, thin 1"},
		"piloted on its own gradient": {all(tall, onXLA, holdsRows, imported), "all rows, , thin 1"},
		"no map":                      {all(tall, set("kernel", "nuts")), "all rows, , thin 1"},
		"inaccurate forces":           {all(tall, checked(ForceCheck{SquareError: 0.1})), "shared rows, full, thin 1"},
		"forces not finite":           {all(tall, checked(ForceCheck{SquareError: math.NaN()})), "shared rows, full, thin 1"},
		"no forces":                   {all(tall, checked(ForceCheck{Failure: errors.New("it has a loop")})), "shared rows, full, thin 1"},
		"few steps":                   {all(tall, fit(MapFit{Steps: 1.2, StepSize: 1.3, Forces: &ForceCheck{}})), "shared rows, full, thin 1"},
		"unchecked forces":            {all(tall, fit(MapFit{Steps: 3, StepSize: 0.5})), "shared rows, full, thin 1"},
		"given precision":             {all(tall, set("step-precision", settings.StepsFull)), "shared rows, full, thin 1"},
	} {
		truth, cfg := world(c.model)
		p, _, err := decide(cfg, truth)
		if got := fmt.Sprintf("%s, %s, thin %d", p.Form, p.Config.StepPrecision, p.Config.Thin); err != nil || got != c.want {
			t.Errorf("%s: got %s, want %s: %v", name, got, c.want, err)
		}
		if isChosen := p.Config.StepPrecision != cfg.StepPrecision; isChosen != (p.Reasons["step_precision"] != "") {
			t.Errorf("%s: the reason for the precision is %q", name, p.Reasons["step_precision"])
		}
	}
}

// TestForcesAreCheckedForManyChains has a fit during which the provisional kernel, lockstep or chees, shares no rows.
func TestForcesAreCheckedForManyChains(t *testing.T) {
	f, cfg := world(all(parameters(100, 4), rows(1000), onXLA, set("chains", MaxAutoChains), set("share-rows", Yes)))
	clear(f.Maps[:])
	f.Separation = nil
	if p, err := Decide(cfg, f); err != nil || p.Next != FitMap || !p.MayStepInF32() {
		t.Errorf("the plan waits for %v, and asks for forces: %t: %v", p.Next, p.MayStepInF32(), err)
	}
}
