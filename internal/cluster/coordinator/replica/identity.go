package replica

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// A replicated coordinator has a name, chosen by the operator, and an ID: the name plus a random incarnation. The ID is
// generated on the first start in an empty directory and stored in the same file as the log and the votes, so they are
// lost together. A coordinator that has forgotten a vote thus has a new ID, and Raft treats it as a different server
// (ADR 0013).

// NameOf returns the name part of a replicated coordinator's ID.
func NameOf(id string) string { return id[:max(0, len(id)-1-coordinator.IncarnationLetters)] }

// identityKey is the ID's key in Raft's stable store.
var identityKey = []byte("drey id")

// loadID returns the ID stored on disk, generating one if there is none.
func (r *Replica) loadID() (string, error) {
	stored, err := r.store.Get(identityKey)
	name, dir := r.cfg.Name, r.cfg.Dir
	switch id := string(stored); {
	case err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound):
		return "", err
	case r.standalone() && err == nil:
		return "", fmt.Errorf("%s is that of coordinator %s of a group: name all of it in --peers, or choose another directory", dir, NameOf(id))
	case r.standalone():
		if g := r.known.Servers; len(g) > 0 && string(g[0].ID) != name {
			return "", fmt.Errorf("%s is that of coordinator %s, and this one is %s: start it with --id %s, or choose another directory", dir, g[0].ID, name, g[0].ID)
		}
		return name, nil
	case err == nil && NameOf(id) != name:
		return "", fmt.Errorf("%s is that of coordinator %s, and this one is %s: start it with --id %s, or choose another directory", dir, NameOf(id), name, NameOf(id))
	case err == nil:
		return id, nil
	}
	blank, err := r.blank()
	if err != nil {
		return "", err
	}
	if !blank {
		return "", fmt.Errorf("%s is that of a coordinator that was alone: start it without --peers, or choose another directory", dir)
	}
	id := name + "-" + strings.ToLower(rand.Text()[:coordinator.IncarnationLetters])
	return id, r.store.Set(identityKey, []byte(id))
}

// blank reports whether this disk has no Raft state: no vote, log or snapshot.
func (r *Replica) blank() (bool, error) {
	known, err := raft.HasExistingState(r.store, r.store, r.snapshots)
	return !known, err
}

// loadConfiguration reads the latest Raft configuration from the last snapshot and the log after it, without starting
// Raft.
func (r *Replica) loadConfiguration() (raft.Configuration, error) {
	var group raft.Configuration
	snapshots, err := r.snapshots.List()
	if err != nil {
		return group, err
	}
	first, err := r.store.FirstIndex()
	if err != nil {
		return group, err
	}
	if len(snapshots) > 0 {
		group, first = snapshots[0].Configuration, max(first, snapshots[0].Index+1)
	}
	last, err := r.store.LastIndex()
	if err != nil || last == 0 {
		return group, err
	}
	for i := first; i <= last; i++ {
		var entry raft.Log
		if err := r.store.GetLog(i, &entry); err != nil {
			return group, fmt.Errorf("read command %d of the log: %w", i, err)
		}
		if entry.Type == raft.LogConfiguration {
			group = raft.DecodeConfiguration(bytes.Clone(entry.Data))
		}
	}
	return group, nil
}

// Member is a member of the Raft group.
type Member struct {
	ID, Addr string
	Votes    bool // false while it is catching up as a non-voter
}

// membersOf returns the members of a Raft configuration.
func membersOf(c raft.Configuration) []Member {
	var out []Member
	for _, s := range c.Servers {
		_, addr := splitAddress(s.Address)
		out = append(out, Member{string(s.ID), addr, s.Suffrage == raft.Voter})
	}
	return out
}

// isMember reports whether id is in group.
func isMember(group []Member, id string) bool {
	return slices.ContainsFunc(group, func(m Member) bool { return m.ID == id })
}
