package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// PeerStatus is what a coordinator reports about itself to its peers.
type PeerStatus struct {
	ID     string
	Peers  []Peer   // as configured
	Group  []Member // the membership it knows; empty if it knows of no group
	Leader string   // the leader's ID, or "" if unknown
	Blank  bool     // its disk has no log and no vote
	Last   uint64   // index of its last log entry
}

// status returns what this coordinator reports to its peers.
func (r *Replica) status() (s PeerStatus, err error) {
	s = PeerStatus{ID: r.id, Peers: r.cfg.Peers}
	select {
	case <-r.started:
		future := r.raft.GetConfiguration()
		if err := future.Error(); err != nil {
			return s, err
		}
		_, leader := r.raft.LeaderWithID()
		s.Group, s.Leader, s.Last = membersOf(future.Configuration()), string(leader), r.raft.LastIndex()
	default:
		r.mu.Lock()
		s.Group = membersOf(r.known)
		r.mu.Unlock()
	}
	if s.Blank, err = r.blank(); err != nil {
		return s, err
	}
	if s.Last == 0 {
		s.Last, err = r.store.LastIndex()
	}
	return s, err
}

// Backoff between polls of the peers, and the interval between log lines while waiting.
const (
	minPollInterval = 50 * time.Millisecond
	maxPollInterval = time.Second
	waitLogInterval = 10 * time.Second
)

// Bootstrap waits until this coordinator may take part in a Raft group. One that already knows its group returns at
// once. One with an empty disk polls its peers until either all of them are empty too (the first by name then
// bootstraps the group), or some of them form a group with a leader, which this one must then join. Bootstrap returns
// an error if neither can happen, or ctx's error if ctx ends first.
func (r *Replica) Bootstrap(ctx context.Context) error {
	if r.standalone() {
		return nil
	}
	var said string
	var when time.Time
	seen := map[string]string{} // the last ID each peer reported
	for pause := minPollInterval; ; pause = min(2*pause, maxPollInterval) {
		own, err := r.status()
		if err != nil {
			return err
		}
		v := planBootstrap(own, r.pollPeers(ctx, seen))
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case v.err != nil:
			select { // stay up until the peers have seen this empty disk, or they would wait for it
			case <-time.After(2 * maxPollInterval):
			case <-ctx.Done():
			}
			return v.err
		case v.create != nil:
			if err := r.createGroup(v.create...); err != nil {
				return fmt.Errorf("bootstrap the Raft group in %s: %w", r.cfg.Dir, err)
			}
			r.cfg.Log.Info("bootstrapped the Raft group", "id", r.id)
			return nil
		case v.wait == "":
			return nil
		}
		if v.wait != said || time.Since(when) >= waitLogInterval {
			said, when = v.wait, time.Now()
			r.cfg.Log.Warn("waiting for other coordinators: this one's directory is empty", "reason", v.wait)
		}
		if concurrent.Sleep(ctx, pause) != nil {
			return ctx.Err()
		}
	}
}

// peerReply is the result of polling a peer.
type peerReply struct {
	peer Peer
	PeerStatus
	err  error
	seen string // the last ID it ever reported, or "" if it never replied
}

// pollPeers asks every peer for its status and records the IDs they report.
func (r *Replica) pollPeers(ctx context.Context, seen map[string]string) []peerReply {
	var out []peerReply
	for _, p := range r.cfg.Peers {
		if p.Name != r.cfg.Name {
			out = append(out, peerReply{peer: p})
		}
	}
	var asked sync.WaitGroup
	for i := range out {
		asked.Go(func() {
			a := &out[i]
			a.PeerStatus, a.err = r.network.fetchStatus(ctx, a.peer.Addr)
			if a.err == nil && NameOf(a.ID) != a.peer.Name {
				a.err = fmt.Errorf("it is coordinator %s", NameOf(a.ID))
			}
		})
	}
	asked.Wait()
	for i, a := range out {
		if a.err == nil {
			seen[a.peer.Name] = a.ID
		}
		out[i].seen = seen[a.peer.Name]
	}
	return out
}

// bootstrapPlan is what a coordinator does next: create a group, wait, or give up. The zero value means take part.
type bootstrapPlan struct {
	create []raft.Server
	wait   string
	err    error
}

// planBootstrap chooses a plan from this coordinator's status and its peers' replies.
func planBootstrap(own PeerStatus, others []peerReply) bootstrapPlan {
	if len(own.Group) > 0 {
		return bootstrapPlan{}
	}
	var group []Member // according to the peer with the longest log
	var leader string
	var last uint64
	for _, a := range others {
		switch {
		case a.err != nil || len(a.Group) == 0:
			continue
		case isMember(a.Group, own.ID): // it was a member with this very disk, so it has forgotten no vote
			return bootstrapPlan{}
		case group == nil || a.Last > last:
			group, last = a.Group, a.Last
		}
		if a.Leader != "" {
			leader = a.Leader
		}
	}
	if group == nil {
		return planNewGroup(own, others)
	}
	if err := checkJoinable(group, own, others); err != nil {
		return bootstrapPlan{err: err}
	}
	if leader == "" {
		return bootstrapPlan{wait: fmt.Sprintf("waiting for %s to elect a leader before joining", voterNames(group))}
	}
	return bootstrapPlan{}
}

// checkJoinable returns an error if the group has lost its quorum for good or has no seat for this coordinator. A
// member counts as lost if its name now has a different ID, or had one when it last replied: that peer may have given
// up for the same reason.
func checkJoinable(group []Member, own PeerStatus, others []peerReply) error {
	voters, lost, place := 0, []string(nil), false
	for _, m := range group {
		name := NameOf(m.ID)
		place = place || name == NameOf(own.ID)
		if !m.Votes {
			continue
		}
		voters++
		if name == NameOf(own.ID) || slices.ContainsFunc(others, func(a peerReply) bool { return a.peer.Name == name && a.seen != "" && a.seen != m.ID }) {
			lost = append(lost, name)
		}
	}
	// A peer that is away with its disk may have a later configuration, in which a replacement already votes.
	undecided := slices.ContainsFunc(others, func(a peerReply) bool {
		return a.err != nil && (a.seen == "" || isMember(group, a.seen))
	})
	switch {
	case 2*(voters-len(lost)) <= voters && !undecided:
		return fmt.Errorf("the coordinators %s are a group, and the directories of %s are empty: too few are left that know what it decided. "+
			"Start them with the directories that they had. If those are lost, the runs are too, but for the draws in the directories runs/ that are left: "+
			"move the directories of all coordinators away, and start them anew", voterNames(group), strings.Join(lost, " and "))
	case !place:
		return fmt.Errorf("the coordinators %s are a group, and %s is none of them: one whose disk is lost comes back under its own --id", voterNames(group), NameOf(own.ID))
	}
	return nil
}

// planNewGroup handles the case where no peer knows of a group. Exactly one coordinator creates it, and only after all
// have replied, because an absent peer might know of an existing group.
func planNewGroup(own PeerStatus, others []peerReply) bootstrapPlan {
	var away []string
	servers := []raft.Server{}
	add := func(name, id, addr string) {
		servers = append(servers, raft.Server{ID: raft.ServerID(id), Address: raftAddress(id, addr)})
	}
	for _, p := range own.Peers {
		if p.Name == NameOf(own.ID) {
			add(p.Name, own.ID, p.Addr)
		}
	}
	for _, a := range others {
		switch {
		case a.err != nil:
			away = append(away, fmt.Sprintf("%s at %s does not answer (%v)", a.peer.Name, a.peer.Addr, a.err))
		case !sameNames(a.Peers, own.Peers):
			return bootstrapPlan{err: fmt.Errorf("coordinator %s has other --peers than %s: give both the same", a.peer.Name, NameOf(own.ID))}
		case !a.Blank:
			away = append(away, a.peer.Name+" has voted in a group that is lost: stop it, remove its directory, and start it again")
		default:
			add(a.peer.Name, a.ID, a.peer.Addr)
		}
	}
	if len(away) > 0 {
		return bootstrapPlan{wait: strings.Join(away, "; ") + ": a group begins once all of --peers say that they are empty"}
	}
	if !own.Blank {
		return bootstrapPlan{err: errors.New("this coordinator has voted in a group that is lost: remove its directory, and start it again")}
	}
	slices.SortFunc(servers, func(a, b raft.Server) int { return strings.Compare(string(a.ID), string(b.ID)) })
	if founder := NameOf(string(servers[0].ID)); founder != NameOf(own.ID) {
		return bootstrapPlan{wait: fmt.Sprintf("%s is about to bootstrap the group", founder)}
	}
	return bootstrapPlan{create: servers}
}

// voterNames lists the names of the voting members.
func voterNames(group []Member) string {
	var out []string
	for _, m := range group {
		if m.Votes {
			out = append(out, NameOf(m.ID))
		}
	}
	slices.Sort(out)
	return strings.Join(out, ", ")
}

func sameNames(a, b []Peer) bool {
	list := func(peers []Peer) []string {
		var out []string
		for _, p := range peers {
			out = append(out, p.Name)
		}
		slices.Sort(out)
		return out
	}
	return slices.Equal(list(a), list(b))
}
