package plan

import (
	"cmp"
	"math"

	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file requests the search for modes, and lets chains without a transport map use its result.

// requestAudit asks for the audit of every new MCMC run. Data sets that share a plan each get their own, when they run.
func (p *Plan) requestAudit() {
	c, f := &p.given, &p.Facts
	switch {
	case c.Stored || c.DryRun || c.sharesPrograms() || c.IsVariational() || f.Dimension == 0:
	case f.Structure == nil:
		p.Next = cmp.Or(p.Next, AnalyseStructure)
	case f.Audit == nil:
		p.Next = cmp.Or(p.Next, SearchModes)
	}
}

// sharesPrograms reports whether the plan's programs serve several data sets.
func (c *Config) sharesPrograms() bool { return c.Series && !c.OwnModes }

// AuditBudget returns the budget on a density with the given GradientSeconds. A longer run than the default has no larger one.
func (p *Plan) AuditBudget(gradientSeconds float64) audit.Budget {
	optional := min(max(int(optionalSeconds/p.hostSeconds(gradientSeconds)), leastOptional), mostOptional)
	stage := min(p.attemptBudget(DefaultConfig().transitions(), gradientSeconds), smallFit)
	if !p.TriesMap {
		affordable := p.Facts.Loops.Affordable(maxAuditSeconds, p.hostSeconds(gradientSeconds))
		stage = min(stage, p.attemptBudget(p.given.transitions(), gradientSeconds), affordable)
	}
	scouts := max(min(stage, optional), int(scoutSeconds/p.hostSeconds(gradientSeconds)))
	if p.Facts.Loops.Adaptive { // far from the mode, a solver can take a thousand times as long
		optional, scouts = 0, min(stage, leastOptional)
	}
	return audit.Budget{Stage: stage, Optional: min(stage, optional), Scouts: scouts, StayNear: p.Facts.Loops.Adaptive}
}

// AuditTotal returns audit.Budget.Total for a table of so many rows. The density has the given GradientSeconds, and each of its
// rows stands for weight of the table's.
func (p *Plan) AuditTotal(rows int, gradientSeconds, weight float64) int {
	if rows < manyAuditedRows {
		return 0
	}
	seconds := float64(rowLoopShare * gradientSeconds)
	sampling := tallGradients * laneShare * weight * seconds
	each := seconds + fitSeconds + float64(fitElementSeconds*float64(p.Facts.Dimension))
	return int(min(max(auditShare*sampling, negligibleSeconds)/each, math.MaxInt32))
}

// allowsOneMode reports whether the plan may choose a kernel that describes one mode. Where the modes are unknown, it may
// only for rows that don't fit in memory, which NUTS would read in each step.
func (p *Plan) allowsOneMode() bool {
	a := p.Facts.Audit
	if a == nil { // the plan is made again once it is known
		return true
	}
	return a.Modes != SeveralModes && (a.Modes != UnknownModes || p.Facts.OutOfCore)
}

// sharesOneMode reports whether the chains are copied in warmup or share an expansion, so that R-hat can't show modes.
func (p *Plan) sharesOneMode() bool {
	k := p.Config.Traits()
	return k.Lockstep || k.Likelihood != settings.FullLikelihood
}

// AvoidsLightOptima reports whether the chains would start in a dominant mode. A kernel that is named keeps its dispersed
// starts where R-hat can judge them, and a run with AutoChains must be repeatable by naming its kernel.
func (p *Plan) AvoidsLightOptima() bool {
	c := &p.given
	chosen := (p.auto() || p.TriesMap) && !c.AutoChains
	return (chosen || p.sharesOneMode()) && len(c.Transport.Text) == 0
}

// PlacesChains reports whether the chains start in the modes that matter, because dispersed ones could miss the heaviest. Among
// several, a single chain stays dispersed if that was asked for, as CmdStan's clients do: see allowsModes.
func (p *Plan) PlacesChains(modes Modes) bool {
	staysDispersed := p.given.Chains == 1 && p.given.InitStrategy == string(model.InitWithin(2))
	hasOptima := modes == DominantMode || (modes == SeveralModes && !staysDispersed)
	return hasOptima && p.AvoidsLightOptima()
}

// MayStartAtLeaders reports whether chains for which the audit has no starts take those of a refused map's pilot. Dispersed
// ones could get stuck where its stragglers did. Among several modes they stay dispersed, so that R-hat can judge them.
func (p *Plan) MayStartAtLeaders() bool {
	fit := p.Facts.Maps[FirstBlock]
	return fit != nil && fit.HasLeaders && p.Facts.Audit.Modes != SeveralModes
}

// startFromMode applies PlacesChains. After a refused map, the mode and its Hessian also shorten the warmup of a slow model.
func (p *Plan) startFromMode() {
	c, a := &p.given, p.Facts.Audit
	if a == nil || p.UsesMap {
		return
	}
	afterRefusal := p.TriesMap && !c.AutoChains && !p.sharesOneMode()
	wantsStarts := !c.HasStart() && (p.PlacesChains(a.Modes) || (afterRefusal && (a.Modes == OneOptimum || p.MayStartAtLeaders())))
	wantsMetric := afterRefusal && c.Metric == MetricAuto
	if !wantsStarts && !wantsMetric {
		return
	}
	placement := p.Facts.Placement
	if placement == nil {
		p.Next = cmp.Or(p.Next, PlaceChains)
		return
	}
	p.StartsAtMode = wantsStarts && placement.Starts
	if p.StartsAtMode && placement.Leaders {
		p.Reasons["init"] = "the chains start where those of the rejected map's pilot ended"
	} else if p.StartsAtMode && a.Modes == SeveralModes {
		p.Reasons["init"] = "the chains start in the modes that were found, the heaviest first"
	} else if p.StartsAtMode {
		p.Reasons["init"] = "the chains start in the only mode that has appreciable mass"
	}
	p.MetricFromMode = wantsMetric && placement.Variances
	if p.MetricFromMode {
		p.Reasons["inverse_mass_matrix"] = "warmup starts from the Hessian at the mode"
	}
}
