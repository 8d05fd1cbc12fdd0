// Package devicebench runs the same models on wasm and on XLA's devices, checks that their draws agree, and reports
// their speeds, for drey doctor --bench.
package devicebench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/engines/probe"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Result is a run of one model on one engine.
type Result struct {
	Model             string      `json:"model"`
	Engine            string      `json:"engine"`
	Chains            int         `json:"chains"`
	CompileSeconds    store.Float `json:"compile_seconds"`
	LeapfrogRate      store.Float `json:"leapfrogs_per_second"` // of all chains, after warmup
	ESSRate           store.Float `json:"ess_per_second"`       // the smallest bulk ESS, after warmup
	RHat              store.Float `json:"rhat"`                 // the largest
	LargestDifference store.Float `json:"largest_difference"`   // of a mean or SD from wasm's, in Monte Carlo standard errors
	Problem           string      `json:"problem,omitempty"`    // why the run or its check failed
}

// The limits of the check. With 40 means and SDs, correct draws exceed maxDifference once in 40,000 times.
const (
	maxDifference = 5
	maxRHat       = 1.05
)

// The sizes of runs. Each engine gets as many chains as suit it, so speeds are compared per second of sampling.
const (
	warmup       = 300
	wasmDraws    = 2000
	xlaDraws     = 400
	cpuChains    = 16
	deviceChains = 256 // on each
)

// ErrNoXLA means that there is nothing to compare wasm with.
var ErrNoXLA = errors.New("no XLA engine works here: drey doctor says what each needs")

// Run samples each model on wasm and on every GPU or TPU engine that works, or else on xla:cpu. begin is called before
// each run. A run that fails is a Result with a Problem.
func Run(ctx context.Context, reports []probe.Report, begin func(model, engine string)) ([]Result, error) {
	targets := targetsOf(reports)
	if len(targets) == 0 {
		return nil, ErrNoXLA
	}
	models, err := models()
	if err != nil {
		return nil, err
	}
	var out []Result
	for _, m := range models {
		var reference []diag.Summary
		for i, t := range slices.Concat([]target{{engines.Wasm, max(4, runtime.GOMAXPROCS(0)), wasmDraws}}, targets) {
			begin(m.Name, t.engine)
			r := Result{Model: m.Name, Engine: t.engine, Chains: t.chains}
			summaries, err := r.sample(ctx, m, t)
			if ctx.Err() != nil || err != nil && i == 0 {
				return nil, errors.Join(err, ctx.Err())
			}
			if i == 0 {
				reference = summaries
			}
			if err == nil {
				err = r.check(summaries, reference)
			}
			if err != nil {
				r.Problem = err.Error()
			}
			out = append(out, r)
		}
	}
	return out, nil
}

// target is an engine with the size of its runs.
type target struct {
	engine        string
	chains, draws int
}

func targetsOf(reports []probe.Report) []target {
	var devices, cpu []target
	for _, r := range reports {
		switch traits := engines.Named(r.Name); {
		case !traits.Vectorises() || !r.Works:
		case !traits.Device:
			cpu = append(cpu, target{r.Name, cpuChains, xlaDraws})
		default:
			devices = append(devices, target{r.Name, deviceChains * len(r.Devices), xlaDraws})
		}
	}
	if len(devices) > 0 {
		return devices
	}
	return cpu
}

// sample runs a model, records its speed and returns a summary of each element of its sites.
func (r *Result) sample(ctx context.Context, m modeldata.Model, t target) (summaries []diag.Summary, err error) {
	cfg, seed := plan.DefaultConfig(), uint64(1)
	if t.engine != engines.Wasm {
		seed++ // the same seed would give nearly the same first draws, and hide their Monte Carlo error
	}
	cfg.Seed, cfg.Engine, cfg.Chains, cfg.Warmup, cfg.Draws = &seed, t.engine, t.chains, warmup, t.draws
	cfg.Kernel = "nuts" // the plan would choose another for each engine
	result, err := local.Run(ctx, cfg, m, nil)
	if result != nil {
		defer func() { err = errors.Join(err, result.Draws.Close()) }()
	}
	if err != nil {
		return nil, err
	}
	run, ess := result.Draws.Run(), math.Inf(1)
	for _, site := range run.Schema.Sites {
		a, err := result.Draws.Site(site.Name, store.Sampling)
		if err != nil {
			return nil, err
		}
		for i := range tensor.NumElements(site.Shape) {
			x, err := a.Element(i)
			if err != nil {
				return nil, err
			}
			s := diag.Summarise(x, 0.9)
			summaries, ess = append(summaries, s), min(ess, s.ESSBulk)
		}
	}
	r.CompileSeconds = run.Seconds.Compile
	r.LeapfrogRate, r.ESSRate = store.Float(run.Counts.Leapfrogs)/run.Seconds.Sampling, store.Float(ess)/run.Seconds.Sampling
	return summaries, nil
}

// check records R-hat and the largest difference from the reference, and returns an error if either is too large or NaN.
func (r *Result) check(summaries, reference []diag.Summary) error {
	rhat, z := 0.0, 0.0
	for i, s := range summaries {
		ref := reference[i]
		rhat = max(rhat, s.RHat)
		z = max(z, math.Abs(s.Mean-ref.Mean)/math.Hypot(s.MCSEMean, ref.MCSEMean), math.Abs(s.SD-ref.SD)/math.Hypot(s.MCSESD, ref.MCSESD))
	}
	r.RHat, r.LargestDifference = store.Float(rhat), store.Float(z)
	switch {
	case !(rhat <= maxRHat):
		return fmt.Errorf("the chains have not converged: R-hat is %.3g", rhat)
	case !(z <= maxDifference):
		return fmt.Errorf("a posterior mean or SD differs from wasm's by %.3g Monte Carlo standard errors", z)
	}
	return nil
}
