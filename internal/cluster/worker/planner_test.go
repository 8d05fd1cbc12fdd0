package worker_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/dashboard"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want %q", err, text)
	}
}

func TestRequests(t *testing.T) {
	run := newPlannedRun(t)
	for name, test := range map[string]func(*testing.T, *planningCluster){
		"stages":   testRequestStages,
		"many":     testManyRequests,
		"failure":  testFailedPlan,
		"stop":     testStoppedPlan,
		"keys":     testKeys,
		"pause":    testPause,
		"limit":    testPauseKeepsTimeLimit,
		"rights":   testPlannerRights,
		"by owner": testPlannedByOwner,
		"released": testWorkerWithoutRequests,
		"engines":  testPlanChangesEngine,
	} {
		t.Run(name, func(t *testing.T) { withPlanningCluster(t, run, "1 ann", test) })
	}
}

// testRequestStages follows a request on one slot and under a quota of one core, until it is removed.
func testRequestStages(t *testing.T, c *planningCluster) {
	id := c.request(c.ann, requestFor("rows"))
	page, err := dashboard.NewCluster(c.bus.Connect(), "dashboard", c.shell, c.path)
	noError(t, err)
	defer page.Close()
	shows := func(state transport.RunState, phase string) {
		t.Helper()
		detail, err := page.Detail(c.ctx, id)
		noError(t, err)
		if !state.Ended() && (detail.Status.State != state || detail.Status.Phase != phase) {
			t.Errorf("the dashboard has %+v", detail.Status)
		}
		if runs := c.shell.Stats().Runs; len(runs) != 1 || runs[0].Run != id || runs[0].State != state {
			t.Errorf("the metrics have %+v", runs)
		}
		status, err := c.ann.Status(c.ctx, id)
		noError(t, err)
		list := c.list()
		if len(list.Runs) != 1 || list.Runs[0].Run != id || list.People[0].By != "ann" {
			t.Fatalf("the list is %+v", list)
		}
		if status.State != state || status.Phase != phase || list.Runs[0].State != state || list.Phase(id).Text != phase {
			t.Errorf("status %s %q, list %s %q: want %s %q", status.State, status.Phase, list.Runs[0].State, list.Phase(id).Text, state, phase)
		}
	}
	shows(transport.Waiting, "")
	wantError(t, c.ann.Pull(c.ctx, id, nil, t.TempDir()), "still being planned")
	wantError(t, c.ann.Extend(c.ctx, id, 50, 0), "still being planned")

	bind, survey := c.hold(beforeJob), c.hold(inJob)
	c.work(c.compute)
	c.reach(beforeJob)
	shows(transport.Warming, "binding the data")
	if _, state := c.state(id); string(state.Notes) != `"so far"` || !state.Planning {
		t.Errorf("while it binds: %+v", state)
	}
	bind()
	c.reach(inJob)
	shows(transport.Warming, "reading the rows")
	survey()
	c.complete(id)
	shows(transport.Complete, "")
	if _, state := c.state(id); string(state.Notes) != `"surveyed ROWS"` {
		t.Errorf("the plan's notes are %s", state.Notes)
	}
	var log []string
	noError(t, c.ann.Logs(c.ctx, id, false, func(l *transport.LogRecord) { log = append(log, l.Text) }))
	if !slices.Contains(log, "job submitted") || !slices.Contains(log, "run finished") {
		t.Errorf("the log is %q", log)
	}

	noError(t, c.ann.Extend(c.ctx, id, 45, 0))
	if got := c.finish(id).ChecksNotMade; got == nil || got.Draws != 45 {
		t.Errorf("after an extension the checks are %+v", got)
	}
	time.Sleep(time.Minute) // for the upkeep
	if running, all := c.active(); len(running) > 0 || len(all) != 4 || c.arrived(inReview) != 2 {
		t.Errorf("%d reviews have left %q, want two, and the plan, its job, the run and one review", c.arrived(inReview), all)
	}
	_, state := c.state(id)
	noError(t, c.ann.Remove(c.ctx, id, false))
	if _, all := c.active(); len(all) > 0 {
		t.Errorf("the removal has left %q", all)
	}
	if _, err := c.ann.RequestBody(c.ctx, state); transport.KindOf(err) != transport.NotFound {
		t.Errorf("the request's object after the removal: %v", err)
	}
}

// testManyRequests checks that requests beyond one user's quota hold up neither each other nor another user's.
func testManyRequests(t *testing.T, c *planningCluster) {
	var ids []transport.RunID
	for i := range 4 {
		ids = append(ids, c.request(c.ann, requestFor(fmt.Sprint(i))))
	}
	bob := c.user("bob")
	for i := range 3 {
		ids = append(ids, c.request(bob, requestFor(fmt.Sprint(i))))
	}
	release := c.hold(beforeJob)
	c.work(c.compute)
	time.Sleep(10 * time.Second)
	if n := c.arrived(beforeJob); n != 3 {
		t.Errorf("%d plans at once, want one of ann and two of bob", n)
	}
	release()
	for _, id := range ids {
		c.complete(id)
	}
}

func testFailedPlan(t *testing.T, c *planningCluster) {
	c.fail(task.Plan, "there is no column y")
	c.fail(task.Review, "the model is gone")
	c.work(c.compute)
	id := c.request(c.ann, requestFor("rows"))
	if last, err := c.ann.Watch(c.ctx, id, func(*transport.RunStatus) {}); err != nil || last.State != transport.Failed {
		t.Fatal(last, err)
	}
	c.lead()
	status, state, err := c.ann.AwaitPlan(c.ctx, id, nil)
	if err != nil || status.Error != "there is no column y" || string(state.Notes) != `"failed"` || state.HasRun {
		t.Errorf("a new leader has %+v, %+v, %v", status, state, err)
	}
	if runs := c.list().Runs; len(runs) != 1 || runs[0].Run != id || runs[0].State != transport.Failed {
		t.Errorf("the list is %+v", runs)
	}
	wantError(t, c.ann.Stop(c.ctx, id, "", false), "run "+string(id)+" is failed")

	c.fail(task.Plan, "")
	noError(t, c.ann.Resume(c.ctx, id, 0))
	if got := c.finish(id).ChecksNotMade; got != nil {
		t.Errorf("a failed review has left the checks %+v", got)
	}
	c.has(id, c.want)
	if _, state := c.state(id); state.ChecksError != "the model is gone" {
		t.Errorf("after a failed review: %+v", state)
	}
}

func testStoppedPlan(t *testing.T, c *planningCluster) {
	release := c.hold(inJob)
	c.work(c.compute)
	id, other := c.request(c.ann, requestFor("rows")), c.request(c.ann, requestFor("other"))
	c.reach(inJob)
	wantError(t, c.user("bob").Stop(c.ctx, id, "", false), "belongs to ann")
	wantError(t, c.ann.Remove(c.ctx, other, false), "run "+string(other)+" goes on")
	noError(t, c.ann.Remove(c.ctx, other, true))
	noError(t, c.ann.Remove(c.ctx, other, true))
	noError(t, c.ann.Stop(c.ctx, id, "", true))
	time.Sleep(2 * time.Second)
	if running, _ := c.active(); len(running) > 0 {
		t.Errorf("%q go on", running)
	}
	if resumed, err := c.ann.Attach(c.ctx, id); resumed || err != nil {
		t.Errorf("attaching to what a user has stopped: %v, %v", resumed, err)
	}
	release()
	noError(t, c.ann.Resume(c.ctx, id, 0))
	c.complete(id)
}

func testKeys(t *testing.T, c *planningCluster) {
	first, second := requestFor("first"), requestFor("second")
	first.Key, second.Key = "nightly fit", "nightly fit"
	var racers sync.WaitGroup
	ids, existed := make([]transport.RunID, 3), make([]bool, 3)
	for i := range ids {
		racers.Go(func() { ids[i], existed[i], _ = c.user("ann").SubmitRequest(c.ctx, first) })
	}
	racers.Wait()
	id := ids[0]
	if news := slices.DeleteFunc(existed, func(b bool) bool { return b }); len(slices.Compact(ids)) != 1 || len(news) != 1 {
		t.Fatalf("three clients have got %q, and %d were first", ids, len(news))
	}
	c.lead()
	if again := c.request(c.ann, second); again != id || !strings.HasPrefix(string(id), "nightly-fit-") {
		t.Errorf("the key has the runs %s and %s", id, again)
	}
	_, state := c.state(id)
	if body, err := c.ann.RequestBody(c.ctx, state); string(body) != "first" {
		t.Errorf("the stored request is %q: %v", body, err)
	}
	if c.request(c.user("bob"), first) == id {
		t.Error("two users share a key")
	}
	noError(t, c.ann.Remove(c.ctx, id, true))
	if next := c.request(c.ann, second); next == id || c.request(c.ann, first) != next {
		t.Errorf("after the removal of %s the key has %s, or no single run", id, next)
	}
}

// testPause leaves a request alone while it is planned and while it samples.
func testPause(t *testing.T, c *planningCluster) {
	c.gradient = time.Second // its run takes many minutes
	release := c.hold(inJob)
	c.work(c.compute)
	r := requestFor("rows")
	r.Key, r.Pause = "nightly", 20*time.Second
	id := c.request(c.ann, r)
	for _, hasRun := range []bool{false, true} {
		watching, cancel := context.WithTimeout(c.ctx, 3*r.Pause)
		last, err := c.ann.Watch(watching, id, func(*transport.RunStatus) {})
		if cancel(); err == nil {
			t.Fatalf("it has ended while it was watched: %+v", last)
		}
		left := time.Now()
		c.until("paused", func() bool { return c.list().Runs[0].State == transport.Stopped })
		if after := time.Since(left); after < r.Pause-task.AttachInterval || after > r.Pause+2*time.Second {
			t.Errorf("it has paused after %v", after)
		}
		c.lead()
		time.Sleep(2 * time.Second)
		status, state := c.state(id)
		running, _ := c.active()
		if !state.Paused || state.HasRun != hasRun || len(running) > 0 {
			t.Errorf("paused as %+v, while %q go on", state, running)
		}
		if want := "no client was attached for 20s"; !strings.Contains(status.Notice, want) || !strings.Contains(c.list().Stall(id), want) {
			t.Errorf("the notices are %q and %q", status.Notice, c.list().Stall(id))
		}
		if !hasRun {
			release()
		}
		if resumed, err := c.ann.Attach(c.ctx, id); !resumed || err != nil {
			t.Fatal(resumed, err)
		}
	}
	c.complete(id)
}

func testPauseKeepsTimeLimit(t *testing.T, c *planningCluster) {
	c.gradient, c.allowed = time.Second, 30*time.Second
	c.work(c.compute)
	r := requestFor("rows")
	r.Pause = 20 * time.Second
	id := c.request(c.ann, r)
	c.until("paused", func() bool { return c.list().Runs[0].State == transport.Stopped })
	if resumed, err := c.ann.Attach(c.ctx, id); !resumed || err != nil {
		t.Fatal(resumed, err)
	}
	last, err := c.ann.Watch(c.ctx, id, func(*transport.RunStatus) {})
	noError(t, err)
	if worked := last.Warmup + last.Sampling; last.State != transport.Stopped || worked < 30 || worked > 31 { // the clock ticks twice a second
		t.Errorf("it is %s after %g s of work, want stopped after 30 s", last.State, worked)
	}
	if resumed, err := c.ann.Attach(c.ctx, id); resumed || err != nil {
		t.Errorf("attaching after the time limit: %v, %v", resumed, err)
	}
}

func testPlannerRights(t *testing.T, c *planningCluster) {
	c.hold(beforeJob)
	c.work(c.compute)
	id := c.request(c.ann, requestFor("rows"))
	c.reach(beforeJob)
	other := c.request(c.ann, requestFor("waits for the quota"))
	c.mu.Lock()
	conn, err := client.ForPlanner(c.planner)
	c.mu.Unlock()
	noError(t, err)
	_, err = conn.Status(c.ctx, other)
	for _, err := range []error{err, conn.Remove(c.ctx, other, true), conn.Remove(c.ctx, id, true), conn.Stop(c.ctx, id, "", false)} {
		wantError(t, err, "is not for the planner")
	}
	wantError(t, conn.Pull(c.ctx, other, nil, t.TempDir()), "is not for the planner")
	_, _, err = conn.SubmitRequest(c.ctx, requestFor("nested"))
	wantError(t, err, "a planner submits only jobs")

	manifest := *c.manifest
	noError(t, c.job.Put(c.ctx, c.ann.Put(), &manifest))
	noError(t, c.ann.Stop(c.ctx, id, "", false))
	_, err = conn.Submit(c.ctx, &manifest, "", 0)
	wantError(t, err, "does not plan run")

	task.Link{Run: id, Origin: []byte("any")}.Set(&manifest)
	_, err = c.ann.Submit(c.ctx, &manifest, "", 0)
	wantError(t, err, "only the worker that plans")
	unsigned, err := client.New(c.bus.Connect(), "client-12345678", nil)
	noError(t, err)
	_, _, err = unsigned.SubmitRequest(c.ctx, requestFor("rows"))
	wantError(t, err, "is not signed")
}

func testPlannedByOwner(t *testing.T, c *planningCluster) {
	id := c.request(c.ann, requestFor("rows"))
	manifest := *c.manifest
	noError(t, c.job.Put(c.ctx, c.ann.Put(), &manifest))
	wantError(t, c.user("bob").SubmitFor(c.ctx, id, &manifest, "fit", 0), "belongs to ann")
	noError(t, c.ann.SubmitFor(c.ctx, id, &manifest, "fit", 0))
	c.work(c.compute)
	c.complete(id)
	if n := c.arrived(beforeJob); n > 0 {
		t.Errorf("%d workers have planned it too", n)
	}
}

// testWorkerWithoutRequests has a worker that announces neither requests nor the version of their submitter.
func testWorkerWithoutRequests(t *testing.T, c *planningCluster) {
	if unable, err := c.ann.TakesRequests(c.ctx, ""); unable != "" || err != nil {
		t.Errorf("without workers: %q, %v", unable, err)
	}
	id := c.request(c.ann, requestFor("rows"))
	_, drain := c.work(nil)
	time.Sleep(time.Minute)
	if unable, _ := c.ann.TakesRequests(c.ctx, ""); !strings.Contains(unable, "w1") {
		t.Errorf("with that worker: %q", unable)
	}
	if unable, _ := c.ann.TakesRequests(c.ctx, "xla"); unable != "" {
		t.Errorf("for another group: %q", unable)
	}
	manifest := *c.manifest
	for _, stage := range []string{"plan", "run"} {
		if status, _ := c.state(id); status.State != transport.Waiting || !strings.Contains(status.Notice, "lacks requests 1") {
			t.Errorf("the %s is %s: %s", stage, status.State, status.Notice)
		}
		noError(t, c.job.Put(c.ctx, c.ann.Put(), &manifest))
		noError(t, c.ann.SubmitFor(c.ctx, id, &manifest, "fit", 0))
		time.Sleep(time.Minute)
	}
	drain()
	c.work(c.compute)
	c.complete(id)
}

// renamedEngine is an engine of another replay class.
type renamedEngine struct{ engine.Engine }

func (renamedEngine) Name() string { return "other" }

// testPlanChangesEngine loses the only worker of the replay class that began a plan.
func testPlanChangesEngine(t *testing.T, c *planningCluster) {
	release := c.hold(beforeJob)
	c.engine = renamedEngine{shared}
	kill, _ := c.work(c.compute)
	id := c.request(c.ann, requestFor("rows"))
	c.reach(beforeJob)
	kill()
	release()
	c.engine = shared
	c.work(c.compute)
	c.complete(id)
}

// TestRequestSurvivesLosses loses the planner, the leader or both in each stage. A job that has ended is not computed again.
func TestRequestSurvivesLosses(t *testing.T) {
	run := newPlannedRun(t)
	for _, stage := range []string{beforeJob, inJob, beforeRun, afterRun, inReview} {
		for _, loss := range []string{"killed worker", "drained worker", "leader", "killed worker and leader"} {
			t.Run(loss+" "+stage, func(t *testing.T) {
				withPlanningCluster(t, run, "1 ann", func(t *testing.T, c *planningCluster) {
					release := c.hold(stage)
					kill, drain := c.work(c.compute)
					id := c.request(c.ann, requestFor("rows"))
					c.reach(stage)
					if strings.HasPrefix(loss, "killed") {
						kill()
					} else if strings.HasPrefix(loss, "drained") {
						drain()
					}
					if strings.HasSuffix(loss, "leader") {
						c.lead()
					}
					release()
					c.work(c.compute)
					c.complete(id)
					if n := c.arrived(inJob); n != 1 && stage != inJob {
						t.Errorf("the job was computed %d times", n)
					}
					if runs := c.list().Runs; len(runs) != 1 {
						t.Errorf("the list is %+v", runs)
					}
				})
			})
		}
	}
}
