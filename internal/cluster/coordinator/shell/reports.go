package shell

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// blockKey identifies the block that a report belongs to.
type blockKey struct {
	run    transport.RunID
	pack   transport.PackID
	index  uint64
	digest transport.Digest
}

// report holds moments whose block is not in the ledger yet.
type report struct {
	moments  *transport.Moments
	messages []transport.Received // the most recent deliveries
	order    uint64               // of arrival
}

// reportBuffer holds the moments that packs report at the end of an adaptation window until they are committed with
// their block.
type reportBuffer struct {
	view      func(func(*coordinator.Machine))
	bus       transport.Transport
	backups   *backupGroup
	maxInline int // Config.MaxInline
	log       *slog.Logger

	mu      sync.Mutex // guards the fields below
	held    map[blockKey]*report
	arrived uint64 // total received
}

// Limits on buffered reports. An evicted report arrives again, because a worker resends a block and its moments until
// it is committed.
const (
	maxReports    = 512 // half of the transport's limit on unacknowledged messages
	maxDeliveries = 8   // per report; older deliveries are acknowledged when they are redelivered
)

// collect receives reports and buffers them until they are committed with their block. Messages are acknowledged only
// then, so that a new leader receives them again.
func (r *reportBuffer) collect(ctx context.Context) error {
	sub, err := r.bus.Subscribe(ctx, transport.Filter{Channel: transport.Statistics})
	if err != nil {
		return err
	}
	defer sub.Close()
	for {
		q, err := sub.Next(ctx)
		if err != nil {
			return err
		}
		m, err := transport.Open(q.Envelope())
		moments, ok := m.(*transport.Moments)
		if err == nil && !ok {
			err = transport.Errorf(transport.Refused, "moments", "unexpected message %s", transport.NameOf(m))
		}
		if err != nil {
			r.log.Info("message refused", "subject", q.Envelope().Subject.String(), "reason", err.Error())
			r.acknowledge(ctx, q)
			continue
		}
		r.add(ctx, moments, q)
	}
}

func (r *reportBuffer) acknowledge(ctx context.Context, messages ...transport.Received) {
	for _, q := range messages {
		if err := q.Ack(ctx); err != nil && ctx.Err() == nil {
			r.log.Debug("failed to acknowledge a message", "reason", err.Error()) // it will be redelivered
		}
	}
}

// add buffers moments for their block, unless the ledger is already past it.
func (r *reportBuffer) add(ctx context.Context, m *transport.Moments, q transport.Received) {
	at := blockKey{m.Lease.Run, m.Lease.Pack, m.Block, m.Digest}
	blocks := uint64(0)
	known := false
	r.view(func(machine *coordinator.Machine) {
		var s coordinator.Standing
		if s, known = machine.Standing(leaseID(m.Lease)); known {
			blocks = uint64(s.Blocks)
		}
	})
	if !known || m.Block < blocks {
		r.acknowledge(ctx, q)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if have := r.held[at]; have != nil {
		if have.messages = append(have.messages, q); len(have.messages) > maxDeliveries {
			have.messages = have.messages[1:]
		}
		return
	}
	r.arrived++
	r.held[at] = &report{m, []transport.Received{q}, r.arrived}
	if len(r.held) > maxReports {
		r.evictOldest(ctx)
	}
}

// evictOldest acknowledges and drops the oldest report. The caller holds mu.
func (r *reportBuffer) evictOldest(ctx context.Context) {
	var oldest blockKey
	first := uint64(math.MaxUint64)
	for at, x := range r.held {
		if x.order < first {
			oldest, first = at, x.order
		}
	}
	r.acknowledge(ctx, r.held[oldest].messages...)
	delete(r.held, oldest)
}

// drop drops a block's report, and the pack's other reports at the same or an earlier index. It
// returns their messages, for the caller to acknowledge.
func (r *reportBuffer) drop(e *transport.LedgerEntry) (over []transport.Received) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for at, x := range r.held {
		if at.run == e.Lease.Run && at.pack == e.Lease.Pack && at.index <= e.Index {
			over = append(over, x.messages...)
			delete(r.held, at)
		}
	}
	return over
}

// In the state machine, a report is an encoded Moments. It omits the worker's identity, so that decisions cannot depend
// on it, and any content above maxInlineReport, which is in the object store by then. A report that is still too large
// is itself stored in the Outcome bucket and replaced by its digest.
const digestBytes = len(transport.Digest{})

// maxInlineReport is the size in bytes of the largest content that goes into the log. Storing and fetching an object
// takes seven round trips per pack. A full batch of such reports makes a command of 8 MB.
const maxInlineReport = 16 << 10

// encode returns a block's report for the state machine, or nil if it has not arrived. The objects that the report
// refers to are then durable.
func (r *reportBuffer) encode(ctx context.Context, e *transport.LedgerEntry) ([]byte, error) {
	r.mu.Lock()
	x := r.held[blockKey{e.Lease.Run, e.Lease.Pack, e.Index, e.Digest}]
	r.mu.Unlock()
	if x == nil {
		return nil, nil
	}
	m := *x.moments
	m.Worker, m.Lease.Epoch = "_", 0
	var err error
	if c := &m.Content; c.IsObject() {
		err = r.backups.replicate(ctx, sizedObject{transport.Results, transport.Object{Digest: c.Digest, Size: c.Size}})
	} else if len(c.Inline) > cmp.Or(r.maxInline, maxInlineReport) {
		_, err = r.backups.objects(transport.Outcome).Put(ctx, c.Inline)
		c.Inline = nil
	}
	if err != nil && transport.KindOf(err) != transport.Unavailable { // the bus has lost the content, and its worker will resend both
		r.acknowledge(ctx, r.drop(e)...)
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := transport.Encode(&m)
	if err != nil || len(text) <= coordinator.MaxReport {
		return text, err
	}
	digest, err := r.backups.objects(transport.Outcome).Put(ctx, text)
	return digest[:], err
}

// decodeReport decodes a report from the state machine, without its content.
func decodeReport(ctx context.Context, outcome transport.Objects, report []byte) (*transport.Moments, error) {
	if len(report) == digestBytes {
		var err error
		if report, err = outcome.Get(ctx, transport.Digest(report), transport.MaxMessage); err != nil {
			return nil, err
		}
	}
	return decodeAs[*transport.Moments](report)
}

// load decodes a report and fetches its content.
func (r *reportBuffer) load(ctx context.Context, report []byte) (*transport.Moments, []byte, error) {
	moments, err := decodeReport(ctx, r.backups.objects(transport.Outcome), report)
	if err != nil || moments.Content.Size == 0 {
		return moments, nil, err
	}
	content, err := moments.Content.Unpack(ctx, r.backups.objects(bucketOf(&moments.Content)), transport.MaxContent)
	return moments, content, err
}

// bucketOf returns the bucket that holds a report's content: Results if it was too large to send inline, so that the
// worker stored it. Trying both buckets would cost most of a second per pack, which is how long NATS gets to find a
// missing object.
func bucketOf(content *transport.Payload) transport.Bucket {
	if content.Size > transport.MaxInline {
		return transport.Results
	}
	return transport.Outcome
}
