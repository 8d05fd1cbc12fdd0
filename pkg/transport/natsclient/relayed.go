package natsclient

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/pkg/transport"
)

// This file is the client's side of the relay (relay.go). Reading objects needs no code here: it only uses another
// prefix for the JetStream API.

// askRelay sends one step of an upload.
func (c *connection) askRelay(ctx context.Context, verb, arguments string, payload []byte, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	msg, err := c.conn.RequestWithContext(ctx, c.relayed+verb+"."+arguments, payload)
	if err != nil {
		return err
	}
	var reply relayReply
	switch err := json.Unmarshal(msg.Data, &reply); {
	case err != nil:
		return err
	case reply.Error == nil:
		return nil
	case reply.Error.Code == http.StatusBadRequest:
		return transport.Errorf(transport.Invalid, "put", "%s", reply.Error.Description)
	}
	return errors.New(reply.Error.Description)
}

// chunkTime limits the upload of one chunk, which allows for a link of 150 kbit/s.
const chunkTime = 30 * time.Second

// putRelayed uploads an object through the relay.
func (o *objects) putRelayed(ctx context.Context, name transport.Digest, data []byte) error {
	if o.bucket != transport.Inputs {
		return transport.Errorf(transport.Refused, "put", "the relay stores objects only in %s", transport.Inputs)
	}
	upload := name.String() + "." + rand.Text()
	for chunk := range slices.Chunk(data, partSize) {
		if err := o.c.askRelay(ctx, chunkVerb, upload, chunk, chunkTime); err != nil {
			return fault("put", err)
		}
	}
	if err := o.c.askRelay(ctx, storeVerb, upload, []byte(strconv.Itoa(len(data))), verifyTime(uint64(len(data)))); err != nil {
		return fault("put", err)
	}
	return nil
}

// historyPoll is the interval at which a poller that has caught up looks for new messages.
const historyPoll = 250 * time.Millisecond

// poller is a subscription to a history that requests one message at a time, since the relay offers no consumers.
type poller struct {
	c      *connection
	filter transport.Filter
	once   sync.Once
	done   chan struct{}

	mu    sync.Mutex // guards the fields below
	next  *answer    // read ahead, so that Left is known; nil at the end of the history
	after uint64     // sequence number of the last message read
}

// poll subscribes to a history, from its oldest message on.
func (c *connection) poll(ctx context.Context, f transport.Filter) (*poller, error) {
	p := &poller{c: c, filter: f, done: make(chan struct{})}
	_, err := p.advance(ctx)
	return p, err
}

// advance returns the message that was read ahead, if any, and reads the next one.
func (p *poller) advance(ctx context.Context) (*answer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	next, err := p.c.lead(ctx, stream(p.filter.Channel), wanted{Sequence: p.after + 1, NextBySubject: p.filter.String()})
	if err != nil && !errors.Is(err, jetstream.ErrMsgNotFound) {
		return nil, err
	}
	out := p.next
	if p.next = next; next != nil {
		p.after = next.Sequence
	}
	return out, nil
}

// Left implements transport.Backlog. It counts at most one message.
func (p *poller) Left() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next == nil {
		return 0
	}
	return 1
}

func (p *poller) Next(ctx context.Context) (transport.Received, error) {
	for {
		msg, err := p.advance(ctx)
		if msg != nil {
			if e, ok := envelope(msg.Subject, msg.Data); ok {
				return &request{envelope: e}, nil
			}
		}
		if err == nil && p.Left() > 0 {
			continue
		}
		if err != nil && p.c.rejected.Load() {
			return nil, fault("next", ErrRejected)
		}
		select { // other errors are outages
		case <-time.After(historyPoll):
		case <-p.done:
			return nil, errClosed("next")
		case <-ctx.Done():
			return nil, fault("next", ctx.Err())
		}
	}
}

func (p *poller) Close() error {
	p.once.Do(func() {
		p.c.forget(p)
		close(p.done)
	})
	return nil
}
