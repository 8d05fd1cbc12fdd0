package plan

import (
	"cmp"
	"errors"
	"fmt"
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
func solver(f *Facts, _ *Config)      { f.GradientSeconds, f.Loops.Adaptive = 0.1, true }

// The structure of a model, and what the fit of a map would find.
func parameters(local, global int) edit {
	return func(f *Facts, _ *Config) {
		f.Dimension, f.LongestAxis, f.Structure = local+global, local, &Structure{Local: local, Global: global, Scales: min(global, 1)}
	}
}

// effects says that a block map could draw all but three of the parameters.
func effects(f *Facts, _ *Config) { f.Structure.Effects = f.Dimension - 3 }

func fewEffects(f *Facts, _ *Config) { f.Structure.Effects = 50 }

func noScale(f *Facts, _ *Config) { f.Structure.Scales = 0 }
func field(f *Facts, _ *Config)   { f.Structure.Field = true }
func smooth(f *Facts, _ *Config)  { f.Structure.DenseEffects = f.Structure.Effects }

func correlated(f *Facts, _ *Config) { f.Structure.Correlations = 3 }

// blockFit and fit set the result of each kind of map. See attempt for the meaning of its Outcome.
func blockFit(x MapFit) edit { return func(f *Facts, _ *Config) { f.Maps[FirstBlock] = new(x) } }
func fit(x MapFit) edit      { return func(f *Facts, _ *Config) { f.Maps[FirstRegression] = new(x) } }

// What the audit would find, and give to chains without a map.
func modes(m Modes) edit               { return func(f *Facts, _ *Config) { f.Audit = &Audit{Modes: m} } }
func unknownModes(f *Facts, _ *Config) { f.Audit = &Audit{Failure: errors.New("no search converged")} }
func plateau(f *Facts, _ *Config)      { f.Audit = &Audit{Modes: SeveralModes, Plateau: true} }
func placed(f *Facts, _ *Config)       { f.Placement = &Placement{Starts: true, Variances: true} }

var (
	regression, schools, multilevel = parameters(0, 5), parameters(8, 2), parameters(197, 3)

	longFit     = fit(MapFit{Steps: 2, StepSize: 0.8, Outcome: CutShort})
	noBlocks    = blockFit(MapFit{Reason: errors.New("disagree")})
	rough       = fit(MapFit{Steps: 2, StepSize: 0.8, Outcome: Rough})
	overBudget  = fit(MapFit{Steps: 2, StepSize: 0.8, Outcome: Refused})
	withLeaders = all(blockFit(MapFit{Reason: errors.New("diverged"), HasLeaders: true}), placed)
	poorTails   = fit(MapFit{Reason: errors.New("poor tails")})
	refused     = all(poorTails, placed)
	poor        = fit(MapFit{Steps: 14, StepSize: 0.1})
	sequential  = fit(MapFit{Steps: 2, StepSize: 0.8, LoopSteps: 1000})
	onDevice    = all(onXLA, func(f *Facts, _ *Config) { f.Device = true })
	twoModes    = all(poorTails, modes(SeveralModes))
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
func onXLA(f *Facts, _ *Config)         { f.XLA = true }

// cases states every decision. want has the kernel, the form of the likelihood, the metric and the warmup, and then whatever
// is unusual. measured lists the costly facts that the plan needs, in order.
var cases = []struct {
	name           string
	model          edit
	want, measured string
}{
	// Cost and geometry, with the defaults.
	{"small regression", all(regression, rows(10)), "nuts, all rows, dense-grad, 1000", "structure audit"},
	{"summed regression", all(regression, rows(10), summed), "nuts, sufficient statistics, dense-grad, 1000", "structure audit"},
	{"slow regression", all(regression, rows(10_000)), "split, all rows, unit, 4, map", "structure audit map"},
	{"solver", all(regression, rows(10), solver), "split, all rows, unit, 4, map", "structure audit map"},
	{"no parameters", all(parameters(0, 0), rows(10_000)), "nuts, all rows, dense-grad, 1000", ""},
	{"one parameter", all(parameters(0, 1), rows(10)), "nuts, all rows, dense-grad, 1000", "structure audit"},
	{"small multilevel", all(schools, rows(8)), "split, all rows, unit, 4, map", "structure audit map"},
	{"small, no scale", all(schools, noScale, rows(8)), "nuts, all rows, dense-grad, 1000", "structure audit"},
	{"larger, no scale", all(schools, noScale, rows(30)), "split, all rows, unit, 4, map", "structure audit map"},
	{"197 levels", all(multilevel, rows(2000)), "split, all rows, unit, 4, map", "structure audit map"},
	{"dense", all(parameters(0, 500), rows(2000)), "nuts, all rows, low-rank-diag, 1000", "structure audit"},
	{"autocorrelated map", all(multilevel, rows(2000), fit(MapFit{Steps: 2, StepSize: 1, Correlation: 0.5})), "split, all rows, unit, 4, map, thin 2", "structure audit map"},
	{"rough map", all(regression, rows(200), rough), "nuts, all rows, dense-grad, 1000", "structure audit map placement"},
	{"rough map, funnel", all(schools, rows(200), rough), "split, all rows, unit, 4, map", "structure audit map"},
	{"rough map, slow model", all(regression, rows(2000), rough), "split, all rows, unit, 4, map", "structure audit map"},
	{"over budget", all(multilevel, rows(2000), overBudget), "nuts, all rows, low-rank-diag, 1000", "structure audit map placement"},
	{"long fit", all(multilevel, rows(2000), longFit), "split, all rows, unit, 4, map", "structure audit map"},
	{"slow map", all(regression, rows(10_000), fit(MapFit{Steps: 15, StepSize: 0.1})), "nuts, all rows, dense-grad, 1000", "structure audit map placement"},
	{"refused map", all(multilevel, rows(2000), refused), "nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure audit map placement"},
	{"refused map, two modes", all(multilevel, rows(2000), twoModes), "nuts, all rows, low-rank-diag, 1000", "structure audit map placement"},

	// Block maps.
	{"effects, good map", all(multilevel, effects, rows(2000)), "split, all rows, unit, 4, map", "structure audit map"},
	{"effects, refused map", all(multilevel, effects, rows(2000), refused), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"effects, long fit", all(multilevel, effects, rows(2000), longFit), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"effects, long fit, no block map", all(multilevel, effects, rows(2000), longFit, noBlocks), "split, all rows, unit, 4, map", "structure audit map blocks map"},
	{"effects, long fit, slow block map", all(multilevel, effects, rows(2000), longFit, blockFit(MapFit{Steps: 20, StepSize: 0.1})),
		"split, all rows, unit, 4, map", "structure audit map blocks map"},
	{"effects, long fit of a field", all(multilevel, effects, field, rows(2000), longFit), "split, all rows, unit, 4, map", "structure audit map"},
	{"correlations", all(multilevel, effects, correlated, rows(2000)), "split, all rows, unit, 4, block map", "structure audit blocks"},
	{"correlations, a field", all(multilevel, effects, correlated, field, rows(2000)), "split, all rows, unit, 4, map", "structure audit map"},
	{"correlations, many groups", all(parameters(6000, 12), effects, correlated, rows(8000)), "split, all rows, unit, 4, map", "structure audit map"},
	{"correlations, no block map", all(multilevel, effects, correlated, rows(2000), noBlocks), "split, all rows, unit, 4, map", "structure audit blocks map"},
	{"correlations, separate modes", all(multilevel, effects, correlated, rows(2000), twoModes, noBlocks),
		"nuts, all rows, low-rank-diag, 1000", "structure audit blocks map placement"},
	{"correlations, a pilot's leaders", all(multilevel, effects, correlated, rows(2000), unknownModes, withLeaders),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure audit blocks placement"},
	{"correlations, no leaders", all(multilevel, effects, correlated, rows(2000), unknownModes, noBlocks, placed),
		"nuts, all rows, low-rank-diag, 1000, from its Hessian", "structure audit blocks placement"},
	{"correlations, initial values", all(multilevel, effects, correlated, rows(2000), refused, func(_ *Facts, c *Config) { c.InitStrategy = "median" }),
		"split, all rows, unit, 4, block map", "structure audit blocks"},
	{"small smooth", all(parameters(0, 20), effects, smooth, rows(2000), refused), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"large smooth", all(parameters(0, 150), effects, smooth, rows(2000)), "split, all rows, unit, 4, block map", "structure audit blocks"},
	{"effects, two modes", all(multilevel, effects, rows(2000), twoModes, noBlocks),
		"nuts, all rows, low-rank-diag, 1000", "structure audit map blocks placement"},
	{"effects, negligible modes", all(multilevel, effects, rows(2000), refused, modes(DominantMode)),
		"split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"effects, known modes", all(multilevel, effects, rows(2000), twoModes), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"effects, known modes, one chain", all(multilevel, effects, rows(2000), twoModes, func(_ *Facts, c *Config) { c.Chains = 1 }),
		"nuts, all rows, low-rank-diag, 1000", "structure audit placement"},
	{"effects, a plateau", all(multilevel, effects, rows(2000), plateau, blockFit(MapFit{Steps: 4, StepSize: 0.4, InAllModes: true})),
		"split, all rows, unit, 4, block map, thin 4", "structure audit map blocks"},
	{"effects, both refused", all(multilevel, effects, rows(2000), refused, noBlocks),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure audit map blocks placement"},
	{"effects, poor map", all(multilevel, effects, rows(2000), poor), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"many effects, poor map", all(parameters(2400, 3), effects, rows(8000), poor), "split, all rows, unit, 4, map", "structure audit map"},
	{"effects, poorer block map", all(multilevel, effects, rows(2000), poor, blockFit(MapFit{Steps: 20, StepSize: 0.1})), "split, all rows, unit, 4, map", "structure audit map blocks"},
	{"effects, costly block map", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 2, StepSize: 1, Seconds: 0.06})),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure audit map blocks placement"},
	{"effects, slow steps", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 10, StepSize: 0.15, Seconds: 0.003})),
		"split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"effects, many slow steps", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 20, StepSize: 0.08, Seconds: 0.003})),
		"nuts, all rows, low-rank-diag, 1000, from the mode, from its Hessian", "structure audit map blocks placement"},
	{"effects, costly block map, stiff", all(multilevel, effects, rows(2000), refused, blockFit(MapFit{Steps: 2, StepSize: 1, Seconds: 0.06, Stiffness: 100})),
		"split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"effects, rough map, slow model", all(multilevel, effects, rows(2000), rough), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"dense effects", all(parameters(0, 500), effects, rows(2000)), "split, all rows, unit, 4, block map", "structure audit blocks"},
	{"few dense effects", all(parameters(0, 20), effects, rows(1)), "split, all rows, unit, 4, map", "structure audit map"},
	{"very many effects", all(parameters(50_000, 3), effects, rows(60_000), twoModes), "split, all rows, unit, 4, block map", "structure audit map blocks"},
	{"too many besides the effects", all(parameters(50_000, 3), fewEffects, rows(60_000), twoModes), "nuts, all rows, low-rank-diag, 1000", "structure audit map placement"},

	// Many rows.
	{"many rows", all(regression, rows(150_000)), "split, all rows, unit, 4, map", "structure audit map separation"},
	{"very many rows", all(regression, rows(1e6)), "split, shared rows, unit, 4, map", "structure audit map separation"},
	{"many rows, no map", all(regression, rows(150_000), refused), "surrogate, Taylor surrogate, dense, 1000", "structure audit map separation expansion"},
	{"many rows, two modes", all(regression, rows(1e6), twoModes), "nuts, shared rows, dense-grad, 1000", "structure audit map placement separation"},
	{"many rows and levels", all(parameters(5000, 3), rows(150_000), twoModes), "nuts, all rows, low-rank-diag, 1000", "structure audit map placement"},
	{"many inseparable rows", all(regression, rows(1e6), twoModes, inseparable), "nuts, all rows, dense-grad, 1000", "structure audit map placement separation"},
	{"out of core", all(regression, rows(1e8), outOfCore), "surrogate, Taylor surrogate, dense, 1000", "structure audit separation expansion"},
	{"out of core, no expansion", all(regression, rows(1e8), outOfCore, func(f *Facts, _ *Config) { f.Expansion.Failure = errors.New("flat") }),
		"nuts, shared rows, dense-grad, 1000", "structure audit separation expansion"},
	{"out of core, many levels", all(parameters(1e5, 3), rows(1e8), outOfCore), "nuts, shared rows, diag-windows, 1000", "structure audit separation"},
	{"out of core, inseparable", all(regression, rows(1e8), outOfCore, inseparable), "error: the rows don't fit in memory", "structure audit separation"},
	{"out of core, not shared", all(regression, rows(1e8), outOfCore, set("share-rows", No)), "error: --share-rows no", "structure audit"},
	{"share-rows yes", all(regression, rows(150_000), twoModes, set("share-rows", Yes)), "nuts, shared rows, dense-grad, 1000", "structure audit map placement separation"},

	// Tuning keeps the map, and the plan names what has no effect.
	{"target", all(multilevel, rows(2000), set("target-accept", 0.99)), "split, all rows, unit, 4, map, target 0.99", "structure audit map"},
	{"depth", all(multilevel, rows(2000), set("max-tree-depth", 12)), "split, all rows, unit, 4, map, no effect of max_tree_depth", "structure audit map"},
	{"metric", all(multilevel, rows(2000), set("metric", "dense")), "split, all rows, unit, 4, map, no effect of metric", "structure audit map"},
	{"adapt", all(multilevel, rows(2000), set("adapt", AdaptPerChain)), "split, all rows, unit, 4, map, no effect of adapt", "structure audit map"},
	{"halving", all(multilevel, rows(2000), set("halve-steps", No)), "split, all rows, unit, 4, map", "structure audit map"},
	{"init", all(multilevel, rows(2000), initialValues), "split, all rows, unit, 4, map", "structure audit map"},
	{"init strategy", all(multilevel, rows(2000), set("init-strategy", "feasible")), "split, all rows, unit, 4, map", "structure audit map"},
	{"warmup", all(multilevel, rows(2000), set("warmup", 2000)), "split, all rows, unit, 2000, map", "structure audit map"},
	{"tuning, refused map", all(multilevel, rows(2000), refused, initialValues, set("target-accept", 0.99), set("max-tree-depth", 12)),
		"nuts, all rows, low-rank-diag, 1000, target 0.99, depth 12, from its Hessian", "structure audit map placement"},

	// What rules a map out.
	{"step size", all(multilevel, rows(2000), set("step-size", 0.1), set("target-accept", 0.9)), "nuts, all rows, low-rank-diag, 1000, target 0.9, no effect of target_accept", "structure audit"},
	{"mass matrix", all(multilevel, rows(2000), func(_ *Facts, c *Config) { c.InverseMassMatrix.Text = []byte("{}") }), "nuts, all rows, low-rank-diag, 1000", "structure audit"},
	{"no warmup", all(multilevel, rows(2000), set("warmup", 0)), "nuts, all rows, low-rank-diag, 0", "structure audit"},
	{"few draws", all(regression, rows(100), set("chains", 1), set("draws", 0)), "split, all rows, unit, 4, map", "structure audit map"},
	{"many draws", all(regression, rows(10), set("draws", 1_000_000)), "nuts, all rows, dense-grad, 1000", "structure audit"},
	{"short run", all(multilevel, rows(2000), set("warmup", 100), set("draws", 100)), "nuts, all rows, low-rank-diag, 100", "structure audit"},
	{"f32", all(multilevel, rows(2000), func(f *Facts, _ *Config) { f.F64 = false }), "nuts, all rows, low-rank-diag, 1000", "structure audit"},
	{"gibbs", all(multilevel, rows(1e6), func(f *Facts, _ *Config) { f.Gibbs = true }), "nuts, all rows, low-rank-diag, 1000", "structure audit"},
	{"each", all(multilevel, rows(150_000), func(_ *Facts, c *Config) { c.Series = true }), "nuts, all rows, low-rank-diag, 1000", ""},
	{"xla", all(multilevel, rows(2000), onXLA), "split, all rows, unit, 4, map", "structure audit map"},
	{"mixed precision", all(multilevel, rows(2000), func(f *Facts, _ *Config) { f.F64, f.Mixed = false, true }), "split, all rows, unit, 4, map", "structure audit map"},
	{"sequential map on xla", all(multilevel, noScale, rows(2000), sequential, onXLA), "split, all rows, unit, 4, map", "structure audit map"},
	{"sequential map on a device", all(multilevel, noScale, rows(2000), sequential, onDevice), "nuts, all rows, low-rank-diag, 1000", "structure audit map placement"},
	{"sequential map of a funnel on a device", all(multilevel, rows(2000), sequential, onDevice), "split, all rows, unit, 4, map", "structure audit map"},

	// A kernel that was given.
	{"nuts", all(multilevel, rows(150_000), set("kernel", "nuts")), "nuts, all rows, low-rank-diag, 1000", "structure audit"},
	{"nuts, very many rows", all(regression, rows(1e6), set("kernel", "nuts")), "nuts, shared rows, dense-grad, 1000", "structure audit separation"},
	{"split", all(regression, rows(10), set("kernel", "split"), set("init-strategy", "prior")), "split, all rows, unit, 4, map", "structure audit map"},
	{"split, refused map", all(regression, rows(10), set("kernel", "split"), twoModes), "split, all rows, dense-grad, 1000", "structure audit map placement"},
	{"hmcecs", all(regression, rows(1e6), set("kernel", "hmcecs")), "hmcecs, subsample, dense, 1000", "structure audit expansion"},
	{"surrogate, no warmup", all(regression, rows(1e6), set("kernel", "surrogate"), set("warmup", 0)), "error: --kernel surrogate: --warmup 0", "structure audit"},
	{"aies, shared", all(regression, rows(10), set("kernel", "aies"), set("share-rows", Yes)), "error: --share-rows yes", "structure audit"},

	// Many chains.
	{"15 chains", all(regression, rows(1), set("chains", 15)), "nuts, all rows, dense-grad, 1000", "structure audit"},
	{"16 chains", all(regression, rows(1), set("chains", 16)), "lockstep, all rows, dense-grad", "structure audit"},
	{"short chains", all(regression, rows(1), set("chains", 256), set("draws", 10)), "lockstep, all rows, dense-grad", "structure audit"},
	{"many chains, map", all(multilevel, rows(2000), set("chains", 32)), "split, all rows, unit, 4, map", "structure audit map"},
	{"many chains, refused map", all(multilevel, rows(2000), refused, set("chains", 4096)), "lockstep, all rows, low-rank-diag", "structure audit map"},
	{"many chains and parameters", all(parameters(0, 5000), rows(1), set("chains", 1000)), "lockstep, all rows, diag-windows", "structure audit"},
	{"many chains, shared rows", all(regression, rows(1e6), twoModes, set("chains", 32)), "nuts, shared rows, dense-grad, 1000", "structure audit map separation placement"},
	{"many chains, inseparable rows", all(regression, rows(1e6), twoModes, inseparable, set("chains", 32)), "lockstep, all rows, dense-grad", "structure audit map separation placement"},
	{"short chains on xla", all(regression, rows(10), set("chains", 64), set("draws", 99), onXLA), "lockstep, all rows, dense-grad", "structure audit"},
	{"short chains, warmup", all(regression, rows(1), set("chains", 256), set("draws", 10), set("warmup", 300)), "laps, all rows, dense-grad, 300", "structure audit"},
	{"lockstep, dense", all(regression, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "dense")), "lockstep, all rows, dense-grad", "structure audit"},
	{"lockstep, large dense", all(multilevel, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "dense")), "lockstep, all rows, low-rank-diag", "structure audit"},
	{"lockstep, diagonal", all(regression, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "diag")), "lockstep, all rows, diag-windows", "structure audit"},
	{"lockstep, unit", all(regression, rows(1), set("kernel", "lockstep"), set("chains", 16), set("metric", "unit")), "lockstep, all rows, unit", "structure audit"},
	{"short chains, per chain", all(regression, rows(1), set("chains", 256), set("draws", 10), set("adapt", AdaptPerChain)), "nuts, all rows, dense-grad, 1000", "structure audit"},
	{"chains on xla", all(regression, rows(10), set("chains", 64), set("max-tree-depth", 8), onXLA), "chees, all rows, dense-grad, 1000, no effect of max_tree_depth", "structure audit"},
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

// TestBlockBudget: a slow model's pilots get a tenth of a default run of NUTS, and a quick model's far more.
func TestBlockBudget(t *testing.T) {
	budget := func(stiffness float64, edits ...edit) int {
		truth, cfg := world(all(parameters(0, 8000), effects, all(edits...)))
		p, _, _ := decide(cfg, truth)
		return p.BlockBudget(stiffness)
	}
	slow := rows(5_000_000)
	if plain, stiff := budget(10, slow), budget(500, slow); plain != 800*nutsMaxSteps || stiff != 800*500 {
		t.Errorf("the budgets are %d, and %d if it is stiff", plain, stiff)
	}
	if short := budget(10, slow, set("chains", 1)); short != 800*nutsMaxSteps {
		t.Errorf("a single chain has the budget %d", short)
	}
	if named := budget(10, slow, set("kernel", "split")); named < 1e9 {
		t.Errorf("a named kernel has the budget %d", named)
	}
	if quick := budget(10, parameters(0, 100), rows(500)); quick < 500_000 {
		t.Errorf("a quick model has the budget %d", quick)
	}
}

// TestSingleChain checks a client of CmdStan, whose own R-hat needs dispersed chains if there are several modes.
func TestSingleChain(t *testing.T) {
	for m, want := range map[Modes]string{OneOptimum: "split", DominantMode: "split", SeveralModes: "nuts"} {
		truth, cfg := world(all(multilevel, rows(2000), set("chains", 1), fit(MapFit{Steps: 1, StepSize: 1}), modes(m)))
		if p, _, _ := decide(cfg, truth); p.Config.Kernel != want {
			t.Errorf("modes %v: %s", m, p.Record().Summary)
		}
	}
}

// world returns all facts of a case, with a good map unless it says otherwise.
func world(e edit) (Facts, Config) {
	f := Facts{F64: true, Audit: &Audit{Modes: OneOptimum}, Placement: &Placement{}}
	c, good := DefaultConfig(), MapFit{Steps: 2, StepSize: 0.8}
	all(fit(good), blockFit(good), e)(&f, &c)
	return f, c
}

// decide plans as package prepared does, but looks the costly facts up instead of measuring them.
func decide(c Config, truth Facts) (_ Plan, measured string, _ error) {
	f := truth
	f.Structure, f.Audit, f.Placement, f.Separation, f.Expansion = nil, nil, nil, nil, nil
	clear(f.Maps[:])
	for range 12 {
		p, err := Decide(c, f)
		switch p.Next {
		case Nothing:
			return p, strings.TrimSpace(measured), err
		case AnalyseStructure:
			f.Structure, measured = truth.Structure, measured+" structure"
		case SearchModes:
			f.Audit, measured = truth.Audit, measured+" audit"
		case FitMap:
			if p.Attempt == AllModes { // only the cases about jumps list it
				f.Maps[AllModes] = cmp.Or(truth.Maps[AllModes], &MapFit{Reason: errors.New("a symmetry")})
				if truth.Maps[AllModes] != nil {
					measured += " modes"
				}
				continue
			}
			attempt(&p, &f, truth)
			measured += map[bool]string{false: " map", true: " blocks"}[p.Attempt.IsBlockMap()]
		case PlaceChains:
			f.Placement, measured = truth.Placement, measured+" placement"
		case SeparateRows:
			f.Separation, measured = truth.Separation, measured+" separation"
		case ExpandRows:
			f.Expansion, measured = truth.Expansion, measured+" expansion"
		}
	}
	return Plan{}, measured, errors.New("the plan asks for a fact twice")
}

// attempt records the fit that a plan asks for. In the truth, CutShort marks a fit that exceeds any limit, and Refused one
// that exceeds any budget too.
func attempt(p *Plan, f *Facts, truth Facts) {
	x := *truth.Maps[FirstRegression]
	if p.Attempt.IsBlockMap() {
		x = *truth.Maps[FirstBlock]
	}
	f.Maps[p.Attempt] = &x
	kind, tooLong := x.Outcome, errors.New("too many gradients")
	x.Reason = cmp.Or(x.Reason, p.MapPays(&x))
	switch {
	case (kind == CutShort || kind == Refused) && p.MapLimit > 0:
		x = MapFit{Outcome: CutShort, Reason: tooLong}
	case kind == Refused && p.MapBudget > 0:
		x = MapFit{Outcome: Refused, Reason: tooLong}
	case x.Reason != nil:
		x.Outcome = Refused
	case kind != Rough:
		x.Outcome = Passed
	}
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
	add(p.UsesMap && !p.Attempt.IsBlockMap(), "map")
	add(p.UsesMap && p.Attempt.IsBlockMap(), "block map")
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
