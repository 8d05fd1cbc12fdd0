package shell

import (
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/pkg/transport"
)

// A run or a data set belongs to the name in the party that submitted it. The state machine stores the request with
// that party, and the NATS server has checked the party against its certificate.

// authorise returns an error unless the sender may make a request. Subject permissions have already limited it to the
// requests of its role. Data sets are checked by dropData, under the lock that keeps them from changing.
func (s *Shell) authorise(m transport.Sealed) error {
	switch m := m.(type) {
	case *transport.Stop:
		return s.MayChange(m.Command.Party, m.Run)
	case *transport.Resume:
		return s.MayChange(m.Command.Party, m.Run)
	case *transport.Extend:
		return s.MayChange(m.Command.Party, m.Run)
	case *transport.Remove:
		return s.MayChange(m.Command.Party, m.Run)
	case *transport.DrainWorker:
		if s.cfg.Restricted(m.Command.Party) {
			return transport.Errorf(transport.Refused, "", "only an administrator may drain a worker")
		}
	}
	return nil
}

// MayChange returns an error unless a party owns a run or is an administrator.
func (s *Shell) MayChange(party transport.PartyID, run transport.RunID) error {
	if !s.cfg.Restricted(party) {
		return nil
	}
	var text []byte
	removed := false
	s.cfg.Machine.View(func(m *coordinator.Machine) {
		subject := run
		if q := requests.Of(m, run); q.LacksRun() {
			subject = q.Plan.ID
		}
		if text = m.Manifest(coordinator.RunID(subject)); text == nil {
			removed = m.WasRemoved(coordinator.RunID(run)) || requests.WasRemoved(m, run)
		}
	})
	switch {
	case removed: // its ID is never reused, and a repeated Remove must succeed
		return nil
	case text == nil:
		return transport.Errorf(transport.NotFound, "coordinator", "there is no run %s", run)
	}
	submit, err := decodeAs[*transport.Submit](text)
	if err != nil {
		return err
	}
	return requireOwner(party, submit.Command.Party, "run "+string(run))
}

// requireOwner returns an error of kind Refused unless a party has the name of the submitter.
func requireOwner(party, submitter transport.PartyID, what string) error {
	if party.Name() == submitter.Name() {
		return nil
	}
	return transport.Errorf(transport.Refused, "", "%s belongs to %s, not to %s: only its owner or an administrator may change it",
		what, submitter.Name(), party.Name())
}
