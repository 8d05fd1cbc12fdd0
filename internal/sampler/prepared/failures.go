package prepared

// This file tells a failure of this machine from a finding about the model. Measurements record most errors as facts, such as a
// refused map, and the plan then goes another way. After a failed pass that would give other draws than an undisturbed run.

import (
	"cmp"

	"github.com/drey-sampler/drey/internal/system/trouble"
)

// unlessFailed makes a measurement, and fails if a read of the rows failed meanwhile, or if a fact stems from a trouble.
func (b *builder) unlessFailed(measure func() error) error {
	before := b.Model.Rows.LastFailure()
	err := measure()
	if last := b.Model.Rows.LastFailure(); err == nil && last != nil && last != before {
		return *last
	}
	return cmp.Or(err, b.recordedTrouble())
}

// recordedTrouble returns a trouble, such as a lack of memory, that a measurement has recorded as its result, or nil.
func (b *builder) recordedTrouble() error {
	recorded := []error{b.noLevels}
	if b.auditChoosesSampler() || b.Model.Rows != nil { // the subsample's failure would also be that of later measurements
		recorded = append(recorded, b.noAudit)
	}
	for _, fit := range b.facts.Maps {
		if fit == nil {
			continue
		}
		recorded = append(recorded, fit.Reason)
		if fit.Forces != nil {
			recorded = append(recorded, fit.Forces.Failure)
		}
	}
	if x := b.facts.Expansion; x != nil {
		recorded = append(recorded, x.Failure)
	}
	for _, err := range recorded {
		if trouble.Of(err) != nil {
			return err
		}
	}
	return nil
}
