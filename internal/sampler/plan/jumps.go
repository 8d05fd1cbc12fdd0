package plan

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// This file decides whether the chains jump between the transport maps of several modes. The alternative is a wrong answer
// with a warning, so neither a quick model nor a slow map is a reason against.

// chooseJumps takes the place of chooseMap, and returns true, unless the chains don't jump.
func (p *Plan) chooseJumps() bool {
	if !p.hasSeveralModes() || p.jumpsPossible() != nil {
		return false
	}
	fit := p.Facts.Maps[AllModes]
	if fit != nil && fit.Reason != nil {
		return false
	}
	if fit == nil && p.mayHaveBumps() {
		alone := Plan{Config: p.Config, Facts: p.Facts, given: p.given, Reasons: map[string]string{}}
		if alone.chooseMap(); alone.Next != Nothing {
			return false
		}
	}
	p.Attempt, p.TriesMap = AllModes, true
	if fit == nil {
		p.noMap = p.measure(FitMap, fitPending)
		p.mapping = store.PlanChoice{Topic: "map", Value: undecided, Reason: fitPending}
		return true
	}
	p.UsesMap = true
	p.adoptPilot(fit)
	p.mapping = store.PlanChoice{Topic: "map", Value: "transport map for each mode"}
	p.mapping.Reason = fmt.Sprintf("jumps between the transport maps of %d modes need %.1f gradients per draw", fit.Modes, fit.Steps*float64(p.Config.Thin))
	return true
}

// mayHaveBumps reports whether the map of the heaviest mode is fitted first, to see whether it covers the other optima. With
// correlated effects the audit's bound is rough, and has optima that no valley parts. Without this rule, chick_student
// takes several times as long. Nor need a valley part the optima on the way to a plateau, as in posteriordb's Mh_model.
func (p *Plan) mayHaveBumps() bool {
	return p.hasBlocks() && (p.Facts.Structure.Correlations > 0 || p.Facts.Audit.Plateau)
}

// jumps reports whether the chains of a new run do.
func (p *Plan) jumps() bool { return p.UsesMap && p.Attempt == AllModes }

func (p *Plan) hasSeveralModes() bool {
	return !p.given.Stored && p.Facts.Audit != nil && p.Facts.Audit.Modes == SeveralModes
}

// jumpsPossible returns what rules jumps out before any fit.
func (p *Plan) jumpsPossible() error {
	c, f := &p.given, &p.Facts
	hasOwnMetric := !p.auto() && c.Metric != MetricAuto && c.metric() != adapt.MetricUnit
	blocks := f.Maps[FirstBlock]
	areBumps := blocks != nil && blocks.Reason == nil && blocks.InAllModes
	return first(
		p.mapPossible(),
		unless(!areBumps, "the pilot chains of one map agreed across all optima"),
		unless(!hasOwnMetric, "a metric was given"),
		unless(!f.OutOfCore && !f.Structure.Tall, "maps are fitted to a subsample of the rows, which is accurate in one mode only"),
		unless(c.ShareRows != Yes, "the chains share their passes over the rows"),
		unless(f.Dimension <= transportmap.MaxJoinedDimension, "the model has more than %d parameters", transportmap.MaxJoinedDimension),
	)
}

// explainNoJumps records why the chains of split or of the default kernel don't jump between several modes.
func (p *Plan) explainNoJumps() {
	if !p.hasSeveralModes() || p.jumps() || !(p.auto() || p.given.Traits().FitsMap) {
		return
	}
	reason := p.jumpsPossible()
	if fit := p.Facts.Maps[AllModes]; fit != nil {
		reason = fit.Reason
	}
	if reason != nil {
		p.core.Rejected = append(p.core.Rejected, store.PlanAlternative{Name: "jumps", Reason: reason.Error()})
	}
}

// MayFitBlockMap reports whether the model has effects that a block map could draw.
func (p *Plan) MayFitBlockMap() bool { return p.hasBlocks() }

// MayFitRegressionMap reports whether a regression map could be fitted.
func (p *Plan) MayFitRegressionMap() bool { return p.regressionPossible() }
