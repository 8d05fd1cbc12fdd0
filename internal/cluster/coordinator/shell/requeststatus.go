package shell

// This file reports on requests. Until a request has a run, it appears as a run in warmup whose phase is its stage.

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/transport"
)

// planStatus is runStatus for a request that lacks a run.
func (d *statusService) planStatus(ctx context.Context, q userRequest) (*transport.RunStatus, error) {
	reply, err := d.runStatus(ctx, q.plan.id)
	if transport.KindOf(err) == transport.NotFound { // the request is read again
		err = transport.Errorf(transport.Unavailable, "coordinator", "job %s has just been removed", q.plan.id)
	}
	if err != nil {
		return nil, err
	}
	out := reply.(*transport.RunStatus)
	out.Run, out.State = q.id, q.planState()
	out.Phase, out.Notice = d.stage(ctx, q, q.plan)
	switch {
	case q.paused:
		out.Notice = d.pausedNotice(ctx, q)
	case q.plan.Status == coordinator.Stopped:
		out.Notice = "it was stopped while it was being planned: drey resume continues it"
	case out.State == transport.Failed:
		outcome, err := d.outcome(ctx, q.plan)
		if err != nil {
			return nil, err
		}
		out.Error = clipped(cmp.Or(outcome.Error, "its plan has submitted no run"), coordinator.MaxReason)
	}
	return out, nil
}

// stage returns what an active plan or review is doing, and the notice of the job that it waits for.
func (d *statusService) stage(ctx context.Context, q userRequest, planner member) (phase, notice string) {
	if !planner.isRunning() {
		return "", ""
	}
	job := q.current(planner)
	if reply, err := d.runStatus(ctx, job.id); err == nil && !reply.(*transport.RunStatus).State.Ended() {
		notice = reply.(*transport.RunStatus).Notice
	}
	if job.Leases == 0 && job.id == planner.id { // displays show the state, waiting
		return "", notice
	}
	if job.id == planner.id {
		phase = d.requests.reportOf(planner.id).Stage
	}
	if s, err := d.catalog.submission(ctx, job.id); err == nil {
		phase = cmp.Or(phase, task.KindOf(s.manifest).Phase())
	}
	return clipped(phase, transport.MaxName), notice
}

func (s *requestService) reportOf(planner transport.RunID) task.Report {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reports[planner]
}

// clipped returns at most n bytes of a text.
func clipped(text string, n int) string { return strings.ToValidUTF8(text[:min(len(text), n)], "") }

// requestStatus answers a transport.Status that asks for a request's state.
func (d *statusService) requestStatus(ctx context.Context, m *transport.Status) (transport.Message, error) {
	if m.Attached && requestIn(d.view, m.Run).exists() {
		d.requests.changes.Lock() // a pause that is under way shows in the reply
		d.requests.attach(m.Run)
		d.requests.changes.Unlock()
	}
	q := requestIn(d.view, m.Run)
	reply, err := d.statusOf(ctx, q)
	if err != nil || !q.exists() {
		return reply, err
	}
	state, err := d.stateOf(ctx, q)
	if err != nil {
		return nil, err
	}
	out := reply.(*transport.RunStatus)
	out.Parameters, out.Chains, out.Leases, out.Late = nil, nil, nil, nil
	out.Names, out.Points, out.Places, out.Suspects = nil, nil, nil, nil
	out.Request, err = json.Marshal(state)
	return out, err
}

// statusOf returns the status of what a request's ID stands for, or of the other run that has this ID.
func (d *statusService) statusOf(ctx context.Context, q userRequest) (transport.Message, error) {
	if q.lacksRun() {
		return d.planStatus(ctx, q)
	}
	reply, err := d.runStatus(ctx, q.id)
	if s, ok := reply.(*transport.RunStatus); ok && q.paused && s.State == transport.Stopped {
		s.Notice = d.pausedNotice(ctx, q)
	}
	return reply, err
}

// broadcast publishes the status of a run or a job and, if that is a plan, of its request.
func (d *statusService) broadcast(ctx context.Context, id transport.RunID) {
	q := requestIn(d.view, task.RunOf(id))
	if q.id != id {
		if status, err := d.runStatus(ctx, id); err == nil {
			d.out.put(status.(*transport.RunStatus))
		}
	}
	if q.id == id || (q.lacksRun() && q.plan.id == id) {
		if status, err := d.statusOf(ctx, q); err == nil {
			d.out.put(status.(*transport.RunStatus))
		}
	}
}

// stateOf returns what a client learns of a request.
func (d *statusService) stateOf(ctx context.Context, q userRequest) (*task.State, error) {
	request, err := d.catalog.submission(ctx, q.plan.id)
	if err != nil {
		return nil, err
	}
	state := &task.State{
		Key:      request.link.Key,
		Pause:    pauseOf(request.link),
		Objects:  append([]transport.Object{request.manifest.Program}, request.manifest.Columns...),
		Planning: q.plan.isRunning(),
		HasRun:   q.run.exists(),
		Paused:   q.paused,
		Report:   d.requests.reportOf(q.plan.id),
	}
	if !state.Planning {
		outcome, err := d.outcome(ctx, q.plan)
		if err != nil {
			return nil, err
		}
		state.Report = task.Report{Notes: outcome.Notes}
	}
	if len(state.Notes) > task.MaxNotes {
		state.Notes = nil
	}
	review, isDue, err := d.catalog.reviewOf(ctx, q, request.link)
	switch {
	case err != nil || !isDue:
	case !review.exists() || review.isRunning():
		state.Checking = true
		_, state.ChecksNotice = d.stage(ctx, q, review)
		state.ChecksDelayed = q.current(review).Leases == 0 && !d.streamsRows(ctx, q.id)
	default:
		var outcome *task.Outcome
		if outcome, err = d.outcome(ctx, review); err == nil {
			state.ChecksError = clipped(outcome.Error, coordinator.MaxReason)
		}
	}
	return state, err
}

// streamsRows reports whether a run has no copy of its data.
func (d *statusService) streamsRows(ctx context.Context, run transport.RunID) bool {
	s, err := d.catalog.submission(ctx, run)
	return err == nil && about(s.manifest).Settings.StreamRows == settings.Yes
}

// addRequests adds to a list the phases of the requests that lack a run, what those wait for or why they have failed,
// and why runs are paused.
func (d *statusService) addRequests(ctx context.Context, out *transport.RunList, entries []listedRun, m *transport.Runs) {
	room := stallBytes
	for _, x := range entries {
		q, notice := x.request, ""
		switch {
		case q.paused:
			notice = d.pausedNotice(ctx, q)
		case q.lacksRun() && q.plan.isRunning():
			if phase, _ := d.stage(ctx, q, q.plan); m.Phases && phase != "" && len(out.Phases) < listedPhases {
				out.Phases = append(out.Phases, transport.RunPhase{Run: q.id, Text: phase})
			}
			notice = d.stalls.noticeOf(q.current(q.plan).id)
		case q.lacksRun() && q.planState() == transport.Failed:
			if status, err := d.planStatus(ctx, q); err == nil {
				firstLine, _, _ := strings.Cut(status.Error, "\n")
				notice = shortened(firstLine, maxNotice)
			}
		case q.lacksRun():
			notice = d.waitedTooLong(ctx, q.plan.id)
		}
		if room -= len(notice); m.Stalls && notice != "" && room > 0 {
			out.Stalls = append(out.Stalls, transport.RunStall{Run: q.id, Notice: notice})
		}
	}
}
