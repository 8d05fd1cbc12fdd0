package shell

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// TestAwaited checks that a worker's share of a new run is kept until it has asked, or is overdue.
func TestAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c reservations
		for _, w := range []coordinator.WorkerID{"a", "b", "dead"} {
			c.asked(w, nil, time.Second)
		}
		runs := map[coordinator.RunID]coordinator.Claim{"r": {}}
		if awaited := c.asked("a", runs, time.Second); !awaited("r", "b") || !awaited("r", "dead") || awaited("r", "unknown") {
			t.Error("the first request does not await exactly the workers that have been asking")
		}
		if awaited := c.asked("b", runs, time.Second); awaited("r", "a") || !awaited("r", "dead") {
			t.Error("the second request does not await exactly the third worker")
		}
		time.Sleep(2*time.Second + askingGrace)
		if c.asked("a", runs, time.Second)("r", "dead") {
			t.Error("an overdue worker is awaited")
		}
		c.asked("b", nil, time.Second)
		if !c.asked("a", runs, time.Second)("r", "b") {
			t.Error("a resumed run awaits nobody")
		}
	})
}
