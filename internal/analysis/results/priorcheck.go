package results

import "github.com/drey-sampler/drey/pkg/store"

// PriorCheck returns the result of the check for prior-data conflict, which says so where none was made. It is nil for
// draws that no sampler made.
func (s *Summary) PriorCheck() *store.PriorCheck {
	if !s.Run.Schema.SampleStats {
		return nil
	}
	if check := s.Run.CurrentPriorCheck(s.Draws); check != nil {
		return check
	}
	return store.UncheckedPriors(s.Draws, "no check is stored for these draws")
}
