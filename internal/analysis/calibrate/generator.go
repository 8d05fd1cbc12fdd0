package calibrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// generator draws parameters from a model's prior, and observations given them. It uses the prior predictive program
// where that describes the model. A Stan program has none, and the program ignores factors, so the priors of such
// models are sampled by MCMC with all observations held out, as by brms's sample_prior = "only".
type generator struct {
	model  modeldata.Model
	bundle *model.Bundle
	seed   uint64
	prior  [][][]float64 // from MCMC: [simulation][latent site][element]; otherwise nil

	mu          sync.Mutex          // guards the evaluators
	draw        *compiled.Evaluator // Bundle.Prior, or Bundle.Predictive after MCMC
	unconstrain *compiled.Evaluator // nil without MCMC
}

// latentSites returns the sites of the position, in order.
func latentSites(b *model.Bundle) []model.SiteInfo {
	return slices.DeleteFunc(slices.Clone(b.Manifest.Sites), func(s model.SiteInfo) bool { return !s.IsLatent() })
}

// observedSites returns the sites that observe data. Those that model.Condition observes are assumptions instead.
func observedSites(b *model.Bundle) []model.SiteInfo {
	return slices.DeleteFunc(slices.Clone(b.Manifest.Sites), func(s model.SiteInfo) bool {
		return s.Kind != model.Observed || b.Predictive != nil && !returns(b.Predictive, s.Name)
	})
}

func returns(f *tensor.Func, site string) bool {
	return slices.ContainsFunc(f.Out, func(p tensor.Param) bool { return p.Name == site })
}

// checkGenerative returns an error unless a model's likelihood describes how its data come about.
func checkGenerative(m modeldata.Model, b *model.Bundle) error {
	sites := observedSites(b)
	if len(sites) == 0 {
		return fitted.Invalidf("%s has no observed sites, so there are no data to simulate: state its likelihood with a built-in "+
			"distribution (in Stan, in one statement), not as a term of the log density", m.Name)
	}
	for _, s := range sites {
		if s.Weighted {
			return fitted.Invalidf("%s: the observations of %q have weights, which no simulation can follow: calibrate the model without them", m.Name, s.Name)
		}
		if slices.Contains([]string{"LeftCensored", "RightCensored", "Marked", "IntervalCensored"}, s.Distribution) {
			return fitted.Invalidf("%s: the model does not say which simulated values of %q are censored: calibrate it without the censoring, "+
				"or with the fixed bounds of dist.Censored", m.Name, s.Name)
		}
	}
	return nil
}

// isDirect reports whether the prior predictive program samples the model's joint distribution.
func isDirect(b *model.Bundle) bool {
	observed := observedSites(b)
	return b.Prior != nil && !slices.ContainsFunc(b.SiteLogDensity.Out, func(p tensor.Param) bool {
		s := b.Manifest.Site(p.Name)
		return s == nil || s.Kind == model.Observed && !slices.ContainsFunc(observed, func(o model.SiteInfo) bool { return o.Name == s.Name })
	})
}

// newGenerator returns the generator of a model with its bundle, which the caller closes.
func newGenerator(ctx context.Context, pool refit.Pool, m modeldata.Model, b *model.Bundle, seed uint64, n int) (g *generator, err error) {
	g = &generator{model: m, bundle: b, seed: seed}
	if isDirect(b) {
		g.draw, err = compiled.NewEvaluator(engines.Host(), b.Prior, m.Columns...)
		return g, err
	}
	if err := g.checkSampleable(); err != nil {
		return nil, err
	}
	if err := g.samplePrior(ctx, pool, n); err != nil {
		return nil, err
	}
	if g.draw, err = compiled.NewEvaluator(engines.Host(), b.Predictive, m.Columns...); err != nil {
		return nil, err
	}
	if g.unconstrain, err = compiled.NewEvaluator(engines.Host(), b.Unconstrain, m.Columns...); err != nil {
		return nil, errors.Join(err, g.draw.Close())
	}
	return g, nil
}

func (g *generator) close() error { return errors.Join(g.draw.Close(), g.unconstrain.Close()) }

const useGenerator = "name a model that simulates the data with --generator"

// checkSampleable returns an error if MCMC can't take the place of the prior predictive program.
func (g *generator) checkSampleable() error {
	m, b := g.model, g.bundle
	if improper := m.Unnormalised.Improper; len(improper) > 0 {
		return fitted.Invalidf("%s has no prior for %s, so there is nothing to draw true values from: give each parameter a proper prior",
			m.Name, phrase.List(improper))
	}
	if b.Predictive == nil || b.Unconstrain == nil {
		return fitted.Invalidf("%s can't simulate its observations (%s): %s", m.Name, b.Manifest.Unavailable["predictive"], useGenerator)
	}
	for _, s := range b.Manifest.Sites {
		if s.Kind == model.Discrete || s.Kind == model.Collapsed { // Predictive would draw it given the real data
			return fitted.Invalidf("%s can't be simulated, because it marginalises %q and has a prior that only MCMC can sample: %s", m.Name, s.Name, useGenerator)
		}
	}
	return nil
}

// The sampler of a prior. Its draws are cheap, and have to be nearly independent.
const (
	priorThin         = 20
	priorTargetAccept = 0.95
	minPriorDraws     = 250 // per chain, so that the ESS can be estimated
)

// samplePrior sets g.prior to n draws of the model without its observations.
func (g *generator) samplePrior(ctx context.Context, pool refit.Pool, n int) (err error) {
	var v model.Variant
	var none [][]float64
	for _, s := range observedSites(g.bundle) {
		i := slices.IndexFunc(g.bundle.SiteLogDensity.Out, func(p tensor.Param) bool { return p.Name == s.Name })
		shape := g.bundle.SiteLogDensity.Out[i].Shape
		v.HeldOut, none = append(v.HeldOut, model.SiteShape{Site: s.Name, Shape: shape}), append(none, make([]float64, tensor.NumElements(shape)))
	}
	m, cfg := g.model, plan.DefaultConfig()
	if m.Model, err = m.Variant(v); err != nil {
		return err
	}
	cfg.Seed, cfg.Thin, cfg.TargetAccept = &g.seed, priorThin, priorTargetAccept
	cfg.Draws = max(minPriorDraws, (n+cfg.Chains-1)/cfg.Chains)
	quiet, _ := chain.WithProgress(ctx) // this fit is not a share of the simulations
	return refit.Batch{Config: cfg, Model: m, Fits: 1, Each: func(_ int, fit func(...[]float64) (results.Draws, error)) error {
		d, err := fit(none...)
		if err != nil {
			return fmt.Errorf("sampling the prior of %s: %w", m.Name, err)
		}
		return refit.Using(d, nil, func(d results.Draws) (err error) {
			if err = checkPriorDraws(ctx, m.Name, d); err == nil {
				g.prior, err = thinned(d, latentSites(g.bundle), n)
			}
			return err
		})
	}}.Run(quiet, pool)
}

// checkPriorDraws returns an error unless the draws of a prior can pass for independent ones.
func checkPriorDraws(ctx context.Context, name string, d results.Draws) error {
	total := d.Run().Settings.Chains * d.Len(store.Sampling)
	diagnostics, err := refit.Diagnose(d)
	if err != nil {
		return err
	}
	var problems []string
	if diagnostics.Divergences > total/100 {
		problems = append(problems, fmt.Sprintf("%d of %d draws diverged", diagnostics.Divergences, total))
	}
	for _, site := range d.Run().Schema.Sites {
		for i := 0; site.Kind == store.Latent && i < site.Size() && len(problems) < 2; i++ {
			draws, err := d.Elements(ctx, store.Sampling, d.Len(store.Sampling), []store.Element{{Site: site.Name, Index: i}})
			if err != nil {
				return err
			}
			if ess := diag.ESSBulk(draws[0]); ess < float64(total)/3 {
				problems = append(problems, fmt.Sprintf("%s has an ESS of %.0f in %d draws", store.Labels(site)[i], ess, total))
			}
		}
	}
	if len(problems) == 0 {
		return nil
	}
	return fitted.Invalidf("MCMC can't sample the prior of %s well enough to draw true values (%s): make the priors proper and "+
		"non-centred, or %s", name, strings.Join(problems, ", and "), useGenerator)
}

// thinned returns n evenly spaced draws of some sites: [draw][site][element].
func thinned(d results.Draws, sites []model.SiteInfo, n int) ([][][]float64, error) {
	draws := d.Len(store.Sampling)
	out, total := make([][][]float64, n), d.Run().Settings.Chains*draws
	for _, s := range sites {
		size := tensor.NumElements(s.Shape)
		a, err := d.Site(s.Name, store.Sampling)
		if err != nil && size > 0 {
			return nil, err
		}
		for i := range out {
			values, at := make([]float64, size), i*total/n
			if out[i] = append(out[i], values); size == 0 {
				continue
			}
			if err := a.Draw(values, at/draws, at%draws); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// program returns the program that draw evaluates.
func (g *generator) program() *tensor.Func {
	if g.prior != nil {
		return g.bundle.Predictive
	}
	return g.bundle.Prior
}

// has reports whether simulate returns a site, with that many elements.
func (g *generator) has(s model.SiteInfo) bool {
	own := g.bundle.Manifest.Site(s.Name)
	return own != nil && tensor.NumElements(own.Shape) == tensor.NumElements(s.Shape) && (own.IsLatent() || returns(g.program(), s.Name))
}

// simulate returns the values of all sites in the i-th simulation. It is safe for concurrent use.
func (g *generator) simulate(i int) (map[string][]float64, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	values, key := map[string][]float64{}, 0
	if g.prior != nil {
		var err error
		for k, s := range latentSites(g.bundle) {
			values[s.Name] = g.prior[i][k]
			err = errors.Join(err, g.unconstrain.PutFloats(k, g.prior[i][k]))
		}
		if err = errors.Join(err, g.unconstrain.Run(), g.draw.Put(0, g.unconstrain.Raw(0))); err != nil {
			return nil, err
		}
		key = 1
	}
	if err := errors.Join(g.draw.PutKey(key, g.seed, 0, i), g.draw.Run()); err != nil {
		return nil, err
	}
	sites, largest := g.bundle.Drawn(g.program())
	for k, a := range g.draw.Results() {
		if k < len(sites) {
			values[sites[k].Name] = a.Float64s()
		} else if err := g.bundle.CheckDrawn(largest[k-len(sites)], a.Float64s()[0]); err != nil {
			return nil, err
		}
	}
	return values, nil
}
