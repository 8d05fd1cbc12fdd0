package requests

// This file accepts requests, and applies users' commands to those that have no run yet.

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Submit answers a client that submits a request, or the run of a request that it has planned itself.
func (r *Service) Submit(ctx context.Context, s *Submission) (transport.Message, error) {
	kind := task.KindOf(s.Manifest)
	switch {
	case len(s.Link.Origin) > 0 || kind == task.Review: // its signature may have been copied from another's request
		return nil, transport.Errorf(transport.Refused, "submit", "only the worker that plans a request may derive a run from it")
	case kind == "":
		return r.submitPlanned(ctx, s)
	case kind != task.Plan || s.Link.Format < 1 || s.Link.Format > task.RequestFormat:
		return nil, transport.Errorf(transport.Invalid, "submit", "this coordinator reads no request of format %d: upgrade it", s.Link.Format)
	case len(s.Link.Key) > task.MaxKey:
		return nil, transport.Errorf(transport.Invalid, "submit", "the key has %d bytes, at most %d", len(s.Link.Key), task.MaxKey)
	}
	reply := &transport.Submitted{}
	err := r.leader.Admit(ctx, s, func() error {
		r.changes.Lock()
		defer r.changes.Unlock()
		q, err := r.requestFor(ctx, s)
		if err != nil {
			return err
		}
		reply.Run = q.ID
		if !q.Exists() {
			return r.leader.Create(ctx, task.PlanID(q.ID, 1), s)
		}
		first, err := r.leader.Submission(ctx, q.Plan.ID)
		reply.Existed = err == nil && first.Submit.Command != s.Submit.Command
		return err
	})
	return reply, err
}

// requestFor returns the request that a submission repeats, or else one that has only the ID to use.
func (r *Service) requestFor(ctx context.Context, s *Submission) (Request, error) {
	if s.Link.Key == "" {
		return In(r.leader.View, RunID(s.Submit)), nil
	}
	var ids []transport.RunID
	r.leader.View(func(m *coordinator.Machine) { ids = requestIDs(m) })
	for _, id := range ids {
		q := In(r.leader.View, id)
		if !q.Exists() {
			continue
		}
		other, err := r.leader.Submission(ctx, q.Plan.ID)
		if transport.KindOf(err) == transport.Unavailable {
			return q, err
		}
		if err == nil && other.Link.Key == s.Link.Key && other.owner() == s.owner() {
			return q, nil
		}
	}
	// A leader that has lost its place may still have proposed this key. The ID depends on nothing else, so the state
	// machine admits only one of the two.
	var id transport.RunID
	r.leader.View(func(m *coordinator.Machine) {
		named := func(digest string) transport.RunID { return transport.RunID(labelOf(s.Link.Key) + "-" + digest) }
		id = named(firstDigest(s.owner()+"\x00"+s.Link.Key, func(digest string) bool {
			return !isTaken(m, named(digest)) && !isTaken(m, task.PlanID(named(digest), 1))
		}))
	})
	return Request{ID: id}, nil
}

// CommandID derives the idempotency key of a user's command.
func CommandID(c transport.Command) coordinator.CommandID {
	b := append([]byte("drey command\x00"), c.Party...)
	b = binary.LittleEndian.AppendUint64(append(b, 0), c.Incarnation)
	b = binary.LittleEndian.AppendUint64(b, c.Sequence)
	sum := sha256.Sum256(b)
	return coordinator.CommandID(sum[:16])
}

// maxLabel is the length of the longest prefix of a run's name used in its ID.
const maxLabel = 40

// idBytes is the length of the digest in an ID.
const idBytes = 5

// RunID derives a run's ID from its sanitised name and a digest of the command and the manifest, so that a duplicate
// submission maps to the same run.
func RunID(m *transport.Submit) transport.RunID {
	id := CommandID(m.Command)
	sum := sha256.Sum256(append(id[:], m.Manifest.Digest[:]...))
	return transport.RunID(labelOf(m.Name) + "-" + hex.EncodeToString(sum[:idBytes]))
}

// labelOf returns the form in which a name begins an ID.
func labelOf(name string) string {
	label := strings.Map(func(c rune) rune {
		if c < 0x80 && transport.IsToken(string(c)) {
			return c
		}
		return '-'
	}, name)
	label = strings.Trim(label[:min(len(label), maxLabel)], "-")
	return cmp.Or(label, "run")
}

// owner identifies the user to whom a key belongs. Users who share a certificate have separate keys.
func (s *Submission) owner() string { return s.Submit.Command.Party.Name() + "\x00" + s.User }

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
func (r *Service) submitPlanned(ctx context.Context, s *Submission) (transport.Message, error) {
	id, by := s.Link.Run, s.Submit.Command
	if err := r.leader.MayChange(by.Party, id); err != nil {
		return nil, err
	}
	err := r.leader.Admit(ctx, s, func() error {
		r.changes.Lock()
		defer r.changes.Unlock()
		q := In(r.leader.View, id)
		if !q.Exists() {
			return transport.Errorf(transport.Invalid, "submit", "there is no request %s: it may have been removed", id)
		}
		if q.Run.Exists() {
			return nil
		}
		request, err := r.leader.Submission(ctx, q.Plan.ID)
		if err != nil {
			return err
		}
		s.Submit.Command = request.Submit.Command // it names the owner
		if err := r.leader.Create(ctx, id, s); err != nil {
			return err
		}
		_, err = r.leader.Propose(ctx, &coordinator.Stop{ID: CommandID(by), Run: coordinator.RunID(q.Plan.ID), At: coordinator.AtOnce})
		return err
	})
	return &transport.Submitted{Run: id}, err
}

// Command applies a user's command to the request that it names. It returns neither a reply nor an error if the
// command is to be applied as to any run.
func (r *Service) Command(ctx context.Context, m transport.Sealed) (transport.Message, error) {
	switch m := m.(type) {
	case *transport.Stop:
		return r.changeRequest(m.Run, func(q Request) (transport.Message, error) { return r.stopRequest(ctx, q, m) })
	case *transport.Resume:
		return r.changeRequest(m.Run, func(q Request) (transport.Message, error) { return r.resumeRequest(ctx, q, m) })
	case *transport.Remove:
		return r.removeRequest(ctx, m)
	case *transport.Extend:
		return nil, requireRun(In(r.leader.View, m.Run))
	case *transport.Pull:
		return nil, requireRun(In(r.leader.View, m.Run))
	case *transport.ReadFile:
		return nil, requireRun(In(r.leader.View, m.Run))
	}
	return nil, nil
}

// changeRequest calls f with a request, if it exists, while nothing else changes it.
func (r *Service) changeRequest(id transport.RunID, f func(Request) (transport.Message, error)) (transport.Message, error) {
	if !In(r.leader.View, id).Exists() { // other runs need not wait
		return nil, nil
	}
	r.changes.Lock()
	defer r.changes.Unlock()
	if q := In(r.leader.View, id); q.Exists() {
		return f(q)
	}
	return nil, nil
}

// requireRun returns an error if a request has no draws because it has no run.
func requireRun(q Request) error {
	switch {
	case !q.LacksRun():
		return nil
	case q.Plan.IsRunning():
		return transport.Errorf(transport.Invalid, "", "run %s has no draws yet: it is still being planned (drey watch follows it)", q.ID)
	case q.Plan.Status == coordinator.Stopped:
		return transport.Errorf(transport.Invalid, "", "run %s has no draws: it was stopped while it was being planned (drey resume continues it)", q.ID)
	}
	return transport.Errorf(transport.Invalid, "", "run %s has no draws: its plan failed (drey watch says why, and drey resume tries again)", q.ID)
}

// stopRequest stops a plan that has submitted no run, a paused run, or the review of a run that has ended.
func (r *Service) stopRequest(ctx context.Context, q Request, m *transport.Stop) (transport.Message, error) {
	if q.Paused && !r.wasApplied(q.Subject().ID, m.Command) {
		return r.stopPaused(ctx, q.Subject().ID, m)
	}
	job := q.Plan
	if q.Run.Exists() {
		i := slices.IndexFunc(q.reviews, Member.IsRunning)
		if i < 0 || q.Run.IsRunning() || r.wasApplied(q.ID, m.Command) { // a repeated command spares the checks
			return nil, nil
		}
		job = q.reviews[i]
	}
	reply, err := r.leader.Control(ctx, job.ID, m.Reason, m.Command, &coordinator.Stop{ID: CommandID(m.Command), Run: coordinator.RunID(job.ID), At: coordinator.AtOnce})
	if transport.KindOf(err) == transport.Invalid && q.LacksRun() {
		state := transport.Failed // also a plan that is done, since it has submitted no run
		if q.Plan.Status == coordinator.Stopped {
			state = transport.Stopped
		}
		err = transport.Errorf(transport.Invalid, "coordinator", "run %s is %s: there is nothing to stop", q.ID, state)
	}
	return reply, err
}

func (r *Service) wasApplied(run transport.RunID, c transport.Command) (was bool) {
	r.leader.View(func(m *coordinator.Machine) { was = slices.Contains(m.Controls(coordinator.RunID(run)), CommandID(c)) })
	return was
}

// resumeRequest continues or repeats a plan that has submitted no run, or continues a paused run within its time limit.
func (r *Service) resumeRequest(ctx context.Context, q Request, m *transport.Resume) (transport.Message, error) {
	resume := &coordinator.Resume{ID: CommandID(m.Command), Run: coordinator.RunID(q.Subject().ID)}
	switch {
	case q.Run.Exists() && (!q.Paused || m.AllowedMillis > 0):
		return nil, nil
	case q.Run.Exists():
		r.leader.View(func(machine *coordinator.Machine) { resume.Allowed = machine.MillisLeft(resume.Run) })
	case m.AllowedMillis > 0:
		return nil, transport.Errorf(transport.Invalid, "", "run %s has not been planned, so it keeps the time limit of its request: resume it without one", q.ID)
	case q.Plan.IsRunning():
		return &transport.Done{}, nil
	case q.Plan.Status == coordinator.Done:
		request, err := r.leader.Submission(ctx, q.Plan.ID)
		if err != nil {
			return nil, err
		}
		return &transport.Done{}, r.leader.Create(ctx, task.PlanID(q.ID, task.AttemptOf(q.Plan.ID)+1), request)
	}
	return r.leader.Control(ctx, q.Subject().ID, "", m.Command, resume)
}

// removeRequest removes a request with its run and all of its jobs.
func (r *Service) removeRequest(ctx context.Context, m *transport.Remove) (transport.Message, error) {
	var gone []coordinator.RunID
	reply, err := r.changeRequest(m.Run, func(q Request) (transport.Message, error) {
		if q.Subject().IsRunning() && !m.Force {
			return nil, transport.Errorf(transport.Invalid, "coordinator", "run %s goes on: stop it first, or force its removal", q.ID)
		}
		// Whatever is left after the plans and the run is removed by any leader's upkeep.
		for _, x := range slices.Concat(q.superseded, []Member{q.Subject(), q.Plan}, q.reviews, q.jobs) {
			if err := r.removeMember(ctx, x); err != nil {
				return nil, err
			}
			gone = append(gone, coordinator.RunID(x.ID))
		}
		r.leader.Event(transport.NoRun, "run removed", "removed", string(q.ID), "by", string(m.Command.Party))
		return &transport.Done{}, nil
	})
	r.leader.AwaitCleanups(ctx, gone...)
	if reply == nil && err == nil {
		r.leader.View(func(machine *coordinator.Machine) {
			if WasRemoved(machine, m.Run) { // the command is repeated
				reply = &transport.Done{}
			}
		})
	}
	return reply, err
}

// WasRemoved reports whether an ID is that of a request that has been removed.
func WasRemoved(m *coordinator.Machine, id transport.RunID) bool {
	return m.Manifest(coordinator.RunID(id)) == nil && !Of(m, id).Exists() && m.WasRemoved(coordinator.RunID(task.PlanID(id, 1)))
}

func (r *Service) removeMember(ctx context.Context, x Member) error {
	_, err := r.leader.Propose(ctx, &coordinator.Remove{Run: coordinator.RunID(x.ID), Force: true})
	return err
}
