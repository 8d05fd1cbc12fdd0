package explore

// This file fits a transport map to each mode that matters, and joins them.

import (
	"errors"
	"fmt"
	"slices"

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
func (e *Explorer) fitAllModes() error {
	defer concurrent.Stage("fit")()
	fit := &plan.MapFit{}
	heaviest := e.Dominant
	var joined *transportmap.Map
	fit.Reason = chain.Guard(func() (err error) {
		joined, err = e.joinModes(fit)
		return err
	})
	if fit.Reason != nil {
		fit.Outcome = plan.Refused
	}
	e.recordAudit(func() error { return nil }) // it has searched further
	if !slices.Equal(e.Dominant, heaviest) {
		e.forgetMaps()
	}
	e.facts.Maps[plan.AllModes], e.Fitted[plan.AllModes] = fit, joined
	return nil
}

// joinModes returns the joined map. It describes the map's worst mode in fit, but the step size is the first mode's.
func (e *Explorer) joinModes(fit *plan.MapFit) (*transportmap.Map, error) {
	run, err := e.fittedDensity()
	if err != nil {
		return nil, err
	}
	separation, err := e.Audit.Separate(transportmap.MaxStarts)
	if err != nil {
		return nil, err
	}
	var parts []transportmap.Part
	for k, mode := range separation.Modes {
		restricted, err := separation.Partition.Restrict(run, k)
		if err != nil {
			return nil, err
		}
		r, err := e.fitMode(restricted, separation.Problem, mode)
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
	fit.Seconds = e.facts.Loops.Estimate(joined.Pullback()).Seconds
	fit.LoopSteps = loopSteps(joined)
	return joined, nil
}

// fitMode fits a map to a run that is restricted to one mode of p: a regression map, or else a block map.
func (e *Explorer) fitMode(run *model.Reduced, p *marginal.Problem, mode audit.SeparateMode) (r *transportmap.Result, err error) {
	o := transportmap.Options{TargetAccept: e.Given.TargetAccept, Seed: *e.Given.Seed, Chains: e.MapChains(), Threads: e.hostThreads(), Thorough: true}
	if o.Engine, err = e.watched(run); err != nil {
		return nil, err
	}
	err = errNoKindOfMap
	if e.MayFitRegressionMap() {
		r, err = e.fitRegressionIn(run, p, mode.Mode, o)
	}
	if err != nil && e.MayFitBlockMap() && e.Given.Context.Err() == nil {
		o.Starts, o.InModes = mode.Starts, true
		r, _, err = block.Fit(e.Given.Context, run, e.cut, o)
	}
	return r, err
}

func (e *Explorer) fitRegressionIn(run *model.Reduced, p *marginal.Problem, mode *marginal.Mode, o transportmap.Options) (_ *transportmap.Result, err error) {
	d, err := marginal.Open(e.Given.Context, o.Engine, run, e.Structure)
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
	return regression.Fit(restricted, mode, run, e.Structure, o)
}
