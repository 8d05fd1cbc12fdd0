package xla_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/examples/ar2"
	eightschools "github.com/drey-sampler/drey/examples/eight-schools"
	"github.com/drey-sampler/drey/examples/fishing"
	"github.com/drey-sampler/drey/examples/gp"
	"github.com/drey-sampler/drey/examples/hmm"
	"github.com/drey-sampler/drey/examples/horseshoe"
	linearregression "github.com/drey-sampler/drey/examples/linear-regression"
	logisticregression "github.com/drey-sampler/drey/examples/logistic-regression"
	"github.com/drey-sampler/drey/examples/mixture"
	predatorprey "github.com/drey-sampler/drey/examples/predator-prey"
	"github.com/drey-sampler/drey/examples/radon"
	randomwalk "github.com/drey-sampler/drey/examples/random-walk"
	stochasticvolatility "github.com/drey-sampler/drey/examples/stochastic-volatility"
	"github.com/drey-sampler/drey/internal/engine"
	xlaengine "github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// example binds a model to its data.
type example func() (*model.Model, error)

func exampleOf[D any](fn func(*model.Context, D), data func() (model.Data, error)) example {
	return func() (*model.Model, error) {
		d, err := data()
		if err != nil {
			return nil, err
		}
		return model.New("example", tensor.F64, fn, d)
	}
}

// examples are the models whose programs for devices are tested.
var examples = map[string]example{
	"eight-schools":         exampleOf(eightschools.EightSchools, eightschools.Data),
	"radon":                 exampleOf(radon.Radon, radon.Data),
	"gp":                    exampleOf(gp.GP, gp.Data),
	"ar2":                   exampleOf(ar2.AR2, ar2.Data),
	"fishing":               exampleOf(fishing.Fishing, fishing.Data),
	"hmm":                   exampleOf(hmm.HMM, hmm.Data),
	"horseshoe":             exampleOf(horseshoe.Horseshoe, horseshoe.Data),
	"linear-regression":     exampleOf(linearregression.LinearRegression, linearregression.Data),
	"mixture":               exampleOf(mixture.Mixture, mixture.Data),
	"predator-prey":         exampleOf(predatorprey.PredatorPrey, predatorprey.Data),
	"random-walk":           exampleOf(randomwalk.RandomWalk, randomwalk.Data),
	"stochastic-volatility": exampleOf(stochasticvolatility.StochasticVolatility, stochasticvolatility.Data),
	"logistic-regression": exampleOf(logisticregression.LogisticRegression, func() (model.Data, error) {
		return logisticregression.Generate(10_000), nil
	}),
}

// deviceRun is a run of an example. kernel is as for --kernel.
type deviceRun struct{ example, kernel string }

func (r deviceRun) String() string { return r.example + "," + r.kernel }

// deviceRuns returns NUTS on every example, eight schools and radon first, and then every other kernel on one.
func deviceRuns() []deviceRun {
	runs := []deviceRun{{"eight-schools", "nuts"}, {"radon", "nuts"}, {"radon", "lockstep"}}
	for _, name := range slices.Sorted(maps.Keys(examples)) {
		if r := (deviceRun{name, "nuts"}); !slices.Contains(runs, r) {
			runs = append(runs, r)
		}
	}
	special := map[string]string{"hmcecs": "logistic-regression", "surrogate": "logistic-regression", "split": "stochastic-volatility", "mixedhmc": "mixture"}
	for _, kernel := range chain.Kernels() {
		if kernel != "nuts" {
			runs = append(runs, deviceRun{cmp.Or(special[kernel], "eight-schools"), kernel})
		}
	}
	return append(runs, deviceRun{"radon", "split"}) // a block map; that of the series has sparse solves
}

// plan returns the plan of one pack of chains, with the defaults of an XLA engine.
func (r deviceRun) plan(t testing.TB, chains int) *prepared.Sampler {
	t.Helper()
	m, err := examples[r.example]()
	if err != nil {
		t.Fatal(err)
	}
	cfg, seed := plan.DefaultConfig(), uint64(56)
	cfg.Seed, cfg.Engine, cfg.Chains, cfg.Batch, cfg.SaveWarmup = &seed, engines.Wasm, chains, chains, r.kernel != string(chain.Lockstep)
	if err := cfg.SetKernel(r.kernel); err != nil {
		t.Fatal(err)
	}
	if r.kernel == string(chain.Lockstep) {
		cfg.Chains = max(chains, lockstep.MinChains)
	}
	if r.kernel == string(chain.NUTS) {
		cfg.HalveSteps = settings.No
	}
	p, err := prepared.New(cfg, modeldata.Model{Model: m})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// emitted is a program that a run gives its engine.
type emitted struct {
	*tensor.Func
	options engine.Options
}

// samplerRole is the role of the program with the loop over ticks.
const samplerRole = "run"

// role returns the name of a program without its kernel and suffixes.
func (p emitted) role() string {
	name, _, _ := strings.Cut(p.Name, ".")
	return name[strings.LastIndex(name, "_")+1:]
}

// modules returns the StableHLO of the program's prologue, which may be "", and of the rest.
func (p emitted) modules(t testing.TB, platform string) (prologue, rest string) {
	t.Helper()
	prologue, rest, err := xlaengine.Modules(platform, p.Func, p.options)
	if err != nil {
		t.Fatal(err)
	}
	return prologue, rest
}

// module returns the StableHLO that runs in every call.
func (p emitted) module(t testing.TB, platform string) string {
	t.Helper()
	_, rest := p.modules(t, platform)
	return rest
}

// text returns all of the program's StableHLO.
func (p emitted) text(t testing.TB, platform string) string {
	t.Helper()
	prologue, rest := p.modules(t, platform)
	return prologue + rest
}

// collector is an engine that has the name of a device's, and only keeps the programs.
type collector struct {
	platform string
	mu       sync.Mutex
	programs []emitted
}

func (r *collector) Name() string    { return xlaengine.Prefix + r.platform }
func (r *collector) Version() string { return r.Name() }

func (r *collector) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.programs = append(r.programs, emitted{f, opt})
	return notRun{}, nil
}

// notRun is an Executable without sessions.
type notRun struct{ engine.Executable }

func (notRun) Close() error { return nil }

// programsFor returns the programs of a plan on a platform.
func programsFor(t testing.TB, platform string, p *prepared.Sampler) []emitted {
	t.Helper()
	r := &collector{platform: platform}
	program, err := chain.Compile(r, p.Run.Bundle, p.Run.Columns, p.Chain, p.Starts[:1])
	if err != nil {
		t.Fatal(err)
	}
	if p.Chain.Kernel.Traits().Lockstep {
		rounds, err := program.NewRounds(1)
		if err != nil {
			t.Fatal(err)
		}
		if err := rounds.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := program.Close(); err != nil {
		t.Error(err)
	}
	return r.programs
}
