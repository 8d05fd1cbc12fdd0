// Package faulty wraps a transport to inject faults: it drops, duplicates, delays and reorders messages, and simulates
// partitions.
//
// This package is part of drey's implementation, and not meant for users.
//
// It injects only faults that the transport.Transport contract allows, so correct code gets the same results over it.
// Each fault is a function of the seed, the operation, the subject and the number of such operations so far. It never
// depends on time or on other subjects.
package faulty

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// Plan gives the probability of each fault per operation.
type Plan struct {
	Seed      uint64
	Drop      float64 // a message, a request or an acknowledgement is lost before it arrives
	Lost      float64 // it arrives, and the confirmation or the reply is lost
	Duplicate float64 // it arrives twice
	Delay     float64 // it arrives after later ones
}

// String formats the plan for test output.
func (p Plan) String() string {
	return fmt.Sprintf("seed %d: drop %g, lost %g, duplicate %g, delay %g", p.Seed, p.Drop, p.Lost, p.Duplicate, p.Delay)
}

// Direction is the direction of traffic that a partition blocks.
type Direction uint8

// The directions, which can be combined.
const (
	Outbound Direction = 1 << iota // what this party sends: messages, requests, acknowledgements, objects
	Inbound                        // what it receives
)

// Transport injects faults into another transport.
type Transport struct {
	inner transport.Transport
	plan  Plan

	mu      sync.Mutex // guards the fields below
	counts  map[string]uint64
	faults  map[string]int
	late    []transport.Envelope // delayed messages, sent after later ones
	cut     Direction
	changed chan struct{} // closed and replaced when cut changes
}

var _ transport.Transport = (*Transport)(nil)

// Wrap returns a faulty transport over inner. Closing it closes inner.
func Wrap(inner transport.Transport, plan Plan) *Transport {
	return &Transport{inner: inner, plan: plan, counts: map[string]uint64{}, faults: map[string]int{}, changed: make(chan struct{})}
}

// Cut partitions this party from the others in the given directions until Heal. Sends fail with Unavailable. Incoming
// stored messages wait, and unstored ones may be lost.
func (t *Transport) Cut(d Direction) { t.part(d) }

// Heal ends a partition.
func (t *Transport) Heal() { t.part(0) }

func (t *Transport) part(d Direction) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cut = d
	close(t.changed)
	t.changed = make(chan struct{})
}

// Faults returns how many faults of each kind there were: drop, lost, duplicate, delay, cut.
func (t *Transport) Faults() map[string]int {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := map[string]int{}
	for k, n := range t.faults {
		out[k] = n
	}
	return out
}

// fate is what happens to one operation.
type fate struct {
	drop, lost, duplicate, delay bool
}

// decide draws the fate of the next outgoing operation on a subject. It fails during an outbound partition.
func (t *Transport) decide(op, subject string) (fate, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.cut&Outbound != 0 {
		t.faults["cut"]++
		return fate{}, transport.Errorf(transport.Unavailable, op, "simulated partition on %s", subject)
	}
	return t.draw(op, subject), nil
}

// draw draws the fate of the next operation of a kind on a subject. The caller holds t.mu.
func (t *Transport) draw(op, subject string) fate {
	key := op + " " + subject
	n := t.counts[key]
	t.counts[key]++
	hits := func(what string, p float64) bool {
		hit := uniform(t.plan.Seed, key+" "+what, n) < p
		if hit {
			t.faults[what]++
		}
		return hit
	}
	return fate{hits("drop", t.plan.Drop), hits("lost", t.plan.Lost), hits("duplicate", t.plan.Duplicate), hits("delay", t.plan.Delay)}
}

// uniform returns a number in [0, 1) that depends on its arguments alone: FNV-1a of the text, mixed as in SplitMix64.
func uniform(seed uint64, text string, n uint64) float64 {
	h := uint64(14695981039346656037)
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 1099511628211
	}
	z := (seed ^ h) + (n+1)*0x9E3779B97F4A7C15
	z = (z ^ z>>30) * 0xBF58476D1CE4E5B9
	z = (z ^ z>>27) * 0x94D049BB133111EB
	return float64((z^z>>31)>>11) / (1 << 53)
}

func errDropped(op, subject string) error {
	return transport.Errorf(transport.Unavailable, op, "simulated fault on %s", subject)
}

// Publish publishes with faults. On a Queue or a History any possible loss is reported as an error. A delayed Broadcast
// is sent after a later publication on this connection, or never. Duplicates have no ID, so they escape deduplication.
func (t *Transport) Publish(ctx context.Context, e transport.Envelope) error {
	if err := e.Check(false); err != nil {
		return err
	}
	subject := e.Subject.String()
	f, err := t.decide("publish", subject)
	if err != nil {
		return err
	}
	broadcast := e.Subject.Channel.Delivery() == transport.Broadcast
	switch {
	case f.drop && broadcast:
		return nil
	case f.drop:
		return errDropped("publish", subject)
	case f.delay && broadcast:
		t.hold(e)
		return nil
	}
	if err := t.inner.Publish(ctx, e); err != nil {
		return err
	}
	if f.duplicate {
		again := e
		again.ID = ""
		if err := t.inner.Publish(ctx, again); err != nil {
			return err
		}
	}
	if f.lost && !broadcast {
		return errDropped("publish", subject)
	}
	return t.release(ctx)
}

func (t *Transport) hold(e transport.Envelope) {
	e.Payload = append([]byte(nil), e.Payload...)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.late = append(t.late, e)
}

// release sends the delayed broadcasts and requests. Nobody awaits the replies any more.
func (t *Transport) release(ctx context.Context) error {
	t.mu.Lock()
	late := t.late
	t.late = nil
	t.mu.Unlock()
	for _, e := range late {
		var err error
		if e.Subject.Channel.Delivery() == transport.Service {
			_, err = t.inner.Request(ctx, e)
		} else {
			err = t.inner.Publish(ctx, e)
		}
		if err != nil && transport.KindOf(err) != transport.Unavailable {
			return err
		}
	}
	return nil
}

// Request sends a request with faults. A delayed request fails now and is executed after the next one.
func (t *Transport) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	if err := e.Check(true); err != nil {
		return nil, err
	}
	subject := e.Subject.String()
	f, err := t.decide("request", subject)
	if err != nil {
		return nil, err
	}
	switch {
	case f.drop:
		return nil, errDropped("request", subject)
	case f.delay:
		t.hold(e)
		return nil, errDropped("request", subject)
	}
	reply, err := t.inner.Request(ctx, e)
	if err == nil && f.duplicate {
		reply, err = t.inner.Request(ctx, e)
	}
	if err != nil {
		return nil, err
	}
	if err := t.release(ctx); err != nil {
		return nil, err
	}
	if f.lost {
		return nil, errDropped("request", subject)
	}
	return reply, nil
}

// Subscribe subscribes, failing only during a partition.
func (t *Transport) Subscribe(ctx context.Context, f transport.Filter) (transport.Subscription, error) {
	t.mu.Lock()
	cut := t.cut
	t.mu.Unlock()
	if cut != 0 {
		return nil, transport.Errorf(transport.Unavailable, "subscribe", "simulated partition on %s", f)
	}
	s, err := t.inner.Subscribe(ctx, f)
	if err != nil {
		return nil, err
	}
	return &subscription{inner: s, t: t, done: make(chan struct{})}, nil
}

// Objects returns the inner transport's object store, with faults.
func (t *Transport) Objects(b transport.Bucket) transport.Objects {
	return &objects{t.inner.Objects(b), t, b.String()}
}

// Purge implements transport.Purger.
func (t *Transport) Purge(ctx context.Context, run transport.RunID) error {
	return transport.Purge(ctx, t.inner, run)
}

// Reclaim implements transport.Reclaimer.
func (t *Transport) Reclaim(ctx context.Context, c transport.Channel) error {
	return transport.Reclaim(ctx, t.inner, c)
}

// Idle implements transport.Sweeper.
func (t *Transport) Idle(ctx context.Context, b transport.Bucket, before time.Time) ([]transport.Digest, error) {
	return transport.Idle(ctx, t.inner, b, before)
}

// Drop implements transport.Sweeper.
func (t *Transport) Drop(ctx context.Context, b transport.Bucket, name transport.Digest, before time.Time) error {
	return transport.Drop(ctx, t.inner, b, name, before)
}

// Close closes the inner transport. Delayed messages are lost.
func (t *Transport) Close() error { return t.inner.Close() }
