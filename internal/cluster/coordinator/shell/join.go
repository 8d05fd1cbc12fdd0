package shell

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/system/concurrent"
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

const (
	joinTimeout    = 10 * time.Second // of one request to join, which takes three configuration changes
	releaseTimeout = time.Second      // for a coordinator to say whether it is too old
	minJoinBackoff = 100 * time.Millisecond
	maxJoinBackoff = 2 * time.Second
)

// Join asks the leader to admit coordinator id at addr, retrying until it does or ctx ends. An existing member asks too,
// because it may have been replaced while it was away. An error means that the request was rejected, or that
// another member is too old.
func Join(ctx context.Context, t transport.Transport, own Membership, id, addr string, log *slog.Logger) error {
	request := &transport.Join{Command: transport.Command{Party: transport.PartyID(id)}, Address: addr}
	for pause := minJoinBackoff; ; pause = min(2*pause, maxJoinBackoff) {
		once, cancel := context.WithTimeout(ctx, joinTimeout)
		_, err := transport.Ask[*transport.Done](once, t, request)
		cancel()
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			for _, other := range own.Members() { // a leader that is too old admits anyone
				if err := checkRelease(ctx, t, other); err != nil {
					return err
				}
			}
			log.Info("joined the group", "as", id)
			return nil
		case transport.KindOf(err) != transport.Unavailable:
			return err
		case !slices.Contains(own.Members(), id):
			log.Warn("failed to join the Raft group; will retry", "reason", err.Error())
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return nil
		}
	}
}

// checkRelease refuses a coordinator that says it is too old. One that is down is refused when it asks to join.
func checkRelease(ctx context.Context, t transport.Transport, id string) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	_, err := transport.Ask[*transport.Done](ctx, t, &transport.Reads{To: transport.PartyID(id), Form: feature.RequestForm})
	return feature.CheckReads("the coordinator "+id, err)
}

// join admits a coordinator to the group. A repeated request resumes where the previous one stopped.
func (r *leaderTerm) join(ctx context.Context, m *transport.Join) (transport.Message, error) {
	id := string(m.Command.Party)
	if r.cfg.Membership == nil {
		return nil, transport.Errorf(transport.Invalid, "join", "coordinator %s is not part of a group, so no other can join it", r.cfg.Name)
	}
	if err := checkRelease(ctx, r.cfg.Transport, id); err != nil {
		return nil, err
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
