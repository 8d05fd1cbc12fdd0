package remote

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// plannedByOwner stores a request, and submits a small run for it.
func (c *testCluster) plannedByOwner(r task.Request) transport.RunID {
	ctx, cfg, terms := c.t.Context(), plan.DefaultConfig(), dispatch.DefaultClusterOptions()
	cfg.Seed, cfg.Chains, cfg.Warmup, cfg.Draws = new(uint64(1)), 1, 20, 10
	m := localtest.Bind(c.t, func(c *model.Context, _ struct{}) { c.Sample("x", dist.Normal(0, 1)) }, nil)
	r.Args, r.Lease = task.Encoded{Body: []byte("{}")}, terms.Lease
	id, _, err := c.conn.SubmitRequest(ctx, r)
	must(0, err)
	_, _, err = Submit(ctx, c.conn, Submission{Config: cfg, Model: modeldata.Model{Model: m}, Terms: terms, request: id})
	return must(id, err)
}

// TestReviewWithoutWorker: a download does not wait for a worker that is promised and never starts.
func TestReviewWithoutWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, c := t.Context(), startCluster(t, func() string { return "exceeded quota" })
		id := c.plannedByOwner(task.Request{Checks: true})
		link := c.addWorker("a", build.Drey(), 1, func(ctx context.Context, _ task.Call) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
		must(c.conn.Watch(ctx, id, func(*transport.RunStatus) {}))
		must(0, link.Close())

		waiting, cancel := context.WithTimeout(ctx, 5*time.Minute)
		defer cancel()
		if checked, err := AwaitReview(waiting, c.conn, id, nil, nil); checked || err != nil {
			t.Errorf("checked: %v, %v", checked, err)
		}
	})
}

// TestTwoClientsAfterPause: the client that loses the race to resume a run goes on following it.
func TestTwoClientsAfterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, nil)
		id := c.plannedByOwner(task.Request{Pause: task.MinPause})
		time.Sleep(2 * task.MinPause)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		overtaken := false
		last, err := watchAttached(ctx, c.conn, id, func(s *transport.RunStatus) {
			if s.State == transport.Stopped && !overtaken {
				overtaken = must(c.conn.Attach(ctx, id))
			}
		})
		if !overtaken || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("overtaken: %v; the run has ended with %+v, %v", overtaken, last, err)
		}
	})
}
