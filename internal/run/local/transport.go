package local

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
)

const (
	// learningSteps and learningDraws are those of docs/inference/variational-inference.md, which counts the time to
	// train the flow against the sampler's.
	learningSteps = 20_000
	learningDraws = 1000
	// minELBOGain is how far a flow's ELBO must exceed that of the best normal approximation. Funnels gain 0.9 to 2, and
	// posteriors that a mass matrix suits at most 0.2.
	minELBOGain = 0.5
	// goodEfficiency is the importance sampling efficiency from which a flow is accepted without a trial. A poorer flow
	// can be worse than none.
	goodEfficiency = 0.25
	// trialDraws is the length of a trial's chains. With the flow they must reach minFlowSpeedup times the ESS per
	// leapfrog step, because its steps cost more.
	trialDraws, minFlowSpeedup = 500, 1.5
	// maxFlowDimension is the largest dimension for which a flow is trained. The autoregressive flow has 6 d² weights,
	// and then takes half a minute.
	maxFlowDimension = 200
)

// LearnTransport implements --transport learn. It trains a normalising flow for NeuTra, and returns cfg with that flow,
// or with none if a mass matrix does as well. Other configurations are returned unchanged.
func LearnTransport(ctx context.Context, cfg plan.Config, m modeldata.Model) (_ plan.Config, err error) {
	if !cfg.Learns() {
		return cfg, nil
	}
	if err := cfg.Validate(); err != nil {
		return cfg, err
	}
	defer Stage(cfg.Stage, "learning a flow")()
	began := time.Now()
	if cfg.Seed == nil {
		if cfg.Seed, err = prepared.DrawSeed(); err != nil {
			return cfg, err
		}
	}
	note, tell := "", m.Notice
	m.Notice = nil // the run itself will give the same notices
	if cfg.Transport, note, err = trainFlow(ctx, cfg, m); err != nil {
		return cfg, message.Errorf("--transport %s: %w", plan.Learn, err)
	}
	cfg.FlowTime = time.Since(began)
	if tell != nil {
		tell("transport: " + note)
	}
	return cfg, nil
}

// trainFlow returns a flow, or none, and the reason. It tries the coupling flow first, which stays accurate in the neck
// of a funnel, and then the autoregressive one, which suits curved posteriors.
func trainFlow(ctx context.Context, cfg plan.Config, m modeldata.Model) (flow plan.Document, note string, err error) {
	if m.Rows != nil {
		return flow, "", &plan.InputError{Err: errors.New("the rows don't fit in memory: leave it out")}
	}
	fit := plan.Config{Run: settings.Run{Settings: settings.Default().Fitting(), Seed: cfg.Seed}}
	fit.Precision, fit.InitStrategy, fit.Reduce, fit.Engine, fit.Draws, fit.Params = cfg.Precision, cfg.InitStrategy, cfg.Reduce, engines.Wasm, learningDraws, svi.ParamsFixed
	p, err := prepared.New(fit, m)
	if err != nil {
		return flow, "", err
	}
	if n := p.Bundle.Manifest.Dimension; n > maxFlowDimension {
		return flow, fmt.Sprintf("none, since a flow of %d parameters takes long: drey fit --guide coupling makes one, for --transport", n), nil
	}
	fit.Guide = svi.GuideMultivariate
	normal, err := runAndRead(ctx, fit, m, results.FitOf)
	if err != nil {
		return flow, "", err
	}
	dir, err := os.MkdirTemp("", "drey-flow-")
	if err != nil {
		return flow, "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	best := math.Inf(-1)
	for _, bent := range []settings.Fit{{Guide: svi.GuideCoupling}, {Guide: svi.GuideIAF, Steps: learningSteps}} {
		fit.Guide, fit.Steps, fit.Dir = bent.Guide, bent.Steps, filepath.Join(dir, bent.Guide, plan.Learn)
		f, err := runAndRead(ctx, fit, m, results.FitOf)
		if err != nil {
			return flow, "", err
		}
		gain := float64(normal.Loss - f.Loss)
		lossErrors := []float64{float64(normal.LossError), float64(f.LossError)}
		if gain > minELBOGain+math.Sqrt(numeric.Dot(lossErrors, lossErrors)) {
			return acceptFlow(ctx, fit, m, f, gain)
		}
		if gain > best { // false for NaN
			best = gain
		}
	}
	if best < -minELBOGain {
		return flow, "none, since no flow was found that is as good as the best normal distribution", nil
	}
	return flow, fmt.Sprintf("none, since a mass matrix fits as well: a flow adds %.1f to the ELBO of the best normal distribution", max(0, best)), nil
}

// acceptFlow returns a trained flow whose ELBO exceeds the normal approximation's by gain, unless the flow is
// inaccurate and a trial shows no speed-up.
func acceptFlow(ctx context.Context, fit plan.Config, m modeldata.Model, f *results.Fit, gain float64) (flow plan.Document, note string, err error) {
	if flow, err = prepared.ReadTransport(fit.Dir); err != nil {
		return flow, "", err
	}
	note = fmt.Sprintf("a flow (%s), which adds %.1f to the ELBO of the best normal distribution", f.Guide, gain)
	if f.Efficiency >= goodEfficiency {
		return flow, note, nil
	}
	var yields [2]float64
	for i, transport := range []plan.Document{{}, flow} {
		trial := plan.Config{Run: settings.Run{Settings: settings.Default(), Seed: new(^*fit.Seed)}} // independent of the run's own draws
		trial.Precision, trial.InitStrategy, trial.Reduce, trial.Engine, trial.Draws = fit.Precision, fit.InitStrategy, fit.Reduce, fit.Engine, trialDraws
		trial.Transport, trial.Kernel = transport, settings.BaseKernel
		s, err := runAndRead(ctx, trial, m, func(d results.Draws) (*results.Summary, error) { return results.Summarise(d, 0.9) })
		if err != nil {
			return flow, "", err
		}
		yields[i] = s.MinESS() / float64(s.Leapfrogs)
	}
	if ratio := yields[1] / yields[0]; ratio < minFlowSpeedup {
		return plan.Document{}, fmt.Sprintf("none, since the flow is rough: in a trial it gave %.2g times the ESS per leapfrog step", ratio), nil
	}
	return flow, note, nil
}

// runAndRead runs a configuration, and returns a function of its draws.
func runAndRead[T any](ctx context.Context, cfg plan.Config, m modeldata.Model, of func(results.Draws) (*T, error)) (*T, error) {
	r, err := Run(ctx, cfg, m, nil)
	if r == nil {
		return nil, err
	}
	defer r.Draws.Close()
	if err != nil {
		return nil, err
	}
	return of(r.Draws)
}
