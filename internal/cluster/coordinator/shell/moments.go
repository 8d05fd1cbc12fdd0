package shell

import (
	"context"
	"log/slog"
	"math"
	"sync"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// place names the block that moments are about.
type place struct {
	run    transport.RunID
	pack   transport.PackID
	index  uint64
	digest transport.Digest
}

// report is moments that have come, and whose block is not in the ledger yet.
type report struct {
	moments  *transport.Moments
	messages []transport.Received // the last copies
	order    uint64               // of arrival
}

// reports are what packs have reported at the end of windows, until the ledger has it with its block.
type reports struct {
	view func(func(*coordinator.Machine))
	bus  transport.Transport
	log  *slog.Logger

	mu      sync.Mutex // guards the fields below
	held    map[place]*report
	arrived uint64 // so far
	// spares are the contents of reports that this leader has put and no decision has read yet. NATS confirms before it syncs: a full disk may lose them.
	spares     map[transport.Digest][]byte
	spareBytes int
}

// Bounds on what waits for its block. What is let go comes again: a worker sends a block and its moments until the ledger has it.
const (
	heldReports = 512 // half of what a transport delivers unacknowledged
	heldCopies  = 8   // of one; of others the acknowledgement waits until they come again
)

// mostSpareBytes bounds the spares, of which runs that were stopped leave some.
const mostSpareBytes = 32 << 20

// collect takes what packs report at the end of windows, and keeps it until the ledger has it with its block. Only then are the
// messages acknowledged: the next coordinator gets them again.
func (r *reports) collect(ctx context.Context) error {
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
			err = transport.Errorf(transport.Refused, "moments", "%s is none", transport.NameOf(m))
		}
		if err != nil {
			r.log.Info("message refused", "subject", q.Envelope().Subject.String(), "reason", err.Error())
			r.acknowledge(ctx, q)
			continue
		}
		r.keep(ctx, moments, q)
	}
}

func (r *reports) acknowledge(ctx context.Context, messages ...transport.Received) {
	for _, q := range messages {
		if err := q.Ack(ctx); err != nil && ctx.Err() == nil {
			r.log.Debug("a message was not acknowledged", "reason", err.Error()) // it comes again
		}
	}
}

// keep keeps moments for their block, unless the ledger has gone on from its place.
func (r *reports) keep(ctx context.Context, m *transport.Moments, q transport.Received) {
	at := place{m.Lease.Run, m.Lease.Pack, m.Block, m.Digest}
	blocks := uint64(0)
	known := false
	r.view(func(machine *coordinator.Machine) {
		var s coordinator.Standing
		if s, known = machine.Standing(tenure(m.Lease)); known {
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
		if have.messages = append(have.messages, q); len(have.messages) > heldCopies {
			have.messages = have.messages[1:]
		}
		return
	}
	r.arrived++
	r.held[at] = &report{m, []transport.Received{q}, r.arrived}
	if len(r.held) > heldReports {
		r.letGo(ctx)
	}
}

// letGo acknowledges the oldest report and forgets it. mu is held.
func (r *reports) letGo(ctx context.Context) {
	var oldest place
	first := uint64(math.MaxUint64)
	for at, x := range r.held {
		if x.order < first {
			oldest, first = at, x.order
		}
	}
	r.acknowledge(ctx, r.held[oldest].messages...)
	delete(r.held, oldest)
}

// settled acknowledges the report of a block that is in the ledger, and those for other blocks in its place or before.
func (r *reports) settled(ctx context.Context, e *transport.LedgerEntry) {
	var over []transport.Received
	r.mu.Lock()
	for at, x := range r.held {
		if at.run == e.Lease.Run && at.pack == e.Lease.Pack && at.index <= e.Index {
			over = append(over, x.messages...)
			delete(r.held, at)
		}
	}
	r.mu.Unlock()
	r.acknowledge(ctx, over...)
}

// A report of the machine is Moments, encoded: without what depends on who made them, so that decisions do not either, and without
// their content, which is an object of Results by then. What is still too large is itself an object of Outcome, and the report its
// digest.
const digestBytes = len(transport.Digest{})

// of returns the report of a block, nil if it has not come.
func (r *reports) of(ctx context.Context, e *transport.LedgerEntry) ([]byte, error) {
	r.mu.Lock()
	x := r.held[place{e.Lease.Run, e.Lease.Pack, e.Index, e.Digest}]
	r.mu.Unlock()
	if x == nil {
		return nil, nil
	}
	m := *x.moments
	m.Worker, m.Lease.Epoch = "_", 0
	if len(m.Content.Inline) > 0 {
		if _, err := r.bus.Objects(transport.Outcome).Put(ctx, m.Content.Inline); err != nil {
			return nil, err
		}
		r.spare(m.Content.Digest, m.Content.Inline)
		m.Content.Inline = nil
	}
	text, err := transport.Encode(&m)
	if err != nil || len(text) <= coordinator.MaxReport {
		return text, err
	}
	digest, err := r.bus.Objects(transport.Outcome).Put(ctx, text)
	return digest[:], err
}

// opened returns what a report of the machine says, without the content.
func opened(ctx context.Context, outcome transport.Objects, report []byte) (*transport.Moments, error) {
	if len(report) == digestBytes {
		var err error
		if report, err = outcome.Get(ctx, transport.Digest(report), transport.MaxMessage); err != nil {
			return nil, err
		}
	}
	return read[*transport.Moments](report)
}

// open returns what a report is of, with the content.
func (r *reports) open(ctx context.Context, report []byte) (*transport.Moments, []byte, error) {
	moments, err := opened(ctx, r.bus.Objects(transport.Outcome), report)
	if err != nil || moments.Content.Size == 0 {
		return moments, nil, err
	}
	content, err := moments.Content.Unpack(ctx, r.bus.Objects(bucketOf(&moments.Content)), transport.MaxContent)
	if spare := r.spare(moments.Content.Digest, nil); err != nil && spare != nil {
		if _, err = r.bus.Objects(transport.Outcome).Put(ctx, spare); err != nil {
			r.spare(moments.Content.Digest, spare)
		}
		content = spare
	}
	return moments, content, err
}

// bucketOf returns where the content of a report is: where its worker put it, if it was too large to come with its message. To try both would cost
// most of a second for each pack: so long NATS is given to find what it lacks.
func bucketOf(content *transport.Payload) transport.Bucket {
	if content.Size > transport.MaxInline {
		return transport.Results
	}
	return transport.Outcome
}

// spare keeps a content, or with nil forgets it, and returns what was kept before.
func (r *reports) spare(name transport.Digest, content []byte) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.spares[name]
	delete(r.spares, name)
	if r.spareBytes += len(content) - len(before); r.spares == nil || r.spareBytes > mostSpareBytes {
		r.spares, r.spareBytes = map[transport.Digest][]byte{}, len(content)
	}
	if content != nil {
		r.spares[name] = content
	}
	return before
}
