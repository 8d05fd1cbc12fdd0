package plan

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/block"
)

// This file lists the attempts to fit a transport map, and chooses among their results.

// An Attempt is the fit of a map by package multilevel, regression or block.
type Attempt int

// The attempts, in the order in which they are made.
const (
	Multilevel Attempt = iota
	FirstRegression
	FirstBlock
	SecondRegression
	// AllModes fits a map to each of several modes. It precedes the others, and is not one of their sequence: see chooseJumps.
	AllModes
	numAttempts
)

// IsBlockMap reports whether it fits a block map.
func (a Attempt) IsBlockMap() bool { return a == FirstBlock }

// attempts says when each is made, given the outcomes of those before it. best is the best map so far, or nil.
var attempts = [AllModes]func(p *Plan, best *MapFit) bool{
	// Most of a multilevel map's fit has been made before the audit. All its chains start in one mode.
	Multilevel: func(p *Plan, _ *MapFit) bool {
		return p.Facts.Audit.FoundByPasses && p.Facts.Audit.Modes != UnknownModes
	},
	// A regression map has the cheaper steps.
	FirstRegression: func(p *Plan, best *MapFit) bool {
		return best == nil && p.Facts.Maps[FirstBlock] == nil && p.regressionPossible() && !p.blockMapFirst()
	},
	// A block map follows any number of scales, however near 0, and is fitted to draws from plateaus too.
	FirstBlock: func(p *Plan, best *MapFit) bool {
		if best == nil || (best.Outcome == Rough && !best.NarrowScales) {
			return p.hasBlocks()
		}
		isCheap := p.Facts.Structure.Effects <= manyEffects && best != p.Facts.Maps[Multilevel]
		missesPlateau := p.Facts.Audit.Plateau && !p.Facts.Structure.Tall
		return p.hasBlocks() && isCheap && (best.gradientsPerESS() > poorMap || missesPlateau)
	},
	// The block map did not serve, and the regression map has not had its whole budget in the heaviest mode.
	SecondRegression: func(p *Plan, best *MapFit) bool {
		switch fit := p.Facts.Maps[FirstRegression]; {
		case fit == nil:
			return p.regressionPossible() && best == nil
		case fit.Outcome == CutShort:
			return p.regressionPossible() && (best == nil || best.Steps > transportmap.MaxSteps)
		}
		return false
	},
}

// attemptMaps asks for the next attempt, or sets Attempt to the best one. It returns why there is no map, or nil.
func (p *Plan) attemptMaps() error {
	var best *MapFit
	var noRegression, noBlocks error
	for attempt := range AllModes {
		fit := p.Facts.Maps[attempt]
		switch {
		case fit == nil && attempts[attempt](p, best):
			p.Attempt = attempt
			p.MapLimit = p.mapLimit()
			return p.measure(FitMap, fitPending)
		case fit == nil:
		case fit.Reason != nil && attempt.IsBlockMap():
			noBlocks = fit.Reason
		case fit.Reason != nil:
			noRegression = fit.Reason
		case best == nil || p.isBetter(fit, best):
			p.Attempt = attempt
			best = fit
		}
	}
	switch {
	case best != nil:
		return nil
	case noRegression != nil && noBlocks != nil:
		return fmt.Errorf("a transport map was tried and rejected, because %w, and a block map because %w", noRegression, noBlocks)
	}
	return fmt.Errorf("a transport map was tried and rejected, because %w", first(noRegression, noBlocks, p.Facts.Audit.Failure))
}

// isBetter reports whether a map is safer or faster than another. A pilot that has not been on a plateau says nothing about
// how the chains mix there.
func (p *Plan) isBetter(fit, other *MapFit) bool {
	if p.Facts.Audit.Plateau && fit.InAllModes != other.InAllModes {
		return fit.InAllModes
	}
	safer := fit.Outcome == Passed && other.Outcome == Rough
	return safer || p.mapCost(fit) < p.mapCost(other)
}

// mapLimit returns MapLimit. The first regression map gives way once it has cost as much as a block map would.
func (p *Plan) mapLimit() int {
	givesWay := p.Attempt == FirstRegression && p.hasBlocks() && !p.Facts.Structure.Field && !p.Facts.Structure.Tall
	if givesWay && (p.MapBudget == 0 || blockGradients < p.MapBudget) {
		return blockGradients
	}
	return 0
}

// regressionPossible reports whether a regression map can be fitted. All its chains start in one mode, so it needs the audit.
func (p *Plan) regressionPossible() bool {
	s := p.Facts.Structure
	tooDense := p.hasBlocks() && s.DenseEffects > maxDenseEffects
	return p.Facts.Audit.Modes != UnknownModes && s.Global <= marginal.MaxGlobal && !tooDense
}

// blockMapFirst reports whether the effects have more correlations than a regression map can usually follow, or many chains
// would wait for it. A block map rarely fails, and its fit need not wait for the audit.
func (p *Plan) blockMapFirst() bool {
	s := p.Facts.Structure
	preferred := s.Correlations >= manyCorrelations || (p.MapChains() >= maxSeparateChains && !s.Tall)
	return preferred && p.hasBlocks() && (s.Effects <= manyEffects || s.Correlations > mostCorrelations) && !s.Field
}

func (p *Plan) hasBlocks() bool {
	effects := p.Facts.Structure.Effects
	return effects > 0 && p.Facts.Dimension-effects <= block.MaxGlobal
}
