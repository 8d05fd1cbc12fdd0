package natsclient

import (
	"context"
	"errors"
	"fmt"
	"time"

	client "github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// attempt limits the wait for a publish acknowledgement, which is lost if the server restarts.
const attempt = 2 * time.Second

// The pause between retries doubles from firstPause to lastPause.
const (
	firstPause = 5 * time.Millisecond
	lastPause  = 250 * time.Millisecond
)

func (c *connection) Publish(ctx context.Context, e transport.Envelope) error {
	if err := e.Check(false); err != nil {
		return err
	}
	subject := e.Subject.String()
	ctx, release := c.refusable(ctx, subject)
	defer release()
	if err := context.Cause(ctx); err != nil {
		return fault("publish", err)
	}
	msg := &client.Msg{Subject: subject, Data: e.Payload}
	if d := e.Subject.Channel.Delivery(); d != transport.Queue && d != transport.History {
		if err := c.conn.PublishMsg(msg); err != nil {
			return fault("publish", err)
		}
		return nil
	}
	msg.Header = client.Header{}
	if e.ID != "" {
		msg.Header.Set(jetstream.MsgIDHeader, e.ID)
	}
	return c.store(ctx, msg)
}

// store publishes a message to its stream, retrying while the queue is full or the server is unreachable.
func (c *connection) store(ctx context.Context, msg *client.Msg) error {
	pause := firstPause
	for {
		once, cancel := context.WithTimeout(ctx, attempt)
		_, err := c.js.PublishMsg(once, msg)
		cancel()
		if err == nil {
			return nil
		}
		if !temporary(err) {
			return fault("publish", err)
		}
		if concurrent.Sleep(ctx, pause) != nil {
			if cause := context.Cause(ctx); cause != ctx.Err() {
				return cause
			}
			return transport.Errorf(transport.Unavailable, "publish", "%w; the last attempt: %w", ctx.Err(), err)
		}
		pause = min(2*pause, lastPause)
	}
}

// NATS error codes after which a publish is retried.
const (
	storeFull jetstream.ErrorCode = 10077 // a stream that is full and discards new messages
	inProcess jetstream.ErrorCode = 10158 // an earlier attempt with the same ID has not reached a quorum yet
)

// temporary reports whether retrying the publish may succeed.
func temporary(err error) bool {
	var api *jetstream.APIError
	if errors.As(err, &api) {
		return api.ErrorCode == storeFull || api.ErrorCode == inProcess || api.Code == 503
	}
	return isAny(err, context.DeadlineExceeded, context.Canceled, client.ErrTimeout, client.ErrNoResponders, client.ErrDisconnected,
		client.ErrReconnectBufExceeded, jetstream.ErrNoStreamResponse)
}

// ErrLost means that a request got no reply because the server became unreachable. The client reconnects when it can.
var ErrLost = errors.New("the connection to the server is lost")

// ErrRejected means that the connection was lost and that the server rejects its credentials, as it does once they are
// revoked. The client keeps trying to reconnect.
var ErrRejected = errors.New("the server no longer accepts these credentials")

func (c *connection) Request(ctx context.Context, e transport.Envelope) ([]byte, error) {
	if err := e.Check(true); err != nil {
		return nil, err
	}
	subject := e.Subject.String()
	ctx, release := c.refusable(ctx, subject)
	defer release()
	if err := context.Cause(ctx); err != nil {
		return nil, fault("request", err)
	}
	reply, err := c.conn.RequestMsgWithContext(ctx, &client.Msg{Subject: subject, Data: e.Payload})
	if c.failover != nil && e.Subject.Channel == transport.Control && c.failover.due(err) {
		_ = c.conn.ForceReconnect() // it fails only on a closed connection
	}
	if err != nil {
		if cause := context.Cause(ctx); cause != nil {
			err = cause
			if errors.Is(cause, context.DeadlineExceeded) && !c.conn.IsConnected() {
				err = fmt.Errorf("%w: %w", ErrLost, cause)
			}
		}
		if c.rejected.Load() {
			err = fmt.Errorf("%w: %w", ErrRejected, err)
		}
		return nil, fault("request on "+subject, err)
	}
	return reply.Data, nil
}
