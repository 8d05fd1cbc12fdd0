package plan

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/execute/engines"
)

// cores asks for AutoChains on a machine, and slots on a cluster.
func cores(n int) edit { return func(_ *Facts, c *Config) { c.AutoChains, c.Workers = true, n } }
func slots(n int) edit { return all(cores(2), onCluster(Cluster{Slots: n})) }

func onCluster(x Cluster) edit { return func(_ *Facts, c *Config) { c.Cluster = &x } }

var quick, slow = all(regression, rows(10)), all(multilevel, rows(2000))

// slower has a gradient of 5 ms, whose bound is four times that.
var slower = all(slow, func(f *Facts, _ *Config) { f.GradientSeconds = 0.02 })

// t4 is a card with slow f64.
var t4 = xla.Peaks{F32: 4.1e12, F64: 0.13e12, Bytes: 0.32e12}

func card(p xla.Peaks) edit {
	return func(f *Facts, _ *Config) { f.DeviceCosts = engines.CardCosts(p) }
}
func sharedBytes(n float64) edit   { return func(f *Facts, _ *Config) { f.Gradient.SharedBytes = n } }
func products(f *Facts, _ *Config) { f.Gradient.Products = f.GradientSeconds }
func mixed(f *Facts, _ *Config)    { f.F64, f.Mixed = false, true }

// littleMemory has room for 25 chains.
func littleMemory(f *Facts, _ *Config) { f.Gradient.Bytes, f.DeviceMemory = 1e5, 5e6 }

func TestAutoChains(t *testing.T) {
	for _, c := range []struct {
		name           string
		model          edit
		want, measured string // kernel, chains × most draws, ESS
	}{
		{"laptop", all(quick, cores(2)), "lockstep, 16 × 4000, 400", "structure audit"},
		{"six cores", all(quick, cores(6)), "lockstep, 18 × 3000, 400", "structure audit"},
		{"twelve cores", all(quick, cores(12)), "lockstep, 16 × 4000, 400", "structure audit"},
		{"server", all(slower, cores(96)), "split, 96 × 1000, 400", "structure audit map"},
		{"large cluster", all(slower, slots(1024)), "split, 128 × 1000, 400", "structure audit map"},
		{"large cluster, refused map", all(slower, refused, slots(1024)), "lockstep, 128 × 1000, 400", "structure audit map"},
		{"large cluster, solver", all(quick, solver, slots(1024)), "lockstep, 128 × 1000, 400", "structure audit"},
		{"large cluster, quick", all(quick, slots(1024)), "lockstep, 16 × 4000, 400", "structure audit"},
		{"large cluster, few draws", all(slow, slots(1024), set("draws", 20)), "split, 103 × 20, 400", "structure audit map"},
		{"small cluster, regression", all(regression, rows(10_000), slots(4)), "lockstep, 16 × 4000, 400", "structure audit"},
		{"cluster, small submitter", all(slower, slots(32), cores(2)), "split, 32 × 2000, 400", "structure audit map"},
		{"empty cluster", all(slower, slots(0)), "split, 128 × 1000, 400", "structure audit map"},
		{"devices", all(slow, cores(2), onXLA, onCluster(Cluster{Slots: 2, Devices: true})), "split, 128 × 1000, 400", "structure audit map"},
		{"local device", all(slow, cores(2), onDevice), "split, 128 × 1000, 400", "structure audit map"},
		{"device, slower gradient", all(slower, cores(2), onDevice), "split, 8 × 4000, 400", "structure audit map"},
		{"device, ten million rows", all(multilevel, rows(1e7), cores(2), onDevice), "split, 8 × 4000, 400", "structure audit map separation"},
		{"device, refused map", all(slower, refused, cores(2), onDevice), "lockstep, 16 × 4000, 400", "structure audit map"},
		{"device, shared data", all(slower, cores(2), onDevice, sharedBytes(1e9)), "split, 64 × 1000, 400", "structure audit map"},
		{"consumer's card", all(slow, cores(2), onDevice, products, card(t4)), "split, 32 × 2000, 400", "structure audit map"},
		{"consumer's card, mixed", all(slow, cores(2), onDevice, products, card(t4), mixed), "split, 128 × 1000, 400", "structure audit map"},
		{"small memory", all(slow, cores(2), onDevice, littleMemory), "split, 16 × 4000, 400", "structure audit map"},
		{"many parameters", all(parameters(50_000, 3), rows(10), solver, refused, cores(128)), "lockstep, 41 × 1000, 400", "structure audit map"},
		{"very many parameters", all(parameters(1e6, 3), rows(10), cores(128)), "split, 15 × 4000, 400", "structure audit map"},
		{"given length", all(quick, cores(2), func(_ *Facts, c *Config) { c.DrawsGiven, c.StopESS = true, 2000 }), "lockstep, 16 × 1000, 2000", "structure audit"},
		{"kernel alone", all(slower, set("kernel", "lockstep"), func(_ *Facts, c *Config) { c.Workers = 32 }), "lockstep, 32 × 2000, 400", "structure audit"},

		{"laptop, slow multilevel", all(slow, cores(2)), "split, 4 × 4000, 400", "structure audit map"},
		{"workstation, slow multilevel", all(slow, cores(12)), "split, 12 × 4000, 400", "structure audit map"},
		{"cluster, slow multilevel", all(slow, slots(32), cores(4)), "split, 11 × 4000, 400", "structure audit map"},
		{"large cluster, small funnel", all(schools, rows(8), slots(1024)), "split, 8 × 4000, 400", "structure audit map"},
		{"laptop, refused map", all(slow, refused, cores(2)), "lockstep, 16 × 4000, 400", "structure audit map"},
		{"laptop, slow regression", all(regression, rows(10_000), cores(2)), "lockstep, 16 × 4000, 400", "structure audit"},
		{"laptop, small funnel", all(schools, rows(8), cores(2)), "split, 4 × 4000, 400", "structure audit map"},
		{"server, small funnel", all(schools, rows(8), cores(64)), "split, 8 × 4000, 400", "structure audit map"},
		{"laptop, small, no scale", all(schools, noScale, rows(8), cores(2)), "lockstep, 16 × 4000, 400", "structure audit"},

		{"gibbs", all(slow, slots(128), func(f *Facts, _ *Config) { f.Gibbs = true }), "nuts, 8 × 4000, 400", "structure audit"},
		{"black box", all(quick, cores(32), set("kernel", "slice"), func(f *Facts, _ *Config) { f.BlackBox = true }), "slice, 4 × 4000, 400", "structure audit"},
		{"surrogate", all(regression, rows(1e8), outOfCore, slots(128)), "surrogate, 4 × 4000, 400", "separation structure audit expansion"},
		{"shared rows", all(parameters(0, 2000), rows(1e6), set("share-rows", Yes), slots(128)), "nuts, 4 × 4000, 400", "separation structure audit"},
		{"series", all(quick, cores(32), func(_ *Facts, c *Config) { c.Series = true }), "nuts, 4 × 1000, 0", ""},
		{"warmup", all(quick, cores(2), set("warmup", 1000)), "nuts, 4 × 4000, 400", "structure audit"},
		{"warmup, map", all(slow, cores(32), set("save-warmup", true)), "split, 15 × 4000, 400", "structure audit map"},
		{"list of starts", all(quick, cores(32), func(f *Facts, _ *Config) { f.Starts = 3 }), "nuts, 3 × 4000, 400", "structure audit"},
		{"cluster with a deadline", all(slow, refused, cores(2), onCluster(Cluster{Slots: 128, NoLockstep: "it has a deadline"})), "nuts, 8 × 4000, 400", "structure audit map"},
		{"given kernel", all(quick, cores(32), set("kernel", "chees")), "chees, 32 × 2000, 400", "structure audit"},
	} {
		truth, cfg := world(c.model)
		p, measured, err := decide(cfg, truth)
		r := p.Config
		if got := fmt.Sprintf("%s, %d × %d, %g", r.Kernel, r.Chains, r.Draws, r.StopESS); err != nil || got != c.want || measured != c.measured {
			t.Errorf("%s: %v\n got %s (%s)\nwant %s (%s)", c.name, err, got, measured, c.want, c.measured)
		}
		if summary := p.Record().Summary; cfg.Kernel == KernelAuto && r.Kernel == "nuts" && !strings.Contains(summary, "not lockstep: ") {
			t.Errorf("%s does not say why it falls back: %s", c.name, summary)
		}
	}
}

// TestNamedChainsFitTheSameMap checks the promise that --chains N --kernel split repeats a run with AutoChains.
func TestNamedChainsFitTheSameMap(t *testing.T) {
	for n, want := range map[int]Attempt{2: FirstRegression, 7: FirstRegression, 8: FirstBlock, 128: FirstBlock} {
		truth, cfg := world(all(slower, effects, cores(n)))
		auto, _, _ := decide(cfg, truth)
		truth, cfg = world(all(slower, effects, set("kernel", "split"), set("chains", auto.Config.Chains)))
		named, _, _ := decide(cfg, truth)
		if auto.Attempt != want || named.Attempt != want || auto.MapChains() != named.MapChains() {
			t.Errorf("%d cores: attempt %d for %d chains, and by name %d for %d", n, auto.Attempt, auto.MapChains(), named.Attempt, named.MapChains())
		}
	}
}

func TestSplitHalvesStepsUnderMap(t *testing.T) {
	for name, c := range map[string]struct {
		model edit
		want  string
	}{
		"map":    {slow, Yes},
		"no map": {all(slow, refused, set("kernel", "split")), No},
	} {
		truth, cfg := world(c.model)
		if p, _, err := decide(cfg, truth); err != nil || p.Config.Kernel != "split" || p.Config.HalveSteps != c.want {
			t.Errorf("%s: %s with halve-steps %q: %v", name, p.Config.Kernel, p.Config.HalveSteps, err)
		}
	}
}

func TestLockstepRefusesSettings(t *testing.T) {
	for want, e := range map[string]edit{
		"at least 16 chains, not 8": set("chains", 8),
		"at least 16 chains, not 4": func(_ *Facts, c *Config) { c.ChainsGiven = true },
		"--warmup":                  set("warmup", 1000),
		"--step-size":               set("step-size", 0.1),
		"--adapt per-chain":         set("adapt", AdaptPerChain),
		"--save-warmup":             set("save-warmup", true),
		"it has a deadline":         onCluster(Cluster{NoLockstep: "it has a deadline"}),
	} {
		_, cfg := world(all(set("kernel", "lockstep"), e))
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestIdleNote(t *testing.T) {
	cluster := func(n int) edit { return onCluster(Cluster{Slots: n}) }
	for _, c := range []struct {
		model edit
		want  string
	}{
		{all(slow, twoModes, cluster(160)), "4 of the cluster's 160 slots: --chains auto would converge in about 40 times"},
		{all(slow, twoModes, cluster(16)), "about 8 times"},
		{all(slow, twoModes, cluster(8)), ""},
		{all(quick, solver, cluster(160)), "about 40 times"},
		{all(quick, cluster(160)), ""},
		{all(slow, slots(160)), ""},
		{all(slow, cluster(160), set("save-warmup", true)), ""},
	} {
		truth, cfg := world(c.model)
		p, _, _ := decide(cfg, truth)
		if got := p.IdleNote(); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
