package cli

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// TestGraceFollowsSection checks that an interrupted command may clean up after a graceful section, whenever that ends,
// and is still abandoned if it goes on computing.
func TestGraceFollowsSection(t *testing.T) {
	own := errors.New("the same command continues the run")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(errInterrupted)
		for section := time.Millisecond; section < 3*interruptGrace; section += interruptGrace / 4 {
			for cleanUp, want := range map[time.Duration]error{interruptGrace / 2: own, 3 * interruptGrace: errInterrupted} {
				var o shutdown
				got := o.interruptible(ctx, func() error {
					defer time.Sleep(cleanUp)
					return o.gracefully(func() error { time.Sleep(section); return own })
				})
				if got != want {
					t.Errorf("a section of %v and then %v: got %q, want %q", section, cleanUp, got, want)
				}
				time.Sleep(cleanUp) // for an abandoned command to end
			}
		}
	})
}
