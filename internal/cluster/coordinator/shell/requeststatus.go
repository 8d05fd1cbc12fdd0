package shell

// This file reports on requests. Until a request has a run, it appears as a run in warmup whose phase is its stage.

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// planState returns the state of a request that lacks a run, in the terms that clients of all versions know.
func planState(q requests.Request) transport.RunState {
	if q.Plan.Status == coordinator.Done { // its outcome says why it submitted no run
		return transport.Failed
	}
	return progressState(q.Current(q.Plan).Progress)
}

// planStatus is runStatus for a request that lacks a run.
func (d *statusService) planStatus(ctx context.Context, q requests.Request) (*transport.RunStatus, error) {
	reply, err := d.runStatus(ctx, q.Plan.ID)
	if transport.KindOf(err) == transport.NotFound { // the request is read again
		err = transport.Errorf(transport.Unavailable, "coordinator", "job %s has just been removed", q.Plan.ID)
	}
	if err != nil {
		return nil, err
	}
	out := reply.(*transport.RunStatus)
	out.Run, out.State = q.ID, planState(q)
	out.Phase, out.Notice = d.stage(ctx, q, q.Plan)
	switch {
	case q.Paused:
		out.Notice = d.pausedNotice(ctx, q)
	case q.Plan.Status == coordinator.Stopped:
		out.Notice = "it was stopped while it was being planned: drey resume continues it"
	case out.State == transport.Failed:
		outcome, err := d.outcome(ctx, q.Plan)
		if err != nil {
			return nil, err
		}
		out.Error = clipped(cmp.Or(outcome.Error, "its plan has submitted no run"), coordinator.MaxReason)
	}
	return out, nil
}

// pausedNotice explains a pause.
func (d *statusService) pausedNotice(ctx context.Context, q requests.Request) string {
	request, err := d.catalog.submission(ctx, q.Plan.ID)
	if err != nil {
		return ""
	}
	remedy := "drey resume continues it"
	if request.link.Key != "" {
		remedy = "the same command continues it, and so does drey resume"
	}
	return "paused, since no client was attached for " + Span(requests.PauseOf(request.link)) + ": " + remedy
}

// stage returns what an active plan or review is doing, and the notice of the job that it waits for.
func (d *statusService) stage(ctx context.Context, q requests.Request, planner requests.Member) (phase, notice string) {
	if !planner.IsRunning() {
		return "", ""
	}
	job := q.Current(planner)
	if reply, err := d.runStatus(ctx, job.ID); err == nil && !reply.(*transport.RunStatus).State.Ended() {
		notice = reply.(*transport.RunStatus).Notice
	}
	if job.Leases == 0 && job.ID == planner.ID { // displays show the state, waiting
		return "", notice
	}
	if job.ID == planner.ID {
		phase = d.requests.Report(planner.ID).Stage
	}
	if s, err := d.catalog.submission(ctx, job.ID); err == nil {
		phase = cmp.Or(phase, task.KindOf(s.manifest).Phase())
	}
	return clipped(phase, transport.MaxName), notice
}

// clipped returns at most n bytes of a text.
func clipped(text string, n int) string { return strings.ToValidUTF8(text[:min(len(text), n)], "") }

// requestStatus answers a transport.Status that asks for a request's state.
func (d *statusService) requestStatus(ctx context.Context, m *transport.Status) (transport.Message, error) {
	if m.Attached { // a pause that is under way shows in the reply
		d.requests.Attach(m.Run)
	}
	q := requests.In(d.view, m.Run)
	reply, err := d.statusOf(ctx, q)
	if err != nil || !q.Exists() {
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
func (d *statusService) statusOf(ctx context.Context, q requests.Request) (transport.Message, error) {
	if q.LacksRun() {
		return d.planStatus(ctx, q)
	}
	reply, err := d.runStatus(ctx, q.ID)
	if s, ok := reply.(*transport.RunStatus); ok && q.Paused && s.State == transport.Stopped {
		s.Notice = d.pausedNotice(ctx, q)
	}
	return reply, err
}

// broadcast publishes the status of a run or a job and, if that is a plan, of its request.
func (d *statusService) broadcast(ctx context.Context, id transport.RunID) {
	q := requests.In(d.view, task.RunOf(id))
	if q.ID != id {
		if status, err := d.runStatus(ctx, id); err == nil {
			d.out.put(status.(*transport.RunStatus))
		}
	}
	if q.ID == id || (q.LacksRun() && q.Plan.ID == id) {
		if status, err := d.statusOf(ctx, q); err == nil {
			d.out.put(status.(*transport.RunStatus))
		}
	}
}

// stateOf returns what a client learns of a request.
func (d *statusService) stateOf(ctx context.Context, q requests.Request) (*task.State, error) {
	request, err := d.catalog.submission(ctx, q.Plan.ID)
	if err != nil {
		return nil, err
	}
	state := &task.State{
		Key:      request.link.Key,
		Pause:    requests.PauseOf(request.link),
		Objects:  append([]transport.Object{request.manifest.Program}, request.manifest.Columns...),
		Planning: q.Plan.IsRunning(),
		HasRun:   q.Run.Exists(),
		Paused:   q.Paused,
		Report:   d.requests.Report(q.Plan.ID),
	}
	if !state.Planning {
		outcome, err := d.outcome(ctx, q.Plan)
		if err != nil {
			return nil, err
		}
		state.Report = task.Report{Notes: outcome.Notes}
	}
	if len(state.Notes) > task.MaxNotes {
		state.Notes = nil
	}
	review, isDue, err := q.Review(ctx, d.catalog.lookUp)
	switch {
	case err != nil || !isDue:
	case !review.Exists() || review.IsRunning():
		state.Checking = true
		_, state.ChecksNotice = d.stage(ctx, q, review)
		state.ChecksDelayed = q.Current(review).Leases == 0 && !d.streamsRows(ctx, q.ID)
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
func (d *statusService) addRequests(ctx context.Context, out *transport.RunList, entries []requests.Entry, m *transport.Runs) {
	room := stallBytes
	for _, x := range entries {
		q, notice := x.Request, ""
		switch {
		case q.Paused:
			notice = d.pausedNotice(ctx, q)
		case q.LacksRun() && q.Plan.IsRunning():
			if phase, _ := d.stage(ctx, q, q.Plan); m.Phases && phase != "" && len(out.Phases) < listedPhases {
				out.Phases = append(out.Phases, transport.RunPhase{Run: q.ID, Text: phase})
			}
			notice = d.stalls.noticeOf(q.Current(q.Plan).ID)
		case q.LacksRun() && planState(q) == transport.Failed:
			if status, err := d.planStatus(ctx, q); err == nil {
				firstLine, _, _ := strings.Cut(status.Error, "\n")
				notice = shortened(firstLine, maxNotice)
			}
		case q.LacksRun():
			notice = d.waitedTooLong(ctx, q.Plan.ID)
		}
		if room -= len(notice); m.Stalls && notice != "" && room > 0 {
			out.Stalls = append(out.Stalls, transport.RunStall{Run: q.ID, Notice: notice})
		}
	}
}

// outcome returns the result of a plan or a review that has ended. It makes one up for a job that has none.
func (d *statusService) outcome(ctx context.Context, planner requests.Member) (*task.Outcome, error) {
	switch planner.Status {
	case coordinator.Failed:
		return &task.Outcome{Error: planner.Reason}, nil
	case coordinator.Stopped:
		return &task.Outcome{Error: cmp.Or(d.waitedTooLong(ctx, planner.ID), "job "+string(planner.ID)+" was stopped")}, nil
	}
	if out, ok := d.outcomes.Load(planner.ID); ok {
		return out.(*task.Outcome), nil
	}
	out, lost, err := d.catalog.readOutcome(ctx, d.sink, planner.ID)
	if err == nil && !lost {
		d.outcomes.Store(planner.ID, out)
	}
	return out, err
}

// readOutcome returns the result of a plan or a review that is done, or makes one up if that is lost.
func (b *catalog) readOutcome(ctx context.Context, from *sink.Sink, job transport.RunID) (out *task.Outcome, lost bool, err error) {
	blocks := b.Lineage(job, 0, 0)
	if len(blocks) == 0 { // the request is read again
		return nil, false, transport.Errorf(transport.Unavailable, "coordinator", "job %s has just been removed", job)
	}
	block, err := from.State(ctx, b, job, 0, blocks[0])
	if err == nil {
		out, err = task.ReadOutcome(block)
	}
	if transport.KindOf(err) == transport.Unavailable || ctx.Err() != nil {
		return nil, false, cmp.Or(err, ctx.Err())
	}
	if err != nil {
		return &task.Outcome{Error: "the result of job " + string(job) + " is lost: " + err.Error()}, true, nil
	}
	return out, false, nil
}

// Checks implements sink.Reviewed.
func (s *Shell) Checks(ctx context.Context, run transport.RunID) (*store.Run, error) {
	checks, _, err := s.Review(ctx, run)
	return checks, err
}

// Review implements sink.Reviews. The checks stay in the review's block, which is replicated as the draws are.
func (s *Shell) Review(ctx context.Context, run transport.RunID) (checks *store.Run, pending bool, err error) {
	review, isDue, err := requests.In(s.cfg.Machine.View, run).Review(ctx, s.lookUp)
	if err != nil || !isDue || review.Status != coordinator.Done {
		return nil, isDue && (!review.Exists() || review.IsRunning()), err
	}
	outcome, _, err := s.readOutcome(ctx, s.cfg.Sink, review.ID)
	if err != nil {
		return nil, false, err
	}
	return outcome.Checks, false, nil
}
