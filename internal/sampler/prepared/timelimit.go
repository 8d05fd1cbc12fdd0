package prepared

// This file applies a run's time limit to the audit and the fit of a map.

import (
	"errors"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/purejob"
	"github.com/drey-sampler/drey/internal/text/message"
)

// quickGrace is the least time for the measurements of a quick model, far more than they need. Its run is then stored under
// any limit, and can be resumed.
const quickGrace = 5 * time.Second

// TimeLeft returns Config.MaxTime without the whole seconds that the audit and the fit took; 0 if there is no limit.
func (p *Sampler) TimeLeft() time.Duration {
	if p.Config.MaxTime == 0 {
		return 0
	}
	return max(p.Config.MaxTime-p.spent.Truncate(time.Second), time.Millisecond)
}

// startClock counts working time until stop is called, and cancels the builder's context when the limit is reached.
func (b *builder) startClock() (stop func()) {
	if b.expire == nil {
		return func() {}
	}
	limit := b.given.MaxTime
	if !b.IsSlow() {
		limit = max(limit, quickGrace)
	}
	began := time.Now()
	timer := time.AfterFunc(limit-b.spent, func() { b.expire(purejob.ErrTimeLimit) })
	return func() {
		timer.Stop()
		b.spent += time.Since(began)
	}
}

// outOfTime returns the error of a run that has reached its limit without a plan. Sampling without the missing measurements
// would let the clock choose the draws.
func (b *builder) outOfTime() error {
	kind := purejob.Audit
	if b.TriesMap {
		kind = purejob.Fit
	}
	err := message.Errorf("stopped after %v while %s, so there is no run to resume: raise --max-time", b.given.MaxTime, kind.Phase())
	return errors.Join(err, b.openLoop)
}
