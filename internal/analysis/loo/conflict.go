package loo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
)

// The check for prior-data conflict, by power-scaling (Kallioinen et al. 2024). ADR 0055 derives its rules.
//
// Screening evaluates only the top-level priors, in a few draws. The likelihood is evaluated only if a prior fails it.
// optimum.go and bounds.go look for the conflicts that power-scaling can't see.
//
// A variational fit is checked in the draws of its approximation, which understates shifts if it is too narrow. See
// linearresponse.go for the correction of mean-field and similar fits.
const (
	fewestChecked  = 100  // draws of all chains
	screeningDraws = 400  // a shift near the threshold then has a standard error of about 0.07
	screeningShare = 0.7  // of the threshold: four of those standard errors below it
	mostScreened   = 1000 // elements of a site

	// Confirmation takes one draw for every gradientsPerDraw gradients of the run, within these bounds.
	fewestConfirming = 1000
	mostConfirming   = 4000
	gradientsPerDraw = 50

	// With fewer effective draws a covariance is that between chains in different modes, and says nothing of a prior.
	fewestEffective = 20

	falseAlarms = 0.05 // for each prior, at most, in a normal model whose parameters were drawn from the prior
	widestShift = 0.5  // the largest standard deviation that a shift has in such a model
	certainPart = 0.75 // of the threshold, which a shift must exceed beyond its Monte Carlo error
	opposedPart = 0.5  // of the threshold, by which the likelihood must pull the other way
)

// NotChecked returns the record of a check that could not be made.
func NotChecked(d results.Draws, reason string) *store.PriorCheck {
	return store.UncheckedPriors(d.Len(store.Sampling), reason)
}

// CheckPriors checks the draws of a run for prior-data conflict. m made them, and b is its bundle. Whatever prevents the
// check is the record's Reason and no error: the run is worth having without it.
func CheckPriors(ctx context.Context, m modeldata.Model, b *model.Bundle, d results.Draws) *store.PriorCheck {
	return checkPriors(ctx, &priorChecker{tracing: new(sync.Mutex), model: m, bundle: b, draws: d})
}

// PriorChecks checks many runs of one model, and compiles each distinct program only once. It is safe for concurrent use.
type PriorChecks struct {
	Tracing sync.Locker // held while the model is traced

	evaluators evaluatorPool
	traced     termsCache // guarded by Tracing
}

// Check is CheckPriors.
func (c *PriorChecks) Check(ctx context.Context, m modeldata.Model, b *model.Bundle, d results.Draws) *store.PriorCheck {
	return checkPriors(ctx, &priorChecker{tracing: c.Tracing, evaluators: &c.evaluators, traced: &c.traced, model: m, bundle: b, draws: d})
}

// Close frees the compiled programs. No Check may be under way.
func (c *PriorChecks) Close() error { return c.evaluators.close() }

func checkPriors(ctx context.Context, k *priorChecker) *store.PriorCheck {
	d := k.draws
	out := NotChecked(d, "")
	k.total = out.Draws * d.Run().Settings.Chains
	if err := chain.Guard(func() error { return k.check(ctx, out) }); err != nil {
		return NotChecked(d, err.Error())
	}
	return out
}

// priorChecker is a check under way.
type priorChecker struct {
	tracing    sync.Locker
	evaluators *evaluatorPool // may be nil
	traced     *termsCache    // may be nil

	model  modeldata.Model
	bundle *model.Bundle
	draws  results.Draws
	total  int // draws of all chains
	priors []model.TopLevelPrior
}

// suspect is a site that a prior may shift too far.
type suspect struct {
	site      string
	prior     int // its place in priorChecker.priors
	threshold float64
}

func (k *priorChecker) check(ctx context.Context, out *store.PriorCheck) error {
	k.priors = slices.DeleteFunc(model.TopLevelPriors(k.bundle), func(p model.TopLevelPrior) bool { return p.NonCentred })
	if err := k.possible(); err != nil {
		return err
	}
	var uncorrected error // the draws are then checked as they are, which can show a conflict but not exclude one
	if k.wantsResponse() {
		var d *responseDraws
		if d, uncorrected = k.openResponse(); uncorrected == nil {
			defer d.Close()
			k.draws = d
		}
	}
	found := &findings{skipped: map[string]string{}}
	logs, err := k.powerScale(ctx, found)
	if err != nil {
		return err
	}
	k.compareWithOptimum(ctx, logs, found)
	if err := k.checkBounds(logs, found); err != nil {
		return err
	}
	k.record(found, out)
	if uncorrected != nil && len(out.Conflicts) == 0 {
		return fmt.Errorf("the fit may be too narrow, and could not be corrected: %w", uncorrected)
	}
	if out.Checked = len(out.Priors) > 0; !out.Checked {
		out.Reason = "no prior could be tested"
		if len(k.priors) == 0 {
			out.Reason = "no top-level prior was found: the priors are " + ReasonNotTopLevel
		}
	}
	return ctx.Err()
}

// powerScale records the conflicts that power-scaling finds. It returns the log density of each prior in the draws that
// it screened.
func (k *priorChecker) powerScale(ctx context.Context, found *findings) ([][]float64, error) {
	if len(k.priors) == 0 {
		return nil, nil
	}
	var terms [][]string
	for _, p := range k.priors {
		terms = append(terms, p.Terms)
	}
	priors, err := k.openTerms(k.bundle, terms)
	if err != nil {
		return nil, err
	}
	defer priors.close()
	logs, err := priors.evaluate(ctx, min(k.total, screeningDraws))
	if err != nil {
		return nil, err
	}
	suspects, err := k.screen(logs)
	if err == nil && len(suspects) > 0 {
		found.local, err = k.confirm(ctx, priors, suspects)
	}
	return logs, err
}

// priorOf returns the place in k.priors of a site's prior, or -1.
func (k *priorChecker) priorOf(site string) int {
	return slices.IndexFunc(k.priors, func(p model.TopLevelPrior) bool { return slices.Contains(p.Sites, site) })
}

// possible says why the check can't be made, nil if it can.
func (k *priorChecker) possible() error {
	run := k.draws.Run()
	hasLikelihood, hasPrior := false, false
	for _, name := range k.likelihoodTerms() {
		site := k.bundle.Manifest.Site(name)
		hasLikelihood = hasLikelihood || site == nil || !site.IsLatent()
	}
	for _, term := range k.bundle.SiteLogDensity.Out {
		site := k.bundle.Manifest.Site(term.Name)
		hasPrior = hasPrior || site != nil && site.IsLatent()
	}
	switch {
	case settings.TraitsOf(run.Settings.Kernel).Variational && run.Settings.Guide == svi.GuideDelta:
		return errors.New("the fit is a point estimate")
	case k.total < fewestChecked:
		return fmt.Errorf("the run has fewer than %d draws", fewestChecked)
	case k.bundle.Unconstrain == nil || !hasPrior:
		return errors.New("the model's log density does not separate the prior from the likelihood")
	case !hasLikelihood:
		return errors.New("the model has no likelihood")
	}
	for _, site := range k.bundle.Manifest.Sites {
		if site.IsLatent() && run.Schema.Site(site.Name) == nil {
			return fmt.Errorf("the run did not store the draws of %s", site.Name)
		}
	}
	return nil
}

// likelihoodTerms returns the terms of the log density other than the priors that are checked. Population distributions
// are among them: for the top-level parameters they are part of the likelihood.
func (k *priorChecker) likelihoodTerms() (names []string) {
	for _, term := range k.bundle.SiteLogDensity.Out {
		if !slices.ContainsFunc(k.priors, func(p model.TopLevelPrior) bool { return slices.Contains(p.Terms, term.Name) }) {
			names = append(names, term.Name)
		}
	}
	return names
}

// publicName returns the name that users know a site by: that of the site which an auxiliary one stands for.
func (k *priorChecker) publicName(site string) string {
	if k.bundle.Manifest.Site(site).Kind == model.Auxiliary {
		return strings.TrimSuffix(site, "_base")
	}
	return site
}

// screen returns the sites that their priors may shift beyond the threshold.
func (k *priorChecker) screen(logs [][]float64) (all []suspect, err error) {
	for i, p := range k.priors {
		elements := 0
		for _, name := range p.Sites {
			elements += min(k.draws.Run().Schema.Site(name).Size(), mostScreened)
		}
		for _, name := range p.Sites {
			site, err := k.shifts(name, logs[i])
			if err != nil {
				return nil, err
			}
			if settings.TraitsOf(k.draws.Run().Settings.Kernel).Variational && site.constant() { // a custom guide may have point masses
				return nil, fmt.Errorf("the fit is a point estimate of %s", k.publicName(name))
			}
			if limit := threshold(elements); math.Abs(site.shifts[site.largest()]) >= screeningShare*limit {
				all = append(all, suspect{name, i, limit})
			}
		}
	}
	return all, nil
}

// confirm examines suspects in more draws, and with the likelihood. A prior that shifts a parameter about which the data
// say nothing, as any skewed prior does, is in no conflict with them.
func (k *priorChecker) confirm(ctx context.Context, priors *terms, suspects []suspect) ([]store.PriorConflict, error) {
	n := k.confirmingDraws()
	logs, err := priors.evaluate(ctx, n)
	if err != nil {
		return nil, err
	}
	var likelihood []float64
	var unmixed error
	conflicts := []store.PriorConflict{}
	for _, s := range suspects {
		name := k.publicName(s.site)
		if slices.ContainsFunc(conflicts, func(c store.PriorConflict) bool { return c.Site == name }) {
			continue
		}
		prior := logs[s.prior]
		found, err := k.shifts(s.site, prior)
		if err != nil {
			return nil, err
		}
		at := found.largest()
		x, shift := found.values[at], found.shifts[at]
		if !(diag.ESSMean([][]float64{x}) >= fewestEffective) {
			unmixed = fmt.Errorf("the chains have not mixed for %s", name)
			continue
		}
		// The largest of many shifts is the one with most noise, so its margin has Bonferroni's correction too.
		margin := float64(s.threshold / widestShift * diag.PowerShiftMCSE(x, prior))
		if size := math.Abs(shift); !(size >= s.threshold && size-margin >= certainPart*s.threshold) {
			continue
		}
		if likelihood == nil {
			if likelihood, err = k.likelihood(ctx, n); err != nil {
				return nil, fmt.Errorf("the prior of %s has a strong effect, but the likelihood can't be evaluated: %w", name, err)
			}
		}
		if opposed := -math.Copysign(1, shift) * diag.PowerShift(x, likelihood); !(opposed >= opposedPart*s.threshold) {
			continue
		}
		conflicts = append(conflicts, store.PriorConflict{
			Site: name, Parameter: k.label(s.site, found.elements[at]), Shift: store.Float(shift),
			Prior: sensitivity(x, prior), Likelihood: sensitivity(x, likelihood),
		})
	}
	if len(conflicts) == 0 && unmixed != nil {
		return nil, unmixed
	}
	slices.SortStableFunc(conflicts, func(a, b store.PriorConflict) int {
		return cmp.Compare(math.Abs(float64(b.Shift)), math.Abs(float64(a.Shift)))
	})
	return conflicts, nil
}

func (k *priorChecker) confirmingDraws() int {
	counts := k.draws.Run().Counts
	affordable := min((counts.Leapfrogs+counts.WarmupLeapfrogs)/gradientsPerDraw, mostConfirming)
	return min(k.total, max(fewestConfirming, int(affordable)))
}

// sensitivity is that of Sensitivities, for thinned draws x and a part of the log density in each.
func sensitivity(x, logs []float64) store.Float {
	return store.Float(diag.NewPowerScaling(logs, 1).Sensitivity(x))
}

var errOutOfCore = errors.New("the data have more rows than fit in memory")

// marginalises reports whether the model has marginalised discrete sites.
func (k *priorChecker) marginalises() bool {
	return slices.ContainsFunc(k.bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.SummedOut })
}

// compileWithoutJacobians needs the tracing lock.
func (k *priorChecker) compileWithoutJacobians() (*model.Bundle, error) {
	return k.model.WithoutJacobians(plan.OptionsOf(k.draws.Run()))
}

// likelihood returns the sum of likelihoodTerms in n draws.
func (k *priorChecker) likelihood(ctx context.Context, n int) ([]float64, error) {
	if k.model.Rows != nil {
		return nil, errOutOfCore
	}
	if k.marginalises() {
		return k.marginalLikelihood(ctx, n)
	}
	logs, err := k.sums(ctx, k.bundle, [][]string{k.likelihoodTerms()}, n)
	if err != nil {
		return nil, err
	}
	return logs[0], nil
}

// marginalLikelihood is likelihood for a model whose discrete sites are marginalised. Its terms are known only up to a
// bound, so the priors are subtracted from the whole log density without Jacobians.
func (k *priorChecker) marginalLikelihood(ctx context.Context, n int) ([]float64, error) {
	b, err := locked(k.tracing, k.compileWithoutJacobians)
	if err != nil {
		return nil, err
	}
	b.SiteLogDensity = b.LogDensity
	whole, err := k.sums(ctx, b, [][]string{{b.LogDensity.Out[0].Name}}, n)
	if err != nil {
		return nil, err
	}
	var terms []string
	for _, p := range k.priors {
		terms = append(terms, p.Terms...)
	}
	prior, err := k.sums(ctx, k.bundle, [][]string{terms}, n)
	if err != nil {
		return nil, err
	}
	for i, x := range prior[0] {
		whole[0][i] -= x
	}
	return whole[0], nil
}

// sums returns the sums of groups of terms in n draws.
func (k *priorChecker) sums(ctx context.Context, b *model.Bundle, groups [][]string, n int) ([][]float64, error) {
	t, err := k.openTerms(b, groups)
	if err != nil {
		return nil, err
	}
	defer t.close()
	return t.evaluate(ctx, n)
}
