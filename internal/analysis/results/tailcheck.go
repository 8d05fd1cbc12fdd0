package results

import "github.com/drey-sampler/drey/internal/store"

// TailCheck returns the result of the check for mass beyond the draws, or nil if none was made for these draws.
func (s *Summary) TailCheck() *store.TailCheck {
	if check := s.Run.TailCheck; s.Run.Schema.SampleStats && check != nil && check.Draws == s.Draws {
		return check
	}
	return nil
}
