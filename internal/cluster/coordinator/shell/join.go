package shell

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Membership manages the members of the Raft group. replica.Replica implements it.
type Membership interface {
	Members() []string
	Admit(ctx context.Context, id, addr string) error
}

// Parties returns a function that lists the members as transport parties.
func Parties(m Membership) func() []transport.PartyID {
	return func() []transport.PartyID {
		var out []transport.PartyID
		for _, id := range m.Members() {
			out = append(out, transport.PartyID(id))
		}
		return out
	}
}

// join admits a coordinator to the group. A repeated request resumes where the previous one stopped.
func (r *leaderTerm) join(ctx context.Context, m *transport.Join) (transport.Message, error) {
	id := string(m.Command.Party)
	if r.cfg.Membership == nil {
		return nil, transport.Errorf(transport.Invalid, "join", "coordinator %s is not part of a group, so no other can join it", r.cfg.Name)
	}
	err := r.cfg.Membership.Admit(ctx, id, m.Address)
	switch {
	case errors.Is(err, coordinator.ErrNoPlace):
		return nil, transport.Errorf(transport.Invalid, "join", "%w", err)
	case err != nil:
		return nil, transport.Errorf(transport.Unavailable, "join", "%w", err)
	}
	r.cfg.Log.Info("coordinator added to the Raft group", "id", id, "address", m.Address)
	return &transport.Done{}, nil
}
