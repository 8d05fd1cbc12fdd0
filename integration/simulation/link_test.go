package simulation

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// link is a process's connection to the bus. It outlives restarts of the bus, as a NATS client does.
type link struct {
	bus  *bus
	step func() // called before each operation on storage: these are the moments at which faults strike

	dead, deaf  atomic.Bool  // its process has crashed; replies don't reach it
	pausedUntil atomic.Int64 // Unix time in ns
}

var errDead = transport.Errorf(transport.Unavailable, "link", "the process has crashed")

// awake blocks while the process is paused, and fails if it has crashed.
func (l *link) awake() error {
	for wait := time.Until(time.Unix(0, l.pausedUntil.Load())); wait > 0; wait = time.Until(time.Unix(0, l.pausedUntil.Load())) {
		time.Sleep(wait)
	}
	if l.dead.Load() {
		return errDead
	}
	return nil
}

// store runs an operation on storage, and journals it if it is a write that succeeded.
func (l *link) store(w *write, operation func(transport.Transport) error) error {
	if !l.dead.Load() {
		l.step()
	}
	if err := l.awake(); err != nil {
		return err
	}
	server := l.bus.current()
	err := operation(server)
	if err == nil && w != nil {
		l.bus.record(server, *w)
	}
	return err
}

func (l *link) Publish(ctx context.Context, e transport.Envelope) error {
	if e.Subject.Channel.Delivery() == transport.Queue {
		w := &write{stream: e.Subject.Channel.String(), message: &e}
		return l.store(w, func(t transport.Transport) error { return t.Publish(ctx, e) })
	}
	if err := l.awake(); err != nil {
		return err
	}
	return l.bus.current().Publish(ctx, e)
}

// leaseLatency delays requests for packs, which idle workers would otherwise make ten times a second.
const leaseLatency = time.Second

func (l *link) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // package faulty sends delayed requests without one
	defer cancel()
	if e.Subject.Verb == "lease" {
		_ = concurrent.Sleep(ctx, leaseLatency) // the request then fails
	}
	if err := l.awake(); err != nil {
		return nil, err
	}
	reply, err := l.bus.current().Request(ctx, e)
	if l.deaf.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if err := l.awake(); err != nil {
		return nil, err
	}
	return reply, err
}

func (l *link) Close() error { return nil }

func (l *link) Reclaim(ctx context.Context, c transport.Channel) error {
	return transport.Reclaim(ctx, l.bus.current(), c)
}

func (l *link) Subscribe(ctx context.Context, f transport.Filter) (transport.Subscription, error) {
	s := &subscription{link: l, filter: f}
	_, _, err := s.renew(ctx)
	return s, err
}

// subscription subscribes again when the bus restarts.
type subscription struct {
	link   *link
	filter transport.Filter

	mu     sync.Mutex // guards the fields below
	server transport.Transport
	inner  transport.Subscription
	closed bool
}

func (s *subscription) renew(ctx context.Context) (transport.Transport, transport.Subscription, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.closed && s.server != s.link.bus.current() {
		server := s.link.bus.current()
		inner, err := server.Subscribe(ctx, s.filter)
		if err == nil {
			s.server, s.inner = server, inner
		} else if ctx.Err() != nil {
			return nil, nil, err
		}
	}
	if s.closed {
		return nil, nil, errDead
	}
	return s.server, s.inner, nil
}

func (s *subscription) Next(ctx context.Context) (transport.Received, error) {
	for {
		server, inner, err := s.renew(ctx)
		if err != nil {
			return nil, err
		}
		r, err := inner.Next(ctx)
		if err != nil && ctx.Err() == nil && server != s.link.bus.current() {
			continue
		}
		if err == nil {
			err = s.link.awake()
		}
		return received{r, s.link, server}, err
	}
}

func (s *subscription) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	return s.inner.Close()
}

// received is a message whose acknowledgement is journalled.
type received struct {
	transport.Received
	link *link
	from transport.Transport
}

func (r received) Ack(ctx context.Context) error {
	e := r.Envelope()
	return r.link.store(&write{stream: e.Subject.Channel.String(), message: &e, removes: true}, func(t transport.Transport) error {
		if t != r.from {
			return transport.Errorf(transport.Unavailable, "ack", "the bus has restarted")
		}
		return r.Received.Ack(ctx)
	})
}

func (r received) Reply(ctx context.Context, payload []byte) error {
	if err := r.link.awake(); err != nil {
		return err
	}
	return r.Received.Reply(ctx, payload)
}

func (l *link) Objects(b transport.Bucket) transport.Objects { return objects{l, b} }

type objects struct {
	link   *link
	bucket transport.Bucket
}

func (o objects) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	w := &write{stream: o.bucket.String(), bucket: o.bucket, name: transport.DigestOf(data), data: bytes.Clone(data)}
	return w.name, o.link.store(w, func(t transport.Transport) error {
		_, err := t.Objects(o.bucket).Put(ctx, data)
		return err
	})
}

func (o objects) Get(ctx context.Context, name transport.Digest, limit int64) (data []byte, err error) {
	err = o.link.store(nil, func(t transport.Transport) error {
		if data, err = t.Objects(o.bucket).Get(ctx, name, limit); err == nil && o.link.bus.isTorn(name) {
			return transport.Errorf(transport.Corrupt, "get", "object %s is damaged", name)
		}
		return err
	})
	return data, err
}

func (o objects) Delete(ctx context.Context, name transport.Digest) error {
	w := &write{stream: o.bucket.String(), bucket: o.bucket, name: name, removes: true}
	return o.link.store(w, func(t transport.Transport) error { return t.Objects(o.bucket).Delete(ctx, name) })
}
