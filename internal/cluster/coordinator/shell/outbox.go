package shell

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// outbox queues the leader's notifications and broadcasts, and sends them in order.
type outbox struct {
	name     transport.PartyID // of the coordinator
	bus      transport.Transport
	log      *slog.Logger
	sequence *atomic.Uint64 // numbers the log records
	ready    chan struct{}  // signals that messages are queued

	mu       sync.Mutex // guards the fields below
	messages []transport.Sealed
	lost     int
}

// put queues a message. If the queue is full the oldest is dropped, which is safe for all of them.
func (o *outbox) put(m transport.Sealed) {
	o.mu.Lock()
	if o.messages = append(o.messages, m); len(o.messages) > maxOutgoing {
		o.messages = o.messages[1:]
		o.lost++
	}
	o.mu.Unlock()
	concurrent.Signal(o.ready)
}

func (o *outbox) take() (messages []transport.Sealed, lost int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	messages, lost = o.messages, o.lost
	o.messages, o.lost = nil, 0
	return messages, lost
}

// event logs a run event locally and publishes it to the run's log. Attributes with empty values are omitted.
func (o *outbox) event(run transport.RunID, text string, attributes ...string) {
	if request := task.RunOf(run); request != run { // users know only that ID
		attributes = append(attributes, "job", string(run))
		if rest, ok := strings.CutPrefix(text, "run "); ok {
			text = "job " + rest
		}
		run = request
	}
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

// send publishes queued messages until ctx ends.
func (o *outbox) send(ctx context.Context) error {
	for {
		select {
		case <-o.ready:
		case <-ctx.Done():
			return nil
		}
		messages, lost := o.take()
		if lost > 0 {
			o.log.Warn("dropped messages: the transport is too slow", "messages", lost)
		}
		for _, m := range messages {
			if err := transport.Send(ctx, o.bus, m); err != nil && ctx.Err() == nil {
				o.log.Debug("failed to send a message", "message", transport.NameOf(m), "reason", err.Error())
			}
		}
	}
}
