package prepared

// This file times the stages of planning.

import (
	"cmp"
	"fmt"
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

// noteOvertime tells the user if the time limit passes before stop is called. The limit never ends planning: there would be no
// run to store, so a script that is started again would never advance. To sample without the missing measurements would let
// the clock choose the draws. The chains then get the whole limit.
func (b *builder) noteOvertime() (stop func()) {
	limit, notice := b.given.MaxTime, b.Model.Notice
	if limit == 0 || notice == nil {
		return func() {}
	}
	noted := make(chan struct{})
	timer := time.AfterFunc(limit, func() {
		defer close(noted)
		notice(fmt.Sprintf("planning takes longer than the time limit of %v: it will finish first, and the chains then get that time", limit))
	})
	return func() {
		if !timer.Stop() {
			<-noted
		}
	}
}
