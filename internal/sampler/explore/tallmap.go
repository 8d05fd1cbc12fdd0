package explore

import (
	"cmp"
	"context"
	"math"

	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/multilevel"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file fits the transport map of many rows: by passes over them, or else to a subsample.

// findLevels makes the first part of a multilevel map's fit, if the plan tries a map, and returns the mode for the audit. It
// returns nil if the model has no such map. A failed pass is no such finding: see UnlessFailed.
func (e *Explorer) findLevels(d *density.Density, starts [][]float64) (first *audit.Guess) {
	if !e.TriesMap || d.Rows == nil {
		return nil
	}
	var start []float64
	if len(starts) > 0 {
		start = starts[0]
	}
	e.noLevels = chain.Guard(func() (err error) {
		if e.levels, err = multilevel.Find(d, e.Structure, e.cut, start); err == nil {
			mean, sd := e.levels.Normal()
			first = &audit.Guess{Mean: mean, SD: sd}
		}
		return err
	})
	return first
}

// fitLevels makes the rest of that fit. After a refusal the other maps are tried.
func (e *Explorer) fitLevels(fit *plan.MapFit, o transportmap.Options) error {
	fit.Reason = chain.Guard(func() error {
		_, err := e.levels.Fit(o)
		return err
	})
	if fit.Reason != nil {
		fit.Outcome = plan.Refused
	}
	return context.Cause(e.Given.Context)
}

// fitTarget returns the density that a map is fitted to. For tall data it adapts the options, and fails with
// marginal.ErrNoMode if the audit has found no mode at which to correct the subsample.
func (e *Explorer) fitTarget(o *transportmap.Options) (*model.Reduced, error) {
	if !e.facts.Structure.Tall {
		return e.fittedDensity()
	}
	run := e.Audit.Corrected()
	if run == nil {
		return nil, marginal.ErrNoMode
	}
	d, err := e.Posterior()
	if err != nil {
		return nil, err
	}
	o.Budget = int(min(float64(o.Budget)*d.Weight, math.MaxInt32))
	o.TargetAccept = cmp.Or(o.TargetAccept, transportmap.PassAcceptance)
	accept := o.Accept
	o.Accept = func(r *transportmap.Result) error {
		if err := r.Retune(run, d.Tall.Pass, *o); err != nil {
			return err
		}
		return accept(r)
	}
	return run, nil
}
