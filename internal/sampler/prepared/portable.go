package prepared

// This file carries a sampler to a worker, which has no front end and so can't trace the model.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Portable is what the audit, the fit of a map and the checks need of a sampler, in a form that package task can encode. The
// worker derives the sufficient statistics, the order of the rows, the structure and the plan again.
type Portable struct {
	Config    plan.Config // as given
	Facts     plan.Facts
	Unplanned bool
	Bundle    *model.Bundle
	Columns   []model.Column
	Mixed     bool
	Positions [][]float64 // the user's initial values, unconstrained
	Redrawn   [][]float64 // their second attempt, as in audit.Options
	Sources   []string    // as in job.Job
	// WithoutJacobians is the result of Model.WithoutJacobians, if the job needs it.
	WithoutJacobians *model.Bundle

	// For streamed rows:
	Dominant  []float64 // as in explore.Explorer
	Expansion []byte    // that of a finished sampler, as JSON; nil for none
}

// Portable returns the sampler's portable form, or nil if its work on the host is quick or can't be done elsewhere.
func (p *Sampler) Portable() *Portable { return p.reopen().portable() }

// reopen returns a builder that can audit the posterior of a finished sampler, which may be Unplanned.
func (p *Sampler) reopen() *builder {
	b := &builder{Sampler: new(*p)}
	if p.Facts.Dimension == 0 {
		b.unplanned = true
		b.Facts.Dimension = p.Bundle.Manifest.Dimension
		b.Facts.GradientSeconds = p.Facts.Loops.Estimate(p.Run.LogDensity).Seconds
		b.Run = nil // its starts take the model's own columns
	}
	b.facts = b.Facts
	return b
}

func (b *builder) portable() *Portable {
	pays := b.IsSlow()
	if b.Model.Rows != nil {
		pays = b.Model.Rows.Source() != nil
	}
	if !pays || b.posteriorUnavailable() != nil {
		return nil
	}
	positions, err := b.givenPositions(0)
	if err != nil { // the audit reports it
		return nil
	}
	redrawn, err := b.givenPositions(1)
	if err != nil {
		return nil
	}
	x := &Portable{
		Config:    b.given,
		Facts:     b.facts,
		Unplanned: b.unplanned,
		Bundle:    b.Bundle,
		Mixed:     b.Model.Precision() == model.Mixed,
		Positions: positions,
		Redrawn:   redrawn,
		Sources:   b.Model.Sources(),
	}
	if b.Model.Rows != nil {
		if b.Run != nil && (b.Form == plan.Taylor || b.Form == plan.Subsample) {
			if x.Expansion, err = json.Marshal(b.Run.Surrogate.At); err != nil {
				return nil
			}
		}
	}
	x.Config.Began = time.Time{}
	x.Config.FlowTime = 0
	x.Config.Workers = b.given.Threads() // the plan must not see the worker's
	for _, c := range b.Model.Columns {
		x.Columns = append(x.Columns, model.Column{Name: c.Name, DType: c.DType, Shape: c.Shape, Bytes: c.Bytes, Groups: c.Groups, Reach: c.Below()})
	}
	return x
}

// Restore returns a sampler that can be checked, but has no chains.
func (x *Portable) Restore(ctx context.Context, call task.Call) (*Sampler, error) {
	b, err := x.restore(ctx, call)
	if err != nil {
		return nil, err
	}
	if !x.Unplanned {
		b.Plan, err = plan.Decide(b.given, b.facts)
	}
	if err == nil && call.Rows != nil {
		err = b.restoreExpansion(x.Expansion)
	}
	return b.Sampler, err
}

// sessionsPerThread is the most that a thread of the audit or of a fit has open. Each has a copy of the data.
const sessionsPerThread = 4

// restore returns a builder in the state after deriveFacts.
func (x *Portable) restore(ctx context.Context, call task.Call) (*builder, error) {
	m, err := x.model(call.Rows)
	if err != nil {
		return nil, err
	}
	cfg := x.Config
	cfg.Context = ctx
	b := &builder{
		Sampler: &Sampler{Plan: plan.Plan{Config: cfg, Facts: x.Facts}, Model: m, Bundle: x.Bundle, given: cfg, restoredFrom: x},
		facts:   x.Facts,
	}
	b.Engines = engines.SetOf(engines.Host())
	b.rows = func() (shards.Table, error) { return call.Rows, nil }
	if b.base, err = b.withSufficientStatistics(b.Bundle); err != nil {
		return nil, err
	}
	peak, _ := compiled.PeakBytes(b.base.LogDensity.Body)
	session := int64(min(peak, 1<<50)) + int64(modeldata.BytesOf(b.base.Read))
	if rows := m.Rows; rows != nil { // sessions have a shard or a subsample
		session = int64(peak * min(1, shards.Size/float64(rows.Len())))
	}
	if b.threads, err = call.Threads(sessionsPerThread * session); err != nil {
		return nil, err
	}
	b.wholeBatches = x.Facts.XLA
	b.inChains = sync.OnceValues(b.arrangeRows)
	if x.Unplanned {
		b.setPosterior(b.separatePosterior)
	} else {
		b.offerPosterior()
	}
	b.openExplorer()
	b.explorer.Dominant = x.Dominant
	return b, nil
}

// model returns a model that has data, but no function to trace. rows is nil unless they are streamed.
func (x *Portable) model(rows shards.Table) (_ modeldata.Model, err error) {
	if x.Bundle == nil || x.Bundle.LogDensity == nil || x.Config.Seed == nil {
		return modeldata.Model{}, errors.New("the job has no log density or no seed")
	}
	for _, c := range x.Columns {
		streamed := rows != nil && len(c.Bytes) == 0
		isNegative := func(n int) bool { return n < 0 }
		if slices.ContainsFunc(c.Shape, isNegative) || (!streamed && len(c.Bytes) != engine.SizeOf(c.Param())) {
			return modeldata.Model{}, fmt.Errorf("data %q: %d bytes for %s of shape %v", c.Name, len(c.Bytes), c.DType, c.Shape)
		}
	}
	m := &model.Model{Name: x.Bundle.Manifest.Model, Float: tensor.ParseDType(x.Bundle.Manifest.Float)}
	if x.Mixed {
		if m, err = m.Mixed(); err != nil {
			return modeldata.Model{}, err
		}
	}
	m.Columns = x.Columns
	out := modeldata.Model{Model: m, Restored: &modeldata.Restored{Sources: x.Sources, WithoutJacobians: x.WithoutJacobians}}
	if rows != nil {
		out.Rows = modeldata.RowsOf(rows)
	}
	return out, nil
}
