// Package autoengine resolves --engine auto. A GPU or TPU is chosen by estimates of the whole run. For XLA on a CPU, an estimate
// rules it out where it can't win, and otherwise a short trial times both samplers.
package autoengine

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
)

// Prepare is prepared.New, with engines.Auto resolved. It tells Config.Notice why it has chosen XLA or leaves a GPU unused, and
// whether the engine is slow on this machine. It calls begin with the name of each long stage of its own.
func Prepare(cfg plan.Config, m modeldata.Model, begin func(stage string)) (*prepared.Sampler, error) {
	if cfg.Engine == engines.Auto {
		if d, ok := findDevice(cfg); ok {
			return prepareBeside(d, cfg, m, begin)
		}
	}
	p, err := prepared.New(cfg, m)
	if err != nil {
		return nil, err
	}
	begin("choosing the engine")
	began := time.Now()
	v, err := chooseOnCPU(p)
	if err != nil {
		return nil, err
	}
	adopt(p, v)
	p.Seconds.Engine = store.Float(time.Since(began).Seconds())
	return p, nil
}

// prepareBeside is Prepare for a run that may use a device.
func prepareBeside(d device, cfg plan.Config, m modeldata.Model, begin func(stage string)) (*prepared.Sampler, error) {
	p, v, err := (&attempts{device: d, cfg: cfg, model: m, begin: begin}).prepare()
	if err != nil {
		return nil, err
	}
	if engines.OnDevice(p.Engines.Main) {
		p.Reasons["engine"] = v.why
	}
	p.Announce()
	adopt(p, v)
	return p, nil
}

// engineVerdict is the outcome of the choice between wasm and XLA.
type engineVerdict struct {
	onXLA *prepared.Sampler // nil if the sampler keeps its engine
	why   string
	// obvious says that the run stays on wasm by an estimate alone. A notice on every such run would be noise, unless a GPU stays idle.
	obvious bool
}

// obviously is the verdict for a run that keeps its engine without a measurement.
func obviously(why string) engineVerdict { return engineVerdict{why: why, obvious: true} }

// adopt applies a verdict, and reports it.
func adopt(p *prepared.Sampler, v engineVerdict) {
	before := p.Record()
	if v.onXLA != nil {
		*p = *v.onXLA
	}
	p.XLAPlan = nil // it keeps the measurements alive
	var reasons []string
	if !v.obvious {
		reasons = append(reasons, v.why)
	}
	p.UnusedGPU = whyNoGPU(p, v)
	askedForCPU := p.Config.Engine != engines.Auto && p.Config.Engine != engines.XLA
	if p.UnusedGPU != "" && !askedForCPU {
		reasons = append(slices.DeleteFunc(reasons, func(why string) bool { return why == p.UnusedGPU }), "the GPU is unused: "+p.UnusedGPU)
	}
	if len(reasons) > 0 {
		notify(p, Label+p.Engines.Main.Name()+": "+strings.Join(reasons, "; "))
	}
	if after := p.Record(); after != nil && after.Summary != before.Summary {
		notify(p, prepared.PlanLabel+after.Summary)
	}
	if slow := engines.Slow(p.Engines.Main.Name()); slow != "" {
		notify(p, slow)
	}
}

// hasGPU reports whether this machine has an NVIDIA GPU. Tests replace it.
var hasGPU = func() bool { return plugin.Present("cuda") }

// whyNoGPU returns plan.Plan.UnusedGPU, once the verdict has been applied.
func whyNoGPU(p *prepared.Sampler, v engineVerdict) string {
	if engines.Of(p.Engines.Main).Device || !hasGPU() {
		return ""
	}
	if given := p.Config.Engine; given != engines.Auto && given != engines.XLA {
		return "the engine " + given + " was given"
	}
	if err := xla.Built(); err != nil {
		return err.Error()
	}
	_, err := plugin.Find("cuda")
	if missing := new(plugin.MissingError); errors.As(err, &missing) {
		passedOver := strings.TrimPrefix(err.Error(), missing.Error())
		return "it needs XLA's plugin: run drey xla install cuda, or use a Python environment that has jax[cuda]" + passedOver
	} else if err != nil {
		return err.Error()
	}
	if best, _ := engines.BestPlatform(); engines.Named(xla.Prefix + best).CPU {
		return plugin.Variable + " names a plugin for CPUs"
	}
	return v.why
}

// Label begins the notice that says which engine was chosen, and why.
const Label = "engine auto: "

func notify(p *prepared.Sampler, line string) {
	if p.Config.Notice != nil {
		p.Config.Notice(line)
	}
}
