package shell

import (
	"cmp"
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/transport"
)

// submit starts a run. The state machine stores the request itself: name, manifest and signature.
func (r *leaderTerm) submit(ctx context.Context, m *transport.Submit) (transport.Message, error) {
	if m.Manifest.Size == 0 { // the client only asks whether its key is trusted
		return &transport.Done{}, r.catalog.checkSignature(nil, m)
	}
	s, err := r.catalog.open(ctx, m)
	if err != nil {
		return nil, err
	}
	if s.format > 0 || s.isPlanner() {
		return r.requests.Submit(ctx, s.forRequests())
	}
	id := requests.RunID(m)
	return &transport.Submitted{Run: id}, r.admit(ctx, s.forRequests(), func() error { return r.create(ctx, id, s.forRequests()) })
}

// admit checks a submission and makes its inputs durable. It then calls start, and keeps them from being deleted until that
// returns.
func (r *leaderTerm) admit(ctx context.Context, s *requests.Submission, start func() error) error {
	r.storage.gcLock.RLock()
	defer r.storage.gcLock.RUnlock()
	if err := r.check(ctx, s.Manifest); err != nil {
		return err
	}
	if err := r.backUpInputs(ctx, &submission{submit: s.Submit, manifest: s.Manifest}); err != nil {
		return err
	}
	return start()
}

// create adds a run to the state machine.
func (r *leaderTerm) create(ctx context.Context, id transport.RunID, s *requests.Submission) error {
	m := s.Submit
	text, err := transport.Encode(m)
	if err != nil {
		return err
	}
	submit := &coordinator.Submit{Run: coordinator.RunID(id), Spec: specOf(s.Manifest, text), Allowed: m.AllowedMillis}
	out, err := r.applyLogged(ctx, id, submit, "run submitted", "name", m.Name, "by", string(m.Command.Party))
	return cmp.Or(err, resultError(out, id))
}

// check rejects a run that this coordinator could not complete.
func (r *leaderTerm) check(ctx context.Context, m *transport.Manifest) error {
	if m.Pooled && r.cfg.Decide == nil {
		return transport.Errorf(transport.Invalid, "submit", "this coordinator does not pool warmup: submit the run with --adapt per-chain")
	}
	if err := sink.Check(m); err != nil || r.cfg.Check == nil {
		return err
	}
	err := r.cfg.Check(ctx, r.cfg.Transport.Objects(transport.Inputs), m)
	if kind := transport.KindOf(err); err != nil && kind != transport.Unavailable && kind != transport.NotFound {
		err = transport.Errorf(transport.Refused, "submit", "%w", err)
	}
	return err
}

// specOf builds the state machine's Spec for a run.
func specOf(m *transport.Manifest, submit []byte) coordinator.Spec {
	return coordinator.Spec{
		Packs: m.Packs(), Warmup: steps(m, 0), BlockDraws: m.Block, Draws: m.Draws, CheckEvery: m.Stop.Every,
		LeaseMillis: m.Lease, LateMillis: m.Late, Classes: m.Classes, Engine: m.Engine, Width: m.Width, Manifest: submit,
	}
}

// steps returns the warmup schedule, starting at index from.
func steps(m *transport.Manifest, from uint32) []coordinator.Step {
	var out []coordinator.Step
	for _, s := range m.Warmup[from:] {
		out = append(out, coordinator.Step{Draws: s.Draws, Barrier: s.Barrier, Open: m.IsOpen(s)})
	}
	return out
}

// control applies a user's Stop, Resume or Extend command to a run.
func (r *leaderTerm) control(ctx context.Context, run transport.RunID, reason string, by transport.Command, cmd coordinator.Command) (transport.Message, error) {
	out, err := r.applyLogged(ctx, run, cmd, "run "+verbOf(cmd), "by", string(by.Party), "reason", reason)
	return done(out, err, run)
}

// pause stops the run or the plan of a request to which no client has been attached for some time.
func (r *leaderTerm) pause(ctx context.Context, id transport.RunID, stop *coordinator.Stop, after time.Duration) (coordinator.Result, error) {
	return r.applyLogged(ctx, id, stop, "run paused", "reason", "no client was attached for "+Span(after))
}

// applyLogged proposes a command. If that takes effect, an event precedes those of its actions in a run's log.
func (r *leaderTerm) applyLogged(ctx context.Context, run transport.RunID, cmd coordinator.Command, event string, attributes ...string) (coordinator.Result, error) {
	out, err := r.proposer.apply(ctx, cmd)
	if err == nil && out.Code == coordinator.OK {
		if stop, ok := cmd.(*coordinator.Stop); ok {
			r.decider.cancel(stop.Run)
		}
		r.out.event(run, event, attributes...)
	}
	r.perform(ctx, out.Actions)
	return out, err
}

func verbOf(cmd coordinator.Command) string {
	switch cmd := cmd.(type) {
	case *coordinator.Stop:
		if cmd.At == coordinator.Following {
			return "stopping"
		}
		return "stopped"
	case *coordinator.Resume:
		return "resumed"
	}
	return "extended"
}
