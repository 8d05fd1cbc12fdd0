package natsclient

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	client "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/pkg/transport"
)

// ahead is the number of queue messages that a subscription prefetches.
const ahead = 32

// heartbeat is the interval at which the server confirms a pending pull request. After two missed heartbeats Next pulls
// again: the server may have been down, and the client skips a pull that falls due while the previous one is being
// written.
const heartbeat = time.Second

// requestLife is the expiry of a pull request, after which it is reissued.
const requestLife = 30 * time.Second

// farewell limits how long closing a subscription waits for the server.
const farewell = time.Second

// servers is the queue group of a service: each request goes to one member.
const servers = "drey"

func (c *connection) Subscribe(ctx context.Context, f transport.Filter) (transport.Subscription, error) {
	if err := f.Check(); err != nil {
		return nil, err
	}
	select {
	case <-c.done:
		return nil, errClosed("subscribe")
	default:
	}
	var s transport.Subscription
	var err error
	switch f.Channel.Delivery() {
	case transport.Queue:
		s, err = c.consume(ctx, f)
	case transport.History:
		if c.relayed != "" {
			s, err = c.poll(ctx, f)
		} else {
			s, err = c.replay(ctx, f)
		}
	default:
		s, err = c.listen(ctx, f)
	}
	if err != nil {
		return nil, fault("subscribe to "+f.String(), err)
	}
	if err := c.adopt(s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// listener is a subscription to unstored messages.
type listener struct {
	c    *connection
	sub  *client.Subscription
	once sync.Once
	done chan struct{}
}

func (c *connection) listen(ctx context.Context, f transport.Filter) (*listener, error) {
	subscribe := c.conn.SubscribeSync
	if f.Channel.Delivery() == transport.Service {
		subscribe = func(subject string) (*client.Subscription, error) { return c.conn.QueueSubscribeSync(subject, servers) }
	}
	sub, err := subscribe(f.String())
	if err != nil {
		return nil, err
	}
	l := &listener{c: c, sub: sub, done: make(chan struct{})}
	if err := flush(ctx, c.conn); err != nil { // ensure that the server has registered it
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// flush waits until the server has handled all that was sent to it.
func flush(ctx context.Context, conn *client.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, attempt)
	defer cancel()
	return conn.FlushWithContext(ctx)
}

func (l *listener) Next(ctx context.Context) (transport.Received, error) {
	for {
		msg, err := l.sub.NextMsgWithContext(ctx)
		switch {
		case errors.Is(err, client.ErrSlowConsumer): // messages were dropped, which is allowed for broadcasts
			continue
		case errors.Is(err, client.ErrBadSubscription), errors.Is(err, client.ErrConnectionClosed):
			return nil, errClosed("next")
		case err != nil:
			return nil, fault("next", err)
		}
		if e, ok := envelope(msg.Subject, msg.Data); ok {
			return &request{e, l.c.conn, msg}, nil
		}
	}
}

func (l *listener) Close() error {
	var err error
	l.once.Do(func() {
		l.c.forget(l)
		close(l.done)
		if err = l.sub.Unsubscribe(); isAny(err, client.ErrConnectionClosed, client.ErrBadSubscription) {
			err = nil
		}
		if err == nil && l.c.conn.IsConnected() {
			_ = flush(context.Background(), l.c.conn) // so that no more requests are routed here; an unreachable server sends none
		}
	})
	return err
}

// envelope wraps a message in an Envelope. It returns false for a subject unknown to this version.
func envelope(subject string, payload []byte) (transport.Envelope, bool) {
	s, err := transport.ParseSubject(subject)
	return transport.Envelope{Subject: s, Payload: payload}, err == nil
}

// request is a message that needs no acknowledgement.
type request struct {
	envelope transport.Envelope
	conn     *client.Conn
	msg      *client.Msg
}

func (r *request) Envelope() transport.Envelope { return r.envelope }

func (r *request) Ack(context.Context) error { return nil }

func (r *request) Retry(context.Context) error { return nil }

func (r *request) Reply(ctx context.Context, payload []byte) error {
	if r.envelope.Subject.Channel.Delivery() != transport.Service || r.msg.Reply == "" {
		return errNoRequest(r.envelope.Subject)
	}
	if !strings.HasPrefix(r.msg.Reply, inboxes) { // the requester must not choose where this party publishes
		return errNoRequest(r.envelope.Subject)
	}
	if len(payload) > transport.MaxMessage {
		return transport.Errorf(transport.Invalid, "reply", "a reply of %d bytes, at most %d", len(payload), transport.MaxMessage)
	}
	if err := r.conn.Publish(r.msg.Reply, payload); err != nil {
		return fault("reply", err)
	}
	return nil
}

func errNoRequest(s transport.Subject) error {
	return transport.Errorf(transport.Invalid, "reply", "a message on %s is not a request", s)
}

// reader is a subscription to a queue.
type reader struct {
	c        *connection
	messages jetstream.MessagesContext
	turn     chan struct{} // semaphore: one goroutine at a time waits for a message
	once     sync.Once

	mu     sync.Mutex // guards the fields below
	closed bool
	held   map[*stored]bool // delivered and neither acknowledged nor returned
}

// consume subscribes to a queue.
func (c *connection) consume(ctx context.Context, f transport.Filter) (*reader, error) {
	ctx, cancel := context.WithTimeout(ctx, replyTime)
	defer cancel()
	cons, err := c.js.Consumer(ctx, stream(f.Channel), consumer)
	if err != nil {
		return nil, err
	}
	messages, err := cons.Messages(jetstream.PullMaxMessages(ahead), jetstream.PullHeartbeat(heartbeat), jetstream.PullExpiry(requestLife))
	if err != nil {
		return nil, err
	}
	r := &reader{c: c, messages: messages, turn: make(chan struct{}, 1), held: map[*stored]bool{}}
	r.turn <- struct{}{}
	return r, nil
}

func (r *reader) Next(ctx context.Context) (transport.Received, error) {
	select {
	case <-r.turn:
		defer func() { r.turn <- struct{}{} }()
	case <-ctx.Done():
		return nil, fault("next", ctx.Err())
	}
	for {
		msg, err := r.messages.Next(jetstream.NextContext(ctx))
		switch {
		case errors.Is(err, jetstream.ErrNoHeartbeat): // the server is unreachable; the client pulls again
			continue
		case errors.Is(err, jetstream.ErrMsgIteratorClosed), errors.Is(err, client.ErrConnectionClosed):
			return nil, errClosed("next")
		case err != nil:
			return nil, fault("next", err)
		}
		e, ok := envelope(msg.Subject(), msg.Data())
		if !ok { // from another version or not from drey: prevent endless redelivery
			if err := msg.Term(); err != nil {
				return nil, fault("next", err)
			}
			continue
		}
		return r.deliver(e, msg)
	}
}

// deliver notes that a message is held, or gives it back if the subscription has been closed.
func (r *reader) deliver(e transport.Envelope, msg jetstream.Msg) (transport.Received, error) {
	s := &stored{e, r, msg}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, errors.Join(errClosed("next"), msg.Nak())
	}
	r.held[s] = true
	return s, nil
}

func (r *reader) Close() error {
	var errs []error
	r.once.Do(func() {
		r.c.forget(r)
		r.mu.Lock()
		r.closed = true
		held := r.held
		r.held = nil
		r.mu.Unlock()
		for s := range held {
			errs = append(errs, s.msg.Nak())
		}
		r.messages.Drain()
		errs = append(errs, r.returnFetched())
	})
	return errors.Join(errs...)
}

// returnFetched returns prefetched messages to the queue. An unreachable server redelivers them after AckWait.
func (r *reader) returnFetched() error {
	if !r.c.conn.IsConnected() {
		r.messages.Stop()
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	for {
		msg, err := r.messages.Next(jetstream.NextContext(ctx))
		if err != nil {
			break
		}
		if err := msg.Nak(); err != nil {
			return fault("close", err)
		}
	}
	r.messages.Stop() // a subscription that a lost connection interrupted does not end by itself
	if err := flush(context.Background(), r.c.conn); err != nil && transport.KindOf(fault("close", err)) != transport.Unavailable {
		return fault("close", err)
	}
	return nil // an unreachable server redelivers after AckWait
}

// stored is a message of a queue.
type stored struct {
	envelope transport.Envelope
	reader   *reader
	msg      jetstream.Msg
}

func (s *stored) Envelope() transport.Envelope { return s.envelope }

func (s *stored) Ack(ctx context.Context) error {
	if err := s.msg.DoubleAck(ctx); err != nil && !errors.Is(err, jetstream.ErrMsgAlreadyAckd) {
		return fault("ack", err)
	}
	s.release()
	return nil
}

func (s *stored) Retry(ctx context.Context) error {
	if ctx.Err() != nil {
		return fault("retry", ctx.Err())
	}
	s.release()
	if err := s.msg.Nak(); err != nil && !errors.Is(err, jetstream.ErrMsgAlreadyAckd) {
		return fault("retry", err)
	}
	return nil
}

func (s *stored) release() {
	s.reader.mu.Lock()
	defer s.reader.mu.Unlock()
	delete(s.reader.held, s)
}

func (s *stored) Reply(context.Context, []byte) error { return errNoRequest(s.envelope.Subject) }
