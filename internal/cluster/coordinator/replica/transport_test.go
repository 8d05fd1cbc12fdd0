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
