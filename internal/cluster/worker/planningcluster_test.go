package worker_test

// This file is a cluster that carries out requests, with a real coordinator and real workers. Only the plan is its own, so that
// a test can hold it in each stage: it submits one job, and then a run that was prepared beforehand.

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell/shelltest"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// The stages at which a test can hold a request.
const (
	beforeJob = "before the job"
	inJob     = "in the job"
	beforeRun = "before the run"
	afterRun  = "after the run"
	inReview  = "in the review"
)

// plannedRun is the run that every plan submits, and its draws without a cluster.
type plannedRun struct {
	job      *job.Job
	manifest *transport.Manifest
	want     map[string][][]float64
}

func newPlannedRun(t *testing.T) *plannedRun {
	cfg, m := shortRun(t, eightSchools)
	cfg.Kernel = "nuts"
	cfg = withoutAudit(cfg)
	alone, err := local.Run(t.Context(), cfg, m, nil)
	noError(t, err)
	j, manifest, err := dispatch.Manifest(cfg, m, dispatch.ClusterOptions{Lease: 2 * time.Second})
	noError(t, err)
	return &plannedRun{job: j, manifest: manifest, want: elements(t, alone.Draws)}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// planningCluster is a cluster with signatures and personal users, in virtual time.
type planningCluster struct {
	real
	*plannedRun
	ctx      context.Context
	key      *auth.SigningKey
	root     *auth.Root
	limits   *coordinator.Limits
	ann      *client.Client
	journal  *coordinator.Journal
	shell    *shell.Shell
	depose   func() // ends the coordinator
	running  sync.WaitGroup
	started  int
	gradient time.Duration // worker.Config.GradientTime
	engine   engine.Engine // of the next worker
	allowed  time.Duration // the time limit of the run

	mu       sync.Mutex // guards the fields below
	gates    map[string]chan struct{}
	arrivals map[string]int
	failure  map[task.Kind]string // the outcome's error
	planner  *task.Planner        // the latest
}

func withPlanningCluster(t *testing.T, run *plannedRun, limits string, test func(*testing.T, *planningCluster)) {
	synctest.Test(t, func(t *testing.T) {
		bus, err := memory.New(transport.DefaultLimits())
		noError(t, err)
		ctx, end := context.WithTimeout(t.Context(), time.Hour)
		c := &planningCluster{
			real: real{t: t, bus: bus, dir: t.TempDir()}, plannedRun: run, ctx: ctx, engine: shared,
			gates: map[string]chan struct{}{}, arrivals: map[string]int{}, failure: map[task.Kind]string{},
		}
		c.key, err = auth.NewSigningKey()
		noError(t, err)
		_, public, err := c.key.PEM()
		noError(t, err)
		c.root, err = auth.ParseRoot(public)
		noError(t, err)
		c.limits, err = coordinator.ParseLimits(limits)
		noError(t, err)
		c.ann = c.user("ann")
		c.lead()
		defer func() {
			end()
			c.running.Wait()
		}()
		test(t, c)
	})
}

func (c *planningCluster) user(name string) *client.Client {
	conn, err := client.New(c.bus.Connect(), transport.PartyID(name+"-_1234567"), c.key)
	noError(c.t, err)
	return conn
}

// lead starts a coordinator that knows only what is on its disk, after ending the previous one.
func (c *planningCluster) lead() {
	if c.depose != nil {
		c.depose()
	}
	j, err := coordinator.OpenJournal(c.dir, dirlock.Unfenced, func(*os.File) error { return nil })
	noError(c.t, err)
	log := slog.New(slog.DiscardHandler)
	s, err := sink.New(sink.Config{Path: c.path, Files: store.Options{FS: shelltest.Unsynced{}}, Log: log})
	noError(c.t, err)
	sh, err := shell.New(shell.Config{
		Name: "coordinator", Version: "test", Machine: j, Transport: c.bus.Connect(), Sink: s, Decide: warmup.Decide, Check: job.Check,
		Verify: c.root.Verify, Restricted: auth.IsUser, Limits: func() *coordinator.Limits { return c.limits }, Log: log,
	})
	noError(c.t, err)
	ctx, end := context.WithCancel(c.ctx)
	ended := make(chan struct{})
	c.running.Go(func() {
		defer close(ended)
		if err := errors.Join(sh.Alone(ctx), j.Close()); err != nil {
			c.t.Error(err)
		}
	})
	c.journal, c.shell = j, sh
	c.depose = func() {
		end()
		<-ended
	}
	synctest.Wait()
}

// readOnlyInputs is a worker's connection, with the permission that it lacks on a real bus.
type readOnlyInputs struct{ transport.Transport }

type refusesPuts struct{ transport.Objects }

func (refusesPuts) Put(context.Context, []byte) (transport.Digest, error) {
	return transport.Digest{}, errors.New("workers may not write inputs")
}

func (r readOnlyInputs) Objects(b transport.Bucket) transport.Objects {
	if b == transport.Inputs {
		return refusesPuts{r.Transport.Objects(b)}
	}
	return r.Transport.Objects(b)
}

// work starts a worker with one slot and room for one pack. kill cuts it off, and drain lets it hand its leases over.
func (c *planningCluster) work(compute task.Func) (kill, drain func()) {
	c.started++
	link := &hooked{Transport: readOnlyInputs{c.bus.Connect()}}
	cfg := worker.Config{
		Name: transport.PartyID(fmt.Sprint("w", c.started)), Version: "test", Slots: 1, Engine: c.engine, Compute: compute,
		GradientTime: c.gradient, Verify: c.root.Verify, Log: slog.New(slog.DiscardHandler),
	}
	ctx, end := context.WithCancel(c.ctx)
	ended := make(chan struct{})
	c.running.Go(func() {
		defer close(ended)
		if err := worker.Run(ctx, link, cfg); err != nil {
			c.t.Error(err)
		}
	})
	drain = func() {
		end()
		<-ended
	}
	return func() {
		link.kill()
		drain()
	}, drain
}

// hold makes requests wait at a stage until release is called.
func (c *planningCluster) hold(stage string) (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	gate := make(chan struct{})
	c.gates[stage] = gate
	return func() { close(gate) }
}

func (c *planningCluster) pass(ctx context.Context, stage string) error {
	c.mu.Lock()
	c.arrivals[stage]++
	gate := c.gates[stage]
	c.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

func (c *planningCluster) arrived(stage string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.arrivals[stage]
}

func (c *planningCluster) fail(kind task.Kind, text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failure[kind] = text
}

func (c *planningCluster) until(what string, holds func() bool) {
	c.t.Helper()
	for range 3000 {
		if holds() {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	c.t.Fatal("five minutes have passed, but not ", what)
}

func (c *planningCluster) reach(stage string) {
	c.t.Helper()
	c.until(stage, func() bool { return c.arrived(stage) > 0 })
	time.Sleep(time.Second) // for its report
}

// compute is the workers' task.Func.
func (c *planningCluster) compute(ctx context.Context, call task.Call) (any, error) {
	if call.Planner == nil {
		result := "surveyed " + string(call.Args.Body)
		return &result, c.pass(ctx, inJob)
	}
	c.mu.Lock()
	failure := c.failure[call.Kind]
	c.planner = call.Planner
	c.mu.Unlock()
	if failure != "" {
		return &task.Outcome{Error: failure, Notes: json.RawMessage(`"failed"`)}, nil
	}
	conn, err := client.ForPlanner(call.Planner)
	if err != nil {
		return nil, err
	}
	if call.Kind == task.Review {
		return c.review(ctx, conn, call.Planner.Run)
	}
	call.Planner.Report(task.Report{Stage: "binding the data", Notes: json.RawMessage(`"so far"`)})
	if err := c.pass(ctx, beforeJob); err != nil {
		return nil, err
	}
	survey, err := c.survey(ctx, conn, call.Args)
	if err == nil {
		err = c.pass(ctx, beforeRun)
	}
	manifest := *c.manifest
	manifest.Columns = slices.Clone(manifest.Columns)
	if err == nil {
		err = c.job.Put(ctx, conn.Put(), &manifest)
	}
	if err == nil {
		_, err = conn.Submit(ctx, &manifest, "", uint64(c.allowed.Milliseconds()))
	}
	if err == nil {
		err = c.pass(ctx, afterRun)
	}
	return &task.Outcome{Notes: fmt.Appendf(nil, "%q", survey)}, err
}

// survey has a job computed, and removes it as package remote does.
func (c *planningCluster) survey(ctx context.Context, conn *client.Client, args task.Encoded) (result string, err error) {
	objects, err := task.Put(ctx, conn.Put(), task.Encoded{Body: bytes.ToUpper(args.Body)})
	if err != nil {
		return "", err
	}
	about := store.Run{Format: store.FormatVersion, Model: "survey", Created: time.Now().Format(time.RFC3339), SubmittedBy: "nobody"}
	about.Versions.Drey, about.Settings.Chains = "test", 1
	m := task.NewManifest(task.Pass, objects, "")
	m.Lease = 2000
	if m.About, err = about.Description(); err != nil {
		return "", err
	}
	id, err := conn.Submit(ctx, m, "", 0)
	if err != nil {
		return "", err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = conn.Remove(ctx, id, true)
	}()
	if _, err := conn.Watch(ctx, id, func(*transport.RunStatus) {}); err != nil {
		return "", err
	}
	err = conn.JobResult(ctx, id, &result)
	return result, err
}

// review records the number of draws that it has downloaded.
func (c *planningCluster) review(ctx context.Context, conn *client.Client, run transport.RunID) (any, error) {
	if err := c.pass(ctx, inReview); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(c.dir, "review")
	if err == nil {
		err = conn.Pull(ctx, run, nil, dir)
	}
	if err != nil {
		return nil, err
	}
	r, err := store.Open(dir)
	if err != nil {
		return nil, err
	}
	checks := &store.Run{ChecksNotMade: &store.ChecksNotMade{Draws: r.Len(store.Sampling), Tails: "reviewed"}}
	return &task.Outcome{Checks: checks}, r.Close()
}

func requestFor(body string) task.Request {
	return task.Request{Args: task.Encoded{Body: []byte(body)}, Name: "fit", Model: "schools", Lease: 2 * time.Second, Checks: true}
}

func (c *planningCluster) request(conn *client.Client, r task.Request) transport.RunID {
	c.t.Helper()
	id, _, err := conn.SubmitRequest(c.ctx, r)
	noError(c.t, err)
	return id
}

func (c *planningCluster) state(id transport.RunID) (*transport.RunStatus, *task.State) {
	c.t.Helper()
	status, state, err := c.ann.Request(c.ctx, id)
	noError(c.t, err)
	return status, state
}

func (c *planningCluster) list() *transport.RunList {
	c.t.Helper()
	list, err := c.ann.List(c.ctx)
	noError(c.t, err)
	return list
}

// active returns the runs and jobs that ask for workers, and all those that are stored.
func (c *planningCluster) active() (running, all []coordinator.RunID) {
	c.journal.View(func(m *coordinator.Machine) { running, all = m.Running(), m.Runs() })
	return running, all
}

// finish waits for a run and its review, and returns the description that a download has.
func (c *planningCluster) finish(id transport.RunID) *store.Run {
	c.t.Helper()
	_, _, err := c.ann.AwaitPlan(c.ctx, id, nil)
	noError(c.t, err)
	last, err := c.ann.Watch(c.ctx, id, func(*transport.RunStatus) {})
	if err != nil || last.State != transport.Complete {
		c.t.Fatalf("the run has ended as %+v: %v", last, err)
	}
	_, err = c.ann.AwaitChecks(c.ctx, id, nil)
	noError(c.t, err)
	dir := filepath.Join(c.t.TempDir(), "run")
	noError(c.t, c.ann.Pull(c.ctx, id, nil, dir))
	run, err := store.ReadRun(dir)
	noError(c.t, err)
	return run
}

// complete is finish for a run that must have the draws of a local run, and its checks.
func (c *planningCluster) complete(id transport.RunID) {
	c.t.Helper()
	if got := c.finish(id).ChecksNotMade; got == nil || got.Draws != 30 {
		c.t.Errorf("the download has the checks %+v, want those of 30 draws", got)
	}
	c.has(id, c.want)
}
