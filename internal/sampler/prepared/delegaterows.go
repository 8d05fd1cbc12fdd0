package prepared

// This file finds the Taylor expansion of streamed rows on a cluster's workers. The submitter then builds the run from it,
// as it does for a stored run.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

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
