package sink

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// key identifies a block. It includes the digest because different blocks can compete for the same index.
type key struct {
	run    transport.RunID
	pack   transport.PackID
	digest transport.Digest
}

// entry tracks a block from the arrival of its message until the acknowledgement.
type entry struct {
	block        *transport.Block
	content      *transport.Content // nil once it is durable
	stored       *store.Block       // set once it is durable, if it was written here
	bytes        int
	messages     []transport.Received // the most recent deliveries
	holders      []transport.PartyID  // other coordinators that have stored it
	replicatedAt time.Time            // when it was last sent to the others
	order        uint64               // of arrival
}

func (e *entry) key() key { return keyOf(e.block) }

func keyOf(b *transport.Block) key { return key{b.Lease.Run, b.Lease.Pack, b.Digest} }

// batcher moves batches of messages through the pipeline: read, write, commit, acknowledge.
type batcher struct {
	sink       *Sink
	transport  transport.Transport
	ledger     Ledger
	replicator *replicator         // nil for a standalone coordinator
	members    []transport.PartyID // the voting coordinators, in a group

	held    map[key]*entry                // read, but without a final verdict
	faults  map[transport.RunID]time.Time // runs whose directory could not be written, and when to retry
	fresh   []*entry                      // the held blocks that are not durable yet
	settled []transport.Received          // messages to acknowledge
	acks    sync.WaitGroup                // acknowledgements in flight
	bytes   int                           // total size of the fresh blocks
	spent   spentObjects
	arrived uint64
	retry   time.Time // when to retry failed work; zero if there is none
	next    time.Time // no batch ends before this time unless it is full
}

// run processes batches until ctx ends or the channel closes (group commit). A batch ends when no more messages are
// ready, but not before the time that the previous batch took has passed again. Frequent blocks are thus written in
// larger batches, and rare ones immediately.
func (b *batcher) run(ctx context.Context, messages <-chan transport.Received) {
	defer b.acks.Wait()
	for {
		first, ok := b.wait(ctx, messages)
		if !ok {
			return
		}
		if first != nil {
			b.take(ctx, first)
			b.fill(ctx, messages)
			b.linger(ctx, messages)
		}
		begin := time.Now()
		b.retry = time.Time{}
		b.write(ctx)
		b.commit(ctx)
		b.acknowledge(ctx)
		b.flushLedgers(ctx)
		b.dropSpent(ctx)
		b.next = time.Now().Add(min(time.Since(begin), maxBatchDelay))
	}
}

// wait returns the next message, or nil when it is time to retry. It returns false at the end.
func (b *batcher) wait(ctx context.Context, messages <-chan transport.Received) (transport.Received, bool) {
	var again <-chan time.Time
	if !b.retry.IsZero() {
		timer := time.NewTimer(time.Until(b.retry))
		defer timer.Stop()
		again = timer.C
	}
	select {
	case r, ok := <-messages:
		return r, ok
	case <-again:
		return nil, true
	case <-b.replicator.receipts():
		return nil, true
	case <-ctx.Done():
		return nil, false
	}
}

// fill adds the other available messages to the batch.
func (b *batcher) fill(ctx context.Context, messages <-chan transport.Received) {
	rest := time.NewTimer(time.Until(b.next))
	defer rest.Stop()
	resting := rest.C
	for len(b.fresh) < batchBlocks && b.bytes < batchBytes {
		select {
		case r, ok := <-messages:
			if !ok {
				return
			}
			b.take(ctx, r)
			continue
		case <-ctx.Done():
			return
		case <-resting:
			resting = nil
		}
		for more := true; more && len(b.fresh) < batchBlocks && b.bytes < batchBytes; {
			select {
			case r, ok := <-messages:
				if more = ok; ok {
					b.take(ctx, r)
				}
			default:
				more = false
			}
		}
		return
	}
}

// linger keeps adding messages for up to Config.Linger. It stops early if no blocks are being sampled, because further
// progress then depends on this batch.
func (b *batcher) linger(ctx context.Context, messages <-chan transport.Received) {
	if b.sink.cfg.Linger == 0 {
		return
	}
	over := time.NewTimer(b.sink.cfg.Linger)
	defer over.Stop()
	lull := time.NewTimer(minLingerPoll)
	defer lull.Stop()
	for pause := minLingerPoll; len(b.fresh) < batchBlocks && b.bytes < lingerBytes; {
		select {
		case r, ok := <-messages:
			if !ok {
				return
			}
			b.take(ctx, r)
			pause = minLingerPoll
		case <-lull.C:
			if !b.sink.cfg.Busy() {
				return
			}
			pause = min(2*pause, maxLingerPoll)
		case <-over.C:
			return
		case <-ctx.Done():
			return
		}
		lull.Reset(pause)
	}
}

// take reads a message. One that is not a valid block is rejected permanently: it is logged and acknowledged.
func (b *batcher) take(ctx context.Context, r transport.Received) {
	block, content, size, err := b.read(ctx, r.Envelope())
	switch {
	case err == nil:
	case transport.KindOf(err) == transport.Unavailable:
		b.log(r.Retry(ctx), "requeue a message")
		return
	case errors.Is(err, errAlreadyCommitted):
		b.spent.add(&block.Content)
		b.log(r.Ack(ctx), "acknowledge")
		return
	default:
		b.sink.cfg.Log.Warn("block refused", "subject", r.Envelope().Subject.String(), "reason", err.Error())
		if block != nil && !block.Content.IsObject() { // the bus may have lost or damaged an object, which is sent again
			b.ledger.Refused(ctx, block, err)
		}
		b.log(r.Ack(ctx), "acknowledge")
		return
	}
	e := &entry{block: block, content: content, bytes: size}
	if known := b.held[e.key()]; known != nil {
		if known.messages = append(known.messages, r); len(known.messages) > maxDeliveries {
			known.messages = known.messages[1:]
		}
		if block.Lease.Epoch > known.block.Lease.Epoch {
			known.block = block
		}
		return
	}
	b.arrived++
	e.order, e.messages = b.arrived, []transport.Received{r}
	b.held[e.key()] = e
	b.fresh = append(b.fresh, e)
	b.bytes += size
	b.replicate(e)
}

// read decodes a message, fetches its content if that is stored separately, and verifies all digests.
func (b *batcher) read(ctx context.Context, e transport.Envelope) (*transport.Block, *transport.Content, int, error) {
	m, err := transport.Open(e)
	if err != nil {
		return nil, nil, 0, err
	}
	block, ok := m.(*transport.Block)
	if !ok {
		return nil, nil, 0, transport.Errorf(transport.Refused, "sink", "%s is not a block", transport.NameOf(m))
	}
	if block.Content.IsObject() && len(b.ledger.Lineage(block.Lease.Run, block.Lease.Pack, block.Index)) > 0 {
		return block, nil, 0, errAlreadyCommitted
	}
	content, err := contentOf(ctx, b.transport.Objects(transport.Results), block)
	return block, content, int(block.Content.Size), err
}

// errAlreadyCommitted means that the ledger already has a block at this index, so the object with its content may have
// been deleted. Looking for it would take nearly a second, and workers send thousands of duplicates while a coordinator is
// slow.
var errAlreadyCommitted = errors.New("the ledger has a block there")

// contentOf returns a block's content after verifying its digest.
func contentOf(ctx context.Context, objects transport.Objects, block *transport.Block) (*transport.Content, error) {
	inner, err := block.Content.Message(ctx, objects, transport.MaxContent)
	if err != nil {
		return nil, err
	}
	content, ok := inner.(*transport.Content)
	if !ok {
		return nil, transport.Errorf(transport.Refused, "sink", "%s is not a block's content", transport.NameOf(inner))
	}
	return content, nil
}

// log logs a failure to respond to the transport, which will redeliver the message.
func (b *batcher) log(err error, what string) {
	if err != nil {
		b.sink.cfg.Log.Debug("sink: failed to "+what, "error", err.Error())
	}
}

// retryIn schedules a retry in at most d.
func (b *batcher) retryIn(d time.Duration) {
	if at := time.Now().Add(d); b.retry.IsZero() || at.Before(b.retry) {
		b.retry = at
	}
}

// settle queues a block's messages for acknowledgement.
func (b *batcher) settle(e *entry) {
	delete(b.held, e.key())
	b.settled = append(b.settled, e.messages...)
}

// maxAcks is the number of concurrent acknowledgements, each of which waits for the transport.
const maxAcks = 16

// acknowledge starts acknowledging the settled messages once the previous batch's acknowledgements are done. This
// overlaps with writing the next batch, which takes about as long.
func (b *batcher) acknowledge(ctx context.Context) {
	b.acks.Wait()
	messages := b.settled
	b.settled = nil
	for some := range slices.Chunk(messages, len(messages)/maxAcks+1) {
		b.acks.Go(func() {
			for _, r := range some {
				b.log(r.Ack(ctx), "acknowledge")
			}
		})
	}
}
