package shell

// This file pauses the requests to which no client is attached. A pause is an ordinary Stop. The state machine keeps the ID
// of that command, by which any leader tells it from a user's.

import (
	"bytes"
	"context"
	"encoding/binary"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// The first halves of the IDs of the leader's own commands. Those of users are digests.
const (
	pauseMark   = "detached"
	unpauseMark = "unpaused" // the Resume before a user's Stop
	orphanMark  = "orphaned" // a job whose planner has ended
)

// ownCommandID returns the ID of the leader's next command for a run.
func (r *leaderTerm) ownCommandID(run transport.RunID, mark string) coordinator.CommandID {
	var earlier int
	r.view(func(m *coordinator.Machine) { earlier = len(m.Controls(coordinator.RunID(run))) })
	return coordinator.CommandID(binary.LittleEndian.AppendUint64([]byte(mark), uint64(earlier)))
}

// ownStop returns the leader's command to stop a run now.
func (r *leaderTerm) ownStop(run transport.RunID, mark string) *coordinator.Stop {
	return &coordinator.Stop{ID: r.ownCommandID(run, mark), Run: coordinator.RunID(run), At: coordinator.AtOnce}
}

// stopPaused replaces a pause by a user's Stop, which no client resumes by attaching. The state machine stops only what is
// running, so the run is resumed first. If the leader fails in between, the user's command is repeated, or the run pauses again.
func (r *leaderTerm) stopPaused(ctx context.Context, run transport.RunID, m *transport.Stop) (transport.Message, error) {
	resume := &coordinator.Resume{ID: r.ownCommandID(run, unpauseMark), Run: coordinator.RunID(run)}
	r.view(func(machine *coordinator.Machine) { resume.Allowed = machine.MillisLeft(resume.Run) })
	out, err := r.proposer.apply(ctx, resume)
	r.perform(ctx, out.Actions)
	if err != nil || out.Code != coordinator.OK {
		return done(out, err, run)
	}
	return r.control(ctx, run, m.Reason, m.Command, &coordinator.Stop{ID: commandID(m.Command), Run: resume.Run, At: coordinator.AtOnce})
}

// isPaused reports whether a run is stopped because no client was attached.
func isPaused(m *coordinator.Machine, x member) bool {
	controls := m.Controls(coordinator.RunID(x.id))
	if x.Status != coordinator.Stopped || x.Over > 0 || len(controls) == 0 {
		return false
	}
	return bytes.HasPrefix(controls[len(controls)-1][:], []byte(pauseMark))
}

// pauseOf returns how long a request goes on without a client, or 0 if there is no limit.
func pauseOf(terms task.Link) time.Duration {
	if terms.PauseMillis <= 0 {
		return 0
	}
	return max(time.Duration(terms.PauseMillis)*time.Millisecond, task.MinPause)
}

// attach records that a client waits for a request.
func (s *requestService) attach(id transport.RunID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attached[id] = time.Now()
}

// detachedFor returns how long an active request has had no client, at most since this leader first saw it active.
func (s *requestService) detachedFor(id transport.RunID) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.attached[id].IsZero() {
		s.attached[id] = time.Now()
	}
	return time.Since(s.attached[id])
}

// pauseIfDetached stops a request's run, or its plan if it has none, once it has had no client for its time.
func (r *leaderTerm) pauseIfDetached(ctx context.Context, q userRequest, terms task.Link) error {
	subject, pause := q.subject(), pauseOf(terms)
	if pause == 0 || !subject.isRunning() || subject.Stopping || r.requests.detachedFor(q.id) < pause {
		return nil
	}
	out, err := r.proposer.apply(ctx, r.ownStop(subject.id, pauseMark))
	if err == nil && out.Code == coordinator.OK {
		r.decider.cancel(coordinator.RunID(subject.id))
		r.out.event(q.id, "run paused", "reason", "no client was attached for "+Span(pause))
		r.requests.attach(q.id) // in case it is resumed before the next look
	}
	r.perform(ctx, out.Actions)
	return err
}

// pausedNotice explains a pause.
func (d *statusService) pausedNotice(ctx context.Context, q userRequest) string {
	request, err := d.catalog.submission(ctx, q.plan.id)
	if err != nil {
		return ""
	}
	remedy := "drey resume continues it"
	if request.link.Key != "" {
		remedy = "the same command continues it, and so does drey resume"
	}
	return "paused, since no client was attached for " + Span(pauseOf(request.link)) + ": " + remedy
}
