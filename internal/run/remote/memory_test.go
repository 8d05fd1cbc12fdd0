package remote

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/run/request"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// writeRows writes a table of 24 bytes a row in memory, and returns its path.
func writeRows(t *testing.T, rows int) string {
	text := []byte("y,x,g\n")
	for i := range rows {
		text = fmt.Appendf(text, "%d,%d,%d\n", i%2, i%7, i%11)
	}
	path := filepath.Join(t.TempDir(), "rows.csv")
	return must(path, os.WriteFile(path, text, 0o644))
}

// detachedOrder returns the order of a formula, whose table is in a shared folder or else uploaded.
func detachedOrder(text, path string, shared bool) Order {
	f := must(formula.Read(text))
	o := Order{
		Name:       "rows",
		Model:      source.OfFormula(f, f.Name(), model.F64, plan.Document{Source: text}),
		Config:     plan.DefaultConfig(),
		Terms:      dispatch.DefaultClusterOptions(),
		Attachment: Attachment{Detach: true},
		Bind:       source.Bind,
	}
	o.Config.Seed = new(uint64(1))
	o.Data = source.Request{Path: path, Run: new(o.Config)}
	if shared {
		o.Terms.Folder = filepath.Dir(path)
	}
	return o
}

// planned places an order, and returns the end of its plan.
func (c *testCluster) planned(o Order) (*transport.RunStatus, *task.State) {
	placed := must(Place(c.t.Context(), c.conn, o))
	status, state, err := c.conn.AwaitPlan(c.t.Context(), placed.Run, nil)
	return must(status, err), state
}

// TestRequestHasTheWorkersMemory: it records that of the smallest worker of its group, also before any has started.
func TestRequestHasTheWorkersMemory(t *testing.T) {
	path := writeRows(t, 100)
	synctest.Test(t, func(t *testing.T) {
		ctx, c := t.Context(), startCluster(t, func() string { return "a worker is starting" })
		expect := func(what, engine string, want int64) {
			t.Helper()
			o := detachedOrder("y ~ x", path, true)
			o.Terms.Engine = engine
			_, state, err := c.conn.Request(ctx, must(Place(ctx, c.conn, o)).Run)
			stored := must(request.Decode(must(c.conn.RequestBody(ctx, must(state, err))), nil))
			if got := stored.Data.ClusterMemory; got != want {
				t.Errorf("%s: %d bytes, want %d", what, got, want)
			}
		}
		c.groups = []feature.Group{{Engine: "wasm", Slots: 2, Memory: 9e8}, {Engine: "xla:cuda", Slots: 1, Memory: 7e8}}
		expect("no pods", "", 9e8)
		expect("another group", "xla", 7e8)

		c.groups = nil
		idle := func(ctx context.Context, _ task.Call) (any, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		for i, memory := range []int64{5e8, 3e8, 4e8} {
			c.memory = memory
			c.addWorker(fmt.Sprint("w", i), build.Drey(), 1, idle)
		}
		expect("three workers", "", 3e8)
		must(0, c.conn.Drain(ctx, "w1"))
		expect("the smallest is drained", "", 4e8)
	})
}

// TestPlannerRefusesWhatItCannotHold: a table that stays in memory is not read by a worker that it would exhaust.
func TestPlannerRefusesWhatItCannotHold(t *testing.T) {
	path := writeRows(t, 20_000)
	for _, shared := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, nil)
			c.memory = 2e6
			c.addWorker("small", build.Drey(), 1, Compute)
			o := detachedOrder("y ~ x + g", path, shared)
			o.Config.StreamRows, o.Data.StreamRows = plan.No, plan.No
			status, state := c.planned(o)
			if state.HasRun || !strings.Contains(status.Error, "planning it with all its rows in memory needs at least 3.") {
				t.Errorf("shared: %v; it is %s: %s", shared, status.State, status.Error)
			}
		})
	}
}

// TestPlannerDoesNotRepeatARefusedJob: it would make the same allocations in the same process, without a reservation.
func TestPlannerDoesNotRepeatARefusedJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, nil)
		c.memory = 1e8
		var ended atomic.Pointer[error]
		c.addWorker("small", build.Drey(), 1, func(ctx context.Context, call task.Call) (any, error) {
			if call.Kind != task.Plan {
				_, err := call.Threads(2e8)
				return new(0), err
			}
			jobs := planJobs(must(client.ForPlanner(call.Planner)), "job", "model", dispatch.DefaultClusterOptions(), nil, nil)
			jobs.isDerived = true
			ended.Store(new(jobs.Run(ctx, task.Spec{Kind: task.Audit, Args: new(0)}, new(int))))
			return &task.Outcome{Error: "ended"}, nil
		})
		c.planned(detachedOrder("y ~ x", writeRows(t, 100), true))
		err := *ended.Load()
		if !errors.Is(err, errNoWorker) || !strings.Contains(err.Error(), "searching for modes: the job needs at least 200 MB") {
			t.Errorf("the job ends with: %v", err)
		}
	})
}
