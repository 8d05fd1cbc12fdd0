package replica

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
)

// TestRepeatsAroundSnapshot sends a follower a snapshot and then a change of membership. It repeats both, as a leader
// does when replies are lost, also after the follower restarts. The follower must accept all, and keep the change.
func TestRepeatsAroundSnapshot(t *testing.T) {
	for what, entries := range map[string]int{"empty log": 0, "short log": 2, "conflicting log": 8} {
		t.Run(what, func(t *testing.T) {
			g := interruptedJoin(t, map[string]int{"c3": entries})
			leader, follower := g.members["c2"], g.members["c3"]
			server := func(r *Replica) raft.Server {
				return raft.Server{ID: raft.ServerID(r.ID()), Address: r.transport.LocalAddr()}
			}
			encode := func(servers ...raft.Server) []byte {
				return raft.EncodeConfiguration(raft.Configuration{Servers: servers})
			}
			from, to := server(leader), server(follower)
			header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from.ID), Addr: []byte(from.Address)}
			state := new(coordinator.Machine).Encode()
			snapshot := &raft.InstallSnapshotRequest{
				RPCHeader: header, SnapshotVersion: raft.SnapshotVersionMax, Term: 2, LastLogIndex: 7, LastLogTerm: 2,
				Configuration: encode(from), ConfigurationIndex: 7, Size: int64(len(state)),
			}
			change := &raft.AppendEntriesRequest{
				RPCHeader: header, Term: 2, PrevLogEntry: 7, PrevLogTerm: 2, LeaderCommitIndex: 8,
				Entries: []*raft.Log{{Index: 8, Term: 2, Type: raft.LogConfiguration, Data: encode(from, to)}},
			}
			if err := follower.Start(); err != nil {
				t.Fatal(err)
			}
			for round := range 3 {
				if round == 2 {
					g.stop("c3")
					leader.transport.(*peerTransport).CloseStreams()
					g.start("c3")
				}
				var installed raft.InstallSnapshotResponse
				err := leader.transport.InstallSnapshot(to.ID, to.Address, snapshot, &installed, bytes.NewReader(state))
				if err != nil || !installed.Success {
					t.Errorf("round %d: the snapshot is refused: %v", round, err)
				}
				var appended raft.AppendEntriesResponse
				err = leader.transport.AppendEntries(to.ID, to.Address, change, &appended)
				if err != nil || !appended.Success {
					t.Errorf("round %d: the entry is refused: %v", round, err)
				}
				if voters := g.members["c3"].Members(); !slices.Contains(voters, follower.ID()) {
					t.Errorf("round %d: the voters are %v", round, voters)
				}
			}
		})
	}
}

// TestRepeatsBeforeOwnSnapshot: a follower takes a snapshot and compacts its log, while the leader has missed its replies.
// It must accept every range of entries that the leader may repeat, and append the new ones among them.
func TestRepeatsBeforeOwnSnapshot(t *testing.T) {
	const compacted = 6
	g := interruptedJoin(t, map[string]int{"c3": 0})
	leader, follower := g.members["c2"], g.members["c3"]
	if err := follower.Start(); err != nil {
		t.Fatal(err)
	}
	from := raft.Server{ID: raft.ServerID(leader.ID()), Address: leader.transport.LocalAddr()}
	accepts := func(previous, last, term uint64) bool {
		t.Helper()
		request := &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from.ID), Addr: []byte(from.Address)},
			Term:      3, PrevLogEntry: previous, PrevLogTerm: term, LeaderCommitIndex: compacted,
		}
		for index := previous + 1; index <= last; index++ {
			entry := &raft.Log{Index: index, Term: term, Type: raft.LogBarrier}
			if index == 1 {
				entry.Type, entry.Data = raft.LogConfiguration, raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{from}})
			}
			request.Entries = append(request.Entries, entry)
		}
		var reply raft.AppendEntriesResponse
		if err := leader.transport.AppendEntries(raft.ServerID(follower.ID()), follower.transport.LocalAddr(), request, &reply); err != nil {
			t.Fatal(err)
		}
		return reply.Success
	}
	if !accepts(0, compacted, 2) {
		t.Fatal("the first entries are refused")
	}
	config := follower.raft.ReloadableConfig()
	config.TrailingLogs = 0
	if err := follower.raft.ReloadConfig(config); err != nil {
		t.Fatal(err)
	}
	for start := time.Now(); follower.lastSnapshot().index < compacted; time.Sleep(5 * time.Millisecond) {
		if err := follower.raft.Snapshot().Error(); time.Since(start) > patience { // it fails until entries are applied
			t.Fatalf("the follower takes no snapshot: %v", err)
		}
	}

	if accepts(compacted-1, compacted+1, 3) {
		t.Error("entries that contradict the snapshot are accepted")
	}
	for last := uint64(1); last <= compacted+2; last++ {
		for previous := range last {
			if !accepts(previous, last, 2) {
				t.Errorf("entries %d to %d are refused", previous+1, last)
			}
			if got, want := follower.raft.LastIndex(), max(last, compacted); got != want {
				t.Fatalf("after entries %d to %d the log ends at %d, want %d", previous+1, last, got, want)
			}
		}
	}
}
