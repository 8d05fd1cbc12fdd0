package sink

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Group is one coordinator's view of its Raft group.
type Group struct {
	Name      transport.PartyID // this coordinator's
	Transport transport.Transport
	// Members returns the names of the voters, including this coordinator if it votes.
	Members func() []transport.PartyID
	// CaughtUp reports whether this coordinator has applied the leader's whole log since it started.
	CaughtUp func() bool
}

// Grouped reports whether the sink belongs to a group, in which case Replicate must be running.
func (s *Sink) Grouped() bool { return s.cfg.Group != nil }

// others returns the members other than this one.
func (g *Group) others() []transport.PartyID {
	return slices.DeleteFunc(slices.Clone(g.Members()), func(m transport.PartyID) bool { return m == g.Name })
}

// votes reports whether this coordinator is known to be a voter. An old disk says so even if it has been replaced since.
func (g *Group) votes() bool { return g.CaughtUp() && slices.Contains(g.Members(), g.Name) }

// Limits on replication to other coordinators.
const (
	sendersPerPeer = 4               // concurrent requests per coordinator, so that it can write several to one file
	maxQueueBytes  = 64 << 20        // queued per coordinator; it fetches any excess later
	copyTimeout    = 5 * time.Second // after this a copy request is considered lost
	replicateRetry = 2 * time.Second // after this an under-replicated block is sent again
)

// replicator sends blocks to the other coordinators while this one leads, and collects their receipts. It is nil for a
// standalone coordinator.
type replicator struct {
	group *Group
	ctx   context.Context // for requests in flight
	ready chan struct{}   // signals that receipts have arrived
	work  sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	queues map[transport.PartyID]*sendQueue
	done   []receipt
}

// receipt records that a coordinator has stored a block.
type receipt struct {
	by    transport.PartyID
	block key
}

// sendQueue holds the blocks waiting to be sent to one coordinator.
type sendQueue struct {
	ready  chan struct{} // signals that blocks are queued
	blocks []*transport.Block
	bytes  int
}

func newReplicator(ctx context.Context, s *Sink) *replicator {
	if s.cfg.Group == nil {
		return nil
	}
	return &replicator{group: s.cfg.Group, ctx: ctx, ready: make(chan struct{}, 1), queues: map[transport.PartyID]*sendQueue{}}
}

// wait waits for the requests in flight, after ctx has ended.
func (r *replicator) wait() {
	if r != nil {
		r.work.Wait()
	}
}

// receipts returns the channel that signals new receipts.
func (r *replicator) receipts() <-chan struct{} {
	if r == nil {
		return nil
	}
	return r.ready
}

// send queues a block for a coordinator, unless its queue is full.
func (r *replicator) send(b *transport.Block, to transport.PartyID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.queues[to]
	if l == nil {
		l = &sendQueue{ready: make(chan struct{}, sendersPerPeer)}
		r.queues[to] = l
		for range sendersPerPeer {
			r.work.Go(func() { r.sendLoop(l, to) })
		}
	}
	if l.bytes+len(b.Content.Inline) > maxQueueBytes {
		return
	}
	l.blocks, l.bytes = append(l.blocks, b), l.bytes+len(b.Content.Inline)
	concurrent.Signal(l.ready)
}

// sendLoop sends a coordinator's queue, one message at a time.
func (r *replicator) sendLoop(l *sendQueue, to transport.PartyID) {
	for {
		select {
		case <-l.ready:
		case <-r.ctx.Done():
			return
		}
		if blocks := r.take(l); len(blocks) > 0 {
			r.deliver(blocks, to)
		}
	}
}

// take dequeues as many blocks as fit in a message.
func (r *replicator) take(l *sendQueue) []*transport.Block {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := transport.Batch(l.blocks)
	out := slices.Clone(l.blocks[:n])
	if l.blocks = slices.Delete(l.blocks, 0, n); len(l.blocks) > 0 {
		concurrent.Signal(l.ready)
	}
	for _, b := range out {
		l.bytes -= len(b.Content.Inline)
	}
	return out
}

// deliver asks a coordinator to store blocks. On failure they are sent again for as long as they are under-replicated.
func (r *replicator) deliver(blocks []*transport.Block, to transport.PartyID) {
	ctx, cancel := context.WithTimeout(r.ctx, copyTimeout)
	defer cancel()
	reply, err := transport.Ask[*transport.Copied](ctx, r.group.Transport, &transport.Copy{To: to, Blocks: values(blocks)})
	if err != nil || len(reply.Durable) != len(blocks) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, durable := range reply.Durable {
		if durable {
			r.done = append(r.done, receipt{to, keyOf(blocks[i])})
		}
	}
	concurrent.Signal(r.ready)
}

// replicate sends a block to the coordinators that do not have it.
func (b *batcher) replicate(e *entry) {
	if b.replicator == nil {
		return
	}
	e.replicatedAt = time.Now()
	for _, to := range b.replicator.group.others() {
		if !slices.Contains(e.holders, to) {
			b.replicator.send(e.block, to)
		}
	}
}

// applyReceipts records which coordinators have stored the held blocks.
func (b *batcher) applyReceipts() {
	if b.replicator == nil {
		return
	}
	b.replicator.mu.Lock()
	done := b.replicator.done
	b.replicator.done = nil
	b.replicator.mu.Unlock()
	for _, r := range done {
		if e := b.held[r.block]; e != nil && !slices.Contains(e.holders, r.by) {
			e.holders = append(e.holders, r.by)
		}
	}
	b.members = b.replicator.group.Members()
}

// hasQuorum reports whether a majority of coordinators has a block that is durable here. A block that stays
// under-replicated is sent again.
func (b *batcher) hasQuorum(e *entry) bool {
	if b.replicator == nil {
		return true
	}
	have := 0
	for _, m := range b.members {
		if m == b.replicator.group.Name || slices.Contains(e.holders, m) {
			have++
		}
	}
	if 2*have > len(b.members) {
		return true
	}
	if time.Since(e.replicatedAt) >= replicateRetry {
		b.replicate(e)
	}
	b.retryIn(replicateRetry)
	return false
}
