package autoengine

// This file chooses between wasm and a GPU or TPU, by estimates of the whole run. No clock takes part, so on one machine a seed
// always gives the same draws: those of the chosen engine when it is given by name.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// startSeconds are those of opening a device and compiling the chains. Measured on an H200: 1.3, and 1.4 to 3.2 for
	// up to a million rows (bench/gpu/records/fit.jsonl).
	startSeconds = 4
	// Before the rows have been arranged, idle cores are expected to help with a gradient of dividedRows, or with a loop over subjects.
	dividedRows = 10_000
)

// device is a GPU or TPU that a run may use.
type device struct {
	name  string               // of its engine
	costs func() engines.Costs // which may initialise its driver
	open  func() (engine.Engine, error)
}

// findDevice returns this machine's device if it has a plugin, without loading that. A virtual device counts as an H200.
func findDevice(cfg plan.Config) (_ device, ok bool) {
	platform, ok := engines.BestPlatform()
	name := xla.Prefix + platform
	if !ok || (engines.Named(name).CPU && os.Getenv(xla.VirtualVariable) == "") {
		return device{}, false
	}
	return device{
		name:  name,
		costs: func() engines.Costs { return engines.CostsHere(name) },
		open:  func() (engine.Engine, error) { return xla.Open(platform, engines.XLAConfig(cfg.GPUMemory)) },
	}, true
}

// A stage is how far a run has come when its engine is weighed.
type stage int

const (
	traced          stage = iota // it has only its static facts
	plannedOnHost                // to change the engine now, it must be planned again
	plannedOnDevice              // likewise
)

// weigh reports whether the rest of a run ends sooner on the device, and why or why not. divisible is as in plan.Plan.TimesOnCores.
func (d device) weigh(p *plan.Plan, at stage, divisible bool) (onDevice bool, why string) {
	anyway := fmt.Sprintf("; --engine %s uses it anyway", d.name)
	if prepared.LoopsMayBeEndless(p.Facts) {
		return false, "a loop of the model may be endless, and only wasm can interrupt it" + anyway
	}
	host := p.TimesOnCores(divisible)
	onHost := host.Stages + host.Chains
	if at == plannedOnHost {
		onHost = host.Chains
	}
	if at != plannedOnDevice && onHost <= startSeconds {
		return false, "the run is too short to repay compilation" + anyway
	}
	seconds := func(costs engines.Costs) float64 {
		t := p.TimesOnDevice(costs, host.Stages)
		if at == plannedOnDevice {
			return startSeconds/2.0 + t.Chains // it is open
		}
		return startSeconds + t.Stages + t.Chains
	}
	// Few cards beat an H200 by much, so the driver is asked only if that one would win.
	there, bound := seconds(engines.DeviceCosts), "at least"
	if there < onHost {
		there, bound = seconds(d.costs()), "about"
	}
	why = fmt.Sprintf("the run should take %s %s on the device, with compilation, and about %s on %s",
		bound, roughly(there), roughly(onHost), phrase.Count(p.Config.Threads(), "core"))
	switch {
	case there < onHost:
		return true, why
	case p.HasSequentialMap():
		return false, "the transport map has sequential solves, which suit a CPU" + anyway
	}
	return false, why + anyway
}

// roughly formats an estimate in seconds.
func roughly(seconds float64) string {
	const minute, hour = 60, 3600
	switch {
	case seconds < 10:
		return fmt.Sprintf("%.1f s", seconds)
	case seconds < 2*minute:
		return fmt.Sprintf("%.0f s", seconds)
	case seconds < 2*hour:
		return fmt.Sprintf("%.0f minutes", seconds/minute)
	}
	return fmt.Sprintf("%.0f hours", seconds/hour)
}

// attempts plans a run on one engine after another, until the choice stands.
type attempts struct {
	device
	cfg   plan.Config
	model modeldata.Model
	begin func(stage string)

	chosen engine.Engine // of the current attempt; nil for wasm
	why    string
	failed bool // the device has
}

// prepare weighs the run as soon as it is traced, so that a device makes the stages before sampling too. It weighs it again once it is
// planned, since a refused map makes a run far longer, and a sequential one is slow on a device. If the device fails before
// the chains start, the run is planned for wasm.
func (a *attempts) prepare() (*prepared.Sampler, engineVerdict, error) {
	began := time.Now()
	a.cfg.Began = cmp.Or(a.cfg.Began, began.Add(-a.cfg.FlowTime))
	p, err := prepared.NewOn(a.chooseEarly, a.cfg, a.model)
	last := began // when the attempt that stands began
	again := func() {
		last = time.Now()
		p, err = prepared.NewOn(func(*prepared.Sampler) engine.Engine { return a.chosen }, a.cfg, a.model)
	}
	if err == nil && a.changesLate(p) {
		again()
	}
	planned := time.Now()
	if err == nil && a.chosen != nil {
		a.begin("compiling for " + a.name)
		err = compile(p, func(*chain.Program) error { return nil })
	}
	isOwnFault := errors.As(err, new(*plan.InputError)) || (a.cfg.Context != nil && context.Cause(a.cfg.Context) != nil)
	if err != nil && a.chosen != nil && !isOwnFault {
		a.fail(err)
		again()
		planned = time.Now()
	}
	if err != nil {
		return nil, engineVerdict{}, err
	}
	discarded := store.Float(last.Sub(began).Seconds())
	p.Seconds.Read = max(0, p.Seconds.Read-discarded)
	p.Seconds.Engine = discarded + store.Float(time.Since(planned).Seconds())
	return p, engineVerdict{why: a.why, obvious: a.chosen == nil && !a.failed}, nil
}

// chooseEarly is the prepared.Chooser of the first attempt.
func (a *attempts) chooseEarly(p *prepared.Sampler) engine.Engine {
	body := p.Bundle.LogDensity.Body
	divisible := p.Facts.Rows >= dividedRows || body.Contains(tensor.OpScan) || body.Contains(tensor.OpWhile)
	a.choose(a.weigh(&p.Plan, traced, divisible))
	return a.chosen
}

// changesLate reports whether a planned run should start again on the other engine, which it then chooses.
func (a *attempts) changesLate(p *prepared.Sampler) bool {
	wasOnDevice := a.chosen != nil
	switch {
	case a.failed:
	case !wasOnDevice:
		a.choose(a.weigh(&p.Plan, plannedOnHost, p.Facts.Parts > 1 || p.Config.UsesPasses()))
	case p.HasSequentialMap():
		a.choose(a.weigh(&p.Plan, plannedOnDevice, p.Facts.Rows >= dividedRows))
	}
	return wasOnDevice != (a.chosen != nil)
}

// choose sets the engine of the next attempt, and opens it if it is the device.
func (a *attempts) choose(onDevice bool, why string) {
	a.chosen, a.why = nil, why
	if !onDevice {
		return
	}
	eng, err := a.open()
	if a.chosen = eng; err != nil {
		a.fail(err)
	}
}

// fail leaves the run to wasm.
func (a *attempts) fail(err error) {
	a.chosen = nil
	a.failed = true
	a.why = unusable(a.name, err).why
}
