package replica

import (
	"bytes"
	"errors"
	"slices"
	"sync/atomic"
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

// scriptedLeader sends requests of term 3 to a follower whose log was empty.
type scriptedLeader struct {
	t                *testing.T
	sender, follower *Replica
	ahead            int64  // how many entries it has committed beyond those that it sends
	command          uint64 // the index of its only command, or 0
}

func newScriptedLeader(t *testing.T) scriptedLeader {
	g := interruptedJoin(t, nil)
	return scriptedLeader{t: t, sender: g.members["c2"], follower: g.members["c3"]}
}

func (l scriptedLeader) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(l.sender.ID()), Addr: []byte(l.sender.transport.LocalAddr())}
}

func (l scriptedLeader) configuration() []byte {
	alone := raft.Server{ID: raft.ServerID(l.sender.ID()), Address: l.sender.transport.LocalAddr()}
	return raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{alone}})
}

// appends sends the entries after previous up to last, all of one term, and reports whether they are accepted.
func (l scriptedLeader) appends(previous, last, term uint64) bool {
	l.t.Helper()
	request := &raft.AppendEntriesRequest{RPCHeader: l.header(), Term: 3, PrevLogEntry: previous, PrevLogTerm: term, LeaderCommitIndex: uint64(int64(last) + l.ahead)}
	for index := previous + 1; index <= last; index++ {
		entry := &raft.Log{Index: index, Term: term, Type: raft.LogBarrier}
		switch index {
		case 1:
			entry.Type, entry.Data = raft.LogConfiguration, l.configuration()
		case l.command:
			entry.Type, entry.Data = raft.LogCommand, coordinator.EncodeCommand(&coordinator.Tick{Term: term})
		}
		request.Entries = append(request.Entries, entry)
	}
	var reply raft.AppendEntriesResponse
	if err := l.sender.transport.AppendEntries(raft.ServerID(l.follower.ID()), l.follower.transport.LocalAddr(), request, &reply); err != nil {
		l.t.Fatal(err)
	}
	return reply.Success
}

// install sends a snapshot that ends with an entry of term 2.
func (l scriptedLeader) install(last uint64) {
	l.t.Helper()
	state := new(coordinator.Machine).Encode()
	request := &raft.InstallSnapshotRequest{
		RPCHeader: l.header(), SnapshotVersion: raft.SnapshotVersionMax, Term: 3, LastLogIndex: last, LastLogTerm: 2,
		Configuration: l.configuration(), ConfigurationIndex: 1, Size: int64(len(state)),
	}
	var reply raft.InstallSnapshotResponse
	err := l.sender.transport.InstallSnapshot(raft.ServerID(l.follower.ID()), l.follower.transport.LocalAddr(), request, &reply, bytes.NewReader(state))
	if err != nil || !reply.Success {
		l.t.Fatalf("the snapshot is refused: %v", err)
	}
}

// startFollower starts the follower, and returns once it has applied the entries up to last.
func (l scriptedLeader) startFollower(last uint64) {
	l.t.Helper()
	if err := l.follower.Start(); err != nil {
		l.t.Fatal(err)
	}
	if !l.appends(0, last, 2) {
		l.t.Fatal("the first entries are refused")
	}
	for start := time.Now(); l.follower.raft.Stats()["fsm_pending"] != "0"; time.Sleep(time.Millisecond) {
		if time.Since(start) > patience {
			l.t.Fatal("the first entries are not applied")
		}
	}
}

// TestRepeatsBeforeOwnSnapshot: a follower takes a snapshot and compacts its log, while the leader has missed its replies.
// It must accept every range of entries that the leader may repeat, and append the new ones among them.
func TestRepeatsBeforeOwnSnapshot(t *testing.T) {
	const compacted = 6
	leader := newScriptedLeader(t)
	leader.startFollower(compacted)
	follower := leader.follower.raft
	config := follower.ReloadableConfig()
	config.TrailingLogs = 0
	if err := errors.Join(follower.ReloadConfig(config), follower.Snapshot().Error()); err != nil {
		t.Fatal(err)
	}
	if leader.appends(compacted-1, compacted+1, 3) {
		t.Error("entries that contradict the snapshot are accepted")
	}
	for last := uint64(1); last <= compacted+2; last++ {
		for previous := range last {
			if !leader.appends(previous, last, 2) {
				t.Errorf("entries %d to %d are refused", previous+1, last)
			}
			if got, want := follower.LastIndex(), max(last, compacted); got != want {
				t.Fatalf("after entries %d to %d the log ends at %d, want %d", previous+1, last, got, want)
			}
		}
	}
}

// hookedSnapshots calls a function before it creates a snapshot.
type hookedSnapshots struct {
	raft.SnapshotStore
	before func(index uint64)
}

func (s hookedSnapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, changed uint64, via raft.Transport) (raft.SnapshotSink, error) {
	s.before(index)
	return s.SnapshotStore.Create(v, index, term, c, changed, via)
}

// TestRepeatsAfterSlowSnapshot: a follower finishes its own snapshot after it has installed a later one. It must still
// accept a repeat of the entries after the later one, and not install that again.
func TestRepeatsAfterSlowSnapshot(t *testing.T) {
	const own, installed = 6, 10
	leader := newScriptedLeader(t)
	writing, release := make(chan struct{}), make(chan struct{})
	var installs atomic.Int32
	leader.follower.snapshots = hookedSnapshots{leader.follower.snapshots, func(index uint64) {
		if index == installed {
			installs.Add(1)
			return
		}
		close(writing)
		<-release
	}}
	leader.startFollower(own)
	slow := leader.follower.raft.Snapshot()
	<-writing
	leader.install(installed)
	accepted := leader.appends(installed, installed+1, 2)
	close(release)
	if err := slow.Error(); err != nil || !accepted {
		t.Fatalf("the follower's snapshot: %v; the entry is accepted: %v", err, accepted)
	}
	if !leader.appends(installed, installed+1, 2) {
		t.Error("the repeated entry is refused")
	}
	if leader.install(installed); installs.Load() != 1 {
		t.Error("the repeated snapshot is installed")
	}
}
