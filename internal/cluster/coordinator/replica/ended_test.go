package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

// endless is a future that never completes.
type endless struct{ done chan struct{} }

func (e endless) Error() error {
	<-e.done
	return nil
}

// TestEnded checks that a hung Raft operation does not block a coordinator's shutdown, which would get it killed.
func TestEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, begun := endless{make(chan struct{})}, time.Now()
		if err := awaitFuture(f, shutdownTimeout); err != nil || time.Since(begun) != shutdownTimeout {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
		close(f.done)
	})
}
