package prepared

// This file times the stages of planning.

import (
	"cmp"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// timeStage adds the time until end is called to the stage that a measurement belongs to. Measurements
// other than the search for modes and the map count only as tracing.
func (b *builder) timeStage(m plan.Measurement) (end func()) {
	began := time.Now()
	return func() {
		took := store.Float(time.Since(began).Seconds())
		switch m {
		case plan.SearchModes, plan.PlaceChains:
			b.Seconds.Modes += took
		case plan.FitMap:
			b.Seconds.Map += took
		}
	}
}

// finishSeconds sets Began and completes Seconds, given when tracing began. A flow is learned before that, and counts as a map.
func (b *builder) finishSeconds(traced time.Time) {
	flow := b.given.FlowTime
	b.Began = cmp.Or(b.given.Began, traced.Add(-flow))
	b.Seconds.Read = store.Float(max(0, traced.Sub(b.Began)-flow).Seconds())
	b.Seconds.Trace = store.Float((time.Since(traced) + flow).Seconds())
	b.Seconds.Map += store.Float(flow.Seconds())
}
