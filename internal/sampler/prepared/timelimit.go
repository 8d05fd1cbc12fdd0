package prepared

// This file says what a run's time limit means for its planning. The limit never ends that: there would be no run to store,
// so a script that is started again would never advance. To sample without the missing measurements would let the clock
// choose the draws. The chains then get the whole limit.

import (
	"fmt"
	"time"
)

// noteOvertime tells the user if the time limit passes before stop is called.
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
