package transport

import (
	"context"
	"errors"
	"time"
)

// Transport is one party's connection. It is safe for concurrent use.
//
// Errors have type *Error. Unavailable means that the outcome is unknown: an unconfirmed message may still be
// delivered, and an unanswered request may have been executed. Receivers must be idempotent.
type Transport interface {
	// Publish sends e on a channel that is not a Service. On a Queue or a History it returns once the message is
	// stored, waiting for space in a full queue until ctx ends. On a Broadcast it returns immediately, and the message
	// may be lost. A queue may silently drop a message with a recently seen ID. Publish does not retain e.Payload.
	Publish(ctx context.Context, e Envelope) error
	// Request sends e on a Service channel and returns the payload of the reply. Without a subscriber it is Unavailable.
	Request(ctx context.Context, e Envelope) ([]byte, error)
	// Subscribe starts receiving the messages that match f. It delivers those published after it returns and, on a
	// Queue or a History, those already stored.
	Subscribe(ctx context.Context, f Filter) (Subscription, error)
	// Objects returns a bucket's object store.
	Objects(b Bucket) Objects
	// Close ends the subscriptions and the connection. Messages delivered and not acknowledged are delivered to others.
	Close() error
}

// Subscription is a stream of messages. Next may be called by several goroutines; each message goes to one of them.
type Subscription interface {
	// Next waits for a message. On a Queue it also waits while Limits.Pending messages are unacknowledged. It fails
	// with Unavailable when the subscription or the transport is closed, or ctx ends.
	Next(ctx context.Context) (Received, error)
	// Close ends the subscription. Its unacknowledged messages are soon redelivered.
	Close() error
}

// Backlog is implemented by subscriptions to a History.
type Backlog interface {
	// Left returns the number of stored messages that remained when Next last returned: 0 once caught up.
	Left() int
}

// Purger is implemented by transports that store queues and histories.
type Purger interface {
	// Purge removes the stored messages about a run.
	Purge(ctx context.Context, run RunID) error
}

// Purge removes the stored messages about a run from a transport that keeps any.
func Purge(ctx context.Context, t Transport, run RunID) error {
	if p, ok := t.(Purger); ok {
		return p.Purge(ctx, run)
	}
	return nil
}

// Reclaimer is implemented by transports that can redeliver a dead subscriber's messages without waiting for AckWait.
type Reclaimer interface {
	// Reclaim immediately redelivers all unacknowledged messages of a queue, whoever holds them.
	Reclaim(ctx context.Context, c Channel) error
}

// Reclaim calls t.Reclaim if t is a Reclaimer. Other transports redeliver after AckWait.
func Reclaim(ctx context.Context, t Transport, c Channel) error {
	if r, ok := t.(Reclaimer); ok {
		return r.Reclaim(ctx, c)
	}
	return nil
}

// Sweeper is implemented by transports that keep objects until they are deleted.
type Sweeper interface {
	// Idle returns the objects of a bucket last put before the given time, and removes equally old remains of deleted
	// or incomplete objects. Putting an existing object refreshes its time.
	Idle(ctx context.Context, b Bucket, before time.Time) ([]Digest, error)
	// Drop atomically removes an object unless it has been put since the given time.
	Drop(ctx context.Context, b Bucket, name Digest, before time.Time) error
}

// Idle calls t.Idle if t is a Sweeper, and otherwise returns no objects.
func Idle(ctx context.Context, t Transport, b Bucket, before time.Time) ([]Digest, error) {
	if s, ok := t.(Sweeper); ok {
		return s.Idle(ctx, b, before)
	}
	return nil, nil
}

// Drop removes an object returned by Idle, unless it has been put since.
func Drop(ctx context.Context, t Transport, b Bucket, name Digest, before time.Time) error {
	if s, ok := t.(Sweeper); ok {
		return s.Drop(ctx, b, name, before)
	}
	return nil
}

// Received is a message as it is delivered. The payload belongs to the receiver.
type Received interface {
	Envelope() Envelope
	// Ack acknowledges a Queue message so that it is never redelivered, and waits for confirmation. After an error it
	// may be redelivered. On other channels Ack does nothing.
	Ack(ctx context.Context) error
	// Retry returns a Queue message for immediate redelivery. On other channels it does nothing.
	Retry(ctx context.Context) error
	// Reply answers a request. On other channels it is an error.
	Reply(ctx context.Context, payload []byte) error
}

// Bucket is a set of objects with its own permissions. The list is closed.
type Bucket uint8

// The buckets.
const (
	Inputs  Bucket = iota // written by submitters: manifests, programs, data
	Results               // written by workers: contents of blocks and moments
	Outcome               // written by coordinators: metrics, states, segments
	buckets
)

// String returns the bucket's name on the wire.
func (b Bucket) String() string {
	return [...]string{"drey-inputs", "drey-results", "drey-outcome", "no bucket"}[min(b, buckets)]
}

// Buckets returns all buckets.
func Buckets() []Bucket { return []Bucket{Inputs, Results, Outcome} }

// Objects is a content-addressed store for large payloads, keyed by SHA-256. Putting the same bytes twice stores one
// object.
type Objects interface {
	// Put stores an object of at most MaxObject bytes and returns its name once it is stored.
	Put(ctx context.Context, data []byte) (Digest, error)
	// Get returns the object with the given digest. It fails with Invalid if the object exceeds limit bytes, NotFound
	// if it is missing, and Corrupt if its bytes do not match.
	Get(ctx context.Context, name Digest, limit int64) ([]byte, error)
	// Delete removes an object. A missing object is not an error.
	Delete(ctx context.Context, name Digest) error
}

// There returns an error unless the object exists. It does not download it.
func There(ctx context.Context, in Objects, x Object) error {
	if _, err := in.Get(ctx, x.Digest, 0); err != nil && (x.Size == 0 || KindOf(err) != Invalid) {
		return err
	}
	return nil
}

// glance is the context key that marks a lookup as expected to miss.
type glance struct{}

// Lacks reports whether an object needs to be put. Unlike There, it does not wait for a recent write to replicate.
func Lacks(ctx context.Context, in Objects, x Object) bool {
	return There(context.WithValue(ctx, glance{}, true), in, x) != nil
}

// Glances reports whether Objects.Get is called by Lacks.
func Glances(ctx context.Context) bool { return ctx.Value(glance{}) != nil }

// MaxObject is the largest object in bytes: what an engine with 32-bit addresses can hold.
const MaxObject int64 = 4 << 30

// Envelope is a message in transit.
type Envelope struct {
	Subject Subject
	ID      string // equal for copies of one message; "" for a copy that no filter may take for a duplicate
	Payload []byte // what Encode returned
	message Sealed // set by Hand instead of Payload
}

// maxID is the longest Envelope.ID in bytes: three tokens and some numbers.
const maxID = 4 * MaxToken

// Check returns an error of kind Invalid unless the envelope can be sent as a request (service is true) or published
// (false).
func (e Envelope) Check(service bool) error {
	if err := e.Subject.Check(); err != nil {
		return err
	}
	switch is := e.Subject.Channel.Delivery() == Service; {
	case is && !service:
		return Errorf(Invalid, "publish", "%s takes requests: use Request", e.Subject)
	case !is && service:
		return Errorf(Invalid, "request", "%s is not a request subject: use Publish", e.Subject)
	case len(e.Payload) > MaxMessage:
		return Errorf(Invalid, "publish", "a message of %d bytes on %s, at most %d: put the large part into the object store", len(e.Payload), e.Subject, MaxMessage)
	case len(e.ID) > maxID:
		return Errorf(Invalid, "publish", "the message's ID has %d bytes, at most %d", len(e.ID), maxID)
	}
	return nil
}

// Limits bounds a transport's stored and in-flight messages. All connections to a bus use the same limits.
type Limits struct {
	Pending       int           // messages of a queue delivered and not acknowledged, over all its subscribers
	AckWait       time.Duration // redelivery timeout
	QueueMessages int64         // in one queue; beyond it Publish waits
	QueueBytes    int64         // likewise
	HistoryBytes  int64         // of all histories; beyond it the oldest are dropped
}

// DefaultLimits returns limits for a cluster of a thousand workers with four uncommitted blocks each: the sink commits
// four times a second, so that 30 s without an acknowledgement means that it is gone.
func DefaultLimits() Limits {
	return Limits{Pending: 1024, AckWait: 30 * time.Second, QueueMessages: 16384, QueueBytes: 2 << 30, HistoryBytes: 256 << 20}
}

// Validate reports every invalid limit.
func (l Limits) Validate() error {
	var errs []error
	for _, c := range []struct {
		name string
		bad  bool
	}{
		{"Pending", l.Pending < 1},
		{"AckWait", l.AckWait <= 0},
		{"QueueMessages", l.QueueMessages < 1},
		{"QueueBytes", l.QueueBytes < MaxMessage},
		{"HistoryBytes", l.HistoryBytes < MaxMessage},
	} {
		if c.bad {
			errs = append(errs, Errorf(Invalid, "limits", "%s is too small", c.name))
		}
	}
	return errors.Join(errs...)
}

// isContext reports whether an error is that of a context that has ended.
func isContext(err error) bool {
	return errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}
