package results

import (
	"slices"

	"github.com/drey-sampler/drey/internal/store"
)

// PriorCheck returns the result of the check for prior-data conflict, which says so where none was made. It is nil for
// draws that no sampler made.
func (s *Summary) PriorCheck() *store.PriorCheck {
	if !s.Run.Schema.SampleStats {
		return nil
	}
	if check := s.Run.CurrentPriorCheck(s.Draws); check != nil {
		return check
	}
	return store.UncheckedPriors(s.Draws, notStored)
}

// The values of store.UncheckedPrior.Reason for priors that may hide a conflict.
const (
	PriorReachesBound   = "uniform, with draws up to a bound"
	PriorWithoutOptimum = "dominant, and no optimum of the likelihood was found to compare with"
)

// MayHideConflict returns the unchecked priors other than those that most models have, such as hierarchical ones.
func MayHideConflict(check *store.PriorCheck) []store.UncheckedPrior {
	return slices.DeleteFunc(slices.Clone(check.Unchecked), func(u store.UncheckedPrior) bool {
		return u.Reason != PriorReachesBound && u.Reason != PriorWithoutOptimum
	})
}
