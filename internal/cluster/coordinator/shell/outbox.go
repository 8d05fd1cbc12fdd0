package shell

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// outbox is what a coordinator that leads says unasked: messages on their way out, in order.
type outbox struct {
	name     transport.PartyID // of the coordinator
	bus      transport.Transport
	log      *slog.Logger
	sequence *atomic.Uint64 // of log records
	some     chan struct{}  // a signal that there are some

	mu       sync.Mutex // guards the fields below
	messages []transport.Sealed
	lost     int
}

// put adds a message. Where there are very many the oldest is lost: each can be.
func (o *outbox) put(m transport.Sealed) {
	o.mu.Lock()
	if o.messages = append(o.messages, m); len(o.messages) > outgoing {
		o.messages = o.messages[1:]
		o.lost++
	}
	o.mu.Unlock()
	select {
	case o.some <- struct{}{}:
	default:
	}
}

func (o *outbox) take() (messages []transport.Sealed, lost int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	messages, lost = o.messages, o.lost
	o.messages, o.lost = nil, 0
	return messages, lost
}

// event logs a line of a run, here and for whoever reads the run's log. Attributes without a value are left out.
func (o *outbox) event(run transport.RunID, text string, attributes ...string) {
	m := &transport.LogRecord{Run: run, Party: o.name, Sequence: o.sequence.Add(1), Time: time.Now().UnixNano(), Text: text}
	var args []any
	for i := 0; i < len(attributes); i += 2 {
		if attributes[i+1] == "" {
			continue
		}
		m.Attributes = append(m.Attributes, transport.Attribute{Key: attributes[i], Value: attributes[i+1]})
		args = append(args, slog.String(attributes[i], attributes[i+1]))
	}
	o.log.Info(text, append(args, slog.String("run", string(run)))...)
	o.put(m)
}

// send publishes what is in the outbox.
func (o *outbox) send(ctx context.Context) error {
	for {
		select {
		case <-o.some:
		case <-ctx.Done():
			return nil
		}
		messages, lost := o.take()
		if lost > 0 {
			o.log.Warn("messages were not sent: the transport is too slow", "messages", lost)
		}
		for _, m := range messages {
			if err := transport.Send(ctx, o.bus, m); err != nil && ctx.Err() == nil {
				o.log.Debug("a message was not sent", "message", transport.NameOf(m), "reason", err.Error())
			}
		}
	}
}
