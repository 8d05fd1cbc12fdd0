package fitted

// This file makes the checks of a slow model on a worker of the cluster that sampled it.

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Origin is the cluster from which a run has just been downloaded.
type Origin struct {
	Jobs task.Runner
	// Run is the run's ID there. The worker downloads it too, so no draws are uploaded.
	Run transport.RunID
	// Draws are the sampling draws per chain to check. If it is 0, they are those that were downloaded.
	Draws int
}

// checkArgs are the arguments of a job of kind task.Checks. Its result is a store.Run that has only the checks.
type checkArgs struct {
	Sampler prepared.Portable
	Checker Checker
	Run     transport.RunID
	Draws   int
	Inputs  []store.Input
}

// check is Checker.Check, on the run's Origin if possible.
func (r *Run) check(ctx context.Context, c Checker, p *prepared.Sampler) {
	if !r.CheckOnOrigin(ctx, c, p) {
		c.Check(ctx, p, r.Draws)
	}
}

// CheckOnOrigin has a worker make the checks, for which it needs none of the draws here. It returns false if they are to
// be made here.
func (r *Run) CheckOnOrigin(ctx context.Context, c Checker, p *prepared.Sampler) bool {
	args := r.checkArgs(c, p)
	if args == nil {
		return false
	}
	var checks store.Run
	spec := task.Spec{Kind: task.Checks, Args: args, Rows: p.Model.Rows.Source(), RowCount: p.Facts.Rows, Engine: r.Draws.Run().Settings.Engine}
	switch err := r.Origin.Jobs.Run(ctx, spec, &checks); {
	case err == nil:
		r.Draws.Run().SetChecks(&checks)
	case errors.Is(err, task.ErrDeclined):
		return false
	default:
		skipAll(err.Error()).Check(ctx, nil, counted{r.Draws, args.Draws})
	}
	return true
}

// counted is a run whose sampling draws have been counted, and perhaps not downloaded.
type counted struct {
	results.Draws
	sampling int
}

func (d counted) Len(phase store.Phase) int {
	if phase == store.Sampling {
		return d.sampling
	}
	return d.Draws.Len(phase)
}

// checkArgs returns nil if the checks are made here.
func (r *Run) checkArgs(c Checker, p *prepared.Sampler) *checkArgs {
	if r.Origin == nil || p == nil {
		return nil
	}
	portable := p.Portable()
	if portable == nil {
		return nil
	}
	if slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.SummedOut }) {
		var err error
		if portable.WithoutJacobians, err = p.Model.WithoutJacobians(plan.OptionsOf(r.Info)); err != nil {
			return nil // the check of the priors reports it
		}
	}
	draws := cmp.Or(r.Origin.Draws, r.Draws.Len(store.Sampling))
	return &checkArgs{Sampler: *portable, Checker: c, Run: r.Origin.Run, Draws: draws, Inputs: r.Info.Files}
}

// Fetch downloads a run into a directory, without its inputs and with at most the given sampling draws per chain.
type Fetch func(ctx context.Context, run transport.RunID, draws int, dir string) error

// ComputeChecks computes a job of the kind task.Checks.
func ComputeChecks(ctx context.Context, call task.Call, fetch Fetch) (any, error) {
	defer concurrent.Stage("checks")()
	var args checkArgs
	if err := call.Args.Decode(&args); err != nil {
		return nil, err
	}
	p, err := args.Sampler.Restore(ctx, call)
	if err != nil {
		return nil, err
	}
	return CheckFetched(args.Inputs,
		func(dir string) error { return fetch(ctx, args.Run, args.Draws, dir) },
		func(d results.Draws) { args.Checker.Check(ctx, p, d) })
}

// CheckFetched checks the draws that fetch puts in a temporary directory, and returns a store.Run that has only the checks.
// inputs are the Files of the run's description, which such a download leaves out.
func CheckFetched(inputs []store.Input, fetch func(dir string) error, check func(results.Draws)) (_ *store.Run, err error) {
	dir, err := os.MkdirTemp("", "drey-checks-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := fetch(dir); err != nil {
		return nil, err
	}
	d, err := results.Open(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	d.Run().Files = inputs
	check(d)
	checks := &store.Run{}
	checks.SetChecks(d.Run())
	return checks, nil
}
