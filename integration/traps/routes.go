package main

import (
	"context"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
)

// route is a way to sample a target that leaves its posterior alone.
type route struct {
	name      string
	settings  func() plan.Config                     // nil means the defaults
	precision model.Precision                        // "" means f64
	bind      func(problem) (modeldata.Model, error) // nil binds the problem as it is
	sample    func(context.Context, *services, job) (verdict, error)
	// taken reports whether a run's record shows that it took the route. It is nil if the route leaves no record.
	taken func(*store.Run) bool
	// compilesOnce lets all seeds of a target with fixed data share one program: see local.RunSeeds.
	compilesOnce bool
	// fewDraws says that a low ESS or a high R-hat is no false alarm.
	fewDraws bool
	// baseline names the route of plain NUTS with which it is compared, unless that is byNUTS.
	baseline string
}

// The names of the references, with which the other routes are compared.
const byDefault, byNUTS, byNUTSInUnits = "default", "nuts", "units-nuts"

var routes = []route{
	{name: byDefault, sample: inProcess, taken: hasChains(4), compilesOnce: true},
	{name: byNUTS, settings: plainNUTS, sample: inProcess, taken: hasKernel(chain.NUTS, 4), compilesOnce: true},
	{name: "parameters", bind: withPart(parametersPart), sample: inProcess, taken: hasSite("part_z")},
	{name: "slopes", bind: withPart(slopesPart), sample: inProcess, taken: hasSite("sd_part_group")},
	{name: "smooth", bind: withPart(smoothPart), sample: inProcess, taken: hasSite("part_weights")},
	{name: "rows", bind: withManyRows, sample: inProcess, taken: readsManyRows},
	{name: "units", bind: inUnits, sample: inProcess, taken: hasOtherUnits, baseline: byNUTSInUnits},
	{name: byNUTSInUnits, settings: plainNUTS, bind: inUnits, sample: inProcess, taken: hasOtherUnits},
	{name: "short", settings: shortRun, sample: inProcess, taken: isShort, fewDraws: true},
	{name: "chains-2", settings: twoChains, sample: inProcess, taken: hasChains(2), compilesOnce: true},
	{name: "mixed", precision: model.Mixed, sample: inProcess, taken: isMixed},
	{name: "chains-16", settings: inLockstep(16), sample: inProcess, taken: hasKernel(chain.Lockstep, 16)},
	{name: "chains-128", settings: inLockstep(128), sample: inProcess, taken: hasKernel(chain.Lockstep, 128)},
	{name: "auto-128", settings: manyShortChains, sample: inProcess, taken: hasChains(plan.MaxAutoChains)},
	{name: "xla", settings: withXLA(plan.DefaultConfig), sample: onXLA, taken: ranOnXLA},
	{name: "xla-128", settings: withXLA(manyShortChains), sample: onXLA, taken: ranOnXLA},
	{name: "xla-streamed", settings: withXLA(plan.DefaultConfig), bind: withStreamedRows, sample: onXLA, taken: ranOnXLA},
	{name: "streamed", bind: withStreamedRows, sample: inProcess, taken: fitted.OutOfCore},
	{name: "cluster", sample: onCluster, taken: ranOnCluster},
	{name: "cmdstan", sample: asCmdStan},
}

// routeNamed returns a row of routes. It panics if there is none.
func routeNamed(name string) route {
	return routes[slices.IndexFunc(routes, func(r route) bool { return r.name == name })]
}

func (r route) isPlainNUTS() bool { return r.name == byNUTS || r.name == byNUTSInUnits }

func (r route) config() plan.Config {
	if r.settings == nil {
		return plan.DefaultConfig()
	}
	return r.settings()
}

// plainNUTS returns Stan's settings: --kernel nuts --metric diag --warmup 1000 --adapt per-chain --halve-steps no
// --target-accept 0.8 --init uniform:2.
func plainNUTS() plan.Config {
	cfg := plan.DefaultConfig()
	cfg.Kernel, cfg.Metric, cfg.Adapt, cfg.HalveSteps = "nuts", plan.MetricDefault, plan.AdaptPerChain, plan.No
	cfg.Warmup, cfg.WarmupGiven, cfg.TargetAccept, cfg.InitStrategy = 1000, true, 0.8, string(model.InitWithin(2))
	return cfg
}

// twoChains returns --chains 2.
func twoChains() plan.Config {
	cfg := plan.DefaultConfig()
	cfg.Chains, cfg.ChainsGiven = 2, true
	return cfg
}

// shortRun returns --chains 2 --warmup 200 --draws 250.
func shortRun() plan.Config {
	cfg := twoChains()
	cfg.Warmup, cfg.WarmupGiven = 200, true
	cfg.Draws, cfg.DrawsGiven = 250, true
	return cfg
}

// mostDraws, of all chains, ends a lockstep run that has not converged, which then warns. --chains auto would go on for
// four to eight times as long.
// The draws of a chain are a multiple of drawUnit, as that run's are, so that its stop rule is checked at the same draws.
const mostDraws, drawUnit = 16_000, 40

// inLockstep returns the settings that --chains auto --kernel lockstep chooses on so many cores.
func inLockstep(cores int) func() plan.Config {
	return func() plan.Config {
		cfg := plan.DefaultConfig()
		cfg.Kernel, cfg.Chains, cfg.StopESS = string(chain.Lockstep), cores, plan.AutoESS
		cfg.Draws = (mostDraws/cores + drawUnit - 1) / drawUnit * drawUnit
		return cfg
	}
}

// manyShortChains returns the settings that --chains auto chooses for a slow model on a cluster: a transport map if it can.
func manyShortChains() plan.Config {
	cfg := inLockstep(plan.MaxAutoChains)()
	cfg.Kernel = plan.KernelAuto
	return cfg
}

// withXLA adds --engine xla:cpu to some settings.
func withXLA(settings func() plan.Config) func() plan.Config {
	return func() plan.Config {
		cfg := settings()
		cfg.Engine = "xla:cpu"
		return cfg
	}
}

func hasChains(chains int) func(*store.Run) bool {
	return func(run *store.Run) bool { return run.Settings.Chains == chains }
}

func hasKernel(kernel chain.Kernel, chains int) func(*store.Run) bool {
	return func(run *store.Run) bool {
		return run.Settings.Kernel == string(kernel) && run.Settings.Chains == chains
	}
}

func hasSite(name string) func(*store.Run) bool {
	return func(run *store.Run) bool {
		return slices.ContainsFunc(run.Schema.Sites, func(s store.Site) bool { return s.Name == name })
	}
}

func readsManyRows(run *store.Run) bool { return run.Plan.Facts.Rows >= manyRows }
func isShort(run *store.Run) bool       { return run.Settings.Draws == shortRun().Draws }
func isMixed(run *store.Run) bool       { return run.Settings.Precision == string(model.Mixed) }
func ranOnXLA(run *store.Run) bool      { return strings.HasPrefix(run.Settings.Engine, "xla") }
func ranOnCluster(run *store.Run) bool  { return run.Cluster != "" }
