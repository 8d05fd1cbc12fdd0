package natsclient

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/pkg/transport"
)

// history is a subscription that replays a stream through an ordered consumer, and replaces the consumer if it is lost.
//
// An ordered consumer lives on one server, chosen at random, and for minutes after a crash that may be the dead one.
// The client library would retry under the same name, which keeps the placement. A new consumer has a new name.
type history struct {
	c      *connection
	filter transport.Filter
	life   context.Context // ends with Close
	end    context.CancelFunc

	turn     chan struct{}             // semaphore: its holder may use the next three fields
	messages jetstream.MessagesContext // nil while there is no consumer
	unwatch  func() bool               // keeps Close from stopping messages
	last     uint64                    // sequence number of the last message received

	mu   sync.Mutex // guards the field below
	left int        // messages after the last one received
}

// replay subscribes to a history, from its oldest message on.
func (c *connection) replay(ctx context.Context, f transport.Filter) (*history, error) {
	h := &history{c: c, filter: f, turn: make(chan struct{}, 1)}
	h.life, h.end = context.WithCancel(context.Background())
	h.turn <- struct{}{}
	ctx, cancel := context.WithTimeout(ctx, 2*replyTime)
	defer cancel()
	if err := insist(ctx, h.open); err != nil {
		h.end()
		return nil, err
	}
	return h, nil
}

// open creates a consumer that starts after the last message received.
func (h *history) open(ctx context.Context) error {
	cons, err := h.c.js.OrderedConsumer(ctx, stream(h.filter.Channel), jetstream.OrderedConsumerConfig{
		FilterSubjects: []string{h.filter.String()}, DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: h.last + 1,
		MaxResetAttempts: 1,
	})
	if err != nil {
		return err
	}
	messages, err := cons.Messages(jetstream.PullHeartbeat(heartbeat), jetstream.PullExpiry(requestLife))
	if err != nil {
		return err
	}
	h.messages, h.unwatch = messages, context.AfterFunc(h.life, messages.Stop)
	if info := cons.CachedInfo(); info != nil {
		h.setLeft(info.NumPending)
	}
	return nil
}

func (h *history) setLeft(n uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.left = int(n)
}

// Left implements transport.Backlog.
func (h *history) Left() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.left
}

func (h *history) Next(ctx context.Context) (transport.Received, error) {
	select {
	case <-h.turn:
		defer func() { h.turn <- struct{}{} }()
	case <-ctx.Done():
		return nil, fault("next", ctx.Err())
	}
	for {
		msg, err := h.receive(ctx)
		switch {
		case h.life.Err() != nil || h.c.conn.IsClosed():
			return nil, errClosed("next")
		case err == nil:
			if e, ok := envelope(msg.Subject(), msg.Data()); ok {
				return &request{envelope: e}, nil
			}
			continue
		}
		select { // an outage
		case <-time.After(lastPause):
		case <-ctx.Done():
			return nil, fault("next", ctx.Err())
		}
	}
}

// receive waits for a message. It creates a consumer if there is none, and drops one that fails.
func (h *history) receive(ctx context.Context) (jetstream.Msg, error) {
	if h.messages == nil {
		once, cancel := context.WithTimeout(ctx, attempt)
		defer cancel()
		if err := h.open(once); err != nil {
			return nil, err
		}
	}
	msg, err := h.messages.Next(jetstream.NextContext(ctx))
	if err != nil {
		if !errors.Is(err, ctx.Err()) {
			h.unwatch()
			h.messages.Stop()
			h.messages = nil
		}
		return nil, err
	}
	about, err := msg.Metadata()
	if err != nil {
		return nil, err
	}
	h.last = about.Sequence.Stream
	h.setLeft(about.NumPending)
	return msg, nil
}

func (h *history) Close() error {
	h.c.forget(h)
	h.end()
	return nil
}
