// Package calibrate checks a model and its sampler by simulation-based calibration (SBC; Talts, Betancourt, Simpson,
// Vehtari and Gelman 2018). It draws parameters from the prior, simulates data from them, and fits the model to those
// data. If all is right, the rank of each true value among its posterior draws is uniform.
package calibrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/refit"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/spelling"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// RankDraws is the number of thinned draws that a true value is ranked among, so there are 100 possible ranks.
	RankDraws = 99
	// DefaultSimulations detects a bias of about a third of a posterior standard deviation.
	DefaultSimulations = 200

	minSimulations, maxSimulations = 10, 20_000
	maxEstimates                   = 20_000_000 // simulations × parameters, at 32 bytes each
	maxDerived                     = 100        // larger deterministic sites have a value per row, and are ranked only if named
	maxFailures                    = 20         // if that many simulations fail before any succeeds, all would
)

// Options configure Run.
type Options struct {
	Simulations int              // 0 means DefaultSimulations
	Sites       []string         // to rank; nil means all parameters
	Prob        float64          // of the central intervals whose coverage is reported, in (0, 1)
	Generator   *modeldata.Model // simulates the parameters and the data; nil means the model itself
}

// calibration is a calibration in progress.
type calibration struct {
	Options
	model      modeldata.Model // the variant that takes simulated observations
	generator  *generator
	observed   []string     // the generator's sites for the variant's, in order
	sites      []store.Site // those that are ranked
	likelihood *likelihood  // nil if it is not ranked
	seed       uint64
}

// simulation is the outcome of one simulated data set.
type simulation struct {
	estimates []estimate // by element of the ranked sites, then the log likelihood
	refit.Diagnostics
	err error
}

// estimate is the true value of a quantity, with its rank and its posterior moments.
type estimate struct {
	rank            int
	truth, mean, sd float64
}

// Run calibrates a model with a configuration, which must have a seed. The model's data supply the predictors and the
// sizes, and only the observed values are simulated.
func Run(ctx context.Context, pool refit.Pool, cfg plan.Config, m modeldata.Model, o Options) (_ *Result, err error) {
	c := &calibration{Options: o, seed: *cfg.Seed}
	c.Simulations = cmp.Or(o.Simulations, DefaultSimulations)
	if c.Simulations < minSimulations || c.Simulations > maxSimulations {
		return nil, fitted.Invalidf("--simulations %d: want %d to %d", c.Simulations, minSimulations, maxSimulations)
	}
	if cfg.Chains*cfg.Draws < RankDraws {
		return nil, fitted.Invalidf("ranks need %d draws, and the chains have %d in all: raise --draws", RankDraws, cfg.Chains*cfg.Draws)
	}
	if err := refit.Check(cfg, m); err != nil {
		return nil, err
	}
	b, err := model.Compile(m.Model, cfg.ModelOptions(nil))
	if err != nil {
		return nil, err
	}
	if err := c.openGenerator(ctx, pool, m, b); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.generator.close()) }()
	if err := cmp.Or(c.chooseSites(b), c.matchObserved(m, b)); err != nil {
		return nil, err
	}
	if c.likelihood, err = newLikelihood(c.model, b, c.generator); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.likelihood.close()) }()
	all, err := c.simulate(ctx, pool, cfg)
	if err != nil {
		return nil, err
	}
	return c.result(all), nil
}

// openGenerator checks the models, and starts the generator.
func (c *calibration) openGenerator(ctx context.Context, pool refit.Pool, m modeldata.Model, b *model.Bundle) (err error) {
	if err := checkGenerative(m, b); err != nil {
		return err
	}
	if c.Generator != nil {
		m = *c.Generator
		if err = refit.Check(plan.DefaultConfig(), m); err == nil {
			b, err = model.Compile(m.Model, plan.DefaultConfig().ModelOptions(nil))
		}
		if err == nil {
			err = checkGenerative(m, b)
		}
		if err != nil {
			return fmt.Errorf("the generator: %w", err)
		}
	}
	c.generator, err = newGenerator(ctx, pool, m, b, c.seed, c.Simulations)
	return err
}

// matchObserved finds the generator's site for each observed site of the model, and makes the variant that takes them.
// Sites are matched by name, unless both models have only one.
func (c *calibration) matchObserved(m modeldata.Model, b *model.Bundle) (err error) {
	var v model.Variant
	own, theirs := observedSites(b), observedSites(c.generator.bundle)
	for _, s := range own {
		source := s
		if len(own) == 1 && len(theirs) == 1 {
			source.Name = theirs[0].Name
		}
		if !c.generator.has(source) {
			return fitted.Invalidf("the generator does not simulate the %d values of %q: give both models the same data, and their observations the same names",
				tensor.NumElements(s.Shape), s.Name)
		}
		c.observed, v.Simulated = append(c.observed, source.Name), append(v.Simulated, model.SiteShape{Site: s.Name, Shape: s.Shape})
	}
	c.model = m
	c.model.Model, err = m.Variant(v)
	return fitted.Invalid(err)
}

// chooseSites selects the sites to rank: those named, or else the parameters that both models have.
func (c *calibration) chooseSites(b *model.Bundle) error {
	var names []string
	elements := 0
	for _, s := range b.Manifest.Kept() {
		size := tensor.NumElements(s.Shape)
		if !c.generator.has(s) || size == 0 {
			continue
		}
		names = append(names, s.Name)
		wanted := s.Kind == model.Latent || s.Kind == model.Deterministic && size <= maxDerived && s.Name != "log_lik"
		if slices.Contains(c.Sites, s.Name) || len(c.Sites) == 0 && wanted {
			c.sites, elements = append(c.sites, modeldata.SiteOf(&b.Manifest, s, modeldata.KindOf(s.Kind))), elements+size
		}
	}
	for _, name := range c.Sites {
		if !slices.Contains(names, name) {
			return fitted.Invalidf("--sites: no site %q is both simulated and fitted%s", name, spelling.DidYouMean(name, names))
		}
	}
	switch {
	case len(c.sites) == 0:
		return fitted.Invalidf("the model and the generator have no parameter in common: give them the same names and shapes")
	case elements*c.Simulations > maxEstimates:
		return fitted.Invalidf("%d parameters in %d simulations are more than %d estimates: choose some with --sites", elements, c.Simulations, maxEstimates)
	}
	return nil
}

// simulate runs all simulations. One that fails does not affect the others, unless none succeeds.
func (c *calibration) simulate(ctx context.Context, pool refit.Pool, cfg plan.Config) ([]simulation, error) {
	all := make([]simulation, c.Simulations)
	var mu sync.Mutex // guards the counts
	failed, done := 0, 0
	err := refit.Batch{Config: cfg, Model: c.model, Fits: len(all), Each: func(i int, fit func(...[]float64) (results.Draws, error)) error {
		s := &all[i]
		s.err = c.fitOne(ctx, i, fit, s)
		mu.Lock()
		defer mu.Unlock()
		if s.err == nil {
			done++
		} else if failed++; done == 0 && failed >= min(maxFailures, len(all)) {
			return fmt.Errorf("the first %d simulations all failed: %w", failed, s.err)
		}
		return nil
	}}.Run(ctx, pool)
	return all, err
}

// fitOne simulates the i-th data set, fits the model to it, and fills in s.
func (c *calibration) fitOne(ctx context.Context, i int, fit func(...[]float64) (results.Draws, error), s *simulation) error {
	truth, err := c.generator.simulate(i)
	if err != nil {
		return err
	}
	var data [][]float64
	for _, name := range c.observed {
		if data = append(data, truth[name]); slices.ContainsFunc(truth[name], func(x float64) bool { return !numeric.IsFinite(x) }) {
			return fmt.Errorf("a simulated value of %q is not finite", name)
		}
	}
	d, err := fit(data...)
	return refit.Using(d, err, func(d results.Draws) (err error) {
		ties := refit.Hash(^c.seed, i)
		for _, site := range c.sites {
			a, err := d.Site(site.Name, store.Sampling)
			if err != nil {
				return err
			}
			for k, x := range truth[site.Name] {
				chains, err := a.Element(k)
				if err != nil {
					return err
				}
				s.estimates = append(s.estimates, estimateOf(x, slices.Concat(chains...), refit.Hash(ties, len(s.estimates))))
			}
		}
		if c.likelihood != nil {
			atTruth, draws, err := c.likelihood.evaluate(d, truth, data)
			if err != nil {
				return err
			}
			s.estimates = append(s.estimates, estimateOf(atTruth, draws, refit.Hash(ties, len(s.estimates))))
		}
		s.Diagnostics, err = refit.Diagnose(d)
		return cmp.Or(err, context.Cause(ctx))
	})
}

// estimateOf ranks a true value among RankDraws evenly spaced draws. Ties, as in discrete sites, are broken by a random
// number (Modrák et al. 2023, section 2).
func estimateOf(truth float64, draws []float64, random uint64) estimate {
	e, equal := estimate{truth: truth}, 0
	for i := range RankDraws {
		if x := draws[i*len(draws)/RankDraws]; x < truth {
			e.rank++
		} else if x == truth {
			equal++
		}
	}
	e.rank += int(random % uint64(equal+1))
	e.mean, e.sd = moments(draws)
	return e
}

// moments returns the mean and the standard deviation, with divisor n.
func moments(x []float64) (mean, sd float64) {
	return numeric.Mean(x), math.Sqrt(numeric.SumOfSquares(x) / float64(len(x)))
}
