package fitted

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/analysis/tolerance"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version"
)

// Checker makes the checks that follow sampling: of the modes that warmup found, the priors, the tails and the solvers.
// Every way of sampling calls it, and its zero value makes them all.
type Checker struct {
	// SkipPriors, SkipTails and SkipSolvers are the reasons to leave out a check, which the run then records.
	SkipPriors, SkipTails, SkipSolvers string

	searchesModes bool             // the plan serves many data sets, and has made no search
	priors        *loo.PriorChecks // shares compiled programs between runs; may be nil
}

// skipAll returns the Checker that only records a reason.
func skipAll(reason string) Checker {
	return Checker{SkipPriors: reason, SkipTails: reason, SkipSolvers: reason}
}

// SeriesChecker returns the Checker for the fits of one model to many data sets.
func SeriesChecker(cfg plan.Config, priors *loo.PriorChecks) Checker {
	if cfg.SkipPriorCheck {
		return skipAll("refits are not checked")
	}
	return Checker{searchesModes: true, priors: priors}
}

// Check checks the draws d of a plan, and sets the results in their description in memory. It keeps those that are
// already recorded for these draws. What prevents a check is its reason and no error: the run is worth having without it.
func (c Checker) Check(ctx context.Context, p *prepared.Sampler, d results.Draws) {
	run, draws := d.Run(), d.Len(store.Sampling)
	missing, notMade := missingChecks(d), results.NotMadeFor(run, draws)
	if c.searchesModes {
		run.ModeSearch, _ = p.SearchModes(ctx, run.Seed, p.Starts) // the record has the cancellation too
	}
	if missing.modes && p != nil {
		// After an error the record has no verdict on these modes, so the warmup's own warning stands.
		if record, err := p.AuditWarmup(ctx, run); err == nil {
			run.ModeSearch = record
		}
	}
	switch {
	case !missing.priors:
	case c.SkipPriors != "":
		run.PriorCheck = loo.NotChecked(d, c.SkipPriors)
	case c.priors != nil:
		run.PriorCheck = c.priors.Check(ctx, p.Model, p.Bundle, d)
	default:
		run.PriorCheck = loo.CheckPriors(ctx, p.Model, p.Bundle, d)
	}
	switch {
	case !missing.tails:
	case c.SkipTails != "":
		run.TailCheck, notMade.Tails = nil, c.SkipTails
	default:
		if err := chain.Guard(func() (err error) {
			run.TailCheck, err = checkTails(ctx, p, d)
			return err
		}); err != nil {
			run.TailCheck, notMade.Tails = nil, err.Error()
		}
	}
	switch {
	case !missing.solvers:
	case c.SkipSolvers != "":
		run.SolverCheck, notMade.Solvers = nil, c.SkipSolvers
	default:
		if run.SolverCheck = tolerance.Check(ctx, p.Model, p.Bundle, d); run.SolverCheck == nil {
			notMade.Solvers = "the log density calls no solver"
		}
	}
	run.ChecksNotMade = &notMade
}

// checkSet is a subset of the checks.
type checkSet struct{ modes, priors, tails, solvers bool }

// missingChecks returns the checks for which a run has neither a result nor a reason that is valid for its draws.
func missingChecks(d results.Draws) checkSet {
	run, draws := d.Run(), d.Len(store.Sampling)
	notMade := results.NotMadeFor(run, draws)
	hasCandidates := run.Warmup != nil && len(run.Warmup.Modes) > 0
	return checkSet{
		modes:   hasCandidates && (run.ModeSearch == nil || run.ModeSearch.Warmup == ""),
		priors:  run.CurrentPriorCheck(draws) == nil,
		tails:   notMade.Tails == "" && (run.TailCheck == nil || run.TailCheck.Draws != draws),
		solvers: notMade.Solvers == "" && (run.SolverCheck == nil || run.SolverCheck.Draws != draws),
	}
}

// EnsureChecks makes the checks that the run does not record, and sets the results in its description in memory. Detached
// runs of a cluster and unfinished ones record none, and runs of earlier versions only some. It reports whether it had the
// model to make any, so that the results are worth storing.
func (r *Run) EnsureChecks(ctx context.Context) (made bool) {
	if !r.Info.Schema.SampleStats || r.Draws.Len(store.Sampling) == 0 || missingChecks(r.Draws) == (checkSet{}) {
		return false
	}
	var checker Checker
	p, err := r.evaluable(ctx)
	if err != nil {
		p = nil // it may be that of a model that has changed
		checker = skipAll(err.Error())
	}
	r.check(ctx, checker, p)
	return err == nil && ctx.Err() == nil
}

// evaluable returns the run's model with the programs that its checks need.
func (r *Run) evaluable(ctx context.Context) (*prepared.Sampler, error) {
	if OutOfCore(r.Info) {
		return nil, errors.New("the data have more rows than fit in memory")
	}
	m, err := r.Model()
	if err != nil {
		return nil, errors.New("the model is not available here")
	}
	cfg := plan.ConfigOf(r.Info)
	cfg.Context, cfg.Engine = ctx, engines.Wasm
	m.Notice = nil
	if r.Dir != "" {
		if err := modeldata.ReadDocuments(&cfg, r.Dir, r.Info); err != nil {
			return nil, err
		}
	}
	p, err := prepared.Unplanned(cfg, m)
	if err != nil {
		return nil, err
	}
	return p, m.CheckAgainst(r.Info, p.Bundle, version.Of(p.Engines.Main))
}

// RecordChecks checks a run that was downloaded from a cluster, given the plan that it was submitted with. The directory
// keeps the results, since the model may not be available when it is read again.
func (r *Run) RecordChecks(ctx context.Context, c Checker, p *prepared.Sampler) error {
	r.check(ctx, c, p)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return store.SaveChecks(r.Dir, r.Draws.Run())
}

// ConsoleChecker returns the Checker for a chain of the CmdStan interface.
func ConsoleChecker() Checker {
	return Checker{SkipPriors: "CmdStan's clients have their own tools for prior sensitivity"}
}
