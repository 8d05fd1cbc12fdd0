package explore

// This file tells a failure of this machine from a finding about the model. Measurements record most errors as facts, such as a
// refused map, and the plan then goes another way. After a failed pass that would give other draws than an undisturbed run.

import (
	"cmp"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/trouble"
)

// UnlessFailed makes a measurement, and fails if a read of the rows failed meanwhile, or if a fact stems from a trouble.
func (e *Explorer) UnlessFailed(measure func() error) error {
	before := e.Model.Rows.LastFailure()
	err := measure()
	if last := e.Model.Rows.LastFailure(); err == nil && last != nil && last != before {
		return *last
	}
	return cmp.Or(err, e.recordedTrouble())
}

// recordedTrouble returns a trouble, such as a lack of memory, that a measurement has recorded as its result, or nil.
func (e *Explorer) recordedTrouble() error {
	recorded := []error{e.noLevels}
	if e.AuditChoosesSampler() || e.Model.Rows != nil { // the subsample's failure would also be that of later measurements
		recorded = append(recorded, e.noAudit)
	}
	for _, fit := range e.facts.Maps {
		if fit == nil {
			continue
		}
		recorded = append(recorded, fit.Reason)
		if fit.Forces != nil {
			recorded = append(recorded, fit.Forces.Failure)
		}
	}
	if x := e.facts.Expansion; x != nil {
		recorded = append(recorded, x.Failure)
	}
	for _, err := range recorded {
		if trouble.Of(err) != nil {
			return err
		}
	}
	return nil
}

// AuditChoosesSampler reports whether the findings of the search for modes can change the draws.
func (e *Explorer) AuditChoosesSampler() bool {
	return e.Given.Kernel == plan.KernelAuto || e.TriesMap || e.AvoidsLightOptima()
}
