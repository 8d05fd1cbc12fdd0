package plan

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// This file has the defaults that depend on the model, the kernel or other settings. The same rules choose the value,
// record the reason in run.json, and describe the default in the help and in the comments of options.go. Constant
// defaults are in package settings.

type traits = settings.KernelTraits

// A rule gives a setting its default in one case.
type rule struct {
	value   func(traits) string // as on the command line; "" if the rule is not for this kernel
	compute func(*Plan) any     // if not nil, gives the value, which value then only describes
	applies func(*Plan) bool    // nil: always
	when    string              // describes applies, for the help
	why     string              // recorded in run.json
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
			applies: (*Plan).hasFunnel, when: "for multilevel or smooth formulas and some built-in models",
			why: "a scale near 0 makes a funnel, in which larger steps diverge"},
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
}

// gaussianRows is the number of rows per parameter above which a posterior is taken to be nearly Gaussian.
const gaussianRows = 1000

var withHostMetric = fmt.Sprintf("with --metric %s, %s or %s",
	adapt.MetricDenseGradients.Name(), adapt.MetricLowRankDiagonal.Name(), adapt.MetricWindows.Name())

// resolveDefaults sets every setting that the user left to drey. It needs the programs that the chains will run.
func (p *Plan) resolveDefaults() error {
	if p.Config.stored {
		return nil
	}
	if err := p.tryBlockSums(); err != nil {
		return err
	}
	p.normaliseMetric()
	for _, d := range defaults {
		p.resolve(d.setting)
	}
	return nil
}

// resolve applies the first matching rule of a setting, unless the user gave a value.
func (p *Plan) resolve(setting string) {
	d, c, kernel := settings.Lookup(setting), &p.Config, p.Config.Traits()
	if c.stored || !d.IsAuto(&p.given) {
		return
	}
	for _, r := range rulesOf(setting) {
		value := r.value(kernel)
		if value == "" || r.applies != nil && !r.applies(p) {
			continue
		}
		if r.compute != nil {
			value = fmt.Sprint(r.compute(p))
		}
		d.MustParse(&c.Settings, value)
		if c.Has(d) && d.Offered(c.Fits()) && !kernel.Lacks(setting) {
			p.reasons[d.Key] = r.why
		}
		return
	}
}

func rulesOf(setting string) []rule {
	for _, d := range defaults {
		if d.setting == setting {
			return d.rules
		}
	}
	return nil
}

// DescribeDefault describes how a setting's default is chosen for a kernel. It returns "" for a constant default.
func DescribeDefault(d *settings.Definition, kernel string) string {
	var cases []string
	for _, r := range rulesOf(d.Name) {
		value := r.value(settings.TraitsOf(kernel))
		switch {
		case value == "":
			continue
		case d.Name == "metric":
			value = adapt.MetricKind(value).Name()
		case value == "true":
			value = "on"
		}
		if r.applies != nil {
			cases = append(cases, value+" "+r.when)
			continue
		}
		if len(cases) > 0 {
			value = "otherwise " + value
		}
		return strings.Join(append(cases, value), "; ")
	}
	if len(cases) == 0 {
		return d.Auto
	}
	return strings.Join(cases, "; ")
}

// DefaultAdapt returns the value that the setting Adapt gets by default, given the other settings of a run.
func DefaultAdapt(s settings.Settings) string {
	p := &Plan{Config: Config{Run: settings.Run{Settings: s}}, given: settings.Default(), reasons: map[string]string{}}
	p.resolve("adapt")
	return p.Config.Adapt
}

func (p *Plan) hasFunnel() bool { return p.Config.Funnel && p.Config.Traits().UsesModelTarget }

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
