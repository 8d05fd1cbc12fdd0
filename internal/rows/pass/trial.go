package pass

// This file tries a peer that is left out of the passes, so that its speed is measured while no pass waits for it.

import (
	"context"
	"errors"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
)

// trialGrace is the time that a trial has beyond task.LateFactor times that of a pass, to compile and to load shards.
const trialGrace = time.Minute

var errNoPass = errors.New("there is no pass to repeat")

// Try has a peer repeat the latest pass over all rows on some shards, and discards the result. It returns task.ErrOverdue if that
// takes far longer than the pass.
func (t *Team) Try(ctx context.Context, peer task.Caller, part Range) error {
	latest := t.latest.Load()
	if latest == nil || part.From == part.Until {
		return errNoPass
	}
	_, took := t.Made()
	ctx, cancel := context.WithTimeoutCause(ctx, task.LateFactor*took+trialGrace, task.ErrOverdue)
	defer cancel()
	err := (*latest)(ctx, peer, part.List())
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// repetition asks a peer for its part of an earlier pass.
type repetition func(ctx context.Context, peer task.Caller, list []int) error
