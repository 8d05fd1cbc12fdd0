package replica

import (
	"bytes"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// interruptedJoin returns the open but unstarted survivors of a group whose leader c1 was lost while it admitted c3.
// Earlier, c2 had replaced a member too. Each survivor has the given number of entries of the leader's log.
func interruptedJoin(t *testing.T, entries map[string]int) *group {
	g := &group{t: t, dir: t.TempDir(), members: map[string]*Replica{}}
	addrs := free(t, 3)
	g.peers = []Peer{{"c1", addrs[0]}, {"c2", addrs[1]}, {"c3", addrs[2]}}
	voter := func(id, addr string) raft.Server {
		return raft.Server{ID: raft.ServerID(id), Address: raftAddress(id, addr)}
	}
	nonvoter := func(s raft.Server) raft.Server {
		s.Suffrage = raft.Nonvoter
		return s
	}
	c1, old2, old3 := voter("c1-11111111", addrs[0]), voter("c2-11111111", addrs[1]), voter("c3-11111111", addrs[2])
	c2, c3 := voter(g.open("c2").ID(), addrs[1]), voter(g.open("c3").ID(), addrs[2])
	var log []*raft.Log
	add := func(kind raft.LogType, data []byte) {
		log = append(log, &raft.Log{Index: uint64(len(log) + 1), Term: 1, Type: kind, Data: data})
	}
	for _, servers := range [][]raft.Server{
		{c1, old2, old3},
		{c1, old2, old3, nonvoter(c2)},
		{c1, old3, nonvoter(c2)},
		{c1, old3, c2},
		{c1, old3, c2, nonvoter(c3)},
		{c1, c2, nonvoter(c3)},
		{c1, c2, c3},
	} {
		add(raft.LogConfiguration, raft.EncodeConfiguration(raft.Configuration{Servers: servers}))
	}
	add(raft.LogCommand, coordinator.EncodeCommand(lastCommand))
	for name, r := range g.members {
		t.Cleanup(func() { g.stop(name) })
		if err := r.store.StoreLogs(log[:entries[name]]); err != nil {
			t.Fatal(err)
		}
		if err := r.store.SetUint64([]byte("CurrentTerm"), 1); err != nil {
			t.Fatal(err)
		}
	}
	return g
}

// lastCommand is the eighth and last entry in the log of interruptedJoin.
var lastCommand = &coordinator.Register{Worker: "a", Incarnation: 1, Class: "wasm"}

// TestLeaderLostDuringJoin checks that the survivors elect the one that has the promotion and a command after it,
// although the other does not know that it votes.
func TestLeaderLostDuringJoin(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: elections take seconds")
	}
	want := new(coordinator.Machine)
	want.Apply(lastCommand)
	for what, entries := range map[string]map[string]int{
		"the candidate seems a non-voter": {"c2": 6, "c3": 8},
		"the candidate is unknown":        {"c2": 8, "c3": 1},
	} {
		t.Run(what, func(t *testing.T) {
			g := interruptedJoin(t, entries)
			for _, r := range g.members {
				if err := r.Start(); err != nil {
					t.Fatal(err)
				}
			}
			if !bytes.Equal(g.agree(), want.Encode()) {
				t.Error("a committed command is lost")
			}
		})
	}
}
