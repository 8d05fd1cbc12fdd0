package prepared

import (
	"errors"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/block"
	"github.com/drey-sampler/drey/internal/transportmap/regression"
)

// This file makes the attempts to fit a transport map.

// algebraSpeed is how much faster a dense block is factorised than other operations with the same static bound.
const algebraSpeed = 5

// mapSeconds returns MapFit.Seconds of a map from the present attempt.
func (b *builder) mapSeconds(m *transportmap.Map) float64 {
	if !b.Attempt.IsBlockMap() {
		return plan.PlainSeconds * float64(m.Numbers())
	}
	w := b.facts.Loops.Estimate(m.Pullback())
	return w.Seconds - w.Algebra + w.Algebra/algebraSpeed
}

// attempt is the result of an attempt.
type attempt struct {
	Fit        plan.MapFit
	Candidates []audit.Candidate // for further modes
	// Ends, Leaders and Unsettled are those of transportmap.Result and transportmap.Refusal.
	Ends, Leaders [][]float64
	Unsettled     bool
	fitted        *transportmap.Map // nil unless it has passed its checks
}

// fitMap records the attempt that the plan has asked for, which may be under way already.
func (b *builder) fitMap() (err error) {
	if b.Attempt == plan.AllModes {
		return b.fitAllModes()
	}
	if b.awaitsWholeAudit() { // it may find further modes, so the plan is made again
		b.recordAudit(b.audit.Complete)
		return nil
	}
	var made *attempt
	if b.speculation != nil {
		made = b.speculation.wait()
		b.endSpeculation()
	}
	if made == nil {
		if made, err = b.attemptMap(b.firstStarts); err != nil {
			return err
		}
	}
	if made, err = b.settle(made); err != nil {
		return err
	}
	made.Fit.Forces = b.checkForces(made)
	b.facts.Maps[b.Attempt] = &made.Fit
	b.maps[b.Attempt] = made.fitted
	if made.Leaders != nil {
		b.leaders = made.Leaders
	}
	return nil
}

// attemptMap makes that attempt, and leaves the builder unchanged. Any failure of it is a refusal, since NUTS may well work where
// the fit could not even be compiled. unlessFailed takes out those that are this machine's.
func (b *builder) attemptMap(starts pilotStarts) (*attempt, error) {
	defer concurrent.Stage("fit")()
	made := &attempt{}
	fit := &made.Fit
	o := b.mapOptions(made)
	if b.Attempt == plan.Multilevel {
		return made, b.fitLevels(fit, o)
	}
	run, err := b.fitTarget(&o)
	if errors.Is(err, marginal.ErrNoMode) {
		return &attempt{Fit: plan.MapFit{Outcome: plan.Refused, Reason: err}}, nil
	} else if err != nil {
		return nil, err
	}
	if o.Engine, err = b.watched(engines.MapFit, run); err != nil {
		return nil, err
	}
	fit.Reason = chain.Guard(func() (err error) {
		if !b.Attempt.IsBlockMap() {
			problem, mode := b.audit.Heaviest()
			_, err = regression.Fit(problem, mode, run, b.structure, o)
			return err
		}
		if err = starts(&o, fit); err == nil {
			_, made.Candidates, err = block.Fit(b.given.Context, run, b.cut, o)
		}
		return err
	})
	if refusal := (*transportmap.Refusal)(nil); errors.As(fit.Reason, &refusal) {
		made.Leaders, made.Unsettled = refusal.Leaders, refusal.Unsettled
		fit.HasLeaders = len(refusal.Leaders) > 0
	}
	wasAskedFor := b.given.Kernel != plan.KernelAuto && !b.Attempt.IsBlockMap()
	switch {
	case fit.Reason == nil:
	case wasAskedFor && !errors.As(fit.Reason, new(*transportmap.Refusal)):
		return nil, fit.Reason
	case b.MapLimit > 0 && errors.Is(fit.Reason, marginal.ErrTooLong):
		fit.Outcome = plan.CutShort
	default:
		fit.Outcome = plan.Refused
	}
	return made, nil
}

// mapOptions returns the options of the present attempt. They record the map in made, if it passes its checks.
func (b *builder) mapOptions(made *attempt) transportmap.Options {
	fit := &made.Fit
	return transportmap.Options{
		TargetAccept: b.given.TargetAccept,
		Seed:         *b.given.Seed,
		Chains:       b.MapChains(),
		Budget:       b.MapBudget,
		Limit:        b.MapLimit,
		Thorough:     b.facts.Audit.Modes == plan.SeveralModes,
		Threads:      b.hostThreads(),
		Afford:       func(r *transportmap.Result) error { return b.AffordsBlockMap(b.mapSeconds(r.Map), r.Stiffness) },
		Accept: func(r *transportmap.Result) error {
			made.fitted, made.Ends = r.Map, r.Ends
			*fit = plan.MapFit{
				StepSize:     r.StepSize,
				Steps:        r.Steps,
				Correlation:  r.Correlation,
				Seconds:      b.mapSeconds(r.Map),
				LoopSteps:    loopSteps(r.Map),
				Stiffness:    r.Stiffness,
				Gradients:    r.Gradients,
				NarrowScales: r.NarrowScales,
				InAllModes:   fit.InAllModes,
			}
			if r.Rough {
				fit.Outcome = plan.Rough
			}
			return b.MapPays(fit)
		},
	}
}
