package refit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
)

// Pool calls use with a Fitter for a configuration and a number of fits, on this machine or on a cluster.
type Pool func(ctx context.Context, cfg plan.Config, fits int, use func(Fitter) error) error

// Inputs returns the model of a posterior sample, and the configuration for its refits.
func Inputs(r *fitted.Run) (m modeldata.Model, cfg plan.Config, err error) {
	if err := cmp.Or(r.Draws.Damage(), r.RequirePosterior()); err != nil {
		return m, cfg, err
	}
	if m, err = r.Traceable(); err == nil {
		m, err = r.LoadRows(context.Background(), m)
	}
	if err == nil {
		cfg, err = configOf(r)
	}
	return m, cfg, err
}

// configOf returns the configuration for refits of a run: its own settings and seed. If those depend on something
// that was fitted to the run's data, such as a transport map, it returns the defaults with the run's chains and draws,
// and the target acceptance rate and initial values that the user gave.
func configOf(r *fitted.Run) (plan.Config, error) {
	cfg, was := plan.ConfigOf(r.Info), r.Info.Settings
	if r.Dir != "" {
		if err := modeldata.ReadDocuments(&cfg, r.Dir, r.Info); err != nil {
			return cfg, err
		}
	}
	if r.Info.Defaults["init"]+r.Info.Defaults["inverse_mass_matrix"] != "" || r.Info.Like != "" || len(cfg.Transport.Text)+len(cfg.Map.Text) > 0 ||
		cfg.Traits().FitsMap || cfg.Traits().Likelihood != settings.FullLikelihood { // draws in memory keep no map
		seed, init := cfg.Seed, cfg.Init
		cfg = plan.DefaultConfig()
		cfg.Seed, cfg.Chains, cfg.Funnel, cfg.InitStrategy = seed, was.Chains, true, was.InitStrategy
		if r.Info.Plan != nil && r.Info.Defaults["target_accept"] == "" {
			cfg.TargetAccept = was.TargetAccept
		}
		if r.Info.Plan != nil && r.Info.Defaults["init"] == "" && r.Info.Like == "" {
			cfg.Init = init
		}
	}
	if len(cfg.Init.Text) == 0 && cfg.InitStrategy == string(model.InitValue) { // draws in memory keep no initial values
		cfg.InitStrategy = string(model.InitUniform)
	}
	cfg.Draws, cfg.Batch = r.Draws.Len(store.Sampling), 0
	return cfg, nil
}

// Check returns an error if a model can't be refitted with a configuration.
func Check(cfg plan.Config, m modeldata.Model) error {
	switch {
	case m.Rows != nil:
		return fitted.Invalidf("refits need all rows in memory, and these data are too large: use a sample of the rows")
	case cfg.Traits().Likelihood != settings.FullLikelihood:
		return fitted.Invalidf("--kernel %s is for a single large data set: choose another for refits", cfg.Kernel)
	case cfg.Learns() || len(cfg.Transport.Text) > 0:
		return fitted.Invalidf("--transport suits only the posterior that it was fitted to: leave it out")
	}
	return nil
}

// Batch is a number of fits of variants of one model, each with a seed of its own.
type Batch struct {
	Config plan.Config     // must have a seed
	Model  modeldata.Model // a variant: see model.Model.Variant
	Fits   int
	// Each is called for 0 … Fits-1, from several goroutines. It calls fit with the values for model.Model.WithValues,
	// and closes the draws.
	Each func(i int, fit func(values ...[]float64) (results.Draws, error)) error
}

// Run makes the fits. The first error of Each ends them all, and is returned.
func (b Batch) Run(ctx context.Context, pool Pool) error {
	defer runtime.KeepAlive(make([]byte, ballast))
	cfg := b.Config
	cfg.SkipPriorCheck, cfg.Save, cfg.Exclude, cfg.SaveWarmup = true, nil, nil, false
	cfg.Context = ctx // for the audits of OwnModes
	return pool(ctx, cfg, b.Fits, func(f Fitter) error {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		err := concurrent.For(f.Concurrency(), b.Fits, func(_, i int) error {
			if ctx.Err() != nil {
				return nil
			}
			fit := func(values ...[]float64) (results.Draws, error) {
				// With a common seed, all fits would have nearly the same Monte Carlo error.
				m, seed := b.Model, Hash(*cfg.Seed, i)>>32
				m.Model, m.Seed, m.Notice = m.WithValues(values...), &seed, nil
				return f.Fit(ctx, func() (modeldata.Model, error) { return m, nil })
			}
			if err := chain.Guard(func() error { return b.Each(i, fit) }); err != nil {
				cancel(err)
			}
			chain.AddProgress(ctx, 1/float64(b.Fits))
			return nil
		})
		if err != nil {
			return err
		}
		return context.Cause(ctx)
	})
}

// Hash returns the i-th number of the SplitMix64 generator (Steele, Lea and Flood 2014) with a seed.
func Hash(seed uint64, i int) uint64 {
	z := seed + uint64(i+1)*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// MaxRHat is the split R-hat above which a refit counts as not converged. The limit of 1.01 for a single run would
// flag some of hundreds of good fits by chance.
const MaxRHat = 1.05

// Diagnostics are the convergence diagnostics of a refit.
type Diagnostics struct {
	Unconverged bool // some parameter has a split R-hat above MaxRHat
	Divergences int
}

// Diagnose returns the diagnostics of a refit.
func Diagnose(d results.Draws) (out Diagnostics, _ error) {
	for _, site := range d.Run().Schema.Sites {
		if site.Kind != store.Latent && site.Kind != store.Auxiliary {
			continue
		}
		a, err := d.Site(site.Name, store.Sampling)
		if err != nil {
			return out, err
		}
		for i := 0; i < site.Size() && !out.Unconverged; i++ {
			draws, err := a.Element(i)
			if err != nil {
				return out, err
			}
			out.Unconverged = diag.SplitGelmanRubin(draws) > MaxRHat
		}
	}
	a, err := d.Stat("diverging", store.Sampling)
	if err != nil {
		return out, fmt.Errorf("divergences: %w", err)
	}
	flags, err := a.Element(0)
	for _, x := range slices.Concat(flags...) {
		out.Divergences += int(x)
	}
	return out, err
}

// Using calls f with draws, unless err is not nil, and closes them.
func Using(d results.Draws, err error, f func(results.Draws) error) error {
	if err != nil {
		return err
	}
	return errors.Join(f(d), d.Close())
}
