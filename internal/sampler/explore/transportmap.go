package explore

import (
	"errors"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/block"
	"github.com/drey-sampler/drey/internal/transportmap/regression"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file makes the attempts to fit a transport map.

// algebraSpeed is how much faster a dense block is factorised than other operations with the same static bound.
const algebraSpeed = 5

// mapSeconds returns MapFit.Seconds of a map from the present attempt.
func (e *Explorer) mapSeconds(m *transportmap.Map) float64 {
	if !e.Attempt.IsBlockMap() {
		return plan.PlainSeconds * float64(m.Numbers())
	}
	w := e.facts.Loops.Estimate(m.Pullback())
	return w.Seconds - w.Algebra + w.Algebra/algebraSpeed
}

// attempt is the result of an attempt.
type attempt struct {
	Fit        plan.MapFit
	Candidates []audit.Candidate // for further modes
	// Ends, Leaders and Unsettled are those of transportmap.Result and transportmap.Refusal.
	Ends, Leaders [][]float64
	Unsettled     bool
	RefusedAfter  int               // gradients
	fitted        *transportmap.Map // nil unless it has passed its checks
}

// FitMap records the attempt that the plan has asked for, which may be under way already.
func (e *Explorer) FitMap() (err error) {
	if e.Attempt == plan.AllModes {
		return e.fitAllModes()
	}
	if e.awaitsWholeAudit() { // it may find further modes, so the plan is made again
		e.recordAudit(e.Audit.Complete)
		return nil
	}
	var made *attempt
	if e.speculation != nil {
		made = e.speculation.wait()
		e.endSpeculation()
	}
	if made == nil {
		if made, err = e.attemptMap(e.firstStarts, 0); err != nil {
			return err
		}
	}
	if made, err = e.settle(made); err != nil {
		return err
	}
	made.Fit.Forces = e.checkForces(made)
	e.facts.Maps[e.Attempt] = &made.Fit
	e.Fitted[e.Attempt] = made.fitted
	if made.Leaders != nil {
		e.leaders = made.Leaders
	}
	return nil
}

// attemptMap makes that attempt, and leaves the explorer unchanged. Any failure of it is a refusal, since NUTS may well work where
// the fit could not even be compiled. UnlessFailed takes out those that are this machine's. Its earlier pilots have spent
// some gradients.
func (e *Explorer) attemptMap(starts pilotStarts, spent int) (*attempt, error) {
	defer concurrent.Stage("fit")()
	made := &attempt{}
	fit := &made.Fit
	o := e.mapOptions(made)
	if e.Attempt == plan.Multilevel {
		return made, e.fitLevels(fit, o)
	}
	run, err := e.fitTarget(&o)
	if errors.Is(err, marginal.ErrNoMode) {
		return &attempt{Fit: plan.MapFit{Outcome: plan.Refused, Reason: err}}, nil
	} else if err != nil {
		return nil, err
	}
	if o.Engine, err = e.watched(run); err != nil {
		return nil, err
	}
	fit.Reason = chain.Guard(func() (err error) {
		if !e.Attempt.IsBlockMap() {
			problem, mode := e.Audit.Heaviest()
			_, err = regression.Fit(problem, mode, run, e.Structure, o)
			return err
		}
		if err = starts(&o, fit); err == nil {
			o.Progress = e.showPilot()
			o.BlockBudget = func(stiffness float64) int { return e.BlockBudget(stiffness) - spent }
			defer pass.Relay(e.Given.Context, "")
			_, made.Candidates, err = block.Fit(e.Given.Context, run, e.cut, o)
		}
		return err
	})
	if refusal := (*transportmap.Refusal)(nil); errors.As(fit.Reason, &refusal) {
		made.Leaders, made.Unsettled = refusal.Leaders, refusal.Unsettled
		made.RefusedAfter = refusal.Gradients
		fit.HasLeaders = len(refusal.Leaders) > 0
	}
	wasAskedFor := e.Given.Kernel != plan.KernelAuto && !e.Attempt.IsBlockMap()
	switch {
	case fit.Reason == nil:
	case wasAskedFor && !errors.As(fit.Reason, new(*transportmap.Refusal)):
		return nil, fit.Reason
	case e.MapLimit > 0 && errors.Is(fit.Reason, marginal.ErrTooLong):
		fit.Outcome = plan.CutShort
	default:
		fit.Outcome = plan.Refused
	}
	return made, nil
}

// showPilot returns Options.Progress for a pilot that begins now.
func (e *Explorer) showPilot() func(share float64) {
	began := time.Now()
	return func(share float64) {
		left := time.Duration(float64(time.Since(began)) * (1 - share) / share)
		pass.Relay(e.Given.Context, fmt.Sprintf("pilot chains: %.0f %%, about %s left", 100*share, phrase.Duration(left)))
	}
}

// mapOptions returns the options of the present attempt. They record the map in made, if it passes its checks.
func (e *Explorer) mapOptions(made *attempt) transportmap.Options {
	fit := &made.Fit
	return transportmap.Options{
		TargetAccept: e.Given.TargetAccept,
		Seed:         *e.Given.Seed,
		Chains:       e.MapChains(),
		Budget:       e.MapBudget,
		Limit:        e.MapLimit,
		Thorough:     e.facts.Audit.Modes == plan.SeveralModes,
		Device:       e.device,
		Threads:      e.hostThreads(),
		Afford:       func(r *transportmap.Result) error { return e.AffordsBlockMap(e.mapSeconds(r.Map), r.Stiffness) },
		Accept: func(r *transportmap.Result) error {
			made.fitted, made.Ends = r.Map, r.Ends
			*fit = plan.MapFit{
				StepSize:     r.StepSize,
				Steps:        r.Steps,
				Correlation:  r.Correlation,
				Seconds:      e.mapSeconds(r.Map),
				LoopSteps:    loopSteps(r.Map),
				Stiffness:    r.Stiffness,
				Gradients:    r.Gradients,
				NarrowScales: r.NarrowScales,
				InAllModes:   fit.InAllModes,
			}
			if r.Rough {
				fit.Outcome = plan.Rough
			}
			return e.MapPays(fit)
		},
	}
}

// fittedDensity returns the density that a map is fitted to. It is in f64, since the fit takes differences of gradients.
// The map reads only the model's own columns, so it applies to the density in mixed precision too.
func (e *Explorer) fittedDensity() (*model.Reduced, error) {
	if !e.facts.Mixed {
		return e.InChains()
	}
	d, err := e.Posterior()
	if err != nil {
		return nil, err
	}
	return d.Run, nil
}

// loopSteps returns plan.MapFit.LoopSteps.
func loopSteps(m *transportmap.Map) int {
	return scanSteps(m.Forward().Body) + scanSteps(m.Pullback().Body)
}

// scanSteps counts the iterations of a region's scans, including nested ones.
func scanSteps(r *tensor.Region) (steps int) {
	for _, n := range r.Nodes {
		inner := 0
		for _, region := range n.Regions {
			inner += scanSteps(region)
		}
		if n.Op == tensor.OpScan {
			inner = n.Attr.Length * (1 + inner)
		}
		steps += inner
	}
	return steps
}
