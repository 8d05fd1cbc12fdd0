package fitted

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/posterior/audit/tails"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// Resource bounds of the check for unexplored tails. Seconds are static estimates, never measurements.
const (
	tailShare = 0.015 // of the run's cost, for screening
	// fewestTailEvaluations screen about 30 lines, however cheap the run was. mostTailSeconds takes precedence: the check has
	// one core, and the run may have had a cluster or a GPU.
	fewestTailEvaluations = 100
	mostTailSeconds       = 30

	evaluationsPerGradient = 2
	compileSeconds         = 0.1  // that any run spends
	secondsPerValue        = 1e-7 // to store and summarise an element of a draw
	callSeconds            = 5e-7 // of an evaluation, besides its operations
	copySeconds            = 1e-8 // likewise, for each coordinate
)

// checkTails looks for posterior mass beyond the draws d of a plan: see package tails. An error says why it could not.
func checkTails(ctx context.Context, p *prepared.Sampler, d results.Draws) (_ *store.TailCheck, err error) {
	run, manifest := d.Run(), &p.Bundle.Manifest
	if err := tailsUnavailable(p, run); err != nil {
		return nil, err
	}
	density, err := p.OpenLogDensity()
	if err != nil {
		return nil, err
	}
	defer func() { err = cmp.Or(density.Close(), err) }() // a failed evaluation explains any other error
	positions, err := results.OpenPositions(p.Engines.Host, p.Bundle.Unconstrain, p.Model.Columns, d)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, positions.Close()) }()

	var unread error
	n := d.Len(store.Sampling)
	posterior := tails.Posterior{Draws: n * run.Settings.Chains, Strays: p.Config.Traits().Tempers()}
	if run.ModeSearch != nil {
		posterior.Mode = run.ModeSearch.Position
	}
	setLogDensity(ctx, &posterior, density)
	posterior.Draw = func(i int) (x []float64) {
		if unread == nil && ctx.Err() == nil {
			if x, unread = positions.At(i/n, i%n); unread == nil {
				return x
			}
		}
		return make([]float64, manifest.Dimension)
	}
	names, covered := []string{}, 0
	for _, site := range manifest.Sites {
		if hasTails(site) {
			names = append(names, publicName(site))
			posterior.Sites = append(posterior.Sites, tails.Site{Offset: site.Offset, Size: site.UnconstrainedSize})
			covered += site.UnconstrainedSize
		}
	}
	found, err := tails.Find(posterior, tailBudget(run, posterior.Draws, manifest.Dimension, density.Seconds, p.Facts.Loops))
	if found.Mass > 0 && covered == manifest.Dimension && storesExactLP(p) {
		err = reproducesLP(posterior, d)
	}
	expanded := p.Model.Rows != nil && p.Config.Traits().Likelihood != settings.FullLikelihood // see OpenLogDensity
	check := &store.TailCheck{Draws: n, MissedMass: store.Float(found.Mass), Peak: found.Peak, Coarse: found.Coarse || expanded}
	switch {
	case found.Mass == 0:
	case found.Axis != tails.Several:
		check.Parameter = modeldata.CoordinateLabel(manifest, found.Axis)
	case found.Site != tails.Several:
		check.Parameter = names[found.Site]
	}
	return check, cmp.Or(context.Cause(ctx), unread, err)
}

// setLogDensity gives p a density that is NaN once ctx is cancelled.
func setLogDensity(ctx context.Context, p *tails.Posterior, density *prepared.LogDensity) {
	p.LogDensity = func(x []float64) float64 {
		if ctx.Err() != nil {
			return math.NaN()
		}
		return density.At(x)
	}
	if density.Program != nil {
		return
	}
	p.LogDensities = func(xs [][]float64) []float64 {
		if ctx.Err() != nil {
			return slices.Repeat([]float64{math.NaN()}, len(xs))
		}
		return density.AtEach(xs)
	}
}

// tailsUnavailable says why a run's draws are not positions of a Markov chain, or returns nil.
func tailsUnavailable(p *prepared.Sampler, run *store.Run) error {
	switch {
	case p.Config.IsVariational():
		return errors.New(results.IsApproximation)
	case p.Bundle.Unconstrain == nil:
		return errors.New("the model can't map its draws to unconstrained space")
	}
	for _, site := range p.Bundle.Manifest.Sites {
		if site.IsLatent() && site.UnconstrainedSize > 0 && run.Schema.Site(site.Name) == nil {
			return fmt.Errorf("the run did not store the draws of %s", site.Name)
		}
	}
	return nil
}

// hasTails reports whether a site has coordinates to move along. The draws of a unit vector lack its length, so the density
// around them would look unexplored.
func hasTails(site model.SiteInfo) bool {
	unit := strings.Contains(site.Constraint, dist.UnitVector.String()) || strings.Contains(site.Constraint, "unit_vector")
	return site.IsLatent() && !unit
}

// publicName returns the name that users know a site by: that of the site which an auxiliary one stands for.
func publicName(site model.SiteInfo) string {
	if site.Kind == model.Auxiliary {
		return strings.TrimSuffix(site.Name, "_base")
	}
	return site.Name
}

// tailBudget returns the evaluations that the check may spend on a run with the given draws of all chains. seconds bounds one
// evaluation.
func tailBudget(run *store.Run, draws, dimension int, seconds float64, loops plan.Loops) int {
	seconds += callSeconds + float64(copySeconds*float64(dimension))
	// The gradients of a Gibbs block, a surrogate or a subsample cost far less than one of the whole density.
	cost := float64(draws)
	if settings.TraitsOf(run.Settings.Kernel).Likelihood == settings.FullLikelihood && run.Settings.Gibbs == "" {
		cost = max(cost, float64(evaluationsPerGradient*(run.Counts.Leapfrogs+run.Counts.WarmupLeapfrogs)))
	}
	cost += (compileSeconds + float64(secondsPerValue*float64(draws)*float64(dimension))) / seconds
	return min(int(max(tailShare*cost, fewestTailEvaluations)), loops.Affordable(mostTailSeconds, seconds))
}

// storesExactLP reports whether the statistic lp is the model's whole log density, in f64 and in its own coordinates.
func storesExactLP(p *prepared.Sampler) bool {
	c := &p.Config
	return p.Model.Precision() == model.F64 && c.Traits().Likelihood == settings.FullLikelihood && c.Gibbs == "" &&
		len(c.Transport.Text) == 0
}

// reproducesLP fails unless the density differs from the stored lp by a constant. It does not where the draws don't
// determine the sampler's positions, as under an imported transform that has no inverse.
func reproducesLP(p tails.Posterior, d results.Draws) error {
	// A lost normal coordinate changes lp with a standard deviation of 0.7, and rounding by far less than the tolerance.
	const draws, lpTolerance = 8, 0.1
	lp, err := d.Stat("lp", store.Sampling)
	if err != nil {
		return err
	}
	n, low, high := d.Len(store.Sampling), math.Inf(1), math.Inf(-1)
	for k := range draws {
		i := k * p.Draws / draws
		if offset := p.LogDensity(p.Draw(i)) - lp.At(i/n, i%n); !math.IsNaN(offset) && !math.IsInf(offset, 0) {
			low, high = min(low, offset), max(high, offset)
		}
	}
	if high-low > lpTolerance {
		return errors.New("the stored draws do not reproduce the sampler's log density")
	}
	return nil
}
