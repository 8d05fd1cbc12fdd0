package prepared

// This file fits a transport map to each mode that matters, and joins them.

import (
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/block"
	"github.com/drey-sampler/drey/internal/transportmap/regression"
	"github.com/drey-sampler/drey/pkg/model"
)

var errNoKindOfMap = errors.New("too many parameters affect all others")

// fitAllModes records the attempt plan.AllModes. Any failure is a refusal, after which the plan goes on as for one mode.
func (b *builder) fitAllModes() error {
	defer concurrent.Stage("fit")()
	fit := &plan.MapFit{}
	heaviest := b.dominant
	var joined *transportmap.Map
	fit.Reason = chain.Guard(func() (err error) {
		joined, err = b.joinModes(fit)
		return err
	})
	if fit.Reason != nil {
		fit.Outcome = plan.Refused
	}
	b.recordAudit(func() error { return nil }) // it has searched further
	if !slices.Equal(b.dominant, heaviest) {
		b.forgetMaps()
	}
	b.facts.Maps[plan.AllModes], b.maps[plan.AllModes] = fit, joined
	return nil
}

// joinModes returns the joined map. It describes the map's worst mode in fit, but the step size is the first mode's.
func (b *builder) joinModes(fit *plan.MapFit) (*transportmap.Map, error) {
	run, err := b.fittedDensity()
	if err != nil {
		return nil, err
	}
	separation, err := b.audit.Separate(transportmap.MaxStarts)
	if err != nil {
		return nil, err
	}
	var parts []transportmap.Part
	for k, mode := range separation.Modes {
		restricted, err := separation.Partition.Restrict(run, k)
		if err != nil {
			return nil, err
		}
		r, err := b.fitMode(restricted, separation.Problem, mode)
		if err != nil {
			return nil, fmt.Errorf("mode %d of %d got no transport map, because %w", k+1, len(separation.Modes), err)
		}
		parts = append(parts, transportmap.Part{Result: r, Mode: mode.Record})
		fit.Steps = max(fit.Steps, r.Steps)
		fit.Correlation = max(fit.Correlation, r.Correlation)
		fit.Gradients += r.Gradients
	}
	joined, err := transportmap.JoinModes(run, parts, separation.Partition)
	if err != nil {
		return nil, err
	}
	fit.Modes = len(parts)
	fit.StepSize = parts[0].StepSize
	fit.Steps += float64(len(parts) - 1)
	fit.Seconds = b.facts.Loops.Estimate(joined.Pullback()).Seconds
	fit.LoopSteps = loopSteps(joined)
	return joined, nil
}

// fitMode fits a map to a run that is restricted to one mode of p: a regression map, or else a block map.
func (b *builder) fitMode(run *model.Reduced, p *marginal.Problem, mode audit.SeparateMode) (r *transportmap.Result, err error) {
	o := transportmap.Options{TargetAccept: b.given.TargetAccept, Seed: *b.given.Seed, Chains: b.MapChains(), Threads: b.hostThreads(), Thorough: true}
	if o.Engine, err = b.watched(engines.MapFit, run); err != nil {
		return nil, err
	}
	err = errNoKindOfMap
	if b.MayFitRegressionMap() {
		r, err = b.fitRegressionIn(run, p, mode.Mode, o)
	}
	if err != nil && b.MayFitBlockMap() && b.given.Context.Err() == nil {
		o.Starts, o.InModes = mode.Starts, true
		r, _, err = block.Fit(b.given.Context, run, b.cut, o)
	}
	return r, err
}

func (b *builder) fitRegressionIn(run *model.Reduced, p *marginal.Problem, mode *marginal.Mode, o transportmap.Options) (_ *transportmap.Result, err error) {
	d, err := marginal.Open(b.given.Context, o.Engine, run, b.structure)
	if err != nil {
		return nil, err
	}
	defer func() {
		if closed := d.Close(); closed != nil {
			err = closed
		}
	}()
	d.AddThreads(o.Threads)
	restricted := p.On(d)
	restricted.Random = p.Random
	return regression.Fit(restricted, mode, run, b.structure, o)
}
