package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

func must[T any](x T, err error) T { return testmodels.Must(x, err) }

// testCluster is a coordinator and workers in this process. It needs virtual time.
type testCluster struct {
	t        *testing.T
	dir      string
	bus      *memory.Bus
	machine  coordinator.Volatile
	conn     *client.Client
	shell    *shell.Shell
	coming   func() string // as in shell.Config
	limits   *coordinator.Limits
	verify   func(manifest, key, signature []byte) error // as in shell.Config
	latency  time.Duration                               // of later connections
	groups   []feature.Group                             // of the autoscaler
	memory   int64                                       // that later workers have for runs; 0 for no limit
	requests atomic.Int64                                // of all connections
	depose   func()                                      // ends the leader
}

func startCluster(t *testing.T, coming func() string) *testCluster {
	c := &testCluster{t: t, dir: t.TempDir(), bus: must(memory.New(transport.DefaultLimits())), coming: coming}
	c.limits = &coordinator.Limits{}
	c.conn = must(client.New(c.connect(), "client-1", nil))
	c.lead()
	return c
}

// connect returns a transport that encodes its messages.
func (c *testCluster) connect() transport.Transport {
	link := c.bus.Connect()
	c.t.Cleanup(func() { _ = link.Close() })
	return late{link, c.latency, &c.requests}
}

// start runs a daemon until stop is called, or the test ends.
func (c *testCluster) start(daemon func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = daemon(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	c.t.Cleanup(stop)
	time.Sleep(time.Second)
	return stop
}

func (c *testCluster) lead() {
	log := slog.New(slog.DiscardHandler)
	link := c.connect()
	path := func(run transport.RunID) string { return filepath.Join(c.dir, string(run)) }
	draws := must(sink.New(sink.Config{Path: path, Inputs: link.Objects(transport.Inputs), Figures: true, Log: log}))
	var coming func(string) (string, bool)
	if c.coming != nil {
		coming = func(string) (string, bool) { return c.coming(), false }
	}
	c.shell = must(shell.New(shell.Config{
		Name:       "coordinator",
		Version:    build.Drey(),
		Machine:    &c.machine,
		Transport:  link,
		Sink:       draws,
		Decide:     warmup.Decide,
		Check:      job.Check,
		Verify:     c.verify,
		Limits:     func() *coordinator.Limits { return c.limits },
		Coming:     coming,
		Groups:     func(context.Context) []feature.Group { return c.groups },
		Autoscales: c.coming != nil,
		Log:        log,
	}))
	c.depose = c.start(c.shell.Alone)
}

// addWorker returns the worker's connection.
func (c *testCluster) addWorker(name, version string, slots int, compute task.Func) transport.Transport {
	link := c.connect()
	cfg := worker.Config{
		Name:        transport.PartyID(name),
		Version:     version,
		Slots:       slots,
		Packs:       8,
		Engine:      wasm.Engine{},
		Compute:     compute,
		MemoryLimit: c.memory,
		Log:         slog.New(slog.DiscardHandler),
	}
	c.start(func(ctx context.Context) error { return worker.Run(ctx, link, cfg) })
	return link
}

// stored returns the number of runs and jobs that the coordinator has.
func (c *testCluster) stored() (n int) {
	c.machine.View(func(m *coordinator.Machine) { n = len(m.Runs()) })
	return n
}

// slowModel returns a Poisson regression with three correlated effects for each group, whose first map is a block map.
func slowModel(t *testing.T) modeldata.Model {
	const groups, rows = 12, 100
	type columns struct {
		X tensor.Value `drey:"x"`
		Y tensor.Value `drey:"y"`
	}
	random := testmodels.NewGenerator(1)
	x, effects := random.Normals(3*rows, 1), random.Normals(3*groups, 0.4)
	y := random.Normals(groups*rows, 1)
	for i := range y {
		eta := 1.5
		for k := range 3 {
			eta += effects[i/rows*3+k] * x[k*rows+i%rows]
		}
		y[i] = max(0, math.Round(math.Exp(eta)+math.Exp(eta/2)*y[i]))
	}
	return modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d columns) {
		scales := c.Plate("term", 3).Sample("scale", dist.HalfNormal(1))
		factor := c.Sample("factor", dist.LKJCholesky(3, 2))
		slopes := testmodels.Standard(c, "z", groups, 3).MatMul(factor.Transpose(1, 0)).Mul(scales)
		eta := slopes.MatMul(d.X.Reshape(3, rows)).Reshape(groups * rows).Add(c.Sample("intercept", dist.Normal(0, 0.1)))
		c.Plate("row", groups*rows).Observe("y", dist.Poisson(eta.Exp()), d.Y)
	}, model.Data{"x": x, "y": y})}
}

// meter counts the evaluations of this process that no job has made. The submitter only waits while a job is under way.
type meter struct {
	mu     sync.Mutex // guards the fields below
	active int
	inJobs int64
	where  map[task.Kind]string
	waited bool // a job has taken its companion's result
}

func (m *meter) compute(worker string) task.Func {
	return func(ctx context.Context, call task.Call) (any, error) {
		m.mu.Lock()
		if m.active++; m.active == 1 {
			m.inJobs -= compiled.Evaluations()
		}
		m.where[call.Kind] = worker
		m.mu.Unlock()
		waited := false
		if companion := call.Companion; companion != nil {
			call.Companion = func(ctx context.Context, result any) error {
				err := companion(ctx, result)
				waited = err == nil
				return err
			}
		}
		time.Sleep(time.Second) // computing takes no virtual time
		result, err := Compute(ctx, call)
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.active--; m.active == 0 {
			m.inJobs += compiled.Evaluations()
		}
		m.waited = m.waited || waited
		return result, err
	}
}

func checksOf(run *store.Run) string {
	var checks store.Run
	checks.SetChecks(run)
	return string(must(json.Marshal(&checks)))
}

// TestSlowRunLeavesGradientsToWorkers compares a cluster's run with a local one, whose audit and fit are sequential.
func TestSlowRunLeavesGradientsToWorkers(t *testing.T) {
	m, cfg := slowModel(t), plan.DefaultConfig()
	cfg.Seed, cfg.Draws, cfg.Workers = new(testseed.Shift(0)), 50, 1
	before := compiled.Evaluations()
	want := must(local.Run(t.Context(), cfg, m, nil)).Draws
	alone := compiled.Evaluations() - before

	synctest.Test(t, func(t *testing.T) {
		ctx, c, dir := t.Context(), startCluster(t, nil), t.TempDir()
		jobs := &meter{where: map[task.Kind]string{}}
		for _, name := range []string{"a", "b"} {
			c.addWorker(name, build.Drey(), 1, jobs.compute(name))
		}
		m.Notice = func(line string) { t.Log(line) }
		before := compiled.Evaluations()
		id, p, err := Submit(ctx, c.conn, Submission{Name: "slow", Config: cfg, Model: m, Terms: dispatch.DefaultClusterOptions()})
		if err != nil {
			t.Fatal(err)
		}
		must(c.conn.Watch(ctx, id, func(*transport.RunStatus) {}))
		must(c.conn.Download(ctx, id, client.Wanted{}, dir))
		got := must(new(fitted.Host).Open(dir, dir))
		defer got.Close()
		got.Origin = Origin(c.conn, id, m.Notice)
		if err := got.RecordChecks(ctx, fitted.Checker{}, p); err != nil {
			t.Fatal(err)
		}

		own := compiled.Evaluations() - before - jobs.inJobs
		t.Logf("evaluations: %d by the submitter, %d in jobs, %d in a local run", own, jobs.inJobs, alone)
		if own >= 100 || jobs.inJobs < alone-100 || jobs.inJobs > alone+100 {
			t.Error("want fewer than 100 by the submitter, and none repeated")
		}
		if len(jobs.where) != 3 || jobs.where[task.Fit] == jobs.where[task.BlockMap] || !jobs.waited {
			t.Errorf("jobs ran on %v, and the companion's result was used: %v", jobs.where, jobs.waited)
		}
		if !slices.Equal(localtest.Elements(t, got.Draws, "scale", 0), localtest.Elements(t, want, "scale", 0)) {
			t.Error("the draws differ from those of a local run")
		}
		if run := got.Draws.Run(); checksOf(run) != checksOf(want.Run()) || !run.PriorCheck.Checked || run.TailCheck == nil {
			t.Errorf("checks:\n%s\nlocally:\n%s", checksOf(run), checksOf(want.Run()))
		}
		if n := c.stored(); n != 1 {
			t.Errorf("%d runs and jobs are left, want the run", n)
		}
	})
}

// TestChecksReadOnlyTheirRun checks that a worker's rights are those of the job that it holds.
func TestChecksReadOnlyTheirRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, c := t.Context(), startCluster(t, nil)
		c.addWorker("a", build.Drey(), 1, func(ctx context.Context, call task.Call) (any, error) {
			conn := must(client.ForPlanner(call.Planner))
			_, status := conn.Status(ctx, "its")
			kinds := []transport.Kind{
				transport.KindOf(conn.Pull(ctx, "its", nil, t.TempDir())),
				transport.KindOf(conn.Pull(ctx, "other", nil, t.TempDir())),
				transport.KindOf(status),
			}
			return new(fmt.Sprint(kinds)), nil
		})
		time.Sleep(time.Second)
		var got string
		err := Origin(c.conn, "its", nil).Jobs.Run(ctx, task.Spec{Kind: task.Checks, Args: new(1)}, &got)
		if want := "[not found refused stale epoch]"; err != nil || got != want { // it may look for its run, which does not exist
			t.Errorf("the worker's requests end with %s, want %s: %v", got, want, err)
		}
	})
}

// errInterrupt stands for Ctrl+C.
var errInterrupt = errors.New("interrupt")

// underWay is a job that takes a minute, ten seconds after its submission.
type underWay struct {
	*testCluster
	id        transport.RunID
	holder    transport.Transport
	interrupt context.CancelCauseFunc
}

func TestJobLifecycle(t *testing.T) {
	ctx := context.Background()
	for name, test := range map[string]struct {
		event func(underWay)
		want  error
		by    string // the worker and its threads
	}{
		"undisturbed": {by: "large 4"},
		"lost worker": {event: func(j underWay) { _ = j.holder.Close() }, by: "small 1"},
		"new leader": {event: func(j underWay) {
			j.depose()
			j.lead()
		}, by: "large 4"},
		"stop":      {event: func(j underWay) { _ = j.conn.Stop(ctx, j.id, "", true) }, want: task.ErrStopped},
		"remove":    {event: func(j underWay) { _ = j.conn.Remove(ctx, j.id, true) }, want: task.ErrStopped},
		"interrupt": {event: func(j underWay) { j.interrupt(errInterrupt) }, want: errInterrupt},
		"all workers lost": {event: func(j underWay) {
			_ = j.conn.Drain(ctx, "small")
			_ = j.conn.Drain(ctx, "large")
		}, want: task.ErrDeclined},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := underWay{testCluster: startCluster(t, nil)}
				finished := make(chan string, 2)
				j.addWorker("small", build.Drey(), 1, slowJob("small", finished))
				j.holder = j.addWorker("large", build.Drey(), 4, slowJob("large", finished))
				var running context.Context
				running, j.interrupt = context.WithCancelCause(ctx)
				time.AfterFunc(10*time.Second, func() {
					list := must(j.conn.List(ctx))
					if j.id = list.Runs[0].Run; list.Phase(j.id).Text != task.Fit.Phase() {
						t.Errorf("the list shows %q", list.Phase(j.id).Text)
					}
					if test.event != nil {
						test.event(j)
					}
				})
				var by string
				err := j.runner().Run(running, task.Spec{Kind: task.Fit, Args: new(0)}, &by)
				if !errors.Is(err, test.want) || by != test.by {
					t.Errorf("result %q and error %v, want %q and %v", by, err, test.by, test.want)
				}
				time.Sleep(time.Minute)
				if j.stored() > 0 || (err != nil && len(finished) > 0) {
					t.Errorf("%d jobs are left, and %d ran to their end", j.stored(), len(finished))
				}
			})
		})
	}
}

func (c *testCluster) runner() *jobRunner {
	return &jobRunner{conn: c.conn, name: "job", terms: dispatch.DefaultClusterOptions(), notice: func(line string) { c.t.Log(line) }}
}

// slowJob takes a minute, and returns the name of its worker with its number of threads.
func slowJob(worker string, finished chan<- string) task.Func {
	return func(ctx context.Context, call task.Call) (any, error) {
		threads, err := call.Threads(1)
		select {
		case <-time.After(time.Minute):
			finished <- worker
		case <-ctx.Done():
		}
		return new(fmt.Sprint(worker, " ", threads)), err
	}
}

func TestWhichClustersTakeJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, func() string { return "a worker is starting" })
		jobs, compute := c.runner(), slowJob("w", make(chan string, 2))
		expect := func(what string, want error) {
			t.Helper()
			if err := jobs.Run(t.Context(), task.Spec{Kind: task.Audit, Args: new(0)}, new(string)); !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", what, err, want)
			}
		}
		expect("a detached submitter, and no worker", task.ErrDeclined)
		jobs.awaitsWorkers, jobs.keepsData = true, true
		time.AfterFunc(3*jobPatience, func() { c.addWorker("late", build.Drey(), 1, compute) })
		expect("a worker that starts on demand", nil)
		if runs := must(c.conn.Runs(t.Context())); len(runs) > 0 || c.stored() != 1 {
			t.Errorf("of %d ended jobs, %d are listed", c.stored(), len(runs))
		}
		if err := c.conn.Extend(t.Context(), jobs.kept[0], 10, 0); err == nil || !strings.Contains(err.Error(), "is a job") {
			t.Errorf("extending a job: %v", err)
		}
		var term uint64
		c.machine.View(func(m *coordinator.Machine) { term = m.Term() })
		c.depose()
		for second := range uint64(25 * 3600) {
			must(c.machine.Propose(t.Context(), &coordinator.Tick{Term: term, Total: 1000 * second}))
		}
		c.lead()
		if time.Sleep(2 * time.Minute); c.stored() > 0 {
			t.Error("an abandoned job is still there after a day")
		}
		c.addWorker("other", "v0.0.1", 1, compute)
		expect("a worker of another version", task.ErrDeclined)
	})
}

// TestQuotaOfOneCore has a job wait for its companion to end, for longer than its patience.
func TestQuotaOfOneCore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, nil)
		c.depose()
		c.limits = must(coordinator.ParseLimits("1 *"))
		c.lead()
		finished := make(chan string, 2)
		for _, name := range []string{"a", "b"} {
			c.addWorker(name, build.Drey(), 1, slowJob(name, finished))
		}
		began := time.Now()
		err := c.runner().Run(t.Context(), task.Spec{Kind: task.Fit, Companion: task.BlockMap, Args: new(0)}, new(string))
		if took := time.Since(began); err != nil || len(finished) != 2 || took < 2*time.Minute {
			t.Errorf("%d jobs of a minute ended in %v of virtual time: %v", len(finished), took, err)
		}
	})
}
