// Package evidence estimates a run's log evidence (the log marginal likelihood, from which Bayes factors follow) by bridge
// sampling (Meng & Wong 1996). It prepares the stored draws for bridge.Estimate, and describes the modes that were found.
package evidence

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/bridge"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/version"
)

// bridgeDraws is the approximate number of draws that a long run is thinned to.
const bridgeDraws = 20_000

// Ensure adds the estimate to the run's description, unless the run stores one for these draws. Runs of earlier versions,
// interrupted ones and some of a cluster store none. Without the model the summary falls back to the sampler's own estimate,
// and says so.
func Ensure(r *fitted.Run) {
	run := r.Draws.Run()
	if !verdict.LacksEvidence(run, r.Draws.Len(store.Sampling)) {
		return
	}
	if m, err := r.Model(); err == nil {
		if run.Evidence, _ = replan(r.Dir, r.Draws, m); run.Evidence != nil {
			results.StoreEvidence(r.Draws)
		}
	}
}

// replan rebuilds the plan of the run in dir, which was sampled from m, and returns its estimate.
func replan(dir string, d results.Draws, m modeldata.Model) (*store.Evidence, error) {
	cfg := plan.ConfigOf(d.Run())
	cfg.Engine, m.Notice = engines.Wasm, nil
	if err := modeldata.ReadDocuments(&cfg, dir, d.Run()); err != nil {
		return nil, err
	}
	p, err := prepared.New(cfg, m)
	if err != nil {
		return nil, err
	}
	if err := m.CheckAgainst(d.Run(), p.Bundle, version.Of(p.Engines.Main)); err != nil {
		return nil, err
	}
	return Estimate(p, d), nil
}

// Estimate returns the bridge sampling estimate, or why there is none; nil if the kernel does not estimate evidence.
func Estimate(p *prepared.Sampler, d results.Draws) *store.Evidence {
	if !p.HasEvidence() {
		return nil
	}
	e := &store.Evidence{Draws: d.Len(store.Sampling), Improper: slices.Clone(p.Model.Unnormalised.Improper), Bounded: p.Model.Unnormalised.Bounded}
	for _, s := range p.Bundle.Manifest.Sites {
		if s.IsLatent() && slices.Contains([]string{"ImproperUniform", "Flat", "HalfFlat"}, s.Distribution) {
			e.Improper = append(e.Improper, s.Name)
		}
	}
	if err := chain.Guard(func() error { return integrate(p, d, e) }); err != nil {
		e.Unavailable, e.LogEvidence, e.Error = err.Error(), store.Float(math.NaN()), store.Float(math.NaN())
	}
	return e
}

// integrate sets the estimate and the modes of e.
func integrate(p *prepared.Sampler, d results.Draws, e *store.Evidence) (err error) {
	if p.Bundle.Manifest.Dimension > bridge.MaxDim {
		return fmt.Errorf("the model has more than %d parameters", bridge.MaxDim)
	}
	for _, s := range p.Bundle.Manifest.Sites {
		if s.IsLatent() && s.UnconstrainedSize > 0 && !slices.ContainsFunc(d.Run().Schema.Sites, func(t store.Site) bool { return t.Name == s.Name }) {
			return message.Errorf("--save or --exclude left out the draws of %s", s.Name)
		}
	}
	optimiser, err := p.OpenDensity()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, optimiser.Close()) }()
	chains, err := unconstrainedDraws(p, d, optimiser)
	if err != nil {
		return err
	}
	estimate, err := bridge.Estimate(optimiser, chains, p.Modes(optimiser), d.Run().Seed)
	if err != nil {
		return err
	}
	e.LogEvidence, e.Error = store.Float(estimate.LogEvidence), store.Float(estimate.Error)
	e.Inconsistent = estimate.Inconsistent
	e.Modes, err = describeModes(p, estimate)
	if estimate.Partial { // the figures are fit to show a bias, but they are not the masses of whole modes
		e.Modes = verdict.Misweighted(e.Modes)
	}
	return err
}

// unconstrainedDraws returns the positions of the stored draws, by chain.
func unconstrainedDraws(p *prepared.Sampler, d results.Draws, optimiser *density.Optimiser) (_ [][]bridge.Draw, err error) {
	if p.Bundle.Unconstrain == nil {
		return nil, errors.New("the program file can't map draws to unconstrained space")
	}
	lp, err := d.Stat("lp", store.Sampling)
	if err != nil {
		return nil, err
	}
	at, err := fitted.NewPositions(p, d)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, at.Close()) }()
	chains, draws := make([][]bridge.Draw, d.Run().Settings.Chains), d.Len(store.Sampling)
	thin := max(1, min(len(chains)*draws/bridgeDraws, draws/2))
	var offsets []float64
	for c := range chains {
		for i := 0; i < draws; i += thin {
			x, err := at.At(c, i)
			if err != nil {
				return nil, err
			}
			point := optimiser.At(x)
			if math.IsInf(point.LogDensity, 0) {
				return nil, errors.New("some draws lie on a bound of their parameter, or where the density is 0")
			}
			chains[c] = append(chains[c], bridge.Draw{Position: x, Gradient: point.Gradient, LogDensity: point.LogDensity})
			offsets = append(offsets, point.LogDensity-lp.At(c, i))
		}
	}
	if len(p.Config.Transport.Text) == 0 && !nearlyConstant(offsets) { // under a transport lp is in other coordinates
		return nil, errors.New("the stored draws do not reproduce the sampler's log density, as with a unit vector")
	}
	return chains, nil
}

// nearlyConstant reports whether 98 % of differences in log density lie within 0.1. Runs without normalising constants have
// an offset, and draws near a bound lose digits.
func nearlyConstant(offsets []float64) bool {
	slices.Sort(offsets)
	n := len(offsets)
	return n == 0 || offsets[n-1-n/100]-offsets[n/100] < 0.1
}
