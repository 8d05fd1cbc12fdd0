package replica

import (
	"io"
	"strconv"

	"github.com/hashicorp/raft"
)

// Raft's requests may be late or repeated. This file makes that harmless for a follower whose log begins with a snapshot.

// position identifies a log entry and, by Raft's log matching property, all entries before it.
type position struct{ index, term uint64 }

// recordedSnapshot returns the last entry of the snapshot that Raft last took or restored, or zero if there is none.
func (r *Replica) recordedSnapshot() position {
	stats := r.raft.Stats() // always decimal numbers
	index, _ := strconv.ParseUint(stats["last_snapshot_index"], 10, 64)
	term, _ := strconv.ParseUint(stats["last_snapshot_term"], 10, 64)
	return position{index, term}
}

// lastSnapshot returns the last entry of the follower's furthest snapshot, or zero if it has none. Raft's own record moves
// back when it finishes a snapshot after it has installed a later one.
func (t *peerTransport) lastSnapshot() position {
	if recorded := t.replica.recordedSnapshot(); recorded.index > t.snapshot.index {
		t.snapshot = recorded
	}
	return t.snapshot
}

// has reports whether a committed entry is in this coordinator's log or snapshot.
func (t *peerTransport) has(committed position) bool {
	var entry raft.Log
	inLog := t.replica.store.GetLog(committed.index, &entry) == nil && entry.Term == committed.term
	return inLog || committed.index <= t.lastSnapshot().index
}

// receiveSnapshot installs a snapshot, or only acknowledges it if it holds nothing new. hashicorp/raft would adopt its
// configuration, and ignore the later ones in the log until a restart.
func (t *peerTransport) receiveSnapshot(rpc raft.RPC, request *raft.InstallSnapshotRequest) (reply any, err error) {
	if last := (position{request.LastLogIndex, request.LastLogTerm}); !t.has(last) {
		reply, err = t.deliver(rpc)
		if installed, ok := reply.(*raft.InstallSnapshotResponse); ok && installed.Success {
			t.snapshot = last
		}
		return reply, err
	}
	// A sender that stalls must not block Close.
	drained := make(chan error, 1)
	go func() { // ends with the connection
		_, err := io.Copy(io.Discard, rpc.Reader)
		drained <- err
	}()
	select {
	case err = <-drained:
	case <-t.ctx.Done():
		err = raft.ErrTransportShutdown
	}
	term := t.replica.raft.CurrentTerm()
	return &raft.InstallSnapshotResponse{Term: term, Success: request.Term >= term}, err
}

// matchSnapshot removes the entries that the follower's snapshot covers, and waives the consistency check for the rest.
// They pass it, since a snapshot holds only committed entries, which every later leader has. hashicorp/raft looks for
// entries and their predecessor only in the log, and refuses them once that is compacted. After one lost reply, the leader
// would thus resend its snapshot and those entries in an endless loop.
func matchSnapshot(request *raft.AppendEntriesRequest, snapshot position) {
	if snapshot.index == 0 || request.PrevLogEntry > snapshot.index {
		return
	}
	covered := min(snapshot.index-request.PrevLogEntry, uint64(len(request.Entries)))
	lastCovered := position{request.PrevLogEntry + covered, request.PrevLogTerm}
	if covered > 0 {
		lastCovered.term = request.Entries[covered-1].Term
	}
	if lastCovered.index == snapshot.index && lastCovered.term != snapshot.term {
		return
	}
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, lastSent(request)) // later entries may be a former leader's
	request.PrevLogEntry, request.PrevLogTerm, request.Entries = 0, 0, request.Entries[covered:]
}
