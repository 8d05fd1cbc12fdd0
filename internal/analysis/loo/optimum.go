package loo

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file compares priors with the likelihood's own optimum. Power-scaling is local, and misses a conflict that
// another parameter has absorbed: with Normal(0, 1) for a body temperature the residual scale grows to 37, and the data
// then seem to say nothing about the mean. ADR 0055 derives the rules.

const (
	// A prior dominates if its log density has this standard deviation in the draws. That of a normal prior with half
	// of the posterior precision is 0.35. Under weaker priors the posterior's mode is near the likelihood's optimum.
	dominantSpread = 0.35

	// The climbs take one gradient for every gradientsPerClimb of the run, within these bounds.
	gradientsPerClimb = 20
	fewestClimbing    = 600
	mostClimbing      = 10000

	scalingDraws = 40 // from which the climbs take their start and the scales of the coordinates

	// Normal quantiles for the two tests: the optimum lies outside 1 - 1e-6 of the prior, and the likelihood rejects the
	// prior at the level 0.01.
	farOutside = 4.75
	rejected   = 2.33
)

// dominantPrior is a prior that may hide a conflict.
type dominantPrior struct {
	model.TopLevelPrior
	highest float64 // its log density, at most, in the draws
	free    int     // coordinates of its sites that the climbs move
}

// halfChiSquare returns half the quantile of the χ² distribution that corresponds to the normal quantile z (Wilson &
// Hilferty 1931). That is how far a normal log density in so many dimensions falls below its maximum.
func halfChiSquare(dimensions int, z float64) float64 {
	v := 2 / (9 * float64(dimensions))
	root := 1 - v + float64(z*math.Sqrt(v))
	return float64(dimensions) * root * root * root / 2
}

// moments returns the mean and the standard deviation.
func moments(x []float64) (mean, sd float64) {
	for _, v := range x {
		mean += v / float64(len(x))
	}
	for _, v := range x {
		sd += float64((v - mean) * (v - mean))
	}
	return mean, math.Sqrt(sd / float64(len(x)))
}

// hasEffects reports whether the model may have random effects: arrays without a top-level prior.
func (k *priorChecker) hasEffects() bool {
	return slices.ContainsFunc(k.bundle.Manifest.Sites, func(s model.SiteInfo) bool {
		return s.IsLatent() && s.UnconstrainedSize > 1 && k.priorOf(s.Name) < 0
	})
}

// heldSites returns the latent sites that the climbs leave as they are in a draw. With random effects those are all
// constrained ones, since the joint density of effects and their scale has no optimum.
func (k *priorChecker) heldSites() map[string]bool {
	held, effects := map[string]bool{}, k.hasEffects()
	for _, s := range k.bundle.Manifest.Sites {
		held[s.Name] = s.Drawn || effects && !s.IsReal()
	}
	return held
}

// dominantPriors returns the priors to compare, given the log density of each top-level prior in some draws.
func (k *priorChecker) dominantPriors(logs [][]float64) (all []dominantPrior) {
	held := k.heldSites()
	for i, p := range k.priors {
		d := dominantPrior{TopLevelPrior: p, highest: slices.Max(logs[i])}
		for _, site := range p.Sites {
			if !held[site] {
				d.free += k.bundle.Manifest.Site(site).UnconstrainedSize
			}
		}
		if _, spread := moments(logs[i]); spread >= dominantSpread && d.free > 0 {
			all = append(all, d)
		}
	}
	return all
}

// compareWithOptimum records the dominant priors that exclude the likelihood's optimum, and those that can't be
// compared with it.
func (k *priorChecker) compareWithOptimum(ctx context.Context, logs [][]float64, found *findings) {
	dominant := k.dominantPriors(logs)
	if len(dominant) == 0 || ctx.Err() != nil {
		return
	}
	if err := chain.Guard(func() error { return k.compare(ctx, dominant, found) }); err != nil {
		for _, p := range dominant {
			found.skip(ReasonNoOptimum, p.Sites...)
		}
	}
}

func (k *priorChecker) compare(ctx context.Context, dominant []dominantPrior, found *findings) (err error) {
	if k.model.Rows != nil {
		return errOutOfCore
	}
	start, scales, err := k.startAndScales()
	if err != nil {
		return err
	}
	optional, all := make([]model.TopLevelPrior, len(dominant)), make([]int, len(dominant))
	for j, p := range dominant {
		optional[j], all[j] = p.TopLevelPrior, j
	}
	c, err := k.openClimber(optional)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	counts := k.draws.Run().Counts
	c.scales, c.budget = scales, int(min(max((counts.Leapfrogs+counts.WarmupLeapfrogs)/gradientsPerClimb, fewestClimbing), mostClimbing))

	best, ok := c.climbLikelihood(start)
	if !ok {
		return errors.New("the likelihood has no optimum within reach")
	}
	firstSite := 0
	for j, p := range dominant {
		values := best.values[firstSite:]
		firstSite += len(p.Sites)
		if best.priors[j] > p.highest {
			found.favoured = append(found.favoured, p.Sites...)
		}
		if p.highest-best.priors[j] < halfChiSquare(p.free, farOutside) || ctx.Err() != nil {
			continue
		}
		switch conflict, certain := c.rejects(start, best, j, p); {
		case !conflict:
		case !certain || k.hasEffects() && !c.holdsInDraw(start, best, all):
			found.skip(ReasonNoOptimum, p.Sites...)
		default:
			if err := k.recordOptimum(p.Sites, values, found); err != nil {
				return err
			}
		}
	}
	return nil
}

// rejects reports whether no point suits both the likelihood, whose optimum is best, and the optional prior j. That an
// optimum lies far outside a prior is not enough: with separation or a parameter that is not identified, points within
// the prior fit nearly as well. certain is false if the optimum or the best compromise was not reached.
func (c *climber) rejects(start []float64, best optimum, j int, p dominantPrior) (conflict, certain bool) {
	acceptable := best.rest + p.highest - float64(halfChiSquare(p.free, rejected))
	compromise := c.climb(start, j)
	if !(compromise.with(j) >= acceptable) { // there may be one near the optimum too
		if other := c.climb(best.position, j); other.with(j) > compromise.with(j)+1 {
			compromise = other
		}
	}
	return !(compromise.with(j) >= acceptable), best.level && compromise.level
}

// holdsInDraw reports whether a draw gains at least half as much as the posterior's mode does from the step that takes
// the mode to the optimum. It does if the step leaves the effects' conditional variance as it is. Otherwise the optimum
// is a narrow peak without mass, as when loadings grow while their factors shrink.
func (c *climber) holdsInDraw(draw []float64, best optimum, all []int) bool {
	mode, moved := c.climb(draw, all...), slices.Clone(draw)
	for i := range moved {
		moved[i] += best.position[i] - mode.position[i]
	}
	return c.at(moved).rest-c.at(draw).rest >= (best.rest-mode.rest)/2
}

// startAndScales returns the most central of some draws, and the standard deviation of each coordinate that is not held.
func (k *priorChecker) startAndScales() (start, scales []float64, err error) {
	draws, err := k.positions(scalingDraws)
	if err != nil {
		return nil, nil, err
	}
	held, scales := k.heldSites(), make([]float64, k.bundle.Manifest.Dimension)
	// A draw that was rounded onto a bound has no position.
	draws = slices.DeleteFunc(draws, func(x []float64) bool { return slices.ContainsFunc(x, numeric.NotFinite) })
	if len(draws) < 2 {
		return nil, nil, errors.New("the draws have no positions")
	}
	distances, column := make([]float64, len(draws)), make([]float64, len(draws))
	for _, s := range k.bundle.Manifest.Sites {
		for i := s.Offset; s.IsLatent() && i < s.Offset+s.UnconstrainedSize; i++ {
			for n, x := range draws {
				column[n] = x[i]
			}
			mean, sd := moments(column)
			if !held[s.Name] {
				scales[i] = sd
			}
			for n := 0; sd > 0 && (k.priorOf(s.Name) >= 0 || tensor.NumElements(s.Shape) == 1) && n < len(draws); n++ {
				distances[n] += math.Abs(column[n]-mean) / sd
			}
		}
	}
	return draws[slices.Index(distances, slices.Min(distances))], scales, nil
}

// recordOptimum records a conflict of the element of some sites that is furthest from its value at the optimum, in
// posterior standard deviations.
func (k *priorChecker) recordOptimum(sites []string, atOptimum [][]float64, found *findings) error {
	var conflict store.PriorConflict
	furthest := -1.0
	for i, site := range sites {
		elements := evenly(len(atOptimum[i]), mostScreened)
		values, err := k.values(site, elements, min(k.total, screeningDraws))
		if err != nil {
			return err
		}
		for j, at := range elements {
			mean, sd := moments(values[j])
			if distance := math.Abs(atOptimum[i][at]-mean) / sd; sd > 0 && distance > furthest {
				conflict, furthest = k.conflictAt(store.ConflictAtOptimum, site, at, atOptimum[i][at]), distance
			}
		}
	}
	if furthest < 0 {
		return errors.New("the draws are constant")
	}
	found.gross = append(found.gross, conflict)
	return nil
}
