// Package explore makes the measurements of a posterior that a plan asks for: its structure, the audit of its modes, and the
// attempts to fit a transport map. They share one state, since a map continues from the audit, and the audit weighs
// where the map's pilot chains have ended.
package explore

import (
	"errors"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/multilevel"
	"github.com/drey-sampler/drey/pkg/model"
)

// Target is the posterior of a run.
type Target struct {
	Given   plan.Config // before defaults were resolved
	Model   modeldata.Model
	Bundle  *model.Bundle
	Engines engines.Set
	Threads int // that this process may use

	Posterior    func() (*density.Density, error)          // exact, in f64
	HasPosterior bool                                      // otherwise the model is of a kind for which Posterior always fails
	Positions    func(attempt uint32) ([][]float64, error) // the user's initial values, unconstrained, or nil
	InChains     func() (*model.Reduced, error)            // the density that chains evaluate if they hold the rows
	// Separated returns the model without its rows, and their table, which is nil if they are in memory.
	Separated func() (*model.Reduced, shards.Table, error)
}

// An Explorer measures a Target. It is not safe for concurrent use.
type Explorer struct {
	Target
	*plan.Plan // the latest, which names the next attempt
	facts      *plan.Facts

	Structure  *structure.Structure // nil unless it was analysed in this process
	Audit      *audit.Audit         // nil if it was not made
	ModeSearch *store.ModeSearch    // what the audit found
	Dominant   []float64            // the heaviest known mode on unconstrained space, or nil
	Fitted     map[plan.Attempt]*transportmap.Map

	cut         *structure.Cut
	device      *density.Device  // that of the posterior; nil if the host evaluates it
	noAudit     error            // why Audit is nil
	levels      *multilevel.Mode // nil unless passes have found one
	noLevels    error            // why they have not
	leaders     [][]float64      // those of the latest refused pilot; see transportmap.Refusal
	speculation *speculation     // nil unless one is under way
}

// New returns an Explorer that adds its results to facts. The caller decides p again after each measurement.
func New(t Target, p *plan.Plan, facts *plan.Facts) *Explorer {
	return &Explorer{Target: t, Plan: p, facts: facts, Fitted: map[plan.Attempt]*transportmap.Map{}}
}

// Close frees what the measurements have opened. Their results stay. e may be nil.
func (e *Explorer) Close() error {
	if e == nil {
		return nil
	}
	e.endSpeculation()
	err := errors.Join(e.Audit.Close(), e.levels.Close(), e.device.Close())
	e.Audit = nil
	e.levels = nil
	return err
}
