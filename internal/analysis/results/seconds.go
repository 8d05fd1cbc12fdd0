package results

// This file records how long the summary that ends a run took.

import (
	"time"

	"github.com/drey-sampler/drey/internal/store"
)

// CountTime adds the time of the summary that ends a run to the timings that s shows. It leaves the description of the
// draws unchanged, which other goroutines may be reading.
func (s *Summary) CountTime(took time.Duration) {
	s.Run = new(*s.Run)
	s.Run.Seconds.Summary += store.Float(took.Seconds())
}

// StoreSummaryTime adds that time to the run's directory, if it is amendable.
func StoreSummaryTime(d Draws, took time.Duration) {
	if dir, now := amendable(d); now != nil {
		_ = store.AddCosts(dir, store.Seconds{Summary: store.Float(took.Seconds())}, store.DeviceUsage{}) // it may be read-only
	}
}
