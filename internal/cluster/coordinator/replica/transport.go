package replica

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"
)

// maxAppendEntries is how many entries a leader of any version sends in one request, unless its log ends before.
const maxAppendEntries = 64

// peerTransport is Raft's transport between coordinators. It adjusts the requests that hashicorp/raft 1.7.3 would
// mishandle: see votes.go and snapshots.go.
type peerTransport struct {
	*raft.NetworkTransport
	replica  *Replica
	inbox    chan raft.RPC
	snapshot position // the furthest that lastSnapshot has seen or Raft has installed; used only by forward

	ctx        context.Context // ends on Close
	cancel     context.CancelFunc
	forwarding sync.WaitGroup
}

func newPeerTransport(r *Replica) *peerTransport {
	ctx, cancel := context.WithCancel(context.Background())
	t := &peerTransport{
		NetworkTransport: raft.NewNetworkTransport(r.network, connections, requestTimeout, logWriter{r.cfg.Log}),
		replica:          r,
		inbox:            make(chan raft.RPC),
		ctx:              ctx,
		cancel:           cancel,
	}
	t.forwarding.Go(t.forward)
	return t
}

// AppendEntriesPipeline makes Raft send one request at a time. Its pipeline can deadlock when a follower refuses entries,
// and that follower then gets only heartbeats until the leader restarts (hashicorp/raft issue 612).
func (t *peerTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// Consumer returns the incoming requests.
func (t *peerTransport) Consumer() <-chan raft.RPC { return t.inbox }

// forward passes incoming requests to Raft until Close. It takes one at a time, as Raft does, so each sees the effects
// of the previous one. Heartbeats bypass it.
func (t *peerTransport) forward() {
	select {
	case <-t.replica.started:
	case <-t.ctx.Done():
		return
	}
	for {
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			rpc.Respond(t.handle(rpc))
		case <-t.ctx.Done():
			return
		}
	}
}

func (t *peerTransport) handle(rpc raft.RPC) (reply any, err error) {
	switch request := rpc.Command.(type) {
	case *raft.RequestPreVoteRequest:
		t.substituteID(&request.RPCHeader)
	case *raft.RequestVoteRequest:
		t.substituteID(&request.RPCHeader)
	case *raft.AppendEntriesRequest:
		return t.receiveEntries(rpc, request)
	case *raft.InstallSnapshotRequest:
		return t.receiveSnapshot(rpc, request)
	}
	return t.deliver(rpc)
}

// receiveEntries appends entries, and notes when they are the last of the leader's log.
func (t *peerTransport) receiveEntries(rpc raft.RPC, request *raft.AppendEntriesRequest) (reply any, err error) {
	// A heartbeat names no entry. After a long backoff, a short request may end where the log did before it.
	last := lastSent(request)
	endsLog := last > 0 && last >= request.LeaderCommitIndex && len(request.Entries) < maxAppendEntries
	matchSnapshot(request, t.lastSnapshot())
	reply, err = t.deliver(rpc)
	if appended, ok := reply.(*raft.AppendEntriesResponse); ok && appended.Success && endsLog {
		t.replica.catchUp.received(last)
	}
	return reply, err
}

// lastSent returns the index of a request's last entry or, if it has none, of the entry that they would follow.
func lastSent(request *raft.AppendEntriesRequest) uint64 {
	return request.PrevLogEntry + uint64(len(request.Entries))
}

// deliver returns Raft's reply to a request.
func (t *peerTransport) deliver(rpc raft.RPC) (reply any, err error) {
	replies := make(chan raft.RPCResponse, 1)
	rpc.RespChan = replies
	select {
	case t.inbox <- rpc:
	case <-t.ctx.Done():
	}
	select {
	case r := <-replies:
		return r.Response, r.Error
	case <-t.ctx.Done():
		return nil, raft.ErrTransportShutdown
	}
}

// Close stops listening. It may be called more than once.
func (t *peerTransport) Close() error {
	t.cancel()
	t.forwarding.Wait()
	return t.NetworkTransport.Close()
}
