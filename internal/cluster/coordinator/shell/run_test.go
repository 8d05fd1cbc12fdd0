package shell_test

import (
	"testing"
	"testing/synctest"

	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
)

// TestRun checks that a run from submission to last draw gives the same draws with one, two and five workers.
func TestRun(t *testing.T) {
	for _, workers := range []int{1, 2, 5} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.start()
			defer c.stop()
			m := smallRun()
			run := c.submit(m)
			for range workers {
				c.work(shelltest.WorkerConfig{})
			}
			c.ended(run)
			c.check(run, m, 95)
		})
	}
}
