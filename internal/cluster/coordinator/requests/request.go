// Package requests carries users' requests (task.Request, ADR 0112) from their submission to the review of their runs.
//
// The state machine knows only runs, so a [Request] is those that its ID names: the job that plans it, the jobs that this
// submits, the run, and the job that reviews the run. Everything durable is read from them, and a new leader has nothing to
// recover. A [Service] changes requests for one term of leadership.
package requests

import (
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Member is one of a request's runs in the state machine. Its ID is "" if there is none.
type Member struct {
	ID transport.RunID
	coordinator.Progress
}

// Exists reports whether there is such a run.
func (x Member) Exists() bool { return x.ID != "" }

// IsRunning reports whether the run exists and has not ended.
func (x Member) IsRunning() bool { return x.Exists() && x.Status == coordinator.Running }

// Request is a request at one moment.
type Request struct {
	ID         transport.RunID
	Plan       Member   // the latest attempt
	superseded []Member // earlier attempts, which are about to be removed
	Run        Member
	reviews    []Member // at most one is of the run's present draws
	jobs       []Member // those that plans and reviews have submitted
	removed    bool     // the run or the plan was removed, and the rest is about to be
	Paused     bool
}

// Of returns the request that has an ID. For any other ID it has no plan.
func Of(m *coordinator.Machine, id transport.RunID) Request {
	q := Request{ID: id}
	for _, job := range m.RunsWithPrefix(task.JobPrefix(id)) {
		if task.RunOf(transport.RunID(job)) != id { // a user has named a run after this one
			continue
		}
		switch x := memberOf(m, transport.RunID(job)); {
		case task.IsReview(x.ID):
			q.reviews = append(q.reviews, x)
		case task.AttemptOf(x.ID) == 0:
			q.jobs = append(q.jobs, x)
		case task.AttemptOf(x.ID) < task.AttemptOf(q.Plan.ID):
			q.superseded = append(q.superseded, x)
		case q.Plan.Exists():
			q.superseded = append(q.superseded, q.Plan)
			q.Plan = x
		default:
			q.Plan = x
		}
	}
	if !q.Plan.Exists() {
		q.removed = len(q.reviews)+len(q.jobs) > 0
		return q
	}
	q.Run = memberOf(m, id)
	q.removed = !q.Run.Exists() && m.WasRemoved(coordinator.RunID(id))
	q.Paused = isPaused(m, q.Subject())
	return q
}

func memberOf(m *coordinator.Machine, id transport.RunID) Member {
	p, exists := m.Progress(coordinator.RunID(id))
	if !exists {
		return Member{}
	}
	return Member{id, p}
}

// View calls a function with the state machine.
type View func(func(*coordinator.Machine))

// In is Of for the state machine of a view.
func In(view View, id transport.RunID) (q Request) {
	view(func(m *coordinator.Machine) { q = Of(m, id) })
	return q
}

// requestIDs returns the IDs of the requests of which a job is left, in the order of submission.
func requestIDs(m *coordinator.Machine) (out []transport.RunID) {
	seen := map[transport.RunID]bool{}
	for _, job := range m.Runs() {
		if id := task.RunOf(transport.RunID(job)); id != transport.RunID(job) && !seen[id] {
			seen[id] = true
			out = append(out, id)
		}
	}
	return out
}

// Exists reports whether the request has a plan, and has not been removed.
func (q Request) Exists() bool { return q.Plan.Exists() && !q.removed }

// LacksRun reports whether the request exists and its ID still stands for its plan.
func (q Request) LacksRun() bool { return q.Exists() && !q.Run.Exists() }

// Subject returns what the request's ID stands for.
func (q Request) Subject() Member {
	if q.Run.Exists() {
		return q.Run
	}
	return q.Plan
}

// Current returns the job that a plan or a review is waiting for, preferably one that has a worker, or else itself.
func (q Request) Current(planner Member) Member {
	out := planner
	for _, job := range q.jobs {
		if planner.IsRunning() && job.IsRunning() && (out.ID == planner.ID || job.Leases > out.Leases) {
			out = job
		}
	}
	return out
}

// Entry is an entry of the lists that users see.
type Entry struct {
	ID      coordinator.RunID // of a run, of a job that belongs to no request, or of the plan of a request that lacks a run
	Request Request           // without a plan if there is none
}

// List returns one entry for each request and each other run, in the order of submission.
func List(m *coordinator.Machine) (out []Entry) {
	for _, id := range m.Runs() {
		q := Of(m, task.RunOf(transport.RunID(id)))
		switch {
		case q.ID == transport.RunID(id) && !q.Exists():
			out = append(out, Entry{ID: id})
		case q.Exists() && q.Plan.ID == transport.RunID(id):
			out = append(out, Entry{coordinator.RunID(q.Subject().ID), q})
		}
	}
	return out
}
