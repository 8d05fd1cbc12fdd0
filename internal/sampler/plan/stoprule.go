package plan

import (
	"math"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
)

// This file says when a run's phases end: how long the warmup under a transport map is, how often a stop rule is checked,
// and how long a run with one is expected to take.

const (
	// The stop rule is checked about every ruleDraws draws of all chains, and at most every minRuleBlock of each.
	ruleDraws, minRuleBlock = 1024, 4
	// A high target is checked ruleChecks times before independent draws could reach it, since short blocks can double the
	// time of a cheap run.
	ruleChecks = 8
	// A run that stops at convergence typically has drawsPerESS draws per effective draw, and a lockstep warmup costs as
	// much as lockstepTransitions of NUTS.
	drawsPerESS, lockstepTransitions = 5, 100
	// mapWarmup is the warmup of chains that start at the states of a map's pilot. It only has to separate the chains
	// that share a state, and successive draws under a map are nearly independent.
	mapWarmup = 4
)

// warmupIsExact reports whether a given Warmup is by default the length of warmup, rather than a limit.
func (p *Plan) warmupIsExact() bool {
	c := &p.Config
	return c.WarmupGiven && !c.WarmupIsLimit && c.Chains < adapt.MinPooledChains
}

// adaptsNothing reports whether a transport map has fixed both the step size and the metric.
func (p *Plan) adaptsNothing() bool { return p.UsesMap && p.Config.metric() == adapt.MetricUnit }

// shortenMapWarmup shortens the warmup under a transport map, unless the user has asked for all of it. The other
// defaults have been resolved.
func (p *Plan) shortenMapWarmup() {
	c := &p.Config
	enough := burnIn
	if p.adaptsNothing() {
		enough = mapWarmup
	}
	unset := !c.WarmupGiven && c.Warmup == settings.Default().Warmup
	whole := c.WholeWarmup || c.SaveWarmup || p.given.Adapt == AdaptPerChain
	isLimit := c.WarmupGiven && !whole && p.adaptsNothing()
	if p.UsesMap && (unset || isLimit) && c.Warmup > enough {
		c.Warmup, p.Reasons["warmup"] = enough, "the chains start in the heaviest mode"
	}
}

// RecordedRule returns the stop rule as a run stores it; nil without one.
func (c Config) RecordedRule() *store.StopRule {
	if c.StopRule().Every == 0 {
		return nil
	}
	return &store.StopRule{
		RHat: store.Float(c.StopRHat),
		ESS:  store.Float(c.StopESS),
		// A user who relaxes a threshold does not ask for the standard R-hat of 1.01.
		JoinedChains: c.Chains > diag.FewChains && c.StopRHat <= diag.MaxRHat && c.StopESS >= AutoESS,
	}
}

// ManyShortChains reports whether a run has many chains, and a stop rule that may end it after a few draws of each.
func (c Config) ManyShortChains() bool {
	return c.Chains >= settings.ManyChains && (c.StopRule().Every > 0 || c.storedRule)
}

// RuleBlock returns the draws per chain between two checks of the stop rule; 0 without one. It depends only on the
// settings.
func (c Config) RuleBlock() int {
	if c.StopRule().Every == 0 {
		return 0
	}
	draws := max(ruleDraws, int(min(c.StopESS, math.MaxInt32))/ruleChecks)
	return max((draws+c.Chains-1)/c.Chains, minRuleBlock)
}

// ExpectedTransitions returns roughly how many transitions of NUTS a chain's warmup and its sampling will cost.
func (c Config) ExpectedTransitions() (warmup, sampling float64) {
	warmup, sampling = float64(c.Warmup), float64(c.Draws)
	if c.Traits().Lockstep {
		warmup = lockstepTransitions
	}
	if c.RuleBlock() > 0 {
		sampling = min(sampling, drawsPerESS*max(c.StopESS, AutoESS)/float64(c.Chains))
	}
	return warmup, sampling * float64(c.Thin)
}
