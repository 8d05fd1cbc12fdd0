package worker_test

import (
	"context"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/worker"
)

// TestIdle checks that a worker exits after being idle for a while, but not while it has work.
func TestIdle(t *testing.T) {
	x := small(t)
	want := x.alone(t)
	simulate(t, x, func(ctx context.Context, c *cluster) {
		const idle = 10 * time.Minute
		begin := time.Now()
		wait := c.worker(ctx, c.bus.Connect(), "w", func(cfg *worker.Config) { cfg.Idle = idle })
		c.finish(coordinator.Done)
		worked := time.Since(begin)
		if err := wait(); err != nil {
			t.Error(err)
		}
		if rest := time.Since(begin) - worked; rest < idle-10*time.Second || rest > idle+10*time.Second {
			t.Errorf("the worker ends %v after the run, want %v", rest, idle)
		}
		c.check(want)
	})
}
