package plan

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/svi"
)

// This file has the defaults that depend on the model, the kernel or other settings. The same rules choose the value,
// record the reason in run.json, and describe the default in the help and in the comments of options.go. Constant
// defaults are in package settings, and resolve.go applies the rules.

type traits = settings.KernelTraits

// A rule gives a setting its default in one case.
type rule struct {
	value   func(traits) string // as on the command line; "" if the rule is not for this kernel
	compute func(*Plan) any     // if not nil, gives the value, which value then only describes
	applies func(*Plan) bool    // nil: always
	when    string              // describes applies, for the help
	why     string              // recorded in run.json
	// explain, if not nil, replaces why, and marks a value that resolve does not store: it was needed to build the
	// programs, comes from a measurement, or differs between Gibbs blocks. value then only describes it. explain returns
	// "" if the run does not use the setting.
	explain func(*Plan, *settings.Definition) string
}

// defaults lists the rules of each setting; the first rule that applies wins. Settings are resolved in this order, so a
// rule may read those above it.
var defaults = []struct {
	setting string
	rules   []rule
}{
	// Building the programs has already tried these three (share, chooseReference, tryBlockSums).
	{"share-rows", []rule{
		{value: is(Yes), applies: func(p *Plan) bool { return p.Config.ShareRows == Yes },
			when: "for large data", why: "the rows do not fit in memory, or dominate a slow gradient"},
		{value: ifHas("share-rows", No), why: "a pass over the rows is too short to split, or cannot be split"},
	}},
	{"reference", []rule{
		{value: is(FromPrior), applies: func(p *Plan) bool { return p.Config.Reference == FromPrior },
			when: "if the prior can be sampled", why: "particles that start from the prior need fewer gradients"},
		{value: ifHas("reference", FromWide), why: "the prior cannot be sampled in the coordinates of the chains"},
	}},
	{"block-sums", []rule{
		{value: is(Yes), applies: func(p *Plan) bool { return p.hasBlockSums },
			when: "if a block has any, in f64", why: "a Gibbs block has sufficient statistics, which give the same gradient"},
	}},
	{"own-elements", []rule{{value: is(true), applies: (*Plan).usesGibbs}}},
	{"transitions", []rule{
		{value: ifHas("transitions", "5, or fewer if the surrogate has more than 200 dimensions"),
			compute: func(p *Plan) any { return surrogate.Transitions(p.Run) },
			why:     "transitions on the surrogate are cheap next to a pass over the data, unless it has many dimensions"},
	}},
	{"metric", []rule{
		{value: ifMetric(settings.NoMetric, adapt.MetricUnit), why: "the kernel has no mass matrix"},
		{value: ifKernel(func(k traits) bool { return k.FitsMap }, adapt.MetricUnit), applies: (*Plan).hasMap,
			when: "with a transport map", why: "the transport map has made the posterior nearly standard normal"},
		{value: ifMetric(settings.GradientMetric, adapt.MetricGradients),
			why: "the variance of multimodal draws measures the distance between the modes, not their width"},
		{value: ifMetric(settings.CorrelatedMetric, adapt.MetricDenseGradients), applies: (*Plan).affordsDense,
			when: fmt.Sprintf("for up to %d parameters if it is worth its cost", maxDenseDim),
			why:  "a dense matrix removes correlations, and costs little next to this model's gradient"},
		{value: ifMetric(settings.CorrelatedMetric, adapt.MetricLowRankDiagonal), applies: (*Plan).affordsLowRank,
			when: "if that fits in memory", why: "a dense matrix would cost more than it gains, and a few directions cost little"},
		{value: ifMetric(settings.CorrelatedMetric, adapt.MetricWindows),
			why: "with so many chains and parameters, correlations would not fit in memory or in messages"},
		{value: ifKernel(func(k traits) bool { return k.Likelihood != settings.FullLikelihood }, adapt.MetricDense),
			applies: (*Plan).affordsDenseOnSurrogate, when: fmt.Sprintf("for up to %d parameters", maxDenseDim),
			why: "warmup on the surrogate is cheap, and large data correlate an intercept strongly with group effects"},
		{value: is(adapt.MetricDraws), why: "Stan's diagonal metric is robust and cheap"},
	}},
	{"adapt", []rule{
		{value: ifKernel(pools, AdaptPooled),
			applies: func(p *Plan) bool { return p.Config.Chains > 1 && p.Config.metric().EstimatedOnHost() },
			when:    "for two or more chains " + withHostMetric, why: "the chains' draws together give the mass matrix sooner"},
		{value: ifKernel(pools, AdaptPooled), applies: func(p *Plan) bool { return p.Config.Chains >= adapt.MinPooledChains },
			when: fmt.Sprintf("for %d or more chains", adapt.MinPooledChains), why: "many chains together need a much shorter warmup"},
		{value: is(AdaptPerChain), why: "pooling would gain little, and each chain then depends only on the seed and its index"},
	}},
	{"whole-warmup", []rule{
		{value: is(true), applies: func(p *Plan) bool { return p.Config.WarmupGiven && p.Config.Chains < adapt.MinPooledChains },
			when: fmt.Sprintf("if --warmup is given and there are fewer than %d chains", adapt.MinPooledChains),
			why:  "the length of warmup was given"},
	}},
	{"shorten-steps", []rule{
		{value: ifKernel(func(k traits) bool { return k.ShortensSteps }, true),
			applies: func(p *Plan) bool { return p.Config.TargetAccept == 0 && p.Config.StepSize == 0 && !p.hasFunnel() },
			when:    "unless the flags or the model set the target acceptance rate or the step size",
			why:     "no acceptance rate was requested, so divergences may raise it"},
	}},
	{"target-accept", []rule{ // docs/adr/0015-target-acceptance.md has the measurements
		{value: ifKernel(func(k traits) bool { return k.UsesModelTarget }, settings.FunnelTargetAccept),
			applies: (*Plan).hasFunnel,
			when:    fmt.Sprintf("for multilevel or smooth formulas with fewer than %d groups and some built-in models", manyGroups),
			why:     "a scale near 0 makes a funnel, in which larger steps diverge"},
		{value: rate(func(k traits) float64 { return k.LargeSubsampleTarget }),
			applies: func(p *Plan) bool { return p.subsampleOf() >= gaussianRows*p.Bundle.Manifest.Dimension },
			when:    fmt.Sprintf("with %d or more rows per parameter", gaussianRows),
			why:     "the posterior is nearly Gaussian, so larger steps do not diverge"},
		{value: rate(func(k traits) float64 { return k.PooledMetricTarget }),
			applies: func(p *Plan) bool { return p.Config.metric().EstimatedOnHost() }, when: "with the metrics that auto chooses",
			why: "Stan's target suffices, since this metric's warmup reduces the step size for a non-Gaussian posterior"},
		{value: rate(func(k traits) float64 { return k.TargetAccept }), why: "the kernel's own default"},
	}},
	{"halve-steps", []rule{
		{value: ifHas("halve-steps", No), applies: (*Plan).onXLA, when: "on XLA",
			why: "XLA evaluates every branch for every chain: halving made eight schools eight times as slow"},
		{value: ifHas("halve-steps", Yes), why: "halving lets chains enter the neck of a funnel, and costs little elsewhere"},
	}},

	// ChooseEngine measures the engines, and resolves these two again if XLA wins.
	{"engine", []rule{{value: is("wasm, or XLA if it is installed and measures faster"), explain: explainEngine}}},
	{"batch", []rule{{value: is("1; a few for large data; many on XLA"), explain: explainBatch}}},
	{"subsample", []rule{{value: is("the model's own, or 1,000 rows of the largest plate"), explain: explainSubsample}}},

	// These stay 0, for which package kernels derives the size from the elements of each Gibbs block.
	{"walkers", ofKernel("4 per parameter, at least 16",
		"an ensemble needs more than two walkers per parameter to span the posterior")},
	{"replicas", ofKernel(
		fmt.Sprintf("%d + 5√parameters, at most %d", chain.DefaultReplicas(0), chain.DefaultReplicas(math.MaxInt32)),
		"the number of temperatures that keeps swaps likely grows as the square root of the dimension")},
	{"discrete-updates", ofKernel("one per element", "each trajectory then updates every discrete element")},

	// resolveFit has taken these from package svi.
	{"guide", ofFit("normal", "a mean-field normal guide is the cheapest, as in Stan's ADVI")},
	{"steps", ofFit("until the loss converges; 1,500 or more for coupling",
		"the guide's usual limit; a fit that can detect convergence stops earlier")},
	{"importance", ofFit("1; for pathfinder, the number of paths",
		"only Pathfinder needs resampling, to combine its paths")},
	{"paths", ofFit("4", "Stan's default")},
	{"guide-rank", ofFit("√parameters", "NumPyro's default")},
	{"flows", ofFit("3 for iaf, 1 for bnaf", "NumPyro's default")},
	{"hidden", ofFit("8 to 64 for iaf, 8 for bnaf, 5 for coupling",
		"iaf is as wide as the model within limits, bnaf as in NumPyro, and coupling uses all its terms")},
	{"guide-start", ofFit("pathfinder; init with a subsampled plate or a Param",
		"Pathfinder starts near the posterior, but needs all rows, no Param, and a guide other than delta or own")},
	{"optimiser", ofFit("adam; lbfgs for delta, laplace and pathfinder; marquardt for coupling",
		"Adam tolerates noisy gradients; a deterministic objective allows a second-order method")},
	{"learning-rate", ofFit("0.05; 0.005 for flows",
		"flows and annealed guides need smaller steps than normal guides; momentum and SGD take a tenth")},
	{"schedule", ofFit("plateau; cosine with --steps",
		"a fit of known length decays along a cosine, and any other at each plateau of its loss")},
	{"loss", ofFit("path for normal guides; graph with discrete sites; otherwise trace",
		"the estimator with the least variance that the guide and the sites allow")},
	{"particles", ofFit("1; 2 for renyi, 5 for pathfinder, 10 for stein, 50 for svgd and asvgd",
		"one draw gives an unbiased gradient; the Rényi bound, Pathfinder and Stein methods need several")},
	{"annealing", ofFit("4", "NumPyro's default")},
	{"params", ofFit("fitted", "the model has Param sites, which the guide can optimise")},
}

// gaussianRows is the number of rows per parameter above which a posterior is taken to be nearly Gaussian.
const gaussianRows = 1000

var withHostMetric = fmt.Sprintf("with --metric %s, %s or %s",
	adapt.MetricDenseGradients.Name(), adapt.MetricLowRankDiagonal.Name(), adapt.MetricWindows.Name())

func explainEngine(p *Plan, _ *settings.Definition) string {
	if p.onXLA() {
		return "XLA is installed, and measured faster than wasm or can run a model that wasm cannot"
	}
	return "wasm needs no installation and compiles quickly, and no XLA engine was measured to be faster"
}

// The reasons for a cluster run's engine and batch size, which submission chooses instead.
const (
	clusterEngineReason = "the run is not restricted to the workers of one engine"
	clusterBatchReason  = "the chains are divided evenly into packs, which the workers lease"
)

// Pack widths on XLA. On a CPU, 64 chains fill the vectors; wider packs overflow the caches on large data, and more
// chains wait for each other. For a regression with 434 rows, 1,024 chains take a fifth of the time that packs of 512
// take. On accelerators the time per chain stops falling at 1,024.
const (
	cpuPack         = 64
	acceleratorPack = 1024
)

// maxChainsPerPass bounds the chains that share a pass over the rows, since with surrogate they all wait for the
// longest trajectory.
const maxChainsPerPass = 8

// defaultBatch returns the number of chains per pack and the reason, balancing the packs of a run. On wasm, a pack has
// several chains only if they can share reads of the data and every worker still gets some.
func (c Config) defaultBatch(engineName string, columns []model.Column) (chains int, why string) {
	balanced := func(most int) int {
		if c.usesPasses() { // a pass already uses all devices
			return balancedWidth(c.Chains, most, 1)
		}
		return balancedWidth(c.Chains, most, max(1, c.devices))
	}
	switch platform, xla := engines.XLAPlatform(engineName); {
	case c.usesPasses():
		return balanced(maxChainsPerPass), "the chains of a pack share each pass over the rows"
	case xla && platform == "cpu":
		return balanced(cpuPack), "XLA fills the CPU's vectors with chains, and wider packs overflow its caches"
	case xla:
		return balanced(acceleratorPack), "an accelerator's time per chain falls with the width of a pack"
	}
	if n := chain.BatchWidth(columns, (c.Chains+c.Threads()-1)/c.Threads()); n > 1 {
		return n, "the data exceed the CPU's caches, so chains share their reads"
	}
	return 1, "the data fit in the CPU's caches or are grouped rows, or each chain has its own thread"
}

// balancedWidth returns the largest number of chains per pack, up to most, that gives each device as many equal packs.
func balancedWidth(chains, most, devices int) int {
	packs := (chains + devices*most - 1) / (devices * most) * devices
	return (chains + packs - 1) / packs
}

func explainBatch(p *Plan, _ *settings.Definition) string {
	_, why := p.Config.defaultBatch(p.Engine.Name(), p.Run.Read)
	return why
}

// defaultSubsample returns the plate to subsample, the size and the reason. "" and 0 stand for the largest plate and
// surrogate.DefaultRows, which package surrogate limits to half of the rows once it has found them.
func (p *Plan) defaultSubsample() (plate string, size int, why string) {
	for _, x := range p.Bundle.Manifest.Plates {
		if x.Rows < x.Size {
			return x.Name, x.Rows, "the model requests this subsample"
		}
	}
	return "", 0, "the model requests no subsample, and the largest plate costs the most"
}

func explainSubsample(p *Plan, _ *settings.Definition) string {
	_, _, why := p.defaultSubsample()
	return why
}

// resolveFit sets the defaults of variational inference. It runs before resolveDefaults, since they decide which density
// is compiled. subsamples says whether that is estimated from minibatches.
func (p *Plan) resolveFit(subsamples bool) (svi.Config, error) {
	c, err := svi.Config(p.Config.Fit).Complete(&p.Bundle.Manifest, subsamples)
	if err != nil {
		return c, &InputError{err}
	}
	p.Config.Fit = settings.Fit(c)
	return c, nil
}

// manyGroups is the number of groups from which a model with a possible funnel gets the general defaults, under which
// warmup shortens the steps if the posterior is far from normal or diverges. Trajectories are long there, so that a
// fixed high target is costly, and the scales are often well determined. docs/adr/0063-grouped-rows.md has the evidence.
const manyGroups = 200

// hasFunnel reports whether the run assumes a funnel, whatever warmup finds.
func (p *Plan) hasFunnel() bool {
	large := func(s model.SiteInfo) bool {
		return s.IsLatent() && slices.ContainsFunc(s.Shape, func(n int) bool { return n >= manyGroups })
	}
	return p.Config.Funnel && p.Config.Traits().UsesModelTarget && !slices.ContainsFunc(p.Bundle.Manifest.Sites, large)
}

func (p *Plan) onXLA() bool {
	_, xla := engines.XLAPlatform(p.Engine.Name())
	return xla || p.Config.lanes
}

func pools(k traits) bool { return chain.Kernel(k.Name).Pools() }

// The functions below build the values of rules.

func is(value any) func(traits) string { return ifKernel(func(traits) bool { return true }, value) }

func ifKernel(condition func(traits) bool, value any) func(traits) string {
	return func(k traits) string {
		if !condition(k) {
			return ""
		}
		return fmt.Sprint(value)
	}
}

// ofKernel is the rule of a setting whose zero value package kernels interprets.
func ofKernel(description, why string) []rule {
	return []rule{{value: is(description), explain: func(*Plan, *settings.Definition) string { return description + ": " + why }}}
}

// ofFit is the rule of a setting that resolveFit sets if the guide uses it.
func ofFit(description, why string) []rule {
	return []rule{{value: is(description), explain: func(p *Plan, d *settings.Definition) string {
		if d.Unset(&p.Config.Settings) {
			return ""
		}
		return why
	}}}
}

func ifHas(setting, value string) func(traits) string {
	return ifKernel(func(k traits) bool { return k.Has(setting) }, value)
}

func ifMetric(trait settings.MetricTrait, value adapt.MetricKind) func(traits) string {
	return ifKernel(func(k traits) bool { return k.Metric == trait }, value)
}

// rate reads an acceptance rate from the kernel's row, where 0 means that it has none.
func rate(of func(traits) float64) func(traits) string {
	return func(k traits) string { return ifKernel(func(traits) bool { return of(k) > 0 }, of(k))(k) }
}
