package shell_test

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
)

func TestNoTimeLeftWithoutWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.start()
		defer c.stop()
		run := c.submit(smallRun())
		_, kill := c.work(shelltest.WorkerConfig{Block: 2 * time.Second})
		for s := c.status(run); !(s.SecondsLeft > 0); s = c.status(run) {
			if s.State.Ended() {
				t.Fatal("the run never had a time left")
			}
			time.Sleep(time.Second)
		}
		kill()
		time.Sleep(time.Minute)
		if s := c.status(run); s.State.Ended() || !math.IsNaN(s.SecondsLeft) {
			t.Errorf("%s, %v s left without workers", s.State, s.SecondsLeft)
		}
	})
}
