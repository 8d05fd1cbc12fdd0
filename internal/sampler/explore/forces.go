package explore

// This file checks whether the leapfrog steps under a transport map can take their forces in 32 bits.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/transportmap"
)

// forcePoints is the number of the map's starts at which the forces are compared. It fills a vector of a pass, and knows
// the order of magnitude of their error even if that has one direction only.
const forcePoints = 4

// checkForces returns plan.MapFit.Forces of an attempt. A failure leaves the steps their 64 bits, but see UnlessFailed.
func (e *Explorer) checkForces(made *attempt) *plan.ForceCheck {
	if made.Fit.Reason != nil || !e.MayStepInF32() {
		return nil
	}
	check := &plan.ForceCheck{}
	check.Failure = chain.Guard(func() (err error) {
		check.SquareError, err = e.forceError(made.fitted)
		return err
	})
	return check
}

func (e *Explorer) forceError(m *transportmap.Map) (_ float64, err error) {
	separated, table, err := e.Separated()
	if err != nil {
		return 0, err
	}
	run, err := m.Apply(separated)
	if err != nil {
		return 0, err
	}
	columns, err := pass.NamedColumns(run.Columns, []string{transportmap.ColumnPrefix + transportmap.StartsColumn})
	if err != nil {
		return 0, err
	}
	starts := slices.Collect(slices.Chunk(columns[0].Array().Float64s(), columns[0].Shape[1]))
	rows, err := pass.ResidenceOf(e.Given.Context).NewPass(e.Engines.Main, run.Surrogate, run.Columns, table, e.hostThreads())
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	square, err := chain.ForceError(e.Given.Context, run, rows, starts[:min(len(starts), forcePoints)])
	return square, rows.Blame(e.Given.Context, err)
}
