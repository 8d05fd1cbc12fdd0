package worker_test

import (
	"context"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/worker"
)

// TestGradientTime: on a simulated clock, a single slot is held for all gradients, and the draws are unchanged.
func TestGradientTime(t *testing.T) {
	x := small(t)
	want := x.alone(t)
	simulate(t, x, func(ctx context.Context, c *cluster) {
		const each = 20 * time.Millisecond
		life, end := context.WithCancel(ctx)
		defer end()
		begin := time.Now()
		wait := c.worker(life, c.bus.Connect(), "w", func(cfg *worker.Config) { cfg.Slots, cfg.Packs, cfg.GradientTime = 1, 2, each })
		c.finish(coordinator.Done)
		took := time.Since(begin)
		end()
		if err := wait(); err != nil {
			t.Error(err)
		}
		var least time.Duration
		for _, blocks := range c.committed {
			for _, b := range blocks {
				least += time.Duration(b.Leapfrogs) * each
			}
		}
		if took < least || took > least+least/10 {
			t.Errorf("the run took %v, and its gradients %v", took, least)
		}
		c.check(want)
	})
}

// TestGradientTimeIsInterruptible: a worker that shuts down does not wait out its gradients.
func TestGradientTimeIsInterruptible(t *testing.T) {
	simulate(t, small(t), func(ctx context.Context, c *cluster) {
		life, end := context.WithTimeout(ctx, time.Minute)
		defer end()
		begin := time.Now()
		if err := c.worker(life, c.bus.Connect(), "w", func(cfg *worker.Config) { cfg.GradientTime = time.Minute })(); err != nil {
			t.Error(err)
		}
		if took := time.Since(begin); took > 2*time.Minute {
			t.Errorf("the worker ended after %v", took)
		}
	})
}
