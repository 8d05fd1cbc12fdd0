package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestRequestSchedules runs random schedules on a request, from its submission to its review. Its client repeats the
// submission with a key until that is answered, and does nothing more. The plan is that of this file: a job, and then the run.
func TestRequestSchedules(t *testing.T) {
	r := newRun(t, 3)
	r.requested = true
	steps := simulate(t, r, schedule{coordinators: groupSize, inline: 1}).steps
	for seed := *first; seed < *first+cmp.Or(*schedules, require.Size[uint64](8, 100)); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			simulate(t, r, randomSchedule(seed, groupSize, workers, steps))
		})
	}
}

// stageTime is how long a plan takes between its steps, and a job or a review to compute.
const stageTime = time.Second

// request submits the request of a run.
func (c *cluster) request() (transport.RunID, error) {
	conn, err := client.New(&link{bus: &c.bus, step: func() {}}, "client", nil)
	must(err)
	r := task.Request{Args: task.Encoded{Body: []byte("request")}, Model: "means", Lease: 10 * time.Second, Key: "run", Checks: true}
	for ; ; time.Sleep(time.Second) {
		ctx, cancel := context.WithTimeout(c.ctx, 10*time.Second)
		id, _, err := conn.SubmitRequest(ctx, r)
		cancel()
		if err == nil || c.overdue() {
			return id, err
		}
	}
}

// compute is the task.Func of the workers. A plan or a review begins again if the bus has lost one of its objects.
func (c *cluster) compute(ctx context.Context, call task.Call) (result any, err error) {
	if call.Planner == nil {
		return &call.Args.Body, concurrent.Sleep(ctx, stageTime)
	}
	conn, err := client.ForPlanner(call.Planner)
	must(err)
	for concurrent.Sleep(ctx, stageTime) == nil {
		if call.Kind == task.Plan {
			result, err = &task.Outcome{}, c.makePlan(ctx, conn)
		} else {
			result, err = c.review(ctx, conn, call.Planner.Run)
		}
		if err == nil {
			return result, nil
		}
		c.log.Info("the planner begins again", "reason", err)
	}
	return nil, context.Cause(ctx)
}

func (c *cluster) makePlan(ctx context.Context, conn *client.Client) error {
	const question = "survey"
	objects, err := task.Put(ctx, conn.Put(), task.Encoded{Body: []byte(question)})
	if err != nil {
		return err
	}
	about := store.Run{Format: store.FormatVersion, Model: question}
	about.Versions.Drey, about.Settings.Chains = build.Drey(), 1
	m := task.NewManifest(task.Pass, objects, "")
	m.Lease = 10_000
	m.About, err = about.Description()
	must(err)
	job, err := conn.Submit(ctx, m, "", 0)
	if err == nil {
		_, err = conn.Watch(ctx, job, func(*transport.RunStatus) {})
	}
	var answer []byte
	if err == nil {
		err = conn.JobResult(ctx, job, &answer)
	}
	if err != nil {
		return err
	}
	if string(answer) != question {
		c.fail(fmt.Errorf("the job's result is %q", answer))
	}
	for _, data := range c.run.inputs {
		if _, err := conn.Put().Put(ctx, data); err != nil {
			return err
		}
	}
	run, err := transport.Decode(c.run.manifest)
	must(err)
	_, err = conn.Submit(ctx, run.(*transport.Manifest), "", 0)
	return err
}

// review compares the draws that it downloads with those of a local run.
func (c *cluster) review(ctx context.Context, conn *client.Client, run transport.RunID) (*task.Outcome, error) {
	dir, err := os.MkdirTemp(c.dir, "")
	must(err)
	if err := conn.Pull(ctx, run, nil, dir); err != nil {
		return nil, err
	}
	if err := c.run.check(dir); err != nil {
		c.fail(fmt.Errorf("the review: %w", err))
	}
	return &task.Outcome{Checks: &store.Run{}}, nil
}

// checkReviewed returns an error unless the cluster has one plan, job, run and review, which are all done.
func (c *cluster) checkReviewed(id transport.RunID) error {
	err := errors.New("there is no leader")
	c.view(func(m *coordinator.Machine) {
		var left []string
		for _, run := range m.Runs() {
			p, _ := m.Progress(run)
			if task.IsReview(transport.RunID(run)) {
				run = "review"
			} else if !task.HoldsNoSlot(transport.RunID(run)) && transport.RunID(run) != id {
				run = "job"
			}
			left = append(left, fmt.Sprint(run, " ", p.Status))
		}
		got, want := strings.Join(left, ", "), fmt.Sprintf("%s done, job done, %s done, review done", task.PlanID(id, 1), id)
		if err = nil; got != want {
			err = fmt.Errorf("the cluster has %s", got)
		}
	})
	return err
}
