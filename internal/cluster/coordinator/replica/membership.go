package replica

import (
	"context"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// Members returns the IDs of the voters known to this coordinator, or nil after Close.
func (r *Replica) Members() []string {
	future := r.raft.GetConfiguration()
	if future.Error() != nil {
		return nil
	}
	return voterIDs(membersOf(future.Configuration()))
}

// voterIDs returns the IDs of the members that vote.
func voterIDs(group []Member) []string {
	var out []string
	for _, m := range group {
		if m.Votes {
			out = append(out, m.ID)
		}
	}
	return out
}

// Admit adds a coordinator to the group: either a member whose address has changed, or the replacement for a member of
// the same name whose disk was lost. Only the leader can admit. A replacement first catches up as a non-voter; then its
// predecessor is removed and it is promoted. So the group never has more unreachable voters than the loss itself
// caused, and every voter remembers its votes. If a step is still in progress, the error says so: call Admit again, on
// any leader, to resume.
func (r *Replica) Admit(ctx context.Context, id, addr string) error {
	if err := r.makeVoter(ctx, id, addr); err != nil {
		return err
	}
	return r.checkKnown(ctx, Member{ID: id, Addr: addr, Votes: true})
}

// checkKnown returns an error until every voter that answers has a member in its configuration. The leader and that member
// can commit its promotion alone. If the leader then failed, and both survivors were of versions without
// votes.go, neither could be elected.
func (r *Replica) checkKnown(ctx context.Context, member Member) error {
	future := r.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return r.translateError(err)
	}
	for _, m := range membersOf(future.Configuration()) {
		if !m.Votes || m.ID == r.id {
			continue
		}
		if s, err := r.probe(ctx, m.ID, m.Addr); err == nil && !slices.Contains(s.Group, member) {
			return fmt.Errorf("%s does not know yet that %s votes", NameOf(m.ID), NameOf(member.ID))
		}
	}
	return ctx.Err()
}

// makeVoter makes the changes of configuration for Admit.
func (r *Replica) makeVoter(ctx context.Context, id, addr string) error {
	future := r.raft.GetConfiguration()
	if err := future.Error(); err != nil {
		return r.translateError(err)
	}
	group := membersOf(future.Configuration())
	var lost []Member
	for _, m := range group {
		switch {
		case m.ID == id && m.Votes && m.Addr == addr:
			return nil
		case m.ID == id && m.Votes:
			return r.updateAddress(ctx, id, addr)
		case m.ID != id && NameOf(m.ID) == NameOf(id):
			lost = append(lost, m)
		}
	}
	if err := r.checkGone(ctx, lost); err != nil {
		return err
	}
	if !isMember(group, id) {
		if len(lost) == 0 {
			return fmt.Errorf("%s: %w of %s", NameOf(id), coordinator.ErrNoPlace, voterNames(group))
		}
		if err := r.raft.AddNonvoter(raft.ServerID(id), raftAddress(id, addr), 0, 0).Error(); err != nil {
			return r.translateError(err)
		}
	}
	if err := r.checkCaughtUp(ctx, id, addr); err != nil {
		return err
	}
	for _, m := range lost {
		if err := r.raft.RemoveServer(raft.ServerID(m.ID), 0, 0).Error(); err != nil {
			return r.translateError(err)
		}
	}
	if err := r.raft.AddVoter(raft.ServerID(id), raftAddress(id, addr), 0, 0).Error(); err != nil {
		return r.translateError(err)
	}
	return nil
}

// updateAddress records a member's new address. Its ID proves that it still has the same disk.
func (r *Replica) updateAddress(ctx context.Context, id, addr string) error {
	if _, err := r.probe(ctx, id, addr); err != nil {
		return err
	}
	if err := r.raft.AddVoter(raft.ServerID(id), raftAddress(id, addr), 0, 0).Error(); err != nil {
		return r.translateError(err)
	}
	r.cfg.Log.Info("coordinator address changed", "coordinator", NameOf(id), "address", addr)
	return nil
}

// checkGone returns an error if a member that is to be replaced is still reachable.
func (r *Replica) checkGone(ctx context.Context, lost []Member) error {
	for _, m := range lost {
		s, err := r.network.fetchStatus(ctx, m.Addr)
		if m.ID == r.id || err == nil && s.ID == m.ID {
			return fmt.Errorf("%w: coordinator %s is there, at %s, with its disk: two can't have one --id", coordinator.ErrNoPlace, NameOf(m.ID), m.Addr)
		}
	}
	return nil
}

// maxLag is how many entries a coordinator may be behind when it is promoted to voter. The log still has those entries.
const maxLag = trailingLogs / 2

// checkCaughtUp returns an error until a coordinator has nearly all committed entries.
func (r *Replica) checkCaughtUp(ctx context.Context, id, addr string) error {
	s, err := r.probe(ctx, id, addr)
	if err != nil {
		return err
	}
	if decided := r.raft.CommitIndex(); s.Last+maxLag < decided {
		return fmt.Errorf("%s has %d of %d commands", NameOf(id), s.Last, decided)
	}
	return nil
}

// probe returns the status of coordinator id, or an error if it is not at addr.
func (r *Replica) probe(ctx context.Context, id, addr string) (PeerStatus, error) {
	s, err := r.network.fetchStatus(ctx, addr)
	if err != nil {
		return s, fmt.Errorf("%s does not answer at %s: %w", NameOf(id), addr, err)
	}
	if s.ID != id {
		return s, fmt.Errorf("at %s is %s, not %s", addr, s.ID, id)
	}
	return s, nil
}
