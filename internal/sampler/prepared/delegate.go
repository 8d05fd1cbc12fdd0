package prepared

// This file makes the measurements that need the audit on a cluster's worker. They are one job, because the audit's state
// can't be sent: a regression map continues from its sessions, and it weighs the candidates of every block map.
// The Taylor expansion of streamed rows is another job, from whose result the submitter builds the run as it does a stored one.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/explore"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/transportmap"
)

// usesAudit reports whether a measurement is one of them.
func usesAudit(m plan.Measurement) bool {
	return m == plan.SearchModes || m == plan.FitMap || m == plan.PlaceChains
}

// nextStep returns the function that makes the measurement that the plan is waiting for, here or on a worker.
func (b *builder) nextStep() func() error {
	workersRead := b.Model.Rows.Source() != nil
	switch {
	case b.jobs == nil:
	case usesAudit(b.Next), workersRead && b.Next == plan.AnalyseStructure: // which takes a subsample of the rows
		return b.delegate
	case workersRead && b.Next == plan.ExpandRows:
		return b.delegateExpansion
	}
	return b.measure
}

// findings is the result of such a job.
type findings struct {
	Facts      plan.Facts
	Map        []byte // the one that the plan uses, encoded; nil for none
	ModeSearch *store.ModeSearch
	Dominant   []float64
	Mode       *explore.ModeSummary // nil unless the plan asked for PlaceChains
}

// delegate has a worker make the measurements, from the search for modes until the plan asks for one of another kind. If
// the cluster declines, they are left to this process.
func (b *builder) delegate() error {
	// If the plan returns to the audit after another measurement, the worker that had it is gone.
	b.facts.Audit = nil
	clear(b.facts.Maps[:])
	args := b.portable()
	if b.explorer.Structure == nil { // that worker has analysed it too
		b.facts.Structure = nil
	}
	if args == nil || b.HasEvidence() { // findModes needs the audit here
		b.jobs = nil
		return nil
	}
	spec := task.Spec{Kind: task.Audit, Args: args, Rows: b.Model.Rows.Source(), RowCount: b.facts.Rows}
	mayTryMap := b.facts.Structure == nil && (b.given.Kernel == plan.KernelAuto || b.given.Traits().FitsMap)
	stage := plan.SearchModes
	if b.TriesMap || mayTryMap {
		spec.Kind = task.Fit
		stage = plan.FitMap // with the search, since a job's result must not depend on a clock
	}
	defer b.timeStage(stage)()
	if spec.Rows == nil && b.explorer.MaySpeculate() {
		spec.Companion = task.BlockMap
	}
	var found findings
	err := b.jobs.Run(b.given.Context, spec, &found)
	switch {
	case errors.Is(err, task.ErrDeclined):
		b.jobs = nil
		return nil
	case err != nil:
		return err
	}
	return b.adopt(&found)
}

func (b *builder) adopt(found *findings) (err error) {
	b.facts.Structure = found.Facts.Structure
	b.facts.Audit = found.Facts.Audit
	b.facts.Maps = found.Facts.Maps
	b.explorer.ModeSearch = found.ModeSearch
	b.explorer.Dominant = found.Dominant
	if b.Plan, err = plan.Decide(b.given, b.facts); err != nil {
		return err
	}
	if usesAudit(b.Next) && found.Mode == nil {
		return errors.New("internal error: the worker made another plan than this machine; please report it")
	}
	if found.Mode != nil {
		b.startFrom(found.Mode)
	}
	if b.UsesMap && b.TriesMap {
		b.explorer.Fitted[b.Attempt], err = transportmap.Decode(found.Map)
	}
	return err
}

// Measure is the task.Func of the kinds Audit, Fit, BlockMap and Expand.
func Measure(ctx context.Context, call task.Call) (_ any, err error) {
	defer concurrent.Stage("planning")()
	var args Portable
	if err := call.Args.Decode(&args); err != nil {
		return nil, err
	}
	b, err := args.restore(ctx, call)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.explorer.Close()) }()
	if call.Kind == task.Expand {
		return b.expandForJob()
	}
	if err := b.explorer.UnlessFailed(b.explorer.AnalyseStructure); err != nil {
		return nil, err
	}
	if call.Kind == task.BlockMap {
		return b.explorer.FitForCompanion()
	}
	if call.Companion != nil {
		b.explorer.AwaitCompanion(ctx, call)
	}
	return b.find()
}

// find is decide on a worker.
func (b *builder) find() (_ *findings, err error) {
	for {
		if b.Plan, err = plan.Decide(b.given, b.facts); err != nil { // the submitter gets the same error from these facts
			break
		}
		if b.Next != plan.SearchModes && b.Next != plan.FitMap {
			break
		}
		if err := b.measure(); err != nil {
			return nil, err
		}
	}
	found := &findings{}
	if b.Next == plan.PlaceChains {
		found.Mode = b.explorer.SummariseMode()
	}
	if b.UsesMap && b.TriesMap {
		if found.Map, err = b.explorer.Fitted[b.Attempt].Encode(); err != nil {
			return nil, err
		}
	}
	found.Facts = b.facts
	found.ModeSearch = b.explorer.ModeSearch
	found.Dominant = b.explorer.Dominant
	return found, nil
}

// expansionResult is the result of a job of kind task.Expand.
type expansionResult struct {
	Text []byte // as in the run's directory; nil if there is no expansion
	Fact *plan.Expansion
	Err  error // the submitter would otherwise read all rows to find it again
}

// delegateExpansion is expandRows as a job. If the cluster declines, it is left to this process.
func (b *builder) delegateExpansion() error {
	args := b.portable()
	if _, _, err := b.subsample(); args == nil || err != nil || b.Config.Expansion.Text != nil {
		return b.measure()
	}
	args.Dominant = b.explorer.Dominant
	var result expansionResult
	spec := task.Spec{Kind: task.Expand, Args: args, Rows: b.Model.Rows.Source(), RowCount: b.facts.Rows}
	err := b.jobs.Run(b.given.Context, spec, &result)
	if errors.Is(err, task.ErrDeclined) {
		b.jobs = nil
		return nil
	}
	if err == nil && result.Text != nil {
		b.Config.Expansion.Text = result.Text // until the next plan
		err = b.measure()
	}
	b.facts.Expansion = result.Fact
	return cmp.Or(err, result.Err)
}

// expandForJob is the worker's side of delegateExpansion.
func (b *builder) expandForJob() (_ *expansionResult, err error) {
	if b.Plan, err = plan.Decide(b.given, b.facts); err != nil {
		return nil, err
	}
	result := &expansionResult{Err: b.explorer.UnlessFailed(b.expandRows)}
	if err := context.Cause(b.given.Context); err != nil {
		return nil, err
	}
	if trouble.Of(result.Err) != nil {
		return nil, result.Err
	}
	result.Fact = b.facts.Expansion
	if result.Err == nil && result.Fact.Failure == nil {
		result.Text, err = json.Marshal(b.expanded.Surrogate.At)
	}
	return result, err
}

// restoreExpansion sets the density of the run, which the checks use instead of streamed rows if it is an expansion.
func (b *builder) restoreExpansion(text []byte) error {
	b.unmapped = b.base
	if text == nil {
		return nil
	}
	b.Config.Expansion.Text = text
	if err := b.expandRows(); err != nil {
		return err
	}
	b.unmapped = b.expanded
	return b.facts.Expansion.Failure
}
