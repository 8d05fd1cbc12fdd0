package requests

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
func (v View) ownCommandID(run transport.RunID, mark string) coordinator.CommandID {
	var earlier int
	v(func(m *coordinator.Machine) { earlier = len(m.Controls(coordinator.RunID(run))) })
	return coordinator.CommandID(binary.LittleEndian.AppendUint64([]byte(mark), uint64(earlier)))
}

// OwnStop returns the leader's command to stop a run now. Its ID begins with a mark of 8 bytes.
func OwnStop(view View, run transport.RunID, mark string) *coordinator.Stop {
	return &coordinator.Stop{ID: view.ownCommandID(run, mark), Run: coordinator.RunID(run), At: coordinator.AtOnce}
}

// stopPaused replaces a pause by a user's Stop, which no client resumes by attaching. The state machine stops only what is
// running, so the run is resumed first. If the leader fails in between, the user's command is repeated, or the run pauses again.
func (r *Service) stopPaused(ctx context.Context, run transport.RunID, m *transport.Stop) (transport.Message, error) {
	resume := &coordinator.Resume{ID: r.leader.View.ownCommandID(run, unpauseMark), Run: coordinator.RunID(run)}
	r.leader.View(func(machine *coordinator.Machine) { resume.Allowed = machine.MillisLeft(resume.Run) })
	if _, err := r.leader.Propose(ctx, resume); err != nil {
		return nil, err
	}
	return r.leader.Control(ctx, run, m.Reason, m.Command, &coordinator.Stop{ID: CommandID(m.Command), Run: resume.Run, At: coordinator.AtOnce})
}

// isPaused reports whether a run is stopped because no client was attached.
func isPaused(m *coordinator.Machine, x Member) bool {
	controls := m.Controls(coordinator.RunID(x.ID))
	if x.Status != coordinator.Stopped || x.Over > 0 || len(controls) == 0 {
		return false
	}
	return bytes.HasPrefix(controls[len(controls)-1][:], []byte(pauseMark))
}

// PauseOf returns how long a request goes on without a client, or 0 if there is no limit.
func PauseOf(terms task.Link) time.Duration {
	if terms.PauseMillis <= 0 {
		return 0
	}
	return max(time.Duration(terms.PauseMillis)*time.Millisecond, task.MinPause)
}

// Attach records that a client waits for a request. A pause that is under way is complete when it returns.
func (r *Service) Attach(id transport.RunID) {
	_, _ = r.changeRequest(id, func(Request) (transport.Message, error) {
		r.attach(id)
		return nil, nil
	})
}

func (r *Service) attach(id transport.RunID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.attached[id] = time.Now()
}

// detachedFor returns how long an active request has had no client, at most since this leader first saw it active.
func (r *Service) detachedFor(id transport.RunID) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attached[id].IsZero() {
		r.attached[id] = time.Now()
	}
	return time.Since(r.attached[id])
}

// pauseIfDetached stops a request's run, or its plan if it has none, once it has had no client for its time.
func (r *Service) pauseIfDetached(ctx context.Context, q Request, terms task.Link) error {
	subject, pause := q.Subject(), PauseOf(terms)
	if pause == 0 || !subject.IsRunning() || subject.Stopping || r.detachedFor(q.ID) < pause {
		return nil
	}
	out, err := r.leader.Pause(ctx, q.ID, OwnStop(r.leader.View, subject.ID, pauseMark), pause)
	if err == nil && out.Code == coordinator.OK {
		r.attach(q.ID) // in case it is resumed before the next look
	}
	return err
}
