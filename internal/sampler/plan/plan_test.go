package plan

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

// An edit changes the facts or the settings of a case.
type edit func(*Facts, *Config)

// The rows of a model. Each sets the cost of a gradient, and what a look at the rows would find.
func rows(n int) edit {
	return func(f *Facts, _ *Config) {
		f.Rows, f.GradientSeconds = n, 1e-7*float64(n)
		f.Separation = &Separation{Rows: n, Inputs: f.Dimension, RestSeconds: 1e-6}
		f.Expansion = &Expansion{HasTaylor: true, Transitions: 5, Rows: n, Subsample: "row=1000", Blocks: 20}
	}
}

func outOfCore(f *Facts, _ *Config) {
	f.OutOfCore, f.Unsearchable = true, errors.New("the data do not fit in memory")
}
func summed(f *Facts, _ *Config)      { f.SufficientStatistics = true }
func inseparable(f *Facts, _ *Config) { f.Separation = &Separation{Obstacle: errors.New("rows meet")} }
func solver(f *Facts, _ *Config)      { f.GradientSeconds = math.Inf(1) }

// The structure of a model, and what the fit of a map would find.
func parameters(local, global int) edit {
	return func(f *Facts, _ *Config) {
		f.Dimension, f.LongestAxis, f.Structure = local+global, local, &Structure{Local: local, Global: global, Scales: min(global, 1)}
	}
}

// effects says that a block map could draw all but three of the parameters.
func effects(f *Facts, _ *Config) { f.Structure.Effects = f.Dimension - 3 }

func noScale(f *Facts, _ *Config) { f.Structure.Scales = 0 }
func field(f *Facts, _ *Config)   { f.Structure.Field = true }
func smooth(f *Facts, _ *Config)  { f.Structure.DenseEffects = f.Structure.Effects }

func correlated(f *Facts, _ *Config) { f.Structure.Correlations = 3 }

func blockFit(x MapFit) edit { return func(f *Facts, _ *Config) { f.BlockMap = &x } }
func fit(x MapFit) edit      { return func(f *Facts, _ *Config) { f.Map = &x } }

var (
	regression, schools, multilevel = parameters(0, 5), parameters(8, 2), parameters(197, 3)

	longFit    = fit(MapFit{Steps: 2, StepSize: 0.8, OneMode: true, Deferred: true})
	noBlocks   = blockFit(MapFit{Refusal: errors.New("disagree")})
	rough      = fit(MapFit{Steps: 2, StepSize: 0.8, OneMode: true, Rough: true})
	overBudget = fit(MapFit{Steps: 2, StepSize: 0.8, OneMode: true, OverBudget: true})
	knownModes = fit(MapFit{Refusal: errors.New("poor tails"), OtherOptima: true, Starts: true})
	separate   = blockFit(MapFit{Refusal: errors.New("disagree"), OtherOptima: true})
	refused    = fit(MapFit{Refusal: errors.New("poor tails"), OneMode: true, Starts: true, Variances: true})
	poor       = fit(MapFit{Steps: 14, StepSize: 0.1, OneMode: true})
	twoModes   = fit(MapFit{Refusal: errors.New("poor tails")})
)

func set(name string, value any) edit {
	return func(_ *Facts, c *Config) {
		if err := c.Set(name, value); err != nil {
			panic(err)
		}
		c.WarmupGiven = c.WarmupGiven || name == "warmup"
	}
}

func all(edits ...edit) edit {
	return func(f *Facts, c *Config) {
		for _, e := range edits {
			e(f, c)
		}
	}
}

func initialValues(_ *Facts, c *Config) { c.Init.Text = []byte(`{"a": 1}`) }
func onXLA(f *Facts, _ *Config)         { f.XLA, f.Accelerator = true, true }

// cases states every decision. want has the kernel, the form of the likelihood, the metric and the warmup, and then whatever
// is unusual. measured lists the costly facts that the plan needs, in order.
var cases = []struct {
	name           string
	model          edit
	want, measured string
}{
	// Cost and geometry, with the defaults.
	{"small regression", all(regression, rows(10)), "nuts, all rows, dense-grad, 1000", "structure"},
	{"summed regression", all(regression, rows(10), summed), "nuts, sufficient statistics, dense-grad, 1000", "structure"},
	{"slow regression", all(regression, rows(10_000)), "split, all rows, unit, 50, map", "structure map"},
	{"solver", all(regression, rows(10), solver), "split, all rows, unit, 50, map", "structure map"},
	{"no parameters", all(parameters(0, 0), rows(10_000)), "nuts, all rows, dense-grad, 1000", ""},
	{"one parameter", all(parameters(0, 1), rows(10)), "nuts, all rows, dense-grad, 1000", "structure"},
	{"small multilevel", all(schools, rows(8)), "split, all rows, unit, 50, map", "structure map"},
	{"small, no scale", all(schools, noScale, rows(8)), "nuts, all rows, dense-grad, 1000", "structure"},
	{"larger, no scale", all(schools, noScale, rows(30)), "split, all rows, unit, 50, map", "structure map"},
	{"197 levels", all(multilevel, rows(2000)), "split, all rows, unit, 50, map", "structure map"},
	{"dense", all(parameters(0, 500), rows(2000)), "nuts, all rows, low-rank-diag, 1000", "structure"},
	{"autocorrelated map", all(multilevel, rows(2000), fit(MapFit{Steps: 2, StepSize: 1, Correlation: 0.5})), "split, all rows, unit, 50, map, thin 2", "structure map"},
	{"rough map", all(regression, rows(200), rough), "nuts, all rows, dense-grad, 1000", "structure map"},
	{"rough map, funnel", all(schools, rows(200), rough), "split, all rows, unit, 50, map", "structure map"},
	{"rough map, slow model", all(regression, rows(2000), rough), "split, all rows, unit, 50, map", "structure map"},
	{"over budget", all(multilevel, rows(2000), overBudget), "nuts, all rows, low-rank-diag, 1000", "structure map"},
	{"long fit", all(multilevel, rows(2000), longFit), "split, all rows, unit, 50, map", "structure map"},
	{"slow map", all(regression, rows(10_000), fit(MapFit{Steps: 15, StepSize: 0.1})), "nuts, all rows, dense-grad, 1000", "structure map"},
	{"refused map", all(multilevel, rows(2000), refused), "nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure map"},
	{"refused map, two modes", all(multilevel, rows(2000), twoModes), "nuts, all rows, low-rank-diag, 1000", "structure map"},

	// Block maps.
	{"effects, good map", all(multilevel, effects, rows(2000)), "split, all rows, unit, 50, map", "structure map"},
	{"effects, refused map", all(multilevel, effects, rows(2000), refused), "split, all rows, unit, 50, block map", "structure map blocks"},
	{"effects, long fit", all(multilevel, effects, rows(2000), longFit), "split, all rows, unit, 50, block map", "structure map blocks"},
	{"effects, long fit, no block map", all(multilevel, effects, rows(2000), longFit, noBlocks), "split, all rows, unit, 50, map", "structure map blocks map"},
	{"effects, long fit, slow block map", all(multilevel, effects, rows(2000), longFit, blockFit(MapFit{Steps: 20, StepSize: 0.1})),
		"split, all rows, unit, 50, map", "structure map blocks map"},
	{"effects, long fit of a field", all(multilevel, effects, field, rows(2000), longFit), "split, all rows, unit, 50, map", "structure map"},
	{"correlations", all(multilevel, effects, correlated, rows(2000)), "split, all rows, unit, 50, block map", "structure blocks"},
	{"correlations, a field", all(multilevel, effects, correlated, field, rows(2000)), "split, all rows, unit, 50, map", "structure map"},
	{"correlations, many groups", all(parameters(6000, 12), effects, correlated, rows(8000)), "split, all rows, unit, 50, map", "structure map"},
	{"correlations, no block map", all(multilevel, effects, correlated, rows(2000), noBlocks), "split, all rows, unit, 50, map", "structure blocks map"},
	{"correlations, separate modes", all(multilevel, effects, correlated, rows(2000), knownModes, separate),
		"nuts, all rows, low-rank-diag, 1000", "structure blocks map blocks"},
	{"correlations, a suspected mode", all(multilevel, effects, correlated, rows(2000), refused, func(f *Facts, _ *Config) { f.BlockMap.OtherOptima = true }),
		"split, all rows, unit, 50, block map", "structure blocks map"},
	{"correlations, initial values", all(multilevel, effects, correlated, rows(2000), refused, func(_ *Facts, c *Config) { c.InitStrategy = "median" }),
		"split, all rows, unit, 50, block map", "structure map blocks"},
	{"small smooth", all(parameters(0, 20), effects, smooth, rows(2000), refused), "split, all rows, unit, 50, block map", "structure map blocks"},
	{"large smooth", all(parameters(0, 150), effects, smooth, rows(2000)), "split, all rows, unit, 50, block map", "structure blocks"},
	{"effects, two modes", all(multilevel, effects, rows(2000), fit(MapFit{Refusal: errors.New("poor tails"), OtherOptima: true})),
		"nuts, all rows, low-rank-diag, 1000", "structure map"},
	{"effects, negligible modes", all(multilevel, effects, rows(2000), fit(MapFit{Refusal: errors.New("poor tails"), OtherOptima: true, OneMode: true, Starts: true})),
		"split, all rows, unit, 50, block map", "structure map blocks"},
	{"effects, known modes", all(multilevel, effects, rows(2000), knownModes), "split, all rows, unit, 50, block map", "structure map blocks"},
	{"effects, known modes, one chain", all(multilevel, effects, rows(2000), knownModes, func(_ *Facts, c *Config) { c.Chains = 1 }),
		"nuts, all rows, low-rank-diag, 1000", "structure map"},
	{"effects, separate modes", all(multilevel, effects, rows(2000), knownModes, separate), "nuts, all rows, low-rank-diag, 1000", "structure map blocks"},
	{"effects, over budget, pilot chains in several optima", all(multilevel, effects, rows(2000), overBudget, separate),
		"split, all rows, unit, 50, map", "structure map blocks map"},
	{"effects, one mode found, pilot chains in several optima", all(multilevel, effects, rows(2000), refused, separate),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure map blocks map"},
	{"effects, over budget, then refused", all(multilevel, effects, rows(2000), knownModes, separate, func(f *Facts, _ *Config) { f.Map.OverBudget = true }),
		"nuts, all rows, low-rank-diag, 1000", "structure map blocks map blocks"},
	{"effects, both refused", all(multilevel, effects, rows(2000), refused, noBlocks),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure map blocks"},
	{"effects, poor map", all(multilevel, effects, rows(2000), poor), "split, all rows, unit, 50, block map", "structure map blocks"},
	{"many effects, poor map", all(parameters(2400, 3), effects, rows(8000), poor), "split, all rows, unit, 50, map", "structure map"},
	{"effects, poorer block map", all(multilevel, effects, rows(2000), poor, blockFit(MapFit{Steps: 20, StepSize: 0.1})), "split, all rows, unit, 50, map", "structure map blocks"},
	{"effects, costly block map", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 2, StepSize: 1, Seconds: 0.06})),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure map blocks"},
	{"effects, slow steps", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 10, StepSize: 0.15, Seconds: 0.003})),
		"split, all rows, unit, 50, block map", "structure map blocks"},
	{"effects, many slow steps", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 20, StepSize: 0.08, Seconds: 0.003})),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure map blocks"},
	{"effects, costly block map, stiff", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 2, StepSize: 1, Seconds: 0.06, Stiffness: 100})),
		"split, all rows, unit, 50, block map", "structure map blocks"},
	{"effects, rough map, slow model", all(multilevel, effects, rows(2000), rough), "split, all rows, unit, 50, block map", "structure map blocks"},
	{"dense effects", all(parameters(0, 500), effects, rows(2000)), "split, all rows, unit, 50, block map", "structure blocks"},
	{"few dense effects", all(parameters(0, 20), effects, rows(1)), "split, all rows, unit, 50, map", "structure map"},
	{"too many effects", all(parameters(50_000, 3), effects, rows(60_000), twoModes), "nuts, all rows, low-rank-diag, 1000", "structure map"},

	// Many rows.
	{"many rows", all(regression, rows(150_000)), "split, all rows, unit, 50, map", "structure map"},
	{"very many rows", all(regression, rows(1e6)), "split, shared rows, unit, 50, map", "structure map separation"},
	{"many rows, no map", all(regression, rows(150_000), refused), "surrogate, Taylor surrogate, dense, 1000", "structure map separation expansion"},
	{"many rows, two modes", all(regression, rows(1e6), twoModes), "nuts, shared rows, dense-grad, 1000", "structure map separation"},
	{"many rows and levels", all(parameters(5000, 3), rows(150_000), twoModes), "nuts, all rows, low-rank-diag, 1000", "structure map"},
	{"many inseparable rows", all(regression, rows(1e6), twoModes, inseparable), "nuts, all rows, dense-grad, 1000", "structure map separation"},
	{"out of core", all(regression, rows(1e8), outOfCore), "surrogate, Taylor surrogate, dense, 1000", "separation expansion"},
	{"out of core, no expansion", all(regression, rows(1e8), outOfCore, func(f *Facts, _ *Config) { f.Expansion.Failure = errors.New("flat") }),
		"nuts, shared rows, dense-grad, 1000", "separation expansion"},
	{"out of core, many levels", all(parameters(1e5, 3), rows(1e8), outOfCore), "nuts, shared rows, diag-windows, 1000", "separation"},
	{"out of core, inseparable", all(regression, rows(1e8), outOfCore, inseparable), "error: the rows don't fit in memory", "separation"},
	{"out of core, not shared", all(regression, rows(1e8), outOfCore, set("share-rows", No)), "error: --share-rows no", ""},
	{"share-rows yes", all(regression, rows(150_000), twoModes, set("share-rows", Yes)), "nuts, shared rows, dense-grad, 1000", "structure map separation"},

	// Tuning keeps the map, and the plan names what has no effect.
	{"target", all(multilevel, rows(2000), set("target-accept", 0.99)), "split, all rows, unit, 50, map, target 0.99", "structure map"},
	{"depth", all(multilevel, rows(2000), set("max-tree-depth", 12)), "split, all rows, unit, 50, map, no effect of max_tree_depth", "structure map"},
	{"metric", all(multilevel, rows(2000), set("metric", "dense")), "split, all rows, unit, 50, map, no effect of metric", "structure map"},
	{"adapt", all(multilevel, rows(2000), set("adapt", AdaptPerChain)), "split, all rows, unit, 50, map, no effect of adapt", "structure map"},
	{"halving", all(multilevel, rows(2000), set("halve-steps", No)), "split, all rows, unit, 50, map, no effect of halve_steps", "structure map"},
	{"init", all(multilevel, rows(2000), initialValues), "split, all rows, unit, 50, map", "structure map"},
	{"init strategy", all(multilevel, rows(2000), set("init-strategy", "feasible")), "split, all rows, unit, 50, map", "structure map"},
	{"warmup", all(multilevel, rows(2000), set("warmup", 2000)), "split, all rows, unit, 2000, map", "structure map"},
	{"tuning, refused map", all(multilevel, rows(2000), refused, initialValues, set("target-accept", 0.99), set("max-tree-depth", 12)),
		"nuts, all rows, low-rank-diag, 1000, target 0.99, depth 12, from its Hessian", "structure map"},

	// What rules a map out.
	{"step size", all(multilevel, rows(2000), set("step-size", 0.1), set("target-accept", 0.9)), "nuts, all rows, low-rank-diag, 1000, target 0.9, no effect of target_accept", ""},
	{"mass matrix", all(multilevel, rows(2000), func(_ *Facts, c *Config) { c.InverseMassMatrix.Text = []byte("{}") }), "nuts, all rows, low-rank-diag, 1000", ""},
	{"no warmup", all(multilevel, rows(2000), set("warmup", 0)), "nuts, all rows, low-rank-diag, 0", ""},
	{"few draws", all(regression, rows(100), set("chains", 1), set("draws", 0)), "split, all rows, unit, 50, map", "structure map"},
	{"many draws", all(regression, rows(10), set("draws", 1_000_000)), "nuts, all rows, dense-grad, 1000", "structure"},
	{"short run", all(multilevel, rows(2000), set("warmup", 100), set("draws", 100)), "nuts, all rows, low-rank-diag, 100", ""},
	{"f32", all(multilevel, rows(2000), func(f *Facts, _ *Config) { f.F64 = false }), "nuts, all rows, low-rank-diag, 1000", ""},
	{"gibbs", all(multilevel, rows(1e6), func(f *Facts, _ *Config) { f.Gibbs = true }), "nuts, all rows, low-rank-diag, 1000", ""},
	{"each", all(multilevel, rows(150_000), func(_ *Facts, c *Config) { c.Series = true }), "nuts, all rows, low-rank-diag, 1000", ""},
	{"xla", all(multilevel, rows(2000), onXLA), "nuts, all rows, low-rank-diag, 1000", ""},

	// A kernel that was given.
	{"nuts", all(multilevel, rows(150_000), set("kernel", "nuts")), "nuts, all rows, low-rank-diag, 1000", ""},
	{"nuts, very many rows", all(regression, rows(1e6), set("kernel", "nuts")), "nuts, shared rows, dense-grad, 1000", "separation"},
	{"split", all(regression, rows(10), set("kernel", "split"), set("init-strategy", "prior")), "split, all rows, unit, 50, map", "structure map"},
	{"split, refused map", all(regression, rows(10), set("kernel", "split"), twoModes), "split, all rows, dense-grad, 1000", "structure map"},
	{"hmcecs", all(regression, rows(1e6), set("kernel", "hmcecs")), "hmcecs, subsample, dense, 1000", "expansion"},
	{"surrogate, no warmup", all(regression, rows(1e6), set("kernel", "surrogate"), set("warmup", 0)), "error: --kernel surrogate: --warmup 0", ""},
	{"aies, shared", all(regression, rows(10), set("kernel", "aies"), set("share-rows", Yes)), "error: --share-rows yes", ""},

	// Many chains.
	{"15 chains", all(regression, rows(1), set("chains", 15)), "nuts, all rows, dense-grad, 1000", "structure"},
	{"16 chains", all(regression, rows(1), set("chains", 16)), "lockstep, all rows, dense-grad", "structure"},
	{"short chains", all(regression, rows(1), set("chains", 256), set("draws", 10)), "lockstep, all rows, dense-grad", "structure"},
	{"many chains, map", all(multilevel, rows(2000), set("chains", 32)), "split, all rows, unit, 50, map", "structure map"},
	{"many chains, refused map", all(multilevel, rows(2000), refused, set("chains", 4096)), "lockstep, all rows, low-rank-diag", "structure map"},
	{"many chains and parameters", all(parameters(0, 5000), rows(1), set("chains", 1000)), "lockstep, all rows, diag-windows", "structure"},
	{"many chains, shared rows", all(regression, rows(1e6), twoModes, set("chains", 32)), "nuts, shared rows, dense-grad, 1000", "structure map separation"},
	{"many chains, inseparable rows", all(regression, rows(1e6), twoModes, inseparable, set("chains", 32)), "lockstep, all rows, dense-grad", "structure map separation"},
	{"short chains on xla", all(regression, rows(10), set("chains", 64), set("draws", 99), onXLA), "lockstep, all rows, dense-grad", ""},
	{"short chains, warmup", all(regression, rows(1), set("chains", 256), set("draws", 10), set("warmup", 300)), "laps, all rows, dense-grad, 300", "structure"},
	{"lockstep, dense", all(regression, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "dense")), "lockstep, all rows, dense-grad", ""},
	{"lockstep, large dense", all(multilevel, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "dense")), "lockstep, all rows, low-rank-diag", ""},
	{"lockstep, diagonal", all(regression, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "diag")), "lockstep, all rows, diag-windows", ""},
	{"lockstep, unit", all(regression, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "unit")), "lockstep, all rows, unit", ""},
	{"short chains, per chain", all(regression, rows(1), set("chains", 256), set("draws", 10), set("adapt", AdaptPerChain)), "nuts, all rows, dense-grad, 1000", "structure"},
	{"chains on xla", all(regression, rows(10), set("chains", 64), set("max-tree-depth", 8), onXLA), "chees, all rows, dense-grad, 1000, no effect of max_tree_depth", ""},
}

// frontEnds are the ways to start a run, each with what it sets apart from the user's settings. All get the same plan.
var frontEnds = map[string]func(*Config){
	"command line with or without --kernel auto, Go, Python": func(*Config) {},
	"cluster": func(c *Config) { c.Engine, c.WorkersRead, c.Workers = "wasm", true, 128 },
	"CmdStan folder": func(c *Config) {
		if c.Workers = 1; c.InitStrategy == string(model.InitUniform) {
			c.InitStrategy = string(model.InitWithin(2))
		}
	},
}

func TestDecisions(t *testing.T) {
	for _, c := range cases {
		for name, frontEnd := range frontEnds {
			truth, cfg := world(c.model)
			frontEnd(&cfg)
			p, measured, err := decide(cfg, truth)
			if got := describe(p, err); got != c.want && (err == nil || !strings.HasPrefix(got, c.want)) || measured != c.measured {
				t.Errorf("%s, %s:\n got %s (%s)\nwant %s (%s)", c.name, name, got, measured, c.want, c.measured)
			}
		}
	}
}

// TestPlansExplainThemselves checks that every choice and every alternative has a reason, and that planning has no effects.
func TestPlansExplainThemselves(t *testing.T) {
	for _, c := range cases {
		truth, cfg := world(c.model)
		p, _, err := decide(cfg, truth)
		if err != nil {
			continue
		}
		r := p.Record()
		for _, line := range append(Explain(r), r.Summary) {
			if strings.HasSuffix(line, ": ") || strings.Contains(line, ": :") || strings.Contains(line, undecided) {
				t.Errorf("%s: %q", c.name, line)
			}
		}
		if again, _, _ := decide(cfg, truth); !reflect.DeepEqual(again.Record(), r) {
			t.Errorf("%s: the second plan differs", c.name)
		}
	}
}

// TestDryRun checks that drey check neither samples nor optimises, and names the kernels that remain.
func TestDryRun(t *testing.T) {
	truth, cfg := world(all(regression, rows(150_000)))
	cfg.DryRun = true
	p, measured, err := decide(cfg, truth)
	if kernel := p.Record().Choices[2].Value; err != nil || measured != "structure separation" || kernel != "split or surrogate or nuts" {
		t.Errorf("%s, after measuring %s: %v", kernel, measured, err)
	}
}

// TestMapBudget checks that a failed attempt takes a tenth of a slow run's gradients, and that a map which was asked for has
// no budget.
func TestMapBudget(t *testing.T) {
	for kernel, want := range map[string]int{KernelAuto: 8000 * 40 / 10, "split": 0} {
		truth, cfg := world(all(parameters(997, 3), rows(50_000), set("kernel", kernel)))
		if p, _, _ := decide(cfg, truth); p.MapBudget != want {
			t.Errorf("%s: %d gradients, want %d", kernel, p.MapBudget, want)
		}
	}
}

// TestCostlyBlockMap checks a step that costs seven gradients. Only a posterior that is slow for NUTS repays its pilot.
func TestCostlyBlockMap(t *testing.T) {
	for _, c := range []struct {
		settings  edit
		stiffness float64
		want      bool
	}{{all(), 20, false}, {all(), 200, true}, {set("chains", 1), 200, true}, {set("kernel", "split"), 20, true}} {
		truth, cfg := world(all(parameters(0, 150), effects, smooth, rows(50_000), c.settings))
		p, _, _ := decide(cfg, truth)
		if err := p.AffordsBlockMap(7*truth.GradientSeconds, c.stiffness); (err == nil) != c.want {
			t.Errorf("%s, %d chains, stiffness %v: %v", cfg.Kernel, cfg.Chains, c.stiffness, err)
		}
	}
}

// TestSingleChain checks a client of CmdStan, whose own R-hat needs dispersed chains if there are several modes.
func TestSingleChain(t *testing.T) {
	for multimodal, want := range map[bool]string{false: "split", true: "nuts"} {
		truth, cfg := world(all(multilevel, rows(2000), set("chains", 1), fit(MapFit{Steps: 1, StepSize: 1, OneMode: !multimodal})))
		if p, _, _ := decide(cfg, truth); p.Config.Kernel != want {
			t.Errorf("multimodal %v: %s", multimodal, p.Record().Summary)
		}
	}
}

// world returns all facts of a case, with a good map unless it says otherwise.
func world(e edit) (Facts, Config) {
	f, c := Facts{F64: true, Map: &MapFit{Steps: 2, StepSize: 0.8, OneMode: true}}, DefaultConfig()
	f.BlockMap = new(*f.Map)
	e(&f, &c)
	return f, c
}

// decide plans as package prepared does, but looks the costly facts up instead of measuring them.
func decide(c Config, truth Facts) (_ Plan, measured string, _ error) {
	f := truth
	f.Structure, f.Map, f.BlockMap, f.Separation, f.Expansion = nil, nil, nil, nil, nil
	for range 8 {
		p, err := Decide(c, f)
		switch p.Next {
		case Nothing:
			return p, strings.TrimSpace(measured), err
		case AnalyseStructure:
			f.Structure, measured = truth.Structure, measured+" structure"
		case FitMap:
			f.Map, measured = new(*truth.Map), measured+" map"
			f.Map.Deferred = f.Map.Deferred && p.MapStageLimit > 0
			if f.Map.OverBudget = f.Map.Deferred || f.Map.OverBudget && p.MapBudget > 0; f.Map.OverBudget {
				f.Map = &MapFit{Refusal: errors.New("too many gradients"), OverBudget: true, Deferred: f.Map.Deferred}
			}
			f.Map.Refusal, f.Map.FromPilot = cmp.Or(f.Map.Refusal, p.MapPays(f.Map)), f.BlockMap != nil
		case FitBlockMap:
			f.BlockMap, measured = new(*truth.BlockMap), measured+" blocks"
			f.BlockMap.Refusal = cmp.Or(f.BlockMap.Refusal, p.MapPays(f.BlockMap))
			f.BlockMap.OtherOptima = f.BlockMap.OtherOptima && (f.Map == nil || !f.Map.OtherOptima)
		case SeparateRows:
			f.Separation, measured = truth.Separation, measured+" separation"
		case ExpandRows:
			f.Expansion, measured = truth.Expansion, measured+" expansion"
		}
	}
	return Plan{}, measured, errors.New("the plan asks for a fact twice")
}

func describe(p Plan, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	c, r := p.Config, p.Record()
	parts := []string{c.Kernel, r.Choices[0].Value, r.Choices[3].Value}
	add := func(applies bool, text string, values ...any) {
		if applies {
			parts = append(parts, fmt.Sprintf(text, values...))
		}
	}
	add(!c.Traits().Lockstep, "%d", c.Warmup)
	add(p.UsesMap && !p.UsesBlockMap, "map")
	add(p.UsesBlockMap, "block map")
	add(c.Thin > 1, "thin %d", c.Thin)
	add(p.Reasons["target_accept"] == "", "target %v", c.TargetAccept)
	add(c.MaxTreeDepth != 10, "depth %d", c.MaxTreeDepth)
	add(p.StartsAtMode, "from the mode")
	add(p.MetricFromMode, "from its Hessian")
	for _, s := range r.WithoutEffect {
		add(true, "no effect of %s", s.Name)
	}
	return strings.Join(parts, ", ")
}
