package prepared

import (
	"cmp"
	"errors"

	"github.com/drey-sampler/drey/internal/sampler/audit"
	"github.com/drey-sampler/drey/internal/sampler/blockmap"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/laplace"
	"github.com/drey-sampler/drey/internal/sampler/marginal"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
)

// This file makes the attempts to fit a transport map.

// algebraSpeed is how much faster a dense block is factorised than other operations with the same static bound.
const algebraSpeed = 5

// mapSeconds returns MapFit.Seconds of a map from the present attempt.
func (b *builder) mapSeconds(m *transportmap.Map) float64 {
	if !b.Attempt.IsBlockMap() {
		return plan.PlainSeconds * float64(m.Numbers())
	}
	if w, bounded := workOf(m.Pullback().Body); bounded {
		return w.all - w.algebra + w.algebra/algebraSpeed
	}
	return plan.UnknownSeconds
}

// fitMap makes the attempt that the plan has asked for. Any failure of it is a refusal: NUTS may well work where the fit
// could not even be compiled.
func (b *builder) fitMap() error {
	run, err := b.inChains()
	if err != nil {
		return err
	}
	fit := &plan.MapFit{}
	b.facts.Maps[b.Attempt] = fit
	o := b.mapOptions(fit)
	if o.Engine, err = b.watched(run); err != nil {
		return err
	}
	var candidates []audit.Candidate
	fit.Reason = chain.Guard(func() (err error) {
		if !b.Attempt.IsBlockMap() {
			problem, mode := b.audit.Heaviest()
			_, err = laplace.Fit(problem, mode, run, b.structure, o)
			return err
		}
		if err = b.setPilotStarts(&o); err == nil {
			_, candidates, err = blockmap.Fit(b.given.Context, run, b.cut, o)
		}
		return err
	})
	wasAskedFor := b.given.Kernel != plan.KernelAuto && !b.Attempt.IsBlockMap()
	switch {
	case fit.Reason == nil:
	case wasAskedFor && !errors.As(fit.Reason, new(*transportmap.Refusal)):
		return fit.Reason
	case b.MapLimit > 0 && errors.Is(fit.Reason, marginal.ErrTooLong):
		fit.Outcome = plan.CutShort
	default:
		fit.Outcome = plan.Refused
	}
	if b.consider(candidates) {
		b.supersedeMaps()
	}
	return nil
}

// mapOptions returns the options of the present attempt. They set fit, and keep the map, if it passes its checks.
func (b *builder) mapOptions(fit *plan.MapFit) transportmap.Options {
	return transportmap.Options{
		TargetAccept: b.given.TargetAccept,
		Seed:         *b.given.Seed,
		Chains:       b.MapChains(),
		Budget:       b.MapBudget,
		Limit:        b.MapLimit,
		Threads:      b.hostThreads(),
		Afford:       func(r *transportmap.Result) error { return b.AffordsBlockMap(b.mapSeconds(r.Map), r.Stiffness) },
		Accept: func(r *transportmap.Result) error {
			b.maps[b.Attempt] = r.Map
			*fit = plan.MapFit{
				StepSize:    r.StepSize,
				Steps:       r.Steps,
				Correlation: r.Correlation,
				Seconds:     b.mapSeconds(r.Map),
				Stiffness:   r.Stiffness,
			}
			if r.Rough {
				fit.Outcome = plan.Rough
			}
			return b.MapPays(fit)
		},
	}
}

var errSeveralOptima = errors.New("the posterior has several optima")

// setPilotStarts sets the positions of a block map's pilot chains, unless they are dispersed. They must not be left to find
// the right one among known optima. They start in all that matter, and agree if those are only bumps of one mode.
func (b *builder) setPilotStarts(o *transportmap.Options) (err error) {
	modes := b.facts.Audit.Modes
	if modes == plan.DominantMode || modes == plan.SeveralModes {
		o.Starts, err = b.audit.InitialPositions(transportmap.MaxStarts)
		o.InModes = o.Starts != nil
		if o.InModes || err != nil {
			return err
		}
	}
	if modes == plan.SeveralModes {
		return errSeveralOptima
	}
	o.Starts, err = b.givenPositions()
	return err
}

// supersedeMaps voids the attempts so far, which may have been made in a light mode.
func (b *builder) supersedeMaps() {
	for _, fit := range b.facts.Maps {
		if fit != nil {
			fit.Outcome = plan.Superseded
			fit.Reason = cmp.Or(fit.Reason, errSeveralOptima)
		}
	}
}
