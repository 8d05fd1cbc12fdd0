package remote

import (
	"context"
	"errors"
	"strings"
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

// TestStopWhilePaused: a client that attaches does not continue what a user has stopped during a pause, but Resume does.
func TestStopWhilePaused(t *testing.T) {
	for _, planned := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			ctx, c := t.Context(), startCluster(t, nil)
			request := task.Request{Pause: task.MinPause, Args: task.Encoded{Body: []byte("{}")}, Lease: dispatch.DefaultClusterOptions().Lease}
			var id transport.RunID
			var err error
			if planned {
				id = c.plannedByOwner(request)
			} else if id, _, err = c.conn.SubmitRequest(ctx, request); err != nil {
				t.Fatal(err)
			}
			time.Sleep(2 * task.MinPause)
			if s := must(c.conn.Status(ctx, id)); s.State != transport.Stopped {
				t.Fatalf("planned %t: the run has not paused: %+v", planned, s)
			}
			if err := c.conn.Stop(ctx, id, "stopped by a user", false); err != nil {
				t.Fatalf("planned %t: %v", planned, err)
			}
			continued := must(c.conn.Attach(ctx, id))
			if s := must(c.conn.Status(ctx, id)); continued || s.State != transport.Stopped || strings.Contains(s.Notice, "paused") {
				t.Errorf("planned %t: continued %t, status %+v", planned, continued, s)
			}
			must(0, c.conn.Resume(ctx, id, 0))
			if s := must(c.conn.Status(ctx, id)); s.State.Ended() {
				t.Errorf("planned %t: after Resume the status is %+v", planned, s)
			}
		})
	}
}
