package shell

// This file accepts requests, and applies users' commands to those that have no run yet.

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// submitLinked answers a client that submits a request, or the run of a request that it has planned itself.
func (r *leaderTerm) submitLinked(ctx context.Context, s *submission) (transport.Message, error) {
	kind := task.KindOf(s.manifest)
	switch {
	case len(s.link.Origin) > 0 || kind == task.Review: // its signature may have been copied from another's request
		return nil, transport.Errorf(transport.Refused, "submit", "only the worker that plans a request may derive a run from it")
	case kind == "":
		return r.submitPlanned(ctx, s)
	case kind != task.Plan || s.link.Format < 1 || s.link.Format > task.RequestFormat:
		return nil, transport.Errorf(transport.Invalid, "submit", "this coordinator reads no request of format %d: upgrade it", s.link.Format)
	case len(s.link.Key) > task.MaxKey:
		return nil, transport.Errorf(transport.Invalid, "submit", "the key has %d bytes, at most %d", len(s.link.Key), task.MaxKey)
	}
	reply := &transport.Submitted{}
	err := r.admit(ctx, s, func() error {
		r.requests.changes.Lock()
		defer r.requests.changes.Unlock()
		q, err := r.requestFor(ctx, s)
		if err != nil {
			return err
		}
		reply.Run = q.id
		if !q.exists() {
			return r.create(ctx, task.PlanID(q.id, 1), s)
		}
		first, err := r.catalog.submission(ctx, q.plan.id)
		reply.Existed = err == nil && first.submit.Command != s.submit.Command
		return err
	})
	return reply, err
}

// requestFor returns the request that a submission repeats, or else one that has only the ID to use.
func (r *leaderTerm) requestFor(ctx context.Context, s *submission) (userRequest, error) {
	if s.link.Key == "" {
		return requestIn(r.view, runID(s.submit)), nil
	}
	var ids []transport.RunID
	r.view(func(m *coordinator.Machine) { ids = requestIDs(m) })
	for _, id := range ids {
		q := requestIn(r.view, id)
		if !q.exists() {
			continue
		}
		other, err := r.catalog.submission(ctx, q.plan.id)
		if transport.KindOf(err) == transport.Unavailable {
			return q, err
		}
		if err == nil && other.link.Key == s.link.Key && other.owner() == s.owner() {
			return q, nil
		}
	}
	// A leader that has lost its place may still have proposed this key. The ID depends on nothing else, so the state
	// machine admits only one of the two.
	var id transport.RunID
	r.view(func(m *coordinator.Machine) {
		named := func(digest string) transport.RunID { return transport.RunID(labelOf(s.link.Key) + "-" + digest) }
		id = named(firstDigest(s.owner()+"\x00"+s.link.Key, func(digest string) bool {
			return !isTaken(m, named(digest)) && !isTaken(m, task.PlanID(named(digest), 1))
		}))
	})
	return userRequest{id: id}, nil
}

// owner identifies the user to whom a key belongs. Those who share a certificate have keys of their own.
func (s *submission) owner() string { return s.submit.Command.Party.Name() + "\x00" + s.by }

// firstDigest returns the first of a text's digests that suits. The ID of a removed run is never used again, so the next
// run of the same key, or job of the same arguments, takes the next digest.
func firstDigest(text string, suits func(digest string) bool) string {
	for n := 0; ; n++ {
		sum := sha256.Sum256(fmt.Appendf(nil, "%d\x00%s", n, text))
		if digest := hex.EncodeToString(sum[:idBytes]); suits(digest) {
			return digest
		}
	}
}

// isTaken reports whether a run exists or has existed.
func isTaken(m *coordinator.Machine, id transport.RunID) bool {
	return m.Manifest(coordinator.RunID(id)) != nil || m.WasRemoved(coordinator.RunID(id))
}

// submitPlanned starts the run of a request whose owner has planned it, and stops the worker's plan.
func (r *leaderTerm) submitPlanned(ctx context.Context, s *submission) (transport.Message, error) {
	id, by := s.link.Run, s.submit.Command
	if err := r.MayChange(by.Party, id); err != nil {
		return nil, err
	}
	err := r.admit(ctx, s, func() error {
		r.requests.changes.Lock()
		defer r.requests.changes.Unlock()
		q := requestIn(r.view, id)
		if !q.exists() {
			return transport.Errorf(transport.Invalid, "submit", "there is no request %s: it may have been removed", id)
		}
		if q.run.exists() {
			return nil
		}
		request, err := r.catalog.submission(ctx, q.plan.id)
		if err != nil {
			return err
		}
		s.submit.Command = request.submit.Command // it names the owner
		if err := r.create(ctx, id, s); err != nil {
			return err
		}
		_, err = r.proposer.propose(ctx, &coordinator.Stop{ID: commandID(by), Run: coordinator.RunID(q.plan.id), At: coordinator.AtOnce})
		return err
	})
	return &transport.Submitted{Run: id}, err
}

// commandRequest applies a user's command to the request that it names. It returns neither a reply nor an error if the
// command is to be applied as to any run.
func (r *leaderTerm) commandRequest(ctx context.Context, m transport.Sealed) (transport.Message, error) {
	switch m := m.(type) {
	case *transport.Stop:
		return r.changeRequest(m.Run, func(q userRequest) (transport.Message, error) { return r.stopRequest(ctx, q, m) })
	case *transport.Resume:
		return r.changeRequest(m.Run, func(q userRequest) (transport.Message, error) { return r.resumeRequest(ctx, q, m) })
	case *transport.Remove:
		return r.removeRequest(ctx, m)
	case *transport.Extend:
		return nil, requireRun(requestIn(r.view, m.Run))
	case *transport.Pull:
		return nil, requireRun(requestIn(r.view, m.Run))
	case *transport.ReadFile:
		return nil, requireRun(requestIn(r.view, m.Run))
	}
	return nil, nil
}

// changeRequest calls f with a request, if it exists, while nothing else changes it.
func (r *leaderTerm) changeRequest(id transport.RunID, f func(userRequest) (transport.Message, error)) (transport.Message, error) {
	if !requestIn(r.view, id).exists() { // other runs need not wait
		return nil, nil
	}
	r.requests.changes.Lock()
	defer r.requests.changes.Unlock()
	if q := requestIn(r.view, id); q.exists() {
		return f(q)
	}
	return nil, nil
}

// requireRun returns an error if a request has no draws because it has no run.
func requireRun(q userRequest) error {
	switch {
	case !q.lacksRun():
		return nil
	case q.plan.isRunning():
		return transport.Errorf(transport.Invalid, "", "run %s has no draws yet: it is still being planned (drey watch follows it)", q.id)
	case q.plan.Status == coordinator.Stopped:
		return transport.Errorf(transport.Invalid, "", "run %s has no draws: it was stopped while it was being planned (drey resume continues it)", q.id)
	}
	return transport.Errorf(transport.Invalid, "", "run %s has no draws: its plan failed (drey watch says why, and drey resume tries again)", q.id)
}

// stopRequest stops a plan that has submitted no run, a paused run, or the review of a run that has ended.
func (r *leaderTerm) stopRequest(ctx context.Context, q userRequest, m *transport.Stop) (transport.Message, error) {
	if q.paused && !r.wasApplied(q.subject().id, m.Command) {
		return r.stopPaused(ctx, q.subject().id, m)
	}
	job := q.plan
	if q.run.exists() {
		i := slices.IndexFunc(q.reviews, member.isRunning)
		if i < 0 || q.run.isRunning() || r.wasApplied(q.id, m.Command) { // a repeated command spares the checks
			return nil, nil
		}
		job = q.reviews[i]
	}
	reply, err := r.control(ctx, job.id, m.Reason, m.Command, &coordinator.Stop{ID: commandID(m.Command), Run: coordinator.RunID(job.id), At: coordinator.AtOnce})
	if transport.KindOf(err) == transport.Invalid && q.lacksRun() {
		err = transport.Errorf(transport.Invalid, "coordinator", "run %s is %s: there is nothing to stop", q.id, q.planState())
	}
	return reply, err
}

func (r *leaderTerm) wasApplied(run transport.RunID, c transport.Command) (was bool) {
	r.view(func(m *coordinator.Machine) { was = slices.Contains(m.Controls(coordinator.RunID(run)), commandID(c)) })
	return was
}

// resumeRequest continues or repeats a plan that has submitted no run, or continues a paused run within its time limit.
func (r *leaderTerm) resumeRequest(ctx context.Context, q userRequest, m *transport.Resume) (transport.Message, error) {
	resume := &coordinator.Resume{ID: commandID(m.Command), Run: coordinator.RunID(q.subject().id)}
	switch {
	case q.run.exists() && (!q.paused || m.AllowedMillis > 0):
		return nil, nil
	case q.run.exists():
		r.view(func(machine *coordinator.Machine) { resume.Allowed = machine.MillisLeft(resume.Run) })
	case m.AllowedMillis > 0:
		return nil, transport.Errorf(transport.Invalid, "", "run %s has not been planned, so it keeps the time limit of its request: resume it without one", q.id)
	case q.plan.isRunning():
		return &transport.Done{}, nil
	case q.plan.Status == coordinator.Done:
		request, err := r.catalog.submission(ctx, q.plan.id)
		if err != nil {
			return nil, err
		}
		return &transport.Done{}, r.create(ctx, task.PlanID(q.id, task.AttemptOf(q.plan.id)+1), request)
	}
	return r.control(ctx, q.subject().id, "", m.Command, resume)
}

// removeRequest removes a request with its run and all of its jobs.
func (r *leaderTerm) removeRequest(ctx context.Context, m *transport.Remove) (transport.Message, error) {
	var gone []coordinator.RunID
	reply, err := r.changeRequest(m.Run, func(q userRequest) (transport.Message, error) {
		if q.subject().isRunning() && !m.Force {
			return nil, transport.Errorf(transport.Invalid, "coordinator", "run %s goes on: stop it first, or force its removal", q.id)
		}
		// Whatever is left after the plans and the run is removed by any leader's upkeep.
		for _, x := range slices.Concat(q.superseded, []member{q.subject(), q.plan}, q.reviews, q.jobs) {
			if err := r.removeMember(ctx, x); err != nil {
				return nil, err
			}
			gone = append(gone, coordinator.RunID(x.id))
		}
		r.out.event(transport.NoRun, "run removed", "removed", string(q.id), "by", string(m.Command.Party))
		return &transport.Done{}, nil
	})
	r.storage.awaitCleanups(ctx, gone...)
	if reply == nil && err == nil {
		r.view(func(machine *coordinator.Machine) {
			if wasRequest(machine, m.Run) { // the command is repeated
				reply = &transport.Done{}
			}
		})
	}
	return reply, err
}

// wasRequest reports whether an ID is that of a request that has been removed.
func wasRequest(m *coordinator.Machine, id transport.RunID) bool {
	return m.Manifest(coordinator.RunID(id)) == nil && !requestOf(m, id).exists() && m.WasRemoved(coordinator.RunID(task.PlanID(id, 1)))
}

func (r *leaderTerm) removeMember(ctx context.Context, x member) error {
	_, err := r.proposer.propose(ctx, &coordinator.Remove{Run: coordinator.RunID(x.id), Force: true})
	return err
}
