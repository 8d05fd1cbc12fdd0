package client

// This file submits requests (task.Request) and follows them, and has the client of a worker that carries one out.

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

// ForPlanner returns the client with which a plan or a review acts for its request. It need not be closed.
func ForPlanner(p *task.Planner) (*Client, error) {
	c, err := New(p.Cluster, p.Worker, nil)
	if err == nil {
		c.plans = true
	}
	return c, err
}

// TakesRequests returns why the cluster can't carry out a request for the workers of an engine, or "" if it can. Workers
// that are still to start are taken to have the coordinator's version.
func (c *Client) TakesRequests(ctx context.Context, engine string) (unable string, err error) {
	about, err := c.About(ctx)
	if err != nil {
		return "", err
	}
	lacks := func(class string) bool {
		return slices.ContainsFunc(about.Classes, func(c transport.ClassFeatures) bool {
			return c.Class == class && !slices.Contains(c.Features, feature.Requests(task.RequestFormat))
		})
	}
	isListed := slices.ContainsFunc(about.Classes, func(c transport.ClassFeatures) bool { return c.Class == feature.Coordinators })
	if !isListed || lacks(feature.Coordinators) {
		return "a coordinator has an older version of drey, or has not answered since the others started", nil
	}
	for _, w := range about.Workers {
		if w.Draining || w.Lost() || !coordinator.HasEngine(w.Class, engine) {
			continue
		}
		isKnown := slices.ContainsFunc(about.Classes, func(c transport.ClassFeatures) bool { return c.Class == w.Class })
		if lacks(w.Class) || (!isKnown && !feature.HasVersion(w.Class, about.Version)) {
			return fmt.Sprintf("the worker %s has an older version of drey", w.Worker), nil
		}
	}
	return "", nil
}

// SubmitRequest uploads a request and submits it, and returns the ID of its run. If its key already has a run, that is
// the one, whatever its request was.
func (c *Client) SubmitRequest(ctx context.Context, r task.Request) (id transport.RunID, existed bool, err error) {
	objects, err := task.Put(ctx, c.Put(), r.Args)
	if err != nil {
		return "", false, err
	}
	about := store.Run{
		Format:      store.FormatVersion,
		Model:       r.Model,
		Created:     time.Now().UTC().Format(time.RFC3339),
		SubmittedBy: r.By,
		Priority:    r.Priority,
	}
	about.Versions.Drey = build.Drey()
	about.Settings.Chains = 1
	if r.MaxWait > 0 {
		about.MaxWait = r.MaxWait.String()
	}
	m := task.NewManifest(task.Plan, objects, "")
	m.Engine, m.Files = r.Engine, r.Files
	for _, parts := range transport.Parts(r.Files) { // a coordinator takes only the files that the description names
		about.Files = append(about.Files, store.Input{Role: "request", Name: parts[0].Name})
	}
	m.Lease = uint32(r.Lease.Milliseconds())
	if m.About, err = about.Description(); err != nil {
		return "", false, err
	}
	task.Link{Format: task.RequestFormat, Key: r.Key, PauseMillis: r.Pause.Milliseconds(), Checks: r.Checks}.Set(m)
	reply, err := c.submit(ctx, m, r.Name, 0)
	if err != nil {
		return "", false, err
	}
	return reply.Run, reply.Existed, nil
}

// SubmitFor is Submit for the run of a request that its owner has planned instead of a worker. If the request already has
// a run, that stays.
func (c *Client) SubmitFor(ctx context.Context, request transport.RunID, m *transport.Manifest, name string, allowed uint64) error {
	linked := *m
	task.Link{Run: request}.Set(&linked)
	_, err := c.submit(ctx, &linked, name, allowed)
	return err
}

// Request returns a run's status without diagnostics, and the state of its request. That is nil if it has none.
func (c *Client) Request(ctx context.Context, run transport.RunID) (*transport.RunStatus, *task.State, error) {
	return c.request(ctx, run, false)
}

func (c *Client) request(ctx context.Context, run transport.RunID, attached bool) (*transport.RunStatus, *task.State, error) {
	m := &transport.Status{Command: c.command(), Run: run, Phase: true, Request: true, Attached: attached, Verdict: true}
	status, err := ask[*transport.RunStatus](ctx, c, m, replyTimeout)
	if err != nil || len(status.Request) == 0 {
		return status, nil, err
	}
	var state task.State
	if err := json.Unmarshal(status.Request, &state); err != nil {
		return nil, nil, fmt.Errorf("the request of run %s: %w", run, err)
	}
	return status, &state, nil
}

// RequestBody returns the Body of a stored request's arguments.
func (c *Client) RequestBody(ctx context.Context, s *task.State) ([]byte, error) {
	args, err := task.Get(ctx, c.Put(), &transport.Manifest{Program: s.Objects[0]})
	return args.Body, err
}

// Attach tells the cluster that a client waits for a run, and resumes it if it has paused. A run that has failed, or that
// a user or its time limit has stopped, stays so.
func (c *Client) Attach(ctx context.Context, run transport.RunID) (resumed bool, err error) {
	_, state, err := c.request(ctx, run, true)
	if err != nil || state == nil || !state.Paused {
		return false, err
	}
	return true, c.unpause(ctx, run)
}

// unpause resumes a paused run, unless another client just has.
func (c *Client) unpause(ctx context.Context, run transport.RunID) error {
	err := c.Resume(ctx, run, 0)
	if transport.KindOf(err) != transport.Invalid {
		return err
	}
	if _, state, again := c.request(ctx, run, true); again == nil && !state.Paused {
		return nil
	}
	return err
}

// AwaitPlan calls f, which may be nil, with each state of a request until its plan has ended, and returns the last. It is
// attached meanwhile.
func (c *Client) AwaitPlan(ctx context.Context, run transport.RunID, f func(*transport.RunStatus, *task.State)) (*transport.RunStatus, *task.State, error) {
	for pause := minPoll; ; pause = nextPoll(pause) {
		status, state, err := c.request(ctx, run, true)
		if err != nil || state == nil {
			return status, nil, err
		}
		if state.Paused && !state.HasRun {
			err = c.unpause(ctx, run)
		} else {
			if f != nil {
				f(status, state)
			}
			if !state.Planning {
				return status, state, nil
			}
		}
		if err == nil {
			err = concurrent.Sleep(ctx, pause)
		}
		if err != nil {
			return nil, nil, err
		}
	}
}

// AwaitChecks calls f, which may be nil, with each state of a request while its run is being checked, and returns the last.
// That is nil for a run without a request. A later download has the checks, unless State.ChecksError says why not.
func (c *Client) AwaitChecks(ctx context.Context, run transport.RunID, f func(*task.State)) (*task.State, error) {
	for pause := minPoll; ; pause = nextPoll(pause) {
		_, state, err := c.Request(ctx, run)
		if err != nil || state == nil || !state.Checking {
			return state, err
		}
		if f != nil {
			f(state)
		}
		if err := concurrent.Sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// Bounds on the interval at which a state is polled. It grows by an eighth each time, so that polling adds about that
// share to a short wait.
const (
	minPoll = 5 * time.Millisecond
	maxPoll = 250 * time.Millisecond
)

func nextPoll(pause time.Duration) time.Duration { return min(pause+pause/8, maxPoll) }

// poll is Watch for a planner, which receives no broadcasts.
func (c *Client) poll(ctx context.Context, run transport.RunID, f func(*transport.RunStatus)) (*transport.RunStatus, error) {
	for pause := minPoll; ; pause = nextPoll(pause) {
		s, err := c.Status(ctx, run)
		if err != nil {
			return nil, err
		}
		f(s)
		if s.State.Ended() {
			return s, nil
		}
		if err := concurrent.Sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// stayAttached keeps a run from pausing until ctx ends.
func (c *Client) stayAttached(ctx context.Context, run transport.RunID) {
	for {
		m := &transport.Status{Command: c.command(), Run: run, Phase: true, Request: true, Attached: true}
		once, cancel := context.WithTimeout(ctx, pollInterval)
		status, err := transport.Ask[*transport.RunStatus](once, c.transport, m)
		cancel()
		hasNoRequest := err == nil && len(status.Request) == 0
		if hasNoRequest || concurrent.Sleep(ctx, task.AttachInterval) != nil {
			return
		}
	}
}
