package plan

import (
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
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
	because func(*Plan) string  // if not nil, replaces why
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
	// chooseForm and chooseReference have set these two.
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
		{value: is(Yes), applies: func(p *Plan) bool { return p.Facts.BlockSums },
			when: "if a block has any, in f64", why: "a Gibbs block has sufficient statistics, which give the same gradient"},
	}},
	{"own-elements", []rule{{value: is(true), applies: func(p *Plan) bool { return p.Facts.Gibbs }}}},
	{"transitions", []rule{
		{value: ifHas("transitions", "5, or fewer if the surrogate has more than 200 dimensions"),
			compute: func(p *Plan) any { return p.expansion().Transitions },
			why:     "transitions on the surrogate are cheap next to a pass over the data, unless it has many dimensions"},
	}},
	{"metric", []rule{
		{value: ifMetric(settings.NoMetric, adapt.MetricUnit), why: "the kernel has no mass matrix"},
		{value: ifKernel(fitsMap, adapt.MetricUnit), applies: func(p *Plan) bool { return p.UsesMap },
			when: "with a transport map", why: "the transport map has made the posterior nearly standard normal"},
		{value: ifKernel(inLockstep, adapt.MetricDenseGradients), applies: func(p *Plan) bool { return p.Facts.Dimension <= maxDenseDim },
			when: fmt.Sprintf("for up to %d parameters", maxDenseDim), why: "a dense matrix removes correlations, and many chains soon estimate it"},
		{value: ifKernel(inLockstep, adapt.MetricLowRankDiagonal), applies: func(p *Plan) bool { return p.Config.Chains*p.Facts.Dimension <= maxEnsemble },
			when: "if that fits in memory", why: "a dense matrix would cost more than it gains, and a few directions cost little"},
		{value: ifKernel(inLockstep, adapt.MetricWindows), why: "with so many chains and parameters, correlations would not fit in memory"},
		{value: ifMetric(settings.GradientMetric, adapt.MetricGradients),
			why: "the variance of multimodal draws measures the distance between the modes, not their width"},
		{value: ifMetric(settings.CorrelatedMetric, adapt.MetricDenseGradients), applies: (*Plan).affordsDense,
			when: fmt.Sprintf("for up to %d parameters if it is worth its cost", maxDenseDim),
			why:  "a dense matrix removes correlations, and costs little next to this model's gradient"},
		{value: ifMetric(settings.CorrelatedMetric, adapt.MetricLowRankDiagonal), applies: (*Plan).affordsLowRank,
			when: "if that fits in memory", why: "a dense matrix would cost more than it gains, and a few directions cost little"},
		{value: ifMetric(settings.CorrelatedMetric, adapt.MetricWindows),
			why: "with so many chains and parameters, correlations would not fit in memory or in messages"},
		{value: ifKernel(expands, adapt.MetricUnit), applies: (*Plan).hasExpansionMetric,
			when: "under separation", why: "the Taylor expansion gives a better dense matrix than warmup could estimate"},
		{value: ifKernel(expands, adapt.MetricDense),
			applies: (*Plan).affordsDenseOnSurrogate, when: fmt.Sprintf("for up to %d parameters", maxDenseDim),
			why: "warmup on the surrogate is cheap, and large data correlate an intercept strongly with group effects"},
		{value: is(adapt.MetricDraws), why: "Stan's diagonal metric is robust and cheap"},
	}},
	{"adapt", []rule{
		{value: ifKernel(inLockstep, AdaptPooled), why: "the kernel has no other warmup"},
		{value: ifKernel(fitsMap, AdaptPerChain), applies: (*Plan).adaptsNothing,
			when: "with a transport map", why: "the transport map leaves nothing to adapt, so no chain waits for another"},
		{value: ifKernel(pools, AdaptPooled),
			applies: func(p *Plan) bool { return p.Config.Chains > 1 && p.Config.metric().EstimatedOnHost() },
			when:    "for two or more chains " + withHostMetric, why: "the chains' draws together give the mass matrix sooner"},
		{value: ifKernel(pools, AdaptPooled), applies: func(p *Plan) bool { return p.Config.Chains >= adapt.MinPooledChains },
			when: fmt.Sprintf("for %d or more chains", adapt.MinPooledChains), why: "many chains together need a much shorter warmup"},
		{value: is(AdaptPerChain), why: "pooling would gain little, and each chain then depends only on the seed and its index"},
	}},
	{"whole-warmup", []rule{
		{value: is(true), applies: (*Plan).warmupIsExact,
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
		{value: rate(func(k traits) float64 { return k.LargeSubsampleTarget }), applies: (*Plan).hasExpansionMetric,
			when: "under separation", why: "steps are halved at the posterior's edge, and a higher target would shorten all of them"},
		{value: rate(func(k traits) float64 { return k.LargeSubsampleTarget }),
			applies: func(p *Plan) bool { return p.expansion().Rows >= gaussianRows*p.Facts.Dimension },
			when:    fmt.Sprintf("with %d or more rows per parameter", gaussianRows),
			why:     "the posterior is nearly Gaussian, so larger steps do not diverge"},
		{value: rate(func(k traits) float64 { return k.PooledMetricTarget }),
			// A single chain's step size is noisy. At Stan's target, 6 % of the chains of a Bernoulli model warned of a funnel.
			applies: func(p *Plan) bool { return p.Config.metric().EstimatedOnHost() && (p.Config.Chains > 1 || !p.auto()) },
			when:    "for several chains with an automatic metric",
			why:     "Stan's target suffices, since this metric's warmup reduces the step size for a non-Gaussian posterior"},
		{value: rate(func(k traits) float64 { return k.TargetAccept }), why: "the kernel's own default"},
	}},
	{"halve-steps", []rule{
		{value: ifKernel(func(k traits) bool { return k.Has("halve-steps") && !k.FitsMap }, No),
			applies: func(p *Plan) bool { return p.Facts.XLA }, when: "on XLA",
			why: "XLA evaluates every branch for every chain: halving made eight schools eight times as slow"},
		{value: ifKernel(fitsMap, No), applies: func(p *Plan) bool { return !p.UsesMap },
			when: "without a transport map", why: "no pilot has checked the tails, so only divergences would show a funnel"},
		{value: ifHas("halve-steps", Yes), why: "halving lets chains enter the neck of a funnel, and costs little elsewhere"},
	}},
	{"step-precision", []rule{
		{value: ifHas("step-precision", settings.StepsF32), applies: func(p *Plan) bool { return p.f32Steps() == nil },
			when: "with shared rows and a transport map, if the forces are accurate enough",
			why:  "forces in 32 bits hardly lower the acceptance rate, and the Metropolis test keeps 64 bits"},
		{value: ifHas("step-precision", settings.StepsFull), applies: (*Plan).movesInStep,
			when: "with shared rows and a transport map", because: func(p *Plan) string { return p.f32Steps().Error() }},
	}},

	// Package prepared chooses these from the machine, and from the rows that it finds, and records why.
	{"engine", described("wasm, or XLA if it is installed and should end the run sooner")},
	{"batch", described("1; a few for large data; many on XLA")},
	{"subsample", described("the model's own, or at least 1,000 rows of the largest plate")},

	// These stay 0, for which package kernels derives the size from the elements of each Gibbs block.
	{"walkers", ofKernel("4 per parameter, at least 16",
		"an ensemble needs more than two walkers per parameter to span the posterior")},
	{"replicas", ofKernel(
		fmt.Sprintf("%d + 5√parameters, at most %d", chain.DefaultReplicas(0), chain.DefaultReplicas(math.MaxInt32)),
		"the number of temperatures that keeps swaps likely grows as the square root of the dimension")},
	{"discrete-updates", ofKernel("one per element", "each trajectory then updates every discrete element")},

	// Package svi has set these in Facts.Fit.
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

// manyGroups is the number of groups from which a model with a possible funnel gets the general defaults, under which
// warmup shortens the steps if the posterior is far from normal or diverges. Trajectories are long there, so that a
// fixed high target is costly, and the scales are often well determined. docs/adr/0063-grouped-rows.md has the evidence.
const manyGroups = 200

// hasFunnel reports whether the run assumes a funnel, whatever warmup finds.
func (p *Plan) hasFunnel() bool {
	return p.Config.Funnel && p.Config.Traits().UsesModelTarget && p.Facts.LongestAxis < manyGroups
}

// expansion returns the expansion or the subsample that the chains run on; zero if there is none.
func (p *Plan) expansion() Expansion {
	if p.Form != Taylor && p.Form != Subsample {
		return Expansion{}
	}
	return *p.Facts.Expansion
}

func expands(k traits) bool { return k.Likelihood != settings.FullLikelihood }

func inLockstep(k traits) bool { return k.Lockstep }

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

// described is the rule of a setting that is only described here.
func described(description string) []rule {
	return []rule{{value: is(description), explain: func(*Plan, *settings.Definition) string { return "" }}}
}

// ofKernel is the rule of a setting whose zero value package kernels interprets.
func ofKernel(description, why string) []rule {
	return []rule{{value: is(description), explain: func(*Plan, *settings.Definition) string { return description + ": " + why }}}
}

// ofFit is the rule of a setting that package svi sets if the guide uses it.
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

func fitsMap(k traits) bool { return k.FitsMap }
