package replica

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// Members returns the ids of the coordinators that vote, as far as this one knows; nil once it is closed.
func (r *Replica) Members() []string {
	future := r.raft.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	var out []string
	for _, m := range membersOf(future.Configuration()) {
		if m.Votes {
			out = append(out, m.ID)
		}
	}
	return out
}

// Admit takes the coordinator with an id and an address into the group: one that is in it and has moved, or one in the place of those that had
// its name and whose disk is lost. Only the leader can. The latter is first sent what was decided, without a vote. Once it has that, its predecessor goes, and it votes. So there
// are never more votes that nobody can give than the loss itself took, and whoever votes remembers. The error of a step that takes
// time says so: Admit is to be called again, and goes on where it ended, at another leader too.
func (r *Replica) Admit(ctx context.Context, id, addr string) error {
	future := r.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return r.explain(err)
	}
	group := membersOf(future.Configuration())
	var lost []Member
	for _, m := range group {
		switch {
		case m.ID == id && m.Votes && m.Addr == addr:
			return nil
		case m.ID == id && m.Votes:
			return r.moved(ctx, id, addr)
		case m.ID != id && NameOf(m.ID) == NameOf(id):
			lost = append(lost, m)
		}
	}
	if err := r.gone(ctx, lost); err != nil {
		return err
	}
	if !has(group, id) {
		if len(lost) == 0 {
			return fmt.Errorf("%s: %w of %s", NameOf(id), coordinator.ErrNoPlace, names(group))
		}
		if err := r.raft.AddNonvoter(raft.ServerID(id), at(id, addr), 0, 0).Error(); err != nil {
			return r.explain(err)
		}
	}
	if err := r.caughtUp(ctx, id, addr); err != nil {
		return err
	}
	for _, m := range lost {
		if err := r.raft.RemoveServer(raft.ServerID(m.ID), 0, 0).Error(); err != nil {
			return r.explain(err)
		}
	}
	if err := r.raft.AddVoter(raft.ServerID(id), at(id, addr), 0, 0).Error(); err != nil {
		return r.explain(err)
	}
	return nil
}

// moved tells the group the address that a coordinator has now, with the disk that it had: its id says that it is the same.
func (r *Replica) moved(ctx context.Context, id, addr string) error {
	if _, err := r.reach(ctx, id, addr); err != nil {
		return err
	}
	if err := r.raft.AddVoter(raft.ServerID(id), at(id, addr), 0, 0).Error(); err != nil {
		return r.explain(err)
	}
	r.cfg.Log.Info("a coordinator has another address", "coordinator", NameOf(id), "address", addr)
	return nil
}

// gone returns an error if one of the members whose place is wanted is there.
func (r *Replica) gone(ctx context.Context, lost []Member) error {
	for _, m := range lost {
		s, err := r.network.ask(ctx, m.Addr)
		if m.ID == r.id || err == nil && s.ID == m.ID {
			return fmt.Errorf("%w: coordinator %s is there, at %s, with its disk: two can't have one --id", coordinator.ErrNoPlace, NameOf(m.ID), m.Addr)
		}
	}
	return nil
}

// fewCommands is how far behind a coordinator may be that is to vote: the log still has what it lacks.
const fewCommands = commandsKept / 2

// caughtUp returns an error until a coordinator has nearly all that was decided.
func (r *Replica) caughtUp(ctx context.Context, id, addr string) error {
	s, err := r.reach(ctx, id, addr)
	if err != nil {
		return err
	}
	if decided := r.raft.CommitIndex(); s.Last+fewCommands < decided {
		return fmt.Errorf("%s has %d of %d commands", NameOf(id), s.Last, decided)
	}
	return nil
}

// reach returns what the coordinator with an id says of itself at an address; an error if it isn't there.
func (r *Replica) reach(ctx context.Context, id, addr string) (Account, error) {
	s, err := r.network.ask(ctx, addr)
	if err != nil {
		return s, fmt.Errorf("%s does not answer at %s: %w", NameOf(id), addr, err)
	}
	if s.ID != id {
		return s, fmt.Errorf("at %s is %s, not %s", addr, s.ID, id)
	}
	return s, nil
}
