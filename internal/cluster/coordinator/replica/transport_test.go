package replica

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// flakyStore refuses every third write of entries.
type flakyStore struct {
	Store
	writes atomic.Int64
}

func (s *flakyStore) StoreLogs(entries []*raft.Log) error {
	if s.writes.Add(1)%3 == 0 {
		return errors.New("the disk is full")
	}
	return s.Store.StoreLogs(entries)
}

// TestFollowerCatchesUpAfterRefusals: a follower often refuses entries while the leader has more to send. With pipelined
// requests, the leader soon sends it nothing but heartbeats.
func TestFollowerCatchesUpAfterRefusals(t *testing.T) {
	g := newGroup(t, 3, nil)
	follower := "c1"
	if _, leader := g.propose(&coordinator.Renew{}); leader == follower {
		follower = "c2"
	}
	g.stop(follower)
	r := g.open(follower)
	disk := r.store.(*storage)
	disk.Store = &flakyStore{Store: disk.Store}
	if err := errors.Join(r.Bootstrap(t.Context()), r.Start()); err != nil {
		t.Fatal(err)
	}
	g.agree()
	var clients sync.WaitGroup
	for range 4 {
		clients.Go(func() {
			for range 200 {
				g.propose(&coordinator.Renew{})
			}
		})
	}
	clients.Wait()
	for _, command := range history(1, 5) {
		g.propose(command)
	}
	g.agree()
}

// TestCaughtUp: only entries that a follower accepts, and that end the leader's log, show that it is up to date.
func TestCaughtUp(t *testing.T) {
	leader := newScriptedLeader(t)
	if err := leader.follower.Start(); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		what                  string
		previous, last, ahead uint64
		accepted, caughtUp    bool
	}{
		{"a heartbeat", 0, 0, 0, true, false},
		{"entries after a gap", maxAppendEntries, maxAppendEntries + 1, 0, false, false},
		{"a full request", 0, maxAppendEntries, 0, true, false},
		{"a short request before the end", maxAppendEntries, maxAppendEntries, 1, true, false},
		{"an empty request at the end", maxAppendEntries, maxAppendEntries, 0, true, true},
	} {
		leader.ahead = step.ahead
		accepted := leader.appends(step.previous, step.last, 2)
		if caughtUp := leader.follower.CaughtUp(); accepted != step.accepted || caughtUp != step.caughtUp {
			t.Errorf("%s: accepted %v, caught up %v", step.what, accepted, caughtUp)
		}
	}
}
